//! Says what each fix assumes and costs, and gives the code of the recommended one and of its alternative.

use super::choice::against_safe_row;
use super::limits::{is_harmful, result};
use super::picks::recommended;
use crate::formatting::{as_set, distinct, either};
use crate::recipe::{DataStore, RecipeFor, token_source};
use fencepost_explore::grid::{GridLock, GridTable};
use fencepost_job::{Choice, Fix, JobAnswer, JobKind, RowAnswer};
use fencepost_model::Span;

pub(super) const HEADING: &str = "What does each fix assume, and what does it cost?";
const CODE: &str = "The code to write";

#[derive(Clone)]
pub(super) struct Code {
    pub heading: String,
    /// At least one.
    pub recipes: Vec<(DataStore, String)>,
    /// The imports of each recipe.
    pub imports: Vec<&'static str>,
    /// The places in which the locks have their tokens.
    pub notes: Vec<String>,
}

impl Code {
    /// The code of each recommended row, and then that of the first one's alternative. Rows with the same code share it,
    /// and a fix that needs no code has none.
    pub fn of_choice(table: &GridTable, job: &JobAnswer) -> Vec<Code> {
        let best = recommended(job);
        let of_row = |index: &usize| {
            Some((job.rows[*index].lock_name(), Code::of(table, job, *index, String::new())?))
        };
        let all = Vec::from_iter(best.iter().filter_map(of_row));
        let shared = |recipes: &Vec<(DataStore, String)>| {
            let same = all.iter().filter(|(_, code)| code.recipes == *recipes);
            let heading = match job.compares_locks {
                true => format!("{CODE} with {}", either(same.clone().map(|(lock, _)| lock))),
                false => CODE.to_owned(),
            };
            let notes = same.clone().flat_map(|(_, code)| code.notes.clone()).collect();
            let (_, first) = same.clone().next()?;
            Some(Code { heading, notes, ..first.clone() })
        };
        let mut codes = Vec::from_iter(
            distinct(all.iter().map(|(_, code)| &code.recipes)).into_iter().filter_map(shared),
        );
        let second = best.first().filter(|_| !codes.is_empty()).and_then(|first| alternative(job, *first));
        codes.extend(second.and_then(|(index, fix)| {
            Code::of(table, job, index, format!("Otherwise, the code of the fix \"{}\"", fix.word()))
        }));
        codes
    }

    fn of(table: &GridTable, job: &JobAnswer, index: usize, heading: String) -> Option<Code> {
        if job.kind == JobKind::Row
            && job.workload.as_ref().is_some_and(|it| JobKind::of_workload(it).is_none())
        {
            return None;
        }
        let (fix, lock) = (job.rows[index].guarded_by?, &table.locks[index].head.lock);
        let recipe = RecipeFor { fix, lock, kind: job.kind };
        let recipes = recipe.in_all_stores();
        let imports = recipes.iter().map(|(store, _)| recipe.imports(*store)).collect();
        let whose =
            if job.compares_locks { format!("{}: ", job.rows[index].lock_name()) } else { String::new() };
        let notes = Vec::from_iter((fix == Fix::Fence).then(|| format!("{whose}{}", token_source(lock))));
        (!recipes.is_empty()).then_some(Code { heading, recipes, imports, notes })
    }
}

/// The row and the fix for a user who cannot meet the condition of the recommended one; `None` if no such row is fit.
pub(super) fn alternative(job: &JobAnswer, best: usize) -> Option<(usize, Fix)> {
    let best = &job.rows[best];
    best.fixes.iter().find_map(|fix| fix.condition())?;
    let is_fit = |row: &RowAnswer| row.lock_name() == best.lock_name() && row.objection.is_none();
    let fit = job.rows.iter().enumerate().filter(|(_, row)| is_fit(row));
    fit.filter_map(|(index, row)| Some((index, row.guarded_by?))).find(|(_, fix)| fix.condition().is_none())
}

/// One line for each row that is safe in the table.
pub(super) fn rows(table: &GridTable, job: &JobAnswer) -> Vec<(String, String)> {
    let has_one_lock = job.named().count() == 1;
    let second = match job.choice {
        Some(Choice::Take(best)) => alternative(job, best).map(|(_, fix)| fix),
        _ => None,
    };
    let line = |(row, lock): (&RowAnswer, &GridLock)| {
        let fix = row.fixes.last().copied().or(row.guarded_by)?;
        let text = match &row.objection {
            _ if fix == Fix::HoldAtLeast => least_hold(lock)?,
            Some(objection) => format!("not recommended: {}", against_safe_row(objection)?),
            None if second == Some(fix) => {
                format!("{}. `fencepost explain {}` has its code", terms(row, lock), fix.term())
            }
            None => terms(row, lock),
        };
        Some((if has_one_lock { fix.word() } else { &row.name }.to_owned(), text))
    };
    job.rows.iter().zip(&table.locks).filter_map(line).collect()
}

fn least_hold(lock: &GridLock) -> Option<String> {
    let half = Span(lock.head.job?.lease?.0 / 2);
    Some(format!(
        "Was run with {}, half of the lease. It has to be shorter than the schedule's period",
        as_set(half)
    ))
}

/// The assumptions and the price of a row, and the way to state it in a job file.
pub(super) fn terms(row: &RowAnswer, lock: &GridLock) -> String {
    let servers = lock.head.job.map_or(0, |job| job.servers);
    let mut parts = Vec::from_iter(row.guarded_by.map(|fix| assumption(fix, servers).to_owned()));
    let skipped = row.skipped.iter().filter(|it| is_harmful(it.faults, &it.tolerated));
    let skipping = distinct(skipped.map(|it| result(it.faults, &it.tolerated)));
    parts.extend((!skipping.is_empty()).then(|| format!("A job is never done after {}", either(skipping))));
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
        Fix::UniqueIndex => "Needs a key that names the record, so it cannot allow several records",
        Fix::OneTransaction => "Needs all writes in one database. A paused holder blocks the rows",
        Fix::ResumableSteps => "Also fits several stores. A job stays half done until the next holder comes",
        Fix::IdempotencyKey => {
            "Needs a service that keeps a key for longer than the outage and the wait for the next attempt"
        }
        Fix::ClaimFirst => "For a service that takes no key; it never calls twice",
        Fix::TickKey => "Needs the work's writes in the key's database",
        Fix::Expiry | Fix::CommitFirst | Fix::HoldAtLeast | Fix::StopWhenTold | Fix::SyncStandby => "",
    }
}
