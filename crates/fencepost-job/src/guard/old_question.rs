//! Holds a lock against the work and the latency of the baseline, if a change has lowered them.

use super::{GuardedLock, Notice, NoticeLevel};
use crate::file_rows::reverted;
use crate::margins::limits::{ColumnLimit, LockLimits};
use crate::margins::table::SearchedJob;
use crate::rows::JobRow;
use crate::scenarios::times::{USUAL_LATENCY, work_under};
use fencepost_jobfile::PlacedLock;
use fencepost_sweep::store::SettingChange;

/// The keys that say how long the work and the messages take, with their subkeys.
const KEYS: [&str; 4] = ["job.work", "job.latency", "environment.holds", "environment.round-trip"];

pub(super) struct OldQuestion {
    /// The changes of those keys.
    pub changes: Vec<SettingChange>,
    /// Today's lock without them.
    pub row: JobRow,
}

impl OldQuestion {
    /// `None` unless the changes make the work or the latency of `row` shorter.
    pub fn of(
        job: &SearchedJob<'_>,
        placed: PlacedLock<'_>,
        row: &JobRow,
        all: &[SettingChange],
    ) -> Option<OldQuestion> {
        let is_of_question = |change: &&SettingChange| KEYS.iter().any(|key| change.key.starts_with(key));
        let changes = Vec::from_iter(all.iter().filter(is_of_question).cloned());
        changes.first()?;
        let old = reverted(placed, &changes, &job.what_if.catalogue.vocabulary())?;
        let work = |it: &JobRow| work_under(&it.job, &it.lock);
        let latency = |it: &JobRow| it.job.latency.unwrap_or(USUAL_LATENCY);
        (work(row) < work(&old) || latency(row) < latency(&old)).then_some(OldQuestion { changes, row: old })
    }

    /// Today's limits, with each margin that is smaller under the old question replaced by that one.
    pub fn limits(&self, job: &SearchedJob<'_>, today: &LockLimits) -> LockLimits {
        let decided = |column: &ColumnLimit| {
            let old = column
                .faults
                .has_key()
                .then(|| job.tolerated_by(&self.row, (column.faults, column.harm), |_| true));
            match old
                .flatten()
                .map(|old| column.tolerated.clone().least(old))
                .filter(|it| *it != column.tolerated)
            {
                // Today's scenarios do not have the run at that margin.
                Some(tolerated) => {
                    ColumnLimit { tolerated, case: String::new(), story: String::new(), ..column.clone() }
                }
                None => column.clone(),
            }
        };
        LockLimits { columns: today.columns.iter().map(decided).collect(), outage: today.outage }
    }

    /// `decides` says whether the margins were measured with the old values too.
    pub fn warning(&self, lock: &GuardedLock, decides: bool) -> Notice {
        let value = |it: &Option<String>| it.as_deref().unwrap_or("not set").trim_matches('"').to_owned();
        let change =
            |it: &SettingChange| format!("`{}` was {}, and is {}", it.key, value(&it.before), value(&it.now));
        let changes = Vec::from_iter(self.changes.iter().map(change)).join("; ");
        let effect = if decides { ". The lock has changed too, so the old values decide" } else { "" };
        let text = format!("the job asks less than in the baseline: {changes}{effect}");
        lock.notice(NoticeLevel::Warning, &self.changes[0].key, text)
    }
}
