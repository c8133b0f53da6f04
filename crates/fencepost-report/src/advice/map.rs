//! Formats a table that shows how a lock's tolerance changes with one or two of its options.

use super::hazard_name;
use super::words::hazard_amount;
use fencepost_job::advise::{ToleranceCell, ToleranceMap};
use fencepost_model::{Span, ToleratedAmount};
use std::fmt::Write;

/// Formats a table with the calculated tolerance for each combination of option values. ✗ marks combinations
/// that failed in simulation at the hazard size that the user stated.
pub fn map(map: &ToleranceMap) -> String {
    let hazard = map.hazard;
    let mut text = format!("{}: what the lock tolerates by the formula", hazard_name(hazard));
    if let Some(user_amount) = map.user_amount {
        let _ =
            write!(text, "; ✗ where the search found harm at yours, {}", hazard_amount(hazard, user_amount));
    }
    let (across, values) = &map.across;
    let label_width = map.down.as_ref().map_or(0, |(name, _)| name.chars().count().max(10));
    let _ = write!(
        text,
        "\n\n  {:label_width$}  {across} =\n  {:label_width$}",
        "",
        map.down.as_ref().map_or("", |(name, _)| name)
    );
    values.iter().for_each(|value| text += &format!("  {:>12}", short(*value)));
    text.push('\n');
    for (index, row) in map.cells.iter().enumerate() {
        let name = map.down.as_ref().map_or_else(String::new, |(_, values)| short(values[index]));
        let _ = write!(text, "  {name:>label_width$}");
        row.iter().for_each(|cell| text += &format!("  {:>12}", describe(map, *cell)));
        text.push('\n');
    }
    text
}

pub(super) fn describe(map: &ToleranceMap, cell: ToleranceCell) -> String {
    match cell {
        ToleranceCell::Misfit => "does not fit".to_owned(),
        ToleranceCell::Tolerated { limit, holds } => {
            let limit = match limit {
                None => "?".to_owned(),
                Some(ToleratedAmount::Nothing) => "nothing".to_owned(),
                Some(ToleratedAmount::Everything) => "any".to_owned(),
                Some(ToleratedAmount::UpTo(limit)) => {
                    hazard_amount(map.hazard, fencepost_job::advise::amount(limit))
                }
            };
            if holds == Some(false) { format!("✗ {limit}") } else { limit }
        }
    }
}

/// Formats a duration, truncated to whole milliseconds and four significant digits.
pub(super) fn short(value: Span) -> String {
    let mut precision = 1_000_000;
    while value.0 / precision >= 10_000 {
        precision *= 10;
    }
    Span(value.0 / precision * precision).to_string()
}
