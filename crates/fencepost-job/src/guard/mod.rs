//! Judges a job file: do its locks keep their floors, and the margins of an earlier run?

mod causes;
pub(crate) mod hazards;
pub(crate) mod losses;
pub mod writing;

pub use hazards::{HeadroomLoss, HeadroomLossReason, OptionDifference, changes, headroom_losses};
pub use losses::{Floor, Loss, todays_floors};

use crate::answer::{JobAnswer, RowAnswer, SearchedJob};
use crate::margins::limits::LockLimits;
use crate::rows::JobRow;
use fencepost_model::Span;
use fencepost_sweep::store::SettingChange;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The key of the longest outage that a job file allows.
pub const OUTAGE_FLOOR: &str = "floor.outage";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GuardResult {
    pub file: String,
    /// Whether there was a floor or an earlier run to hold the locks against.
    pub is_judged: bool,
    /// One for each named row of the answer, in that order.
    pub locks: Vec<GuardedLock>,
    pub regressions: Vec<Regression>,
    pub notices: Vec<Notice>,
}

/// The part of a job file that is about one lock. Keys are dotted paths, as if the file had no other lock.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct GuardedLock {
    pub name: String,
    /// The keys that the runs depend on, with their values as TOML.
    pub values: BTreeMap<String, String>,
    pub floors: BTreeMap<String, Floor>,
    /// The floors that `advise` measures, with their values as TOML.
    pub other_floors: BTreeMap<String, String>,
    /// The line that gives each value, which may be in the application's own file.
    pub places: BTreeMap<String, Place>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    pub file: String,
    pub line: usize,
    /// The name of the key in that file.
    pub key: String,
}

/// The margins that one cause has cost a lock.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Regression {
    pub lock: String,
    /// Empty if there is no earlier run, or no setting has changed. Several if none does it alone.
    pub changes: Vec<SettingChange>,
    pub place: Place,
    /// At least one.
    pub losses: Vec<Loss>,
    /// A lease with which a search has found the old margins again.
    pub restoring_lease: Option<Span>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Notice {
    pub level: NoticeLevel,
    pub lock: String,
    pub place: Place,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NoticeLevel {
    Failure,
    Unclear,
    Warning,
    Improvement,
}

/// Reads the job file again with the old value of one key of the lock with this index; `None` if that is not valid.
pub type Revert<'a> = &'a dyn Fn(usize, &SettingChange) -> Option<JobRow>;

/// One lock in one run.
#[derive(Clone, Copy)]
struct Measured<'a> {
    lock: &'a GuardedLock,
    limits: &'a LockLimits,
}

impl GuardedLock {
    /// The place of a key, or that of the lock if the file lacks the key.
    pub fn place_of(&self, key: &str) -> Place {
        let of_lock = || Place { key: key.to_owned(), ..self.places["lock"].clone() };
        self.places.get(key).cloned().unwrap_or_else(of_lock)
    }

    pub fn notice(&self, level: NoticeLevel, key: &str, text: String) -> Notice {
        Notice { level, lock: self.name.clone(), place: self.place_of(key), text }
    }
}

impl GuardResult {
    /// `baseline` is the answer for an earlier version of the file.
    pub fn judge(
        &mut self,
        job: SearchedJob<'_>,
        rows: &[RowAnswer],
        baseline: Option<&JobAnswer>,
        revert: Revert<'_>,
    ) {
        let all_now = measured(&self.locks, rows);
        let earlier = baseline.and_then(|it| Some(measured(&it.guard.as_ref()?.locks, &it.rows)));
        let mut earlier = earlier.unwrap_or_default();
        // A file's only lock is the same one, even if its library has changed.
        let is_only_lock = all_now.len() == 1 && earlier.len() == 1;
        for (index, now) in all_now.iter().enumerate() {
            let before = earlier.iter().position(|it| is_only_lock || it.lock.name == now.lock.name);
            let before = before.map(|position| earlier.remove(position));
            let changes = before.map(|it| SettingChange::between(&it.lock.values, &now.lock.values));
            let causes = causes::Causes { job, index, lock: now.lock, revert };
            self.regressions.extend(causes.of(losses::losses(*now, before), changes.unwrap_or_default()));
            self.notices.extend(losses::notices(*now, before));
        }
        for gone in earlier {
            let text =
                format!("`{}` was removed from the file, so nothing guards it any more", gone.lock.name);
            self.notices.push(self.locks[0].notice(NoticeLevel::Warning, "lock", text));
        }
    }
}

fn measured<'a>(locks: &'a [GuardedLock], rows: &'a [RowAnswer]) -> Vec<Measured<'a>> {
    let named = rows.iter().filter(|row| row.cure_of.is_none());
    locks.iter().zip(named).map(|(lock, row)| Measured { lock, limits: &row.limits }).collect()
}
