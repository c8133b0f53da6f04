//! Ranges of seeds.

use fencepost_scenario::Scenario;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// The seeds from `from` up to, but not including, `to`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seeds {
    pub from: u64,
    pub to: u64,
}

impl Seeds {
    pub const fn first(count: u64) -> Seeds {
        Seeds { from: 0, to: count }
    }

    /// The range with only this seed. It is empty for the largest seed, which no range can include.
    pub const fn only(seed: u64) -> Seeds {
        Seeds { from: seed, to: seed.saturating_add(1) }
    }

    /// The requested seeds, or else those that the scenario declares. Either is cut to the scenario's
    /// `seeds-max`.
    pub fn of(scenario: &Scenario, asked: Option<Seeds>) -> Seeds {
        asked.unwrap_or(Seeds::first(scenario.seeds)).at_most(scenario.seeds_max)
    }

    /// Keeps only the first `most` seeds; `None` keeps all.
    pub fn at_most(self, most: Option<u64>) -> Seeds {
        let to = most.map_or(self.to, |most| self.to.min(self.from.saturating_add(most)));
        Seeds { to, ..self }
    }

    pub const fn count(self) -> u64 {
        self.to.saturating_sub(self.from)
    }

    pub const fn contains(self, seed: u64) -> bool {
        self.from <= seed && seed < self.to
    }

    /// Whether the range includes every seed that a scenario declares, which is `0..declared`.
    pub const fn cover(self, declared: u64) -> bool {
        self.from == 0 && self.to >= declared
    }
}

impl fmt::Display for Seeds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.from, self.count()) {
            (0, 1) => f.write_str("1 seed"),
            (0, count) => write!(f, "{count} seeds"),
            (from, 1) => write!(f, "seed {from}"),
            (from, _) => write!(f, "seeds {from}..{}", self.to),
        }
    }
}

impl FromStr for Seeds {
    type Err = String;

    /// Parses `200` (the first 200) or `50..100`. The error tells the user what to write instead.
    fn from_str(text: &str) -> Result<Seeds, String> {
        let number = |text: &str| text.trim().replace('_', "").parse::<u64>();
        let seeds = match text.split_once("..") {
            Some((from, to)) => number(from).and_then(|from| Ok(Seeds { from, to: number(to)? })),
            None => number(text).map(Seeds::first),
        };
        let seeds =
            seeds.map_err(|_| "write how many, such as `200`, or which, such as `50..100`".to_owned())?;
        if seeds.count() == 0 {
            return Err("no seed is left: write a larger number".to_owned());
        }
        Ok(seeds)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeds_are_a_number_or_a_range() {
        assert_eq!("200".parse(), Ok(Seeds::first(200)));
        assert_eq!("50..100".parse(), Ok(Seeds { from: 50, to: 100 }));
        assert_eq!("1_000".parse(), Ok(Seeds::first(1000)));
        for wrong in ["", "0", "5..5", "9..3", "-1", "a", "1..", "1...3"] {
            assert!(wrong.parse::<Seeds>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_limit_keeps_the_first_seeds() {
        assert_eq!(Seeds::first(200).at_most(Some(3)), Seeds::first(3));
        assert_eq!(Seeds { from: 50, to: 100 }.at_most(Some(3)), Seeds { from: 50, to: 53 });
        assert_eq!(Seeds::first(2).at_most(Some(3)), Seeds::first(2));
        assert_eq!(Seeds::first(200).at_most(None), Seeds::first(200));
    }

    #[test]
    fn a_range_covers_the_declared_seeds_only_if_it_has_all() {
        assert!(Seeds::first(500).cover(200));
        assert!(!Seeds::first(199).cover(200));
        assert!(!Seeds { from: 1, to: 500 }.cover(200));
    }
}
