//! Reads `[floor]`: the tolerances that the lock must keep when its settings are changed.

use crate::keys;
use fencepost_model::{Hazard, Quantity};
use fencepost_scenario::keys::{HazardUnit, KeyType};
use fencepost_scenario::section::{Section, Value, in_file_order};
use fencepost_scenario::{Diagnostics, read, times, words};

/// The keyword that requires the lock to tolerate any amount of a hazard.
const HOLD: &str = "hold";
/// The same in the words of `compare`.
const SAFE: &str = "safe";

/// The tolerance that the lock must have for one hazard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequiredTolerance {
    pub hazard: Hazard,
    pub least: LeastTolerance,
}

/// The amount of a hazard that a lock has to tolerate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeastTolerance {
    /// The lock must tolerate this amount. For a holder's death: another owner must get the lock within this
    /// time.
    UpTo(Quantity),
    /// The lock must tolerate any amount. For a holder's death: the lock must eventually become free.
    Hold,
}

pub(super) fn floor(section: &Section<'_>, errors: &mut Diagnostics) -> Vec<RequiredTolerance> {
    let entries = in_file_order(section.table).into_iter();
    let required = entries.filter_map(|(key, value)| {
        let hazard = Hazard::of(key.text)?;
        Some(RequiredTolerance { hazard, least: least(section, hazard.word(), value, errors)? })
    });
    required.collect()
}

pub(super) fn least(
    section: &Section<'_>,
    key: &str,
    value: &Value<'_>,
    errors: &mut Diagnostics,
) -> Option<LeastTolerance> {
    let takes = section.takes(key);
    let KeyType::Least(measure) = takes else { unreachable!("`{key}` of a floor takes {takes}") };
    let text = value.get_ref().as_str();
    if matches!(text, Some(HOLD | SAFE)) {
        return Some(LeastTolerance::Hold);
    }
    let is_word = text.is_some_and(|text| !text.contains(|letter: char| letter.is_ascii_digit()));
    let amount = match measure {
        HazardUnit::Time if !is_word => Quantity::Span(times::span(key, value, takes.times(), errors)?),
        HazardUnit::Ppm if !is_word => {
            Quantity::Ppm(read::ppm(key, value, takes.ppms(), errors)?.unsigned_abs())
        }
        _ => return no_floor(section, key, measure, value, errors),
    };
    Some(LeastTolerance::UpTo(amount))
}

fn no_floor(
    section: &Section<'_>,
    key: &str,
    measure: HazardUnit,
    value: &Value<'_>,
    errors: &mut Diagnostics,
) -> Option<LeastTolerance> {
    let (text, takes) = (value.get_ref().as_str(), section.takes(key));
    let any_size = if section.kind.name == keys::MARGINS.name { SAFE } else { HOLD };
    let wanted = takes.to_string().replace(HOLD, any_size);
    let shown = text.map_or("this".to_owned(), words::quote);
    let label = match text.and_then(|text| words::nearest(&text.to_lowercase(), [HOLD, SAFE])) {
        Some(near) => format!("did you mean `{near}`?"),
        None => format!("not {wanted}"),
    };
    let help = match measure {
        HazardUnit::Whole => format!("write \"{HOLD}\": there is no more or less of it"),
        _ => format!("write {wanted}, such as {} or \"{any_size}\"", takes.written()),
    };
    errors.add("bad-floor", value.span(), format!("{shown} is not a valid floor for `{key}`"), label, help);
    None
}
