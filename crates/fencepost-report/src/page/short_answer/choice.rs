//! Words the recommendation, and what each safe row costs and assumes.

use super::Verdict;
use crate::formatting::{as_set, counted, distinct, in_words};
use crate::grid::safety::gap;
use crate::job_remarks::untested_workload;
use crate::page::ReportContext;
use crate::page::recommendation::LockResults;
use fencepost_explore::grid::{GridLock, GridTable};
use fencepost_job::{Choice, JobAnswer, Objection, RowAnswer};
use fencepost_model::{Assumption, Gate, Span};
use fencepost_scenario::Cure;

impl Verdict {
    pub fn of(table: &GridTable, job: &JobAnswer) -> Verdict {
        match job.choice {
            Some(Choice::Take(index)) => {
                Verdict::taking(&job.rows[index], &table.locks[index], job.are_named)
            }
            Some(Choice::Nearest(index)) => {
                Verdict::none(why_not(table, &job.rows[index], &table.locks[index]))
            }
            Some(Choice::NoExclusion) => {
                Verdict::none("Several clients hold the lock at once, even without a fault.".to_owned())
            }
            None => Verdict::none("Only the table was computed.".to_owned()),
        }
    }

    pub fn none(reason: String) -> Verdict {
        Verdict { headline: "No recommendation".to_owned(), reason, recommended: None }
    }

    fn taking(row: &RowAnswer, lock: &GridLock, are_named: bool) -> Verdict {
        let verb = if are_named { "Keep" } else { "Take" };
        let headline = match row.cure_of.as_ref().zip(Cure::of_gate(gate_of(lock))) {
            Some((lock, Cure::VersionCheck)) => {
                format!("{verb} {lock}, and add a version check to the write")
            }
            Some((lock, Cure::Fence)) => {
                format!("{verb} {lock}, and check its fencing token in reads and writes")
            }
            Some((lock, Cure::SameTransaction)) => {
                format!("{verb} {lock}, and write in the lock's own transaction")
            }
            None => format!("{verb} {} as it is", row.name),
        };
        let runs = counted(row.mixed.as_ref().map_or(0, |it| it.runs), "run");
        let scale = scale(row, lock).unwrap_or_default();
        let mut reason = format!(
            "That protected the data under every fault in the table, and in {runs} with mixed faults{scale}."
        );
        reason.extend(super::operations::all_clear(row).map(|sentence| format!(" {sentence}")));
        Verdict { headline, reason, recommended: Some(row.name.clone()) }
    }
}

/// The times of the runs with mixed faults; `None` if they have the job's own lease.
fn scale(row: &RowAnswer, lock: &GridLock) -> Option<String> {
    let (mixed, job) = (row.mixed.as_ref()?, lock.head.job?);
    let lease = mixed.lease.filter(|_| mixed.lease != job.lease)?;
    let work = mixed.work.map(|work| format!(" and work of {}", as_set(work))).unwrap_or_default();
    Some(format!(" (scaled to a lease of {}{work})", as_set(lease)))
}

fn why_not(table: &GridTable, row: &RowAnswer, lock: &GridLock) -> String {
    match (&row.objection, row.objection.as_ref().and_then(against_safe_row)) {
        (_, Some(reason)) => format!("With {}, {reason}.", row.name),
        (Some(Objection::UntestedWorkload(name)), _) => untested_workload(name),
        (Some(Objection::NotKnown), _) => {
            format!("There is no verdict on {}: {}.", row.name, gap(table, lock))
        }
        _ => "A fault can damage the data in every row.".to_owned(),
    }
}

/// `None` if the table does not show that the row is safe for the job.
fn against_safe_row(objection: &Objection) -> Option<String> {
    let reason = match objection {
        Objection::UntestedWorkload(_) | Objection::NotSafe | Objection::NotKnown => return None,
        Objection::PlantedBug => "the lock has a planted bug",
        Objection::FailsByItself => "two clients hold the lock even without a fault",
        Objection::BreaksPromise => "the lock breaks a promise",
        Objection::Contradiction => "its settings do not fit the job",
        Objection::UncheckedWrites => "nothing checks the writes, so a longer fault can do damage",
        Objection::MixedFaultsNotTried => "mixed faults were not tried; `fencepost verify` tries them",
        Objection::MixedFaults(what) => &format!("runs with mixed faults {what}"),
    };
    Some(reason.to_owned())
}

/// Each safe row with its cost and what it assumes, or with the reason against it.
pub(super) fn safe_rows<'a>(
    report: &ReportContext<'_>,
    table: &GridTable,
    job: &'a JobAnswer,
) -> Vec<(&'a str, String)> {
    let text = |row: &RowAnswer, lock: &GridLock| {
        if let Some(objection) = &row.objection {
            return Some(format!("not recommended: {}", against_safe_row(objection)?));
        }
        let safe = SafeRow { lock, record: report.records.iter().find(|it| it.lock.name == lock.name) };
        let bug = if row.has_bug() { ". The lock has a bug, which `fencepost verify` shows" } else { "" };
        Some(format!("{}. Assumes {}{bug}", safe.cost(), safe.assumptions()))
    };
    job.rows.iter().zip(&table.locks).filter_map(|(row, lock)| Some((&*row.name, text(row, lock)?))).collect()
}

pub(super) fn gate_of(lock: &GridLock) -> Gate {
    Gate::of(&lock.head.gate).unwrap_or_default()
}

/// The heading of a row in the table, where a cure stands below its lock.
pub(super) fn label(row: &RowAnswer, lock: &GridLock) -> String {
    match Cure::of_gate(gate_of(lock)).filter(|_| row.cure_of.is_some()) {
        Some(Cure::VersionCheck) => " + version check".to_owned(),
        Some(Cure::SameTransaction) => " + in transaction".to_owned(),
        _ => lock.name.clone(),
    }
}

struct SafeRow<'a> {
    lock: &'a GridLock,
    record: Option<&'a LockResults<'a>>,
}

impl SafeRow<'_> {
    fn servers(&self) -> u64 {
        self.lock.head.job.map_or(0, |job| job.servers)
    }

    fn cost(&self) -> String {
        let median = self.record.and_then(|it| it.cost).map(|it| Span::from_micros(it.median_us));
        let time = median.map(|time| format!(", {} a grant", in_words(time)));
        counted(self.servers(), "server") + &time.unwrap_or_default()
    }

    fn assumptions(&self) -> String {
        let of_gate = match gate_of(self.lock) {
            Gate::SameTransaction => "one database, no replica",
            gate if gate.needs_tokens() && self.servers() == 1 => "no replica, no restored backup",
            gate if gate.needs_tokens() => "servers that keep their data",
            _ => "that all writers check",
        };
        let of_lock = self.record.iter().flat_map(|it| it.assumptions[1].iter().flatten());
        let of_lock = of_lock.filter(|it| **it != Assumption::NoLossOrDuplicate).map(|it| it.word());
        distinct([of_gate].into_iter().chain(of_lock)).join(", ")
    }
}
