//! Runs and searches all scenarios of a job, which gives its table.

use super::limits::GuardedHarm;
use super::what_if::{Tolerated, WhatIf};
use crate::rows::JobRow;
use crate::scenarios::faults::JobScenario;
use fencepost_explore::grid::{
    Cell, Column, Doubt, FaultFamily, Grid, GridLock, GridSearchOptions, GridTable, RunHarms, WorstRuns,
    search_rows,
};
use fencepost_model::Plan;
use fencepost_sweep::store::{Finished, Head, Store, StoredRow, StoredSearch, StoredSweep};
use fencepost_sweep::{
    Catalogue, PlanMonitor, Refused, RunEvent, Selection, StopFlag, SweepOptions, sweep_and_store,
};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

/// Where and how the runs of a job are made.
#[derive(Clone, Copy)]
pub struct Workbench<'a> {
    pub catalogue: &'a Catalogue,
    /// The job's scenarios, from [`Request::selection`](crate::Request::selection).
    pub selection: &'a Selection,
    pub options: SweepOptions,
    /// Detects lock code that hangs in a search; `None` if nothing does.
    pub monitor: Option<&'a Arc<PlanMonitor>>,
    /// The plans that have hung or ended an earlier process of this command.
    pub fatal_plans: &'a [Plan],
    pub stop: &'a StopFlag,
    pub store: &'a Store,
}

impl Workbench<'_> {
    /// The catalogue for all runs but those of the sweep, which has a monitor of its own.
    pub(crate) fn watched_catalogue(&self) -> Catalogue {
        self.monitor.into_iter().cloned().fold(self.catalogue.clone(), Catalogue::with_plan_monitor)
    }
}

/// A job with its grid.
pub struct SearchedJob<'a> {
    pub what_if: WhatIf<'a>,
    pub rows: &'a [JobRow],
    pub table: GridTable,
    /// By the number of a row in the stored run.
    pub worst: BTreeMap<usize, WorstRuns>,
    pub threads: usize,
}

/// The rows, by their names, whose search differs from that of `run --grid`.
pub struct WantedMargins {
    /// They also get the margin from which two clients hold the lock.
    pub with_two_holders: Vec<String>,
    /// They get only the margins that the answer prints.
    pub brief: Vec<String>,
}

pub enum TableEvent<'e, 'a> {
    RandomRuns(&'e RunEvent),
    Searches {
        done: u64,
        of: u64,
    },
    /// Further cells are final. The function builds the job as far as it is searched.
    Cells(&'e dyn Fn() -> SearchedJob<'a>),
}

/// The random runs of a job. Its rows get their searches one by one.
struct SweptJob {
    head: Head,
    rows: Vec<StoredRow>,
    harms: Vec<RunHarms>,
}

impl SweptJob {
    fn run(bench: Workbench<'_>, on_run: &dyn Fn(&RunEvent)) -> Result<SweptJob, Refused> {
        let Workbench { catalogue, selection, options, stop, store, .. } = bench;
        let mut not_repeated = Vec::new();
        let summary = sweep_and_store(catalogue, selection, options, stop, Some(store), &mut |event| {
            if let RunEvent::NotRepeated(case) = event {
                not_repeated.push(case.clone());
            }
            on_run(event);
        });
        let stored = StoredSweep::open(&store.dir)?;
        let mut harms = vec![RunHarms::default(); stored.head.rows.len()];
        let rows = stored.count_runs_with(&mut |row, run| harms[row].add(run))?.rows;
        let mut head = stored.head;
        // The store is still open, but a run that did not repeat already has to make its cell unclear.
        head.finished = Some(Finished {
            runs: summary.runs,
            repeated: summary.repeated,
            not_repeated,
            stopped: stop.is_raised(),
            exit: summary.exit,
        });
        Ok(SweptJob { head, rows, harms })
    }

    fn table(&self) -> GridTable {
        let grid = Grid::of(&self.head, &self.rows, self.harms.clone());
        grid.main_table().expect("a job has scenarios").clone()
    }
}

impl<'a> SearchedJob<'a> {
    /// Reports the random runs, the number of finished searches, and the table each time that it has further cells.
    pub fn search(
        rows: &'a [JobRow],
        margins: &WantedMargins,
        bench: Workbench<'a>,
        watched: &'a Catalogue,
        on_event: &(dyn Fn(TableEvent<'_, 'a>) + Sync),
    ) -> Result<SearchedJob<'a>, Refused> {
        let Workbench { catalogue, selection, options, stop, store, .. } = bench;
        let swept = Mutex::new(SweptJob::run(bench, &|event| on_event(TableEvent::RandomRuns(event)))?);
        let lock = || swept.lock().expect("no thread panics while it adds a search");
        let what_if = WhatIf { catalogue: watched, runtime: options.runtime, stop };
        let job_of = |swept: &SweptJob, worst| SearchedJob {
            what_if,
            rows,
            table: swept.table(),
            worst,
            threads: options.threads(),
        };
        let report = |swept: &SweptJob| on_event(TableEvent::Cells(&|| job_of(swept, BTreeMap::new())));
        let on_row = |row: usize, search: &StoredSearch| {
            let mut swept = lock();
            swept.rows[row].search = Some(search.clone());
            report(&swept);
        };
        report(&lock());

        let mut search = GridSearchOptions::new(options.threads(), options.runtime);
        search.monitor = watched.plan_monitor();
        search.with_two_holders = &margins.with_two_holders;
        search.brief = &margins.brief;
        search.on_row = &on_row;
        let on_progress = |done, of| on_event(TableEvent::Searches { done, of });
        let worst = search_rows(catalogue, selection, search, stop, Some(store), &on_progress)?;
        Ok(job_of(&lock(), worst))
    }

    pub(crate) fn in_grid(&self, row: &JobRow) -> &GridLock {
        self.table
            .locks
            .iter()
            .find(|it| it.head.variant == row.lock.name)
            .expect("each scenario of a job has every row")
    }

    /// `None` if the job lacks this scenario, or its faults have no target.
    pub(crate) fn cell(&self, row: &JobRow, scenario: JobScenario) -> Option<&Cell> {
        let index = self.table.columns.iter().position(|column| column.scenario.id == scenario.word())?;
        self.in_grid(row).cells[index].as_ref().filter(|cell| cell.doubt != Some(Doubt::NoTarget))
    }

    /// Searches the scenarios of a family that had the harm with the `changed` row, the weakest first. If the harm is gone
    /// from them, the others are searched too. `None` as soon as a result is not good.
    pub(crate) fn tolerated_by(
        &self,
        changed: &JobRow,
        (family, harm): (FaultFamily, GuardedHarm),
        is_good: impl Fn(&Tolerated) -> bool,
    ) -> Option<Tolerated> {
        self.tolerated_in(self.table.family(self.in_grid(changed), family), changed, harm, is_good)
    }

    /// Like [`tolerated_by`](Self::tolerated_by), for the scenarios of these cells.
    pub(crate) fn tolerated_in(
        &self,
        mut cells: Vec<(&Column, &Cell)>,
        changed: &JobRow,
        harm: GuardedHarm,
        is_good: impl Fn(&Tolerated) -> bool,
    ) -> Option<Tolerated> {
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
