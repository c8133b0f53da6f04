//! The results of the grid's search in a stored sweep: `search.json`, and a story for each row in which it found
//! something.

use super::files::{STORE_FORMAT, StoredViolation};
use super::read::{StoredSweep, versioned};
use super::write::{Store, json};
use crate::{Harm, OutputFolder, Refused};
use fencepost_files::cannot_read;
use fencepost_model::{Assumption, Roster, Span, Violation};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::io::ErrorKind;
use std::path::PathBuf;

pub(super) const SEARCH_FILE: &str = "search.json";
const ANSWER_FILE: &str = "answer.json";
/// The subfolder with the search's stories. Each is a folder like those of cases.
pub(super) const STORIES: &str = "stories";

/// The search of one scenario variant.
#[non_exhaustive]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSearch {
    pub scenario: String,
    pub variant: String,
    pub runs: u64,
    /// The first violation of each property and set of exceeded assumptions, the worst first.
    pub found: Vec<StoredViolation>,
    /// The reason why the search does not rule out other violations; `None` if it does.
    pub unclear: Option<String>,
    /// The smallest of `margins`. `None` if nothing broke, or a margin is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub margin: Option<StoredMargin>,
    /// The margin of each harm that was done, the worst first. Empty up to format 5.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub margins: Vec<StoredMargin>,
    /// The margin from which two clients think that they hold the lock. `None` if they never do, if that margin is not
    /// known, or if nobody has asked for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub two_holders: Option<StoredMargin>,
    /// The longest outage in any of its runs. `None` up to format 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest_outage: Option<Span>,
}

/// The size of a fault from which a scenario variant breaks. Sizes are nanoseconds, or parts per million for a drift.
/// The size of a crash is the time until the restart.
#[non_exhaustive]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub struct StoredMargin {
    /// The kind of fault; `None` if the lock breaks without any.
    pub fault: Option<String>,
    /// The size next to `breaks` at which the search found nothing; `None` if there is none.
    pub safe: Option<u64>,
    /// The size in the failing run; `None` if the fault has no size.
    pub breaks: Option<u64>,
    /// The fewest faults of this kind that do the harm. The sizes hold for that many. Jumps of one clock count as one,
    /// with their sum as its size.
    pub times: u64,
    /// The worst property that the failing run breaks.
    pub property: String,
    /// The assumptions of the lock that the failing run exceeds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exceeded: Vec<Assumption>,
    /// The keys of a scenario file that make the failing run pass if their times are longer: `ttl` and `resource-timeout`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub widened_by: Vec<String>,
    /// The number of runs that the halving took.
    pub runs: u64,
    /// The number of runs on the safe side, none of which did the harm. `None` up to format 7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub survived: Option<u64>,
    /// Whether runs were still moving the margin when the search ended, or nothing has attacked it. Then `safe` is `None`:
    /// the harm is done at `breaks`, and nothing is known about other sizes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub approximate: bool,
    /// The faults of other kinds that the failing run needs too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub beside: Vec<OtherFault>,
}

/// A fault that a harm needs beside the one whose size a margin gives.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OtherFault {
    /// The kind of the fault.
    pub fault: String,
    /// The size in the failing run; `None` if the fault has no size.
    pub size: Option<u64>,
}

impl Serialize for StoredMargin {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        StoredMargin::serialize(self, serializer)
    }
}

impl<'de> Deserialize<'de> for StoredMargin {
    /// Up to format 9, an approximate margin has the safe size at which its search happened to end.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<StoredMargin, D::Error> {
        let stored = StoredMargin::deserialize(deserializer)?;
        Ok(if stored.approximate { stored.without_safe_size() } else { stored })
    }
}

impl StoredMargin {
    /// The same failing run, as a margin that is still moving.
    #[must_use]
    pub fn without_safe_size(self) -> StoredMargin {
        StoredMargin { safe: None, approximate: true, ..self }
    }

    pub fn harm(&self) -> Harm {
        Harm::of_property(&self.property)
    }

    /// The size up to which every fault is harmless. Zero if even the smallest does the harm.
    #[doc(hidden)]
    pub fn tolerated(&self) -> u64 {
        self.safe.filter(|safe| Some(*safe) < self.breaks).unwrap_or(0)
    }

    /// The number of runs that passed on the safe side; `None` if no size is safe, or the number was not stored.
    #[doc(hidden)]
    pub fn safe_runs(&self) -> Option<u64> {
        self.safe.and(self.survived)
    }

    /// Whether the search has shown that not all faults up to this size are harmless. An approximate margin shows only its run.
    #[doc(hidden)]
    pub fn falls_short_of(&self, size: u64) -> bool {
        if self.approximate { self.breaks <= Some(size) } else { self.tolerated() < size }
    }

    /// The largest size of which this margin does not fall short.
    pub fn accepting_size(&self) -> Span {
        Span(if self.approximate { self.breaks.unwrap_or(0) / 2 } else { self.tolerated() })
    }

    /// Whether this margin is smaller than `other` by more than the precision of the search, which is 5 %. The search for
    /// `other` had faults up to `tried`.
    #[doc(hidden)]
    pub fn is_below(&self, other: &StoredMargin, tried: Span) -> bool {
        let ((faults, ..), (other_faults, ..)) = (self.rank(), other.rank());
        let (size, other_size) = (self.tolerated(), other.tolerated());
        if other.approximate {
            return false;
        }
        if faults != other_faults {
            return faults < other_faults && self.falls_short_of(tried.0.max(1));
        }
        if self.approximate {
            return self.falls_short_of(other_size - other_size / 20);
        }
        // A margin has two digits, so the true size may be up to a tenth larger.
        let largest_true_size = other.breaks.unwrap_or(0).min(other_size + other_size / 10);
        size < other_size && size < largest_true_size - largest_true_size / 20
    }

    /// Whether this harm begins clearly before the other does.
    #[doc(hidden)]
    pub fn begins_before(&self, other: &StoredMargin) -> bool {
        if self.approximate {
            return self.is_below(other, Span::LONGEST);
        }
        let sizes = self.safe.zip(other.safe).filter(|_| self.times == other.times);
        let is_close = sizes.is_some_and(|(own, other)| own.abs_diff(other) <= other / 10);
        self.rank() < other.rank() && !is_close
    }

    /// A key that puts the margin first that protects least.
    #[doc(hidden)]
    pub fn rank(&self) -> (u64, u8, u64) {
        let faults = if self.fault.is_some() { self.times.max(1) } else { 0 };
        match self.safe {
            None if self.approximate => (faults, 2, self.breaks.unwrap_or(0)),
            None => (faults, 0, 0),
            Some(safe) if Some(safe) > self.breaks => (faults, 1, u64::MAX - safe),
            Some(safe) => (faults, 3, safe),
        }
    }
}

#[derive(Serialize, Deserialize)]
struct SearchFile {
    format: u32,
    searches: Vec<StoredSearch>,
}

#[derive(Serialize, Deserialize)]
struct AnswerFile<T> {
    format: u32,
    answer: T,
}

impl Store {
    /// Stores what `compare` has found beyond the grid.
    #[doc(hidden)]
    pub fn store_answer(&self, answer: &impl Serialize) -> Result<(), Refused> {
        self.folder().write(ANSWER_FILE, &json(&AnswerFile { format: STORE_FORMAT, answer }))
    }

    /// A violation that a search has found, with its sentences.
    #[doc(hidden)]
    pub fn violation(&self, property: &str, violation: &Violation, roster: &Roster) -> StoredViolation {
        StoredViolation::of(property, violation, roster, &*self.renderer)
    }

    #[doc(hidden)]
    pub fn store_searches(&self, searches: Vec<StoredSearch>) -> Result<(), Refused> {
        self.check_owner()?;
        write_searches(self.folder(), searches)
    }
}

pub(super) fn write_searches(folder: OutputFolder<'_>, searches: Vec<StoredSearch>) -> Result<(), Refused> {
    folder.write(SEARCH_FILE, &json(&SearchFile { format: STORE_FORMAT, searches }))
}

impl StoredSweep {
    /// The results of the grid's search; empty if there was none.
    pub fn searches(&self) -> Result<Vec<StoredSearch>, Refused> {
        Ok(self.optional::<SearchFile>(SEARCH_FILE)?.map(|file| file.searches).unwrap_or_default())
    }

    /// The value of [`Store::store_answer`]; `None` if the run has none.
    #[doc(hidden)]
    pub fn answer<T: DeserializeOwned>(&self) -> Result<Option<T>, Refused> {
        Ok(self.optional::<AnswerFile<T>>(ANSWER_FILE)?.map(|file| file.answer))
    }

    pub(super) fn optional<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, Refused> {
        let path = self.dir.join(name);
        match std::fs::read_to_string(&path) {
            Ok(text) => versioned(&path, &text).map(Some),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(cannot_read(&path, &error)),
        }
    }

    /// The folders of the search's stories, with their descriptions.
    pub fn stories(&self) -> Result<Vec<(PathBuf, super::CaseHead)>, Refused> {
        self.cases_in(STORIES)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pause(safe: u64) -> StoredMargin {
        let (fault, breaks) = (Some("pause".to_owned()), Some(safe + 100));
        StoredMargin { fault, safe: Some(safe), breaks, times: 1, ..StoredMargin::default() }
    }

    #[test]
    fn a_moving_margin_is_worse_than_an_earlier_one_only_by_its_run() {
        let (moving, tried) = (|safe| pause(safe).without_safe_size(), Span(20_000));
        assert!(moving(5_000).is_below(&pause(8_000), tried));
        assert!(!moving(9_000).is_below(&pause(8_000), tried));
        assert!(!pause(1_000).is_below(&moving(8_000), tried), "no size was guaranteed");
        assert_eq!([8_000, 8_100].map(|floor| moving(8_000).falls_short_of(floor)), [false, true]);
    }

    #[test]
    fn an_approximate_margin_of_format_9_loses_its_safe_size() {
        let read = |margin| serde_json::from_slice::<StoredMargin>(&json(&margin)).unwrap();
        assert_eq!(
            read(StoredMargin { approximate: true, ..pause(8_000) }),
            pause(8_000).without_safe_size()
        );
        assert_eq!(read(pause(8_000)), pause(8_000));
    }
}
