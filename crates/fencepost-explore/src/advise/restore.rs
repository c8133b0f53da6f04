//! Finds the change of one option that restores the wanted headroom.

use super::headroom::amount;
use super::options::{DURABLE, SuggestedChange, TimeOption, time_options, with_option};
use super::study::Study;
use super::{HazardResult, Headroom, MeasuredTolerance};
use crate::ReplayError;
use fencepost_model::{Hazard, SettingValue, Span, ToleratedAmount};
use fencepost_scenario::Advice;

/// A change that restores the headroom for a hazard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remedy {
    pub change: SuggestedChange,
    /// The tolerance after the change, according to the lock's formula; `None` if it is unlimited.
    pub tolerance: Option<u64>,
    /// Whether simulation confirmed the change: with the new value, the hazard did no harm up to the required
    /// tolerance.
    pub confirmed: bool,
}

/// The required tolerance: the user's amount plus the desired headroom. By default, twice the user's amount.
fn wanted(study: &Study<'_>, row: &HazardResult) -> Option<u64> {
    let user_amount = row.user_amount?;
    let more = match row.hazard {
        Hazard::Drift => user_amount,
        _ => study.advice.headroom.map_or(user_amount, |headroom| headroom.0),
    };
    Some(user_amount.saturating_add(more))
}

/// The change that restores the headroom for this hazard: of all options that can do it, the one
/// that changes least. `None` if there is enough headroom, or no single option helps.
pub(super) fn remedy(study: &Study<'_>, row: &HazardResult) -> Result<Option<Remedy>, ReplayError> {
    let need = wanted(study, row);
    let is_short = match row.headroom {
        Headroom::Left(_) => {
            let is_enough =
                |need| matches!(row.measured, MeasuredTolerance::UpTo { safe, .. } if safe >= need);
            study.advice.headroom.is_some() && !need.is_some_and(is_enough)
        }
        Headroom::Short(_) | Headroom::None => row.hazard != Hazard::Death,
        _ => false,
    };
    if !is_short {
        return Ok(None);
    }
    let advice = &study.advice;
    let limit = |name: &str, value: SettingValue| {
        let settings = with_option(advice, name, value)?;
        match study.with(settings).ok()?.formula(row.hazard)?.limit {
            ToleratedAmount::UpTo(limit) => Some(amount(limit)),
            ToleratedAmount::Everything => Some(u64::MAX),
            ToleratedAmount::Nothing => None,
        }
    };
    let is_sufficient =
        |name: &str, value: SettingValue| limit(name, value).is_some_and(|limit| limit >= need.unwrap_or(1));
    let longer = || {
        smallest_change(&time_options(advice), |name, value| is_sufficient(name, SettingValue::Span(value)))
    };
    let change = match row.hazard {
        Hazard::Failover => {
            durable(advice).filter(|change| is_sufficient(&change.option, change.then.clone()))
        }
        _ if need.is_some() => longer(),
        _ => None,
    };
    let Some(change) = change else { return Ok(None) };
    let Some(settings) = with_option(advice, &change.option, change.then.clone()) else { return Ok(None) };
    let changed = study.with(settings)?;
    let answers = changed.tolerates(row.hazard, need.unwrap_or_else(|| changed.amount(row.hazard, 0)));
    let confirmed = answers.map_err(ReplayError::Internal)?.iter().all(|answer| *answer == Some(true));
    let tolerance = limit(&change.option, change.then.clone()).filter(|limit| *limit < u64::MAX);
    Ok(Some(Remedy { change, tolerance, confirmed }))
}

/// Suggests that the store sync to disk before it answers. `None` if it already does, or cannot.
fn durable(advice: &Advice) -> Option<SuggestedChange> {
    let chosen = advice.variant.preset.as_ref().map(|chosen| &chosen.options);
    let now = chosen.unwrap_or(&advice.variant.settings).get("persistence")?.clone();
    let then = SettingValue::Word(DURABLE.to_owned());
    (now != then).then(|| SuggestedChange { option: "persistence".to_owned(), now, then })
}

/// Among the options that help when they are increased, the one that needs the smallest increase.
pub(super) fn smallest_change(
    time_options: &[TimeOption],
    is_sufficient: impl Fn(&str, Span) -> bool,
) -> Option<SuggestedChange> {
    let found = time_options.iter().filter_map(|option| {
        Some((option, smallest_increase(option, &|value| is_sufficient(&option.name, value))?))
    });
    let (option, then) = found.min_by_key(|(option, then)| then.saturating_sub(option.now))?;
    Some(SuggestedChange { option: option.name.clone(), now: option.now.into(), then: then.into() })
}

/// The smallest value above the option's current one that satisfies `is_sufficient`, rounded as a person
/// would type it.
fn smallest_increase(option: &TimeOption, is_sufficient: &dyn Fn(Span) -> bool) -> Option<Span> {
    // Suggest no increase if the option is zero or already large enough.
    if option.now == Span::ZERO || is_sufficient(option.now) {
        return None;
    }
    let mut high = option.now;
    while !is_sufficient(high) {
        if high >= option.max {
            return None;
        }
        high = high.saturating_mul(2).min(option.max);
    }
    let mut low = option.now.max(option.min);
    let unit = rounding_unit(high);
    while high.0 - low.0 > unit / 100 {
        let middle = Span(low.0 + (high.0 - low.0) / 2);
        if is_sufficient(middle) { high = middle } else { low = middle }
    }
    let rounded = [high.0 / unit, high.0.div_ceil(unit)].map(|units| Span(units * unit));
    Some(rounded.into_iter().find(|value| is_sufficient(*value)).unwrap_or(high))
}

/// The power of ten, in nanoseconds, to which a duration is rounded so that at most three digits remain. At
/// least a millisecond.
fn rounding_unit(value: Span) -> u64 {
    let mut unit = 1_000_000;
    while value.0 / unit >= 1_000 {
        unit *= 10;
    }
    unit
}

#[cfg(test)]
mod tests {
    use super::*;

    fn option(name: &str, now: u64, max: u64) -> TimeOption {
        let [now, max] = [now, max].map(Span::from_secs);
        TimeOption { name: name.to_owned(), now, min: Span::from_millis(1), max }
    }

    #[test]
    fn the_smallest_sufficient_change_is_proposed_in_a_round_number() {
        let options = [option("lease", 10, 3_600), option("threshold", 1, 3_600)];
        let enough = |name: &str, value: Span| {
            value >= Span::from_millis(if name == "lease" { 23_437 } else { 2_718 })
        };
        let change = smallest_change(&options, enough).expect("both options are sufficient");
        assert_eq!(
            (&*change.option, change.then),
            ("threshold", SettingValue::Span(Span::from_millis(2_720)))
        );
        let change = smallest_change(&options[..1], enough).expect("a longer lease is sufficient");
        assert_eq!(
            (change.now, change.then),
            (SettingValue::Span(Span::from_secs(10)), SettingValue::Span(Span::from_millis(23_500)))
        );
    }

    #[test]
    fn nothing_is_proposed_that_is_not_needed_or_not_allowed() {
        let change = |option: TimeOption, min: u64| {
            smallest_change(&[option], |_, value| value >= Span::from_secs(min))
        };
        assert_eq!(change(option("lease", 10, 3_600), 10), None, "it is enough as it is");
        assert_eq!(change(option("lease", 10, 60), 61), None, "the library allows a minute at most");
        assert_eq!(change(option("lease", 0, 60), 5), None, "0 stands for an option that is not used");
        assert!(change(option("lease", 10, 60), 60).is_some());
    }
}
