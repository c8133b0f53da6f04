//! The answer of `compare` beyond its grid. Every figure in it comes from runs.

use crate::guard::GuardResult;
use crate::margins::limits::{ColumnLimit, GuardedHarm, LockLimits};
use crate::margins::what_if::{Tolerated, WhatIf};
use crate::mixed::MixedFaults;
use crate::operations::OperationResult;
use crate::rows::JobRow;
use crate::scenarios::faults::JobScenario;
use crate::trials::widening::{ShorterOutage, Widener, Widening};
use fencepost_explore::grid::{FaultFamily, GridLock, GridTable, WorstRuns};
use fencepost_model::Span;
use fencepost_sweep::each_in_parallel;
use fencepost_sweep::job::contradictions;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

/// The content of `answer.json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct JobAnswer {
    /// Whether the user has named the locks, and so presumably runs them.
    pub are_named: bool,
    pub rows: Vec<RowAnswer>,
    /// Sentences about values that were not used as given.
    pub notes: Vec<String>,
    /// The workload that the job names, if the runs have another one.
    pub untested_workload: Option<String>,
    /// The largest faults that the user has measured.
    pub measured: BTreeMap<FaultFamily, Span>,
    /// `None` unless the job comes from a file.
    pub guard: Option<GuardResult>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RowAnswer {
    pub name: String,
    /// The lock for which this row tries a cure; `None` if the user has named it.
    pub cure_of: Option<String>,
    pub limits: LockLimits,
    /// Sentences about numbers that defeat each other.
    pub contradictions: Vec<String>,
    /// Whether its holder stops working when the lock reports a loss.
    pub stops_when_told: bool,
    /// `None` if they were not run.
    pub mixed: Option<MixedFaults>,
    pub widenings: Vec<Widening>,
    pub shorter_outage: Option<ShorterOutage>,
    /// Empty if they were not run.
    #[serde(default)]
    pub operations: Vec<OperationResult>,
}

/// A job whose grid is complete.
#[derive(Clone, Copy)]
pub struct SearchedJob<'a> {
    pub what_if: WhatIf<'a>,
    pub rows: &'a [JobRow],
    pub table: &'a GridTable,
    /// By the number of a row in the stored run.
    pub worst: &'a BTreeMap<usize, WorstRuns>,
    pub threads: usize,
}

#[derive(Clone, Copy)]
enum Task {
    Mix,
    Operate,
    Widen(FaultFamily),
    ShortenOutage,
}

impl SearchedJob<'_> {
    /// Reads the answers off the grid, without further runs.
    pub fn answers(&self) -> Vec<RowAnswer> {
        let answer = |row: &JobRow| RowAnswer {
            name: row.lock.name.clone(),
            cure_of: row.cure_of.clone(),
            limits: LockLimits::of(self.table, self.in_grid(row)),
            contradictions: contradictions(&row.job, self.what_if.catalogue, &row.lock),
            stops_when_told: row.lock.features().loss_notice,
            mixed: None,
            widenings: Vec::new(),
            shorter_outage: None,
            operations: Vec::new(),
        };
        self.rows.iter().map(answer).collect()
    }

    /// Tries other settings for the named locks, and mixed faults for the safe ones. `on_progress` gets the numbers of
    /// finished tasks and of all.
    pub fn try_changes(&self, answers: &mut [RowAnswer], on_progress: &(dyn Fn(u64, u64) + Sync)) {
        let mut tasks = Vec::new();
        for (index, (row, answer)) in self.rows.iter().zip(&*answers).enumerate() {
            tasks.extend(self.tasks(row, answer).into_iter().map(|task| (index, task)));
        }
        let (done, shared) = (AtomicU64::new(0), Mutex::new(&mut *answers));
        let lock = || shared.lock().expect("no thread panics while it stores a result");
        each_in_parallel(&tasks, self.threads, |&(index, task)| {
            let widener = Widener { job: *self, row: &self.rows[index] };
            match task {
                Task::Mix => {
                    let mixed = MixedFaults::of(self.what_if, &widener.row.lock);
                    lock()[index].mixed = mixed;
                }
                Task::Operate => {
                    let operations = OperationResult::of_all(self.what_if, widener.row);
                    lock()[index].operations = operations;
                }
                Task::Widen(family) => {
                    let widening = widener.widening(family);
                    lock()[index].widenings.extend(widening);
                }
                Task::ShortenOutage => {
                    let shorter = widener.shorter_outage();
                    lock()[index].shorter_outage = shorter;
                }
            }
            on_progress(done.fetch_add(1, Ordering::Relaxed) + 1, tasks.len() as u64);
        });
        answers.iter_mut().for_each(|answer| answer.widenings.sort_by_key(|it| it.faults));
    }

    fn tasks(&self, row: &JobRow, answer: &RowAnswer) -> Vec<Task> {
        // Nothing supervises these runs, and a user's own code may end the process. A real system would take minutes.
        if row.lock.kind.is_real() || !self.what_if.catalogue.is_shipped(row.lock.descriptor.name) {
            return Vec::new();
        }
        let mut tasks = Vec::from_iter(answer.limits.is_safe().then_some(Task::Mix));
        // Without a check at the data, numbers that defeat each other would do harm in every run.
        tasks.extend((answer.contradictions.is_empty() || answer.limits.is_safe()).then_some(Task::Operate));
        if row.cure_of.is_none() && answer.contradictions.is_empty() {
            let needs_fault = |it: &&ColumnLimit| matches!(&it.tolerated, Tolerated::Margin(margin) if margin.fault.is_some());
            tasks.extend(answer.limits.of_data().filter(needs_fault).map(|it| Task::Widen(it.faults)));
            tasks.push(Task::ShortenOutage);
        }
        tasks
    }

    pub(crate) fn in_grid(&self, row: &JobRow) -> &GridLock {
        self.table
            .locks
            .iter()
            .find(|it| it.head.variant == row.lock.name)
            .expect("each scenario of a job has every row")
    }

    /// Searches the scenarios of a family that had the harm with the `changed` row, the weakest first. If the harm is gone
    /// from them, the others are searched too. `None` as soon as a result is not good.
    pub(crate) fn tolerated_by(
        &self,
        changed: &JobRow,
        (family, harm): (FaultFamily, GuardedHarm),
        is_good: impl Fn(&Tolerated) -> bool,
    ) -> Option<Tolerated> {
        let mut cells = self.table.family(self.in_grid(changed), family);
        cells.sort_by_key(|(_, cell)| cell.margin_of(harm.harm()).map(|(margin, _)| margin.rank()).ok_or(()));
        cells.into_iter().try_fold(Tolerated::All, |least, (column, cell)| {
            if cell.rules_out(harm.harm()) && least != Tolerated::All {
                return Some(least);
            }
            let tolerated =
                self.what_if.tolerated(changed, JobScenario::of(&column.scenario.id)?, harm.harm());
            is_good(&tolerated).then(|| least.least(tolerated))
        })
    }
}
