//! Runs and searches all scenarios of a job, which gives its table.

use super::limits::GuardedHarm;
use super::what_if::{Tolerated, WhatIf};
use crate::rows::JobRow;
use crate::scenarios::faults::JobScenario;
use fencepost_explore::grid::{
    Cell, Column, FaultFamily, Grid, GridLock, GridSearchOptions, GridTable, RunHarms, WorstRuns, search_rows,
};
use fencepost_model::Plan;
use fencepost_sweep::store::{Finished, Store, StoredSweep};
use fencepost_sweep::{
    Catalogue, PlanMonitor, Refused, RunEvent, Selection, StopFlag, SweepOptions, sweep_and_store,
};
use std::collections::BTreeMap;
use std::sync::Arc;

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

/// A job whose grid is complete.
pub struct SearchedJob<'a> {
    pub what_if: WhatIf<'a>,
    pub rows: &'a [JobRow],
    pub table: GridTable,
    /// By the number of a row in the stored run.
    pub worst: BTreeMap<usize, WorstRuns>,
    pub threads: usize,
}

impl<'a> SearchedJob<'a> {
    /// The rows named in `with_two_holders` get that margin too. `on_search` gets the numbers of finished searches and of all.
    pub fn search(
        rows: &'a [JobRow],
        with_two_holders: &[String],
        bench: Workbench<'a>,
        watched: &'a Catalogue,
        on_run: &dyn Fn(&RunEvent),
        on_search: &(dyn Fn(u64, u64) + Sync),
    ) -> Result<SearchedJob<'a>, Refused> {
        let Workbench { catalogue, selection, options, stop, store, .. } = bench;
        let mut not_repeated = Vec::new();
        let summary = sweep_and_store(catalogue, selection, options, stop, Some(store), &mut |event| {
            if let RunEvent::NotRepeated(case) = event {
                not_repeated.push(case.clone());
            }
            on_run(event);
        });
        let mut search = GridSearchOptions::new(options.threads(), options.runtime);
        search.monitor = watched.plan_monitor();
        search.with_two_holders = with_two_holders;
        let worst = search_rows(catalogue, selection, search, stop, Some(store), on_search)?;

        let mut stored = StoredSweep::open(&store.dir)?;
        let mut harms = vec![RunHarms::default(); stored.head.rows.len()];
        let counted = stored.count_runs_with(&mut |row, run| harms[row].add(run))?;
        // The store is still open, but a run that did not repeat already has to make its cell unclear.
        stored.head.finished = Some(Finished {
            runs: summary.runs,
            repeated: summary.repeated,
            not_repeated,
            stopped: stop.is_raised(),
            exit: summary.exit,
        });
        let grid = Grid::of(&stored.head, &counted.rows, harms);
        let table = grid.main_table().expect("a job has scenarios").clone();
        let what_if = WhatIf { catalogue: watched, runtime: options.runtime, stop };
        Ok(SearchedJob { what_if, rows, table, worst, threads: options.threads() })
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
