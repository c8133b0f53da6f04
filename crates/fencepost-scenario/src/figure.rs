//! The figures that show whether a lock is useful, and the rules for their floors. Scenarios and job files share them.

use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::fmt::Display;

/// The value of one second, and of one job a second. All values of figures have this scale.
const ONE: u64 = 1_000_000_000;
/// A new floor allows this many times today's time, or this fraction of today's rate.
const ALLOWANCE: u64 = 2;

fencepost_model::named! {
    /// A key of `[floor]` that limits what runs measure.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Figure {
        /// the longest outage
        Outage = "outage",
        /// the longest wait
        Wait = "wait",
        /// the throughput
        JobsPerSecond = "jobs-per-second",
    }
}

/// The way in which `--accept` changes floors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Accept {
    /// Floors are added and raised.
    Stronger,
    /// They are lowered too.
    Weaker,
}

impl Figure {
    pub fn all() -> impl Iterator<Item = Figure> {
        Figure::ALL.iter().map(|(figure, ..)| *figure)
    }

    /// The value of [`Figure::JobsPerSecond`]; `None` if no time has passed.
    pub fn rate(jobs: u64, time: Span) -> Option<u64> {
        let rate = (u128::from(jobs) * u128::from(ONE * ONE)).checked_div(u128::from(time.0))?;
        Some(u64::try_from(rate).unwrap_or(u64::MAX))
    }

    pub(crate) fn of_number(number: f64) -> u64 {
        (number * ONE as f64).round() as u64
    }

    pub fn is_time(self) -> bool {
        self != Figure::JobsPerSecond
    }

    pub fn is_worse(self, value: u64, than: u64) -> bool {
        if self.is_time() { value > than } else { value < than }
    }

    /// A measured value for a reader: `1.2 s` or `14 jobs a second`.
    pub fn rounded(self, value: u64) -> String {
        match self.is_time() {
            true => Span(value).rounded(),
            false => format!("{} jobs a second", number(leading_digits(value, 3))),
        }
    }

    /// A floor as its file has it, without quotes.
    pub fn written(self, floor: u64) -> String {
        if self.is_time() { Span(floor).to_string() } else { number(floor).to_string() }
    }

    pub fn to_toml(self, floor: u64) -> toml_edit::Value {
        match self {
            Figure::JobsPerSecond if floor.is_multiple_of(ONE) => ((floor / ONE) as i64).into(),
            Figure::JobsPerSecond => number(floor).into(),
            _ => self.written(floor).into(),
        }
    }

    /// Says that a value breaks its floor.
    pub fn shortfall(self, value: impl Display, floor: u64) -> String {
        let verb = if self.is_time() { "allows" } else { "requires" };
        format!("{} is {value}, and `floor.{}` {verb} {}", self.meaning(), self.word(), self.written(floor))
    }

    /// The floor that `--accept` gives today's value; `None` if the old one stays.
    pub fn accepted(self, old: Option<u64>, value: u64, accept: Accept) -> Option<u64> {
        let new = self.floor_for(value);
        let is_wanted = old.is_none_or(|old| {
            self.is_worse(old, new) || accept == Accept::Weaker && self.is_worse(value, old)
        });
        is_wanted.then_some(new)
    }

    /// Like [`floor_for`](Figure::floor_for), but never `old`, because only a changed floor accepts a worse value.
    pub fn other_floor_for(self, value: u64, old: Option<u64>) -> u64 {
        match self.floor_for(value) {
            same if Some(same) == old && self.is_time() => same + ONE,
            same if Some(same) == old => leading_digits(same - 1, 2),
            other => other,
        }
    }

    /// A floor that this value keeps with room for chance.
    pub fn floor_for(self, value: u64) -> u64 {
        match self.is_time() {
            true => value.saturating_mul(ALLOWANCE).div_ceil(ONE).max(1) * ONE,
            false => leading_digits(value / ALLOWANCE, 2),
        }
    }
}

fn number(value: u64) -> f64 {
    value as f64 / ONE as f64
}

/// Rounds down to this many digits.
fn leading_digits(value: u64, digits: u32) -> u64 {
    let unit = 10_u64.pow(value.checked_ilog10().unwrap_or(0).saturating_sub(digits - 1));
    value / unit * unit
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accept_raises_a_floor_and_lowers_only_a_broken_one_on_request() {
        let outage = |old: u64, accept| Figure::Outage.accepted(Some(old * ONE), 10 * ONE, accept);
        assert_eq!([60, 15, 5].map(|old| outage(old, Accept::Stronger)), [Some(20 * ONE), None, None]);
        assert_eq!([15, 5].map(|old| outage(old, Accept::Weaker)), [None, Some(20 * ONE)]);
        let rate = Figure::rate(139, Span::from_secs(10)).unwrap();
        let floor = Figure::JobsPerSecond.accepted(Some(ONE), rate, Accept::Stronger).unwrap();
        assert_eq!(Figure::JobsPerSecond.written(floor), "6.9");
    }
}
