//! Formats how often the lock may fail, estimated from the user's own figures.

use super::{AdviceResult, INDENT, hazard_name, words};
use crate::formatting::{decimal, thousands};
use crate::width::hanging;
use fencepost_job::advise::{ExpectedLoss, HazardFrequency};
use fencepost_model::Hazard;
use std::fmt::Write;

/// 100 % in parts per million.
const ALL: u64 = 1_000_000;

/// Formats the estimate for each hazard. Empty if the user's figures are not sufficient.
pub(super) fn describe(advised: &AdviceResult) -> String {
    if advised.losses.is_empty() {
        return String::new();
    }
    let mut text = "\nHow often this may happen (assuming faults are as likely under the lock)\n".to_owned();
    for loss in &advised.losses {
        let _ = writeln!(text, "  {:<12} {}", hazard_name(loss.hazard), hanging(&sentence(loss), INDENT));
    }
    text
}

/// Describes the estimate for one hazard, with its arithmetic.
pub fn sentence(loss: &ExpectedLoss) -> String {
    let mut text = frequency(loss);
    if let Some(over) = loss.tail.too_short() {
        let over = words::long(over);
        return format!("{text}. {over} is too short for an estimate: give the log of a week or more");
    }
    if let HazardFrequency::Share { ppm: ALL, count: None, .. } = loss.tail {
        return text + ". A quantile below that, such as `p50` or `p99`, would tell";
    }
    let Some(held) = loss.held else {
        return text + ". Add `per-day` to `holds` for an estimate of the damage";
    };
    let what = if loss.unreplicated { "The replicas lack the newest grant" } else { "The lock is held" };
    let _ = write!(text, ". {what} {} of the time", percent(held));
    if let Some(per_year) = loss.per_year {
        let bound =
            if matches!(loss.tail, HazardFrequency::NotSeen { .. }) { "fewer than" } else { "at most" };
        let _ = write!(text, ": {bound} {} times a year", thousandths(per_year));
    }
    text
}

fn frequency(loss: &ExpectedLoss) -> String {
    let what = match loss.hazard {
        Hazard::Pause => "pauses",
        Hazard::Unreachable => "outages",
        _ => "failovers",
    };
    let beyond = words::hazard_amount(loss.hazard, loss.beyond.0);
    match loss.tail {
        HazardFrequency::NotSeen { over } => format!("no {what} above {beyond} in {}", words::long(over)),
        HazardFrequency::NotSeenAnyTime => {
            format!("no {what} above {beyond} were seen. Add `over`, the length of the log, for an estimate")
        }
        HazardFrequency::Share { ppm: ALL, count: None, .. } => {
            format!("the file does not say how many {what} last longer than {beyond}")
        }
        HazardFrequency::Share { ppm, count, over } => {
            let of = match (count, over) {
                (Some(count), Some(over)) => {
                    format!(" of your {} in {}", thousands(count), words::long(over))
                }
                (Some(count), None) => format!(" of your {}", thousands(count)),
                (None, _) => " of them".to_owned(),
            };
            format!("{what} above {beyond}: at most {}{of}", percent(ppm))
        }
        HazardFrequency::Yearly(times) => format!("{times} {what} a year"),
    }
}

/// Converts parts per million to a percentage. It is rounded up to two digits, because it is an upper bound.
fn percent(ppm: u64) -> String {
    let ppm = ppm.next_multiple_of(10_u64.pow(ppm.max(10).ilog10() - 1));
    format!("{} %", decimal(ppm, 4))
}

/// Formats thousandths as a decimal number, with at most three decimals below 10 and none above.
fn thousandths(number: u64) -> String {
    match number {
        0..10_000 => decimal(number.max(1), 3),
        _ => (number / 1_000).to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentages_and_rates_are_rounded() {
        assert_eq!(percent(10_000), "1 %");
        assert_eq!(percent(578_703), "58 %");
        assert_eq!(percent(100), "0.01 %");
        assert_eq!(percent(1_000_000), "100 %");
        assert_eq!(thousandths(36_500), "36");
        assert_eq!(thousandths(1_250), "1.25");
    }
}
