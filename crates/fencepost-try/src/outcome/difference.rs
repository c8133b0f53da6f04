//! Says in one sentence how a part of the outcome differs from what it is without overlap.

use super::judge::Difference;
use super::parts::{Cells, KEY_COLUMN, MASKED, Part, PartKind};
use crate::words::shorten;

/// The column that holds the whole value of a Redis string.
const VALUE_COLUMN: &str = "value";

/// Describes a difference in a part that this many attempts have written.
pub(crate) fn describe(Difference { name, found, expected }: &Difference, writers: usize) -> String {
    let (extra, missing) = (found.surplus(expected), expected.surplus(found));
    let row = extra.first().or(missing.first()).map(|(row, _)| row.as_slice()).unwrap_or_default();
    let name = exact_name(name, found.kind, row);
    if found.total() != expected.total() {
        return wrong_count(&name, found, expected, row);
    }
    let Some((column, value, usual)) = changed_cell(row, &missing) else {
        return format!("{name} has other values than without overlap: {}", row_text(row));
    };
    let is_lost = writers > 1 && found.kind != PartKind::Calls && !is_overdone(found, column, value, usual);
    let name = if found.kind == PartKind::Keys && column == VALUE_COLUMN {
        name
    } else {
        format!("{name}.{column}")
    };
    let lost = if is_lost { ": an update was lost" } else { "" };
    format!("{name} is {} instead of {}{lost}", shorten(value, 40), shorten(usual, 40))
}

/// The name of the key or the call in this row, rather than its shape.
fn exact_name(part: &str, kind: PartKind, row: &[(String, String)]) -> String {
    let exact = |column: &str| cell(row, column).filter(|value| *value != MASKED);
    match (kind, exact("target")) {
        (PartKind::Calls, Some(target)) if part == "mail" => format!("mail to {target}"),
        (PartKind::Calls, Some(target)) => format!("{}{target}", part.split('/').next().unwrap_or(part)),
        _ => exact(KEY_COLUMN).unwrap_or(part).to_owned(),
    }
}

fn wrong_count(name: &str, found: &Part, expected: &Part, row: &[(String, String)]) -> String {
    let (total, usual) = (found.total(), expected.total());
    let noun = if found.kind == PartKind::Table { "row" } else { "value" };
    let how = if total > usual { "too many" } else { "too few" };
    match (found.kind, total.abs_diff(usual)) {
        (PartKind::Calls | PartKind::Lines, _) if total == 0 => format!("{name} is missing"),
        (PartKind::Calls, _) if usual == 0 => format!("{name} was sent, which it never is without overlap"),
        (PartKind::Calls, _) => format!("{name} was sent {} instead of {}", times(total), times(usual)),
        (PartKind::Lines, _) => format!("the work was done {} instead of {}", times(total), times(usual)),
        (_, 1) => format!("{name} has one {noun} {how}: {}", row_text(row)),
        (_, count) => format!("{name} has {count} {noun}s {how}, such as: {}", row_text(row)),
    }
}

/// The first column in which a row differs from the most similar expected row, with both values.
fn changed_cell<'a>(
    row: &'a [(String, String)],
    expected: &'a [(Cells, i64)],
) -> Option<(&'a str, &'a str, &'a str)> {
    let differences = |other: &&Cells| row.iter().filter(|cell| !other.contains(cell)).count();
    let closest = expected.iter().map(|(row, _)| row).min_by_key(differences)?;
    let (column, value) = row.iter().find(|cell| !closest.contains(cell))?;
    Some((column, value, cell(closest, column)?))
}

/// Whether a number has moved further from its old value than it should. A lost update leaves it too close.
fn is_overdone(found: &Part, column: &str, value: &str, usual: &str) -> bool {
    let mut removed = found.rows.iter().filter(|(_, count)| **count < 0);
    let old = removed.find_map(|(row, _)| cell(row, column)).unwrap_or("0");
    let distance = |text: &str| Some((text.parse::<f64>().ok()? - old.parse::<f64>().ok()?).abs());
    distance(value).zip(distance(usual)).is_some_and(|(found, usual)| found > usual)
}

fn cell<'a>(row: &'a [(String, String)], column: &str) -> Option<&'a str> {
    row.iter().find(|(name, _)| name == column).map(|(_, value)| value.as_str())
}

fn times(count: i64) -> String {
    match count {
        1 => "once".to_owned(),
        2 => "twice".to_owned(),
        count => format!("{count} times"),
    }
}

fn row_text(row: &[(String, String)]) -> String {
    let cells =
        row.iter().filter(|(column, value)| value != MASKED && value != "NULL" && column != KEY_COLUMN);
    let text = cells
        .map(|(column, value)| format!("{column} = {}", shorten(value, 24)))
        .collect::<Vec<_>>()
        .join(", ");
    if text.is_empty() { "all its values vary".to_owned() } else { shorten(&text, 70) }
}
