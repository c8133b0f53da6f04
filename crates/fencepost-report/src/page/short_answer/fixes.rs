//! Says what each fix assumes and costs, and gives the code of the recommended one.

use super::choice::against_safe_row;
use super::limits::result;
use crate::formatting::{distinct, either};
use crate::recipe::{DataStore, RecipeFor, token_source};
use fencepost_explore::grid::{GridLock, GridTable};
use fencepost_job::{Fix, JobAnswer, JobKind, RowAnswer};

pub(super) const HEADING: &str = "What does each fix assume, and what does it cost?";

pub(super) struct Code {
    /// At least one.
    pub recipes: Vec<(DataStore, &'static str)>,
    pub note: Option<&'static str>,
}

impl Code {
    pub const HEADING: &'static str = "The code to write";

    /// `None` if the row has no fix that needs code.
    pub fn of(kind: JobKind, row: &RowAnswer, lock: &GridLock) -> Option<Code> {
        let (fix, lock) = (row.guarded_by?, &lock.head.lock);
        let recipes = RecipeFor { fix, lock, inserts: kind == JobKind::Create }.in_all_stores();
        (!recipes.is_empty()).then(|| Code { recipes, note: (fix == Fix::Fence).then(|| token_source(lock)) })
    }
}

/// One line for each row that is safe in the table.
pub(super) fn rows(table: &GridTable, job: &JobAnswer) -> Vec<(String, String)> {
    let has_one_lock = job.named().count() == 1;
    let line = |(row, lock): (&RowAnswer, &GridLock)| {
        let fix = row.fixes.last().copied().or(row.guarded_by)?;
        let text = match &row.objection {
            Some(objection) => format!("not recommended: {}", against_safe_row(objection)?),
            None => terms(row, lock),
        };
        Some((if has_one_lock { fix.word() } else { &row.name }.to_owned(), text))
    };
    job.rows.iter().zip(&table.locks).filter_map(line).collect()
}

/// The assumptions and the price of a row, and the way to state it in a job file.
pub(super) fn terms(row: &RowAnswer, lock: &GridLock) -> String {
    let servers = lock.head.job.map_or(0, |job| job.servers);
    let mut parts = Vec::from_iter(row.guarded_by.map(|fix| assumption(fix, servers).to_owned()));
    let skipping = distinct(row.skipped.iter().map(|it| result(it.faults, &it.tolerated)));
    parts.extend((!skipping.is_empty()).then(|| format!("A job is never done after {}", either(skipping))));
    parts.extend(row.has_bug().then(|| "The lock has a bug, which `fencepost verify` shows".to_owned()));
    parts.extend((!row.keys.is_empty()).then(|| format!("In a job file: `{}`", row.keys.join("`, `"))));
    parts.join(". ")
}

const fn assumption(fix: Fix, servers: u64) -> &'static str {
    match fix {
        Fix::InTransaction => "Needs the data in the lock's database, without a replica",
        Fix::Fence if servers == 1 => {
            "Needs a server without a replica, which is never restored from a backup"
        }
        Fix::Fence => "Needs lock servers that keep their data",
        Fix::VersionCheck => "Covers one existing row, if all writers check",
        Fix::UniqueIndex => "Needs a key that names the record, so it cannot allow several",
        Fix::OneTransaction => "Needs all writes in one database. A paused holder blocks the rows",
        Fix::ResumableSteps => "Also fits several stores. A job stays half done until the next holder comes",
        Fix::IdempotencyKey => "Needs a service that accepts such a key",
        Fix::ClaimFirst => "For a service that takes no key; it never calls twice",
        Fix::TickKey => "Needs the work's writes in the key's database",
        Fix::Expiry | Fix::CommitFirst | Fix::HoldAtLeast | Fix::StopWhenTold | Fix::SyncStandby => "",
    }
}
