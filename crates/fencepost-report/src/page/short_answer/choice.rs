//! Recommends a row of a job. It has to be safe in the whole grid and under mixed faults.

use super::Verdict;
use crate::formatting::{counted, distinct, in_words};
use crate::grid::safety::{Safety, gap};
use crate::page::ReportContext;
use crate::page::recommendation::{LockResults, is_for_production};
use fencepost_explore::grid::{GridLock, GridTable, Harm};
use fencepost_job::{JobAnswer, RowAnswer};
use fencepost_model::{Assumption, Gate, Span};
use fencepost_scenario::Cure;

pub(super) struct Choices<'a> {
    /// In the order of the table.
    pub all: Vec<Choice<'a>>,
    are_named: bool,
    untested_workload: Option<&'a str>,
    /// The reason why the run is not whole; `None` if it is.
    incomplete: Option<String>,
}

pub(super) struct Choice<'a> {
    pub row: &'a RowAnswer,
    pub lock: &'a GridLock,
    table: &'a GridTable,
    /// `None` for a lock with a planted bug.
    record: Option<&'a LockResults<'a>>,
}

impl<'a> Choices<'a> {
    pub fn of(report: &'a ReportContext<'a>, job: &'a JobAnswer) -> Choices<'a> {
        let locks = report
            .loaded
            .grid
            .main_table()
            .into_iter()
            .flat_map(|table| table.locks.iter().map(move |it| (table, it)));
        let choice = |((table, lock), row): ((_, &'a GridLock), _)| Choice {
            row,
            lock,
            table,
            record: report.records.iter().find(|it| it.lock.name == lock.name),
        };
        Choices {
            all: locks.zip(&job.rows).map(choice).collect(),
            are_named: job.are_named,
            untested_workload: job.untested_workload.as_deref(),
            incomplete: report.loaded.incomplete(),
        }
    }

    /// A lock that needs no change comes first. Then come those without a flaw, those that exist as a product, and the one
    /// that was named first.
    pub fn best(&self) -> Option<&Choice<'a>> {
        let fit = self.safe().filter(|it| it.objection().is_none());
        fit.min_by_key(|it| {
            (
                it.row.cure_of.is_some(),
                it.stalls_by_itself() || it.has_bug(),
                !is_for_production(&it.lock.head.lock),
            )
        })
    }

    fn safe(&self) -> impl Iterator<Item = &Choice<'a>> {
        self.all.iter().filter(|it| {
            self.incomplete.is_none() && self.untested_workload.is_none() && it.safety() == Safety::Safe
        })
    }

    pub fn verdict(&self) -> Verdict {
        let Some(best) = self.best() else {
            return Verdict {
                headline: "No recommendation".to_owned(),
                reason: self.why_none(),
                recommended: None,
            };
        };
        let verb = if self.are_named { "Keep" } else { "Take" };
        let headline = match best.row.cure_of.as_ref().zip(best.cure()) {
            Some((lock, Cure::VersionCheck)) => {
                format!("{verb} {lock}, and add a version check to the write")
            }
            Some((lock, Cure::Fence)) => {
                format!("{verb} {lock}, and check its fencing token in reads and writes")
            }
            Some((lock, Cure::SameTransaction)) => {
                format!("{verb} {lock}, and write in the lock's own transaction")
            }
            None => format!("{verb} {} as it is", best.row.name),
        };
        let runs = counted(best.row.mixed.as_ref().map_or(0, |it| it.runs), "run");
        let mut reason =
            format!("That protected the data under every fault below, and in {runs} with mixed faults.");
        reason.extend(super::operations::scope(best.row).map(|sentence| format!(" {sentence}")));
        Verdict { headline, reason, recommended: Some(best.row.name.clone()) }
    }

    fn why_none(&self) -> String {
        if let Some(why) = &self.incomplete {
            return format!("The run is incomplete: {why}.");
        }
        if let Some(workload) = self.untested_workload {
            return crate::job_remarks::untested_workload(workload);
        }
        let objected = self.safe().find_map(|it| Some(format!("With {}, {}.", it.row.name, it.objection()?)));
        let unknown = self.all.iter().find(|it| it.safety() == Safety::NotKnown);
        let unknown =
            unknown.map(|it| format!("There is no verdict on {}: {}.", it.row.name, gap(it.table, it.lock)));
        let is_hopeless = self.all.iter().all(|it| it.record.is_some_and(|record| record.fails_by_itself));
        let rest = match is_hopeless {
            true => "Several clients hold the lock at once, even without a fault.",
            false => "A fault can damage the data in every row.",
        };
        objected.or(unknown).unwrap_or_else(|| rest.to_owned())
    }

    /// Each safe row with its cost and what it assumes, or with the reason against it.
    pub fn rows(&self) -> Vec<(&str, String)> {
        let text = |it: &Choice<'_>| match it.objection() {
            Some(objection) => format!("not recommended: {objection}"),
            None if it.has_bug() => format!(
                "{}. Assumes {}. The lock has a bug, which `fencepost verify` shows",
                it.cost(),
                it.assumptions()
            ),
            None => format!("{}. Assumes {}", it.cost(), it.assumptions()),
        };
        self.safe().map(|it| (&*it.row.name, text(it))).collect()
    }
}

impl Choice<'_> {
    pub fn gate(&self) -> Gate {
        Gate::of(&self.lock.head.gate).unwrap_or_default()
    }

    pub fn cure(&self) -> Option<Cure> {
        Cure::of_gate(self.gate())
    }

    /// Its heading in the table, where it stands below the lock that it cures.
    pub fn label(&self) -> String {
        match self.cure().filter(|_| self.row.cure_of.is_some()) {
            Some(Cure::VersionCheck) => " + version check".to_owned(),
            Some(Cure::SameTransaction) => " + in transaction".to_owned(),
            _ => self.lock.name.clone(),
        }
    }

    fn safety(&self) -> Safety {
        Safety::of(self.table, self.lock)
    }

    /// The reason not to recommend a safe row; `None` if there is none.
    fn objection(&self) -> Option<String> {
        let Some(record) = self.record else { return Some("the lock has a planted bug".to_owned()) };
        let mut failures = Harm::all().flat_map(|harm| self.lock.failures(harm));
        match &self.row.mixed {
            _ if record.fails_by_itself => Some("two clients hold the lock even without a fault".to_owned()),
            _ if failures.any(|it| it.is_inside_claims()) => Some("the lock breaks a promise".to_owned()),
            _ if !self.row.contradictions.is_empty() => Some("its settings do not fit the job".to_owned()),
            _ if self.gate() == Gate::None => {
                Some("nothing checks the writes, so a longer fault can do damage".to_owned())
            }
            None => Some("mixed faults were not tried; `fencepost verify` tries them".to_owned()),
            Some(mixed) => mixed.objection.as_ref().map(|it| format!("runs with mixed faults {it}")),
        }
    }

    fn has_bug(&self) -> bool {
        self.row.mixed.as_ref().is_some_and(|mixed| mixed.has_bug)
    }

    fn stalls_by_itself(&self) -> bool {
        let mut margins = self.lock.cells.iter().flatten().filter_map(|cell| cell.margin_of(Harm::Progress));
        margins.any(|(margin, _)| margin.fault.is_none())
    }

    fn servers(&self) -> u64 {
        self.lock.head.job.map_or(0, |job| job.servers)
    }

    fn cost(&self) -> String {
        let median = self.record.and_then(|it| it.cost).map(|it| Span::from_micros(it.median_us));
        let time = median.map(|time| format!(", {} a grant", in_words(time)));
        counted(self.servers(), "server") + &time.unwrap_or_default()
    }

    fn assumptions(&self) -> String {
        let of_gate = match self.gate() {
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
