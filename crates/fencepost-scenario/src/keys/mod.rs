//! Defines every table and key of scenario files in one place. The reader, its messages,
//! the JSON schemas and the documentation of the files are all made from these definitions.

mod fault;
mod key_type;
mod parts;
pub mod quantile;

pub use fault::*;
pub use key_type::{HazardUnit, KeyType, WordKind};
pub use parts::*;
pub use quantile::QUANTILES;

use fencepost_model::Span;

#[derive(Clone, Copy, Debug)]
pub struct TableSpec {
    /// The table as it is written, such as `[clients]` or `pause = { … }`.
    pub name: &'static str,
    pub about: &'static str,
    /// The keys, in the order in which the documentation explains them.
    pub keys: &'static [KeySpec],
}

#[derive(Clone, Copy, Debug)]
pub struct KeySpec {
    pub name: &'static str,
    pub takes: KeyType,
    /// The default as text for people; `required` if the file must have the key.
    pub default: &'static str,
    pub about: &'static str,
}

impl TableSpec {
    pub fn names(&self) -> Vec<&'static str> {
        self.keys.iter().map(|key| key.name).collect()
    }

    pub fn key(&self, name: &str) -> Option<&'static KeySpec> {
        self.keys.iter().find(|key| key.name == name)
    }
}

impl KeySpec {
    /// The definition of the table or tables that the key takes, if any.
    pub fn table(&self) -> Option<&'static TableSpec> {
        match self.takes {
            KeyType::Table(table) | KeyType::Tables(table) | KeyType::TableByName(table) => Some(table),
            _ => None,
        }
    }

    pub fn is_required(&self) -> bool {
        self.default == REQUIRED
    }
}

pub const fn key(name: &'static str, takes: KeyType, default: &'static str, about: &'static str) -> KeySpec {
    KeySpec { name, takes, default, about }
}

pub const REQUIRED: &str = "required";
pub const ABSENT: &str = "absent";

/// The longest pause in a log that is accepted as plausible.
pub const DAY: Span = Span::from_secs(24 * 3600);
/// The longest time in a scenario: nine years of 365.25 days. Schedulers hold locks for days, and a
/// run has to last longer than that. Only steps of clocks may be larger.
pub const LONGEST: Span = Span::from_secs(9 * 31_557_600);
/// The largest deviation of a clock's rate: an oscillator runs at half to one and a half times the
/// true speed.
pub const MAX_PPM: i64 = 500_000;

pub const ANY_TIME: KeyType = KeyType::Time { min: Span::ZERO, max: LONGEST };
const POSITIVE_TIME: KeyType = KeyType::Time { min: Span::from_millis(1), max: LONGEST };
const RANDOM_TIME: KeyType = KeyType::Distribution { min: Span::ZERO };
const NTH: KeyType = KeyType::Count { min: 1, max: 1_000_000 };

/// All tables of scenario files, in the order in which the documentation explains them.
pub fn tables() -> Vec<TableSpec> {
    let first =
        [TOP, CLIENTS, NETWORK, LINK, DISK, MACHINE_DISK, CLOCK, WORKLOAD, BUDGET, SEARCH, VARIANT, FAULT];
    let of_faults = FAULT.keys.iter().filter_map(KeySpec::table).copied();
    first.into_iter().chain(of_faults).chain([EXPECT, FIGURE_FLOOR, DISTRIBUTION]).collect()
}

/// The name of a table that a key of these tables takes, but that is not among them.
pub fn unlisted_table(tables: &[TableSpec]) -> Option<&'static str> {
    let taken = tables.iter().flat_map(|table| table.keys).filter_map(KeySpec::table);
    taken.map(|table| table.name).find(|name| tables.iter().all(|known| known.name != *name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_model::FaultKind;

    #[test]
    fn every_kind_of_fault_has_a_table_with_its_parameters() {
        assert_eq!(fault_kinds().len(), FaultKind::ALL.len());
        for (kind, word, _) in FaultKind::ALL {
            let mut keys = FAULT.key(word).and_then(KeySpec::table).expect(word).names();
            // A message fault's keys `delay`, `lose` and `duplicate` share one parameter, named `delay`. So do
            // `from` and `shape`.
            keys.retain(|key| !matches!(*key, "lose" | "duplicate" | "shape"));
            let mut fault = kind.blank::<(), (), ()>();
            assert!(fault.parameters_mut().iter().map(|(key, _)| key).eq(&keys), "{word}");
            assert!(kind.facts().size.is_none_or(|size| keys.contains(&size)), "{word}");
        }
    }

    #[test]
    fn every_table_that_a_key_takes_is_listed() {
        assert_eq!(unlisted_table(&tables()), None);
    }
}
