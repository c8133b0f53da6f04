//! `fencepost run`: runs scenarios and checks the results against their expectations.

pub(crate) mod args;
mod contention;
mod expectations;
mod grid;
mod guard;
mod job;
mod storage;
mod time_taken;

use super::outcome::RequestedReports;
use super::shared_args::runtime;
use super::{Outcome, select_with};
use crate::config::with_profile;
use crate::output::{is_stdout_closed, print, print_data, print_stderr};
use crate::output_file::check_writable;
use crate::progress::Progress;
use crate::scheduler::PartitionArg;
use crate::stopwatch::Stopwatch;
use crate::supervisor::Supervision;
use args::{RunArgs, RunFormat};
use fencepost_job::WhatIf;
use fencepost_model::UnusedValue;
use fencepost_report::ci::RunVerdict;
use fencepost_report::page::{DataSheets, LoadedRun, answer_line, job_summary};
use fencepost_report::unused::notes as unused_notes;
use fencepost_report::{StoredTextRenderer, SweepReport, Verbosity, json};
use fencepost_sweep::store::{Head, Store, StoredRequest, StoredRow, StoredSweep};
use fencepost_sweep::{
    Catalogue, Exit, NotRepeated, Refused, Row, RunEvent, SCENARIO_FOLDER, ScenarioIndex, Selection,
    StopFlag, Summary, SweepOptions, find_fatal_run, sweep_and_store,
};
pub(super) use guard::GuardArgs;
pub(super) use job::JobSuite;
use std::path::PathBuf;
use storage::Storage;
use time_taken::TimeTaken;

pub(crate) fn run(catalogue: &Catalogue, args: &RunArgs, supervision: &Supervision) -> Outcome {
    let args = with_profile(args)?;
    let resolve = if args.grid { Selection::for_grid } else { Selection::resolve };
    let mut selection = select_with(resolve, catalogue, &args.request())?;
    if args.ask {
        selection.expect_nothing(catalogue);
    }
    let folder = storage::folder(&args, &supervision.began());
    prepare(catalogue, args, selection, folder, supervision)?.execute(catalogue, supervision)
}

/// Runs the grid on the scenarios of a job, stores them with the results, and prints the short answer.
pub(super) fn run_job(
    catalogue: &Catalogue,
    args: RunArgs,
    suite: JobSuite,
    supervision: &Supervision,
) -> Outcome {
    let args = RunArgs { what: vec!["compare".to_owned()], grid: true, ..args };
    let folder = storage::folder(&args, &supervision.began()).expect("a grid is read from a stored run");
    let scenarios = folder.join(SCENARIO_FOLDER);
    let selection = suite.selection(catalogue, &scenarios)?;
    let args = RunArgs { what: vec![scenarios.display().to_string()], ..args };
    let prepared = prepare(catalogue, args, selection, Some(folder), supervision)?;
    PreparedRun { job: Some(suite), ..prepared }.execute(catalogue, supervision)
}

/// The checked options and selected scenarios of `fencepost run`.
struct PreparedRun {
    args: RunArgs,
    selection: Selection,
    options: SweepOptions,
    reports: RequestedReports,
    head: Head,
    /// `None` if the run is not stored.
    folder: Option<PathBuf>,
    /// `None` unless the scenarios are those of `compare`.
    job: Option<JobSuite>,
}

struct SweepResults {
    rows: Vec<Row>,
    not_repeated: Vec<NotRepeated>,
    summary: Summary,
}

fn prepare(
    catalogue: &Catalogue,
    args: RunArgs,
    mut selection: Selection,
    folder: Option<PathBuf>,
    supervision: &Supervision,
) -> Result<PreparedRun, Refused> {
    let runtime = runtime(args.execution.runtime)?;
    selection.fatal_runs = supervision.fatal_sweep_runs();
    let (seeds, jobs) = (args.seeds, args.execution.jobs);
    let partition = args.partition.map(PartitionArg::resolve).transpose()?;
    let mut options =
        SweepOptions { seeds, partition, jobs, runtime, watch: None, measure: args.monitoring.is_wanted() };
    options.watch = Some(supervision.watch(options.threads()));
    let github = args.format == Some(RunFormat::Github);
    let reports = RequestedReports::new(args.junit.as_deref(), github, args.against.as_deref())?;
    let asked = StoredRequest { grid: args.grid, ask: args.ask, ..StoredRequest::of(&args.request(), seeds) };
    let head = Head::of(catalogue, &selection, asked, partition, runtime, &supervision.began().at());
    args.monitoring.check()?;
    check_writable(&[args.html.as_deref()])?;
    args.contention.iter().try_for_each(|path| contention::check(&selection, path))?;
    Ok(PreparedRun { args, selection, options, reports, head, folder, job: None })
}

impl PreparedRun {
    fn execute(self, catalogue: &Catalogue, supervision: &Supervision) -> Outcome {
        let stop = supervision.stop_on_ctrl_c();
        if let (Some(suspects), Some(watch)) = (supervision.suspects(), self.options.watch) {
            find_fatal_run(catalogue, &self.selection, suspects, self.options.runtime, watch);
            // If no random run ends the process, one of the search does.
            self.search(catalogue, supervision, &stop, None)?;
            return Ok(Exit::AsExpected);
        }
        let watch = Stopwatch::start();
        let open = |folder| storage::open(folder, &self.args, &self.head, &supervision.began());
        let storage = self.folder.as_deref().map(open).transpose()?;
        let store = storage.as_ref().map(|storage| &storage.store);
        let mut results = self.sweep(catalogue, &stop, store);
        self.search(catalogue, supervision, &stop, store)?;
        let loaded = storage.as_ref().map(|it| self.close(it, &mut results, &stop)).transpose()?.flatten();
        if self.options.measure {
            self.args.monitoring.write(&contention::monitored(&self.selection, &results.rows))?;
        }
        let exit = self.report(catalogue, results, loaded, storage.as_ref())?;
        if self.args.grid && !self.args.quiet {
            print_stderr(&format!("{:.1} s\n", watch.elapsed().as_secs_f64()));
        }
        // Skip the `--contention` page if a lock has hung or crashed the process, because the page's runs are
        // not supervised.
        let page = self.args.contention.as_ref().filter(|_| self.selection.fatal_runs.is_empty());
        let Some(path) = page else { return Ok(exit) };
        let scenario = &self.selection.scenarios[0];
        Ok(exit.worst(contention::write_page(catalogue, scenario, self.options.runtime, &stop, path)?))
    }

    fn search(
        &self,
        catalogue: &Catalogue,
        supervision: &Supervision,
        stop: &StopFlag,
        store: Option<&Store>,
    ) -> Result<(), Refused> {
        if !self.args.grid {
            return Ok(());
        }
        let progress = Progress::counting("searches", !self.args.quiet);
        let worst =
            grid::search(catalogue, (&self.selection, self.options), supervision, stop, store, &progress)?;
        let Some((job, store)) = self.job.as_ref().zip(store) else { return Ok(()) };
        job.conclude(
            WhatIf { catalogue, runtime: self.options.runtime, stop },
            store,
            &worst,
            self.options.threads(),
        )
    }

    /// Finishes the stored run. Returns it if any output is read from it.
    fn close(
        &self,
        storage: &Storage,
        SweepResults { summary, not_repeated, .. }: &mut SweepResults,
        stop: &StopFlag,
    ) -> Result<Option<LoadedRun>, Refused> {
        let stored = || StoredSweep::open(&storage.store.dir);
        if self.args.grid {
            // The search may have found a broken promise, or have been stopped.
            let swept = Summary { stopped: stop.is_raised(), ..summary.clone() };
            *summary = Summary::of_stored(&stored()?.count_runs()?.rows);
            summary.take_runs(&swept);
        }
        storage.store.finish(summary, not_repeated)?;
        self.args.reads_store().then(|| LoadedRun::of(&stored()?)).transpose()
    }

    fn sweep(&self, catalogue: &Catalogue, stop: &StopFlag, store: Option<&Store>) -> SweepResults {
        let mut table =
            SweepReport::new(verbosity(&self.args)).with_titles(&self.selection).asking(self.args.ask);
        let (mut rows, mut not_repeated, mut taken) = (Vec::new(), Vec::new(), TimeTaken::default());
        let mut unused = Vec::new();
        let mut notes = std::collections::BTreeSet::new();
        let progress = Progress::start(!self.args.quiet);
        let summary = sweep_and_store(catalogue, &self.selection, self.options, stop, store, &mut |event| {
            match event {
                RunEvent::Progress { done, of } => progress.set_position(*done, *of),
                RunEvent::Row(row) => {
                    taken.add(row, &self.selection);
                    notes.extend(self.unasked_notes(row));
                    unused.extend(self.without_effect(catalogue, row));
                    rows.push((**row).clone());
                }
                RunEvent::NotRepeated(case) => not_repeated.push(case.clone()),
                _ => {}
            }
            let is_data = self.is_json();
            let text = match event {
                // The grid has the totals, and takes the place of the lines for rows unless details are wanted.
                RunEvent::Finished(_) if self.args.grid || is_data => String::new(),
                RunEvent::Row(_) | RunEvent::NotRepeated(_) if is_data && self.judges_rows_later() => {
                    String::new()
                }
                _ if is_data => json::line(event).unwrap_or_default(),
                _ if self.args.grid && !self.args.verbose => String::new(),
                _ => table.handle_event(event),
            };
            if !text.is_empty() {
                progress.suspend(|| if is_data { print_data(&text) } else { print(&text) });
            }
            if is_stdout_closed() {
                stop.raise();
            }
        });
        let took = progress.finish();
        notes.iter().for_each(|note| print_stderr(note));
        print_stderr(&unused_notes(unused.iter().map(|(path, variant, it)| (&**path, &**variant, it))));
        if !self.args.quiet && !self.args.grid {
            print_stderr(&taken.describe(&self.args, self.options.threads(), &summary, took));
        }
        SweepResults { rows, not_repeated, summary }
    }

    /// A note for each property that broke, but is newer than the scenario file and so does not fail it.
    fn unasked_notes(&self, row: &Row) -> Vec<String> {
        let chosen = self.selection.scenarios.iter().find(|chosen| chosen.scenario.id == row.scenario);
        let unasked = chosen.map_or(&[][..], |chosen| chosen.scenario.expect.unasked());
        let broken = row.tally.properties.iter().filter(|it| it.broken > 0 && unasked.contains(&it.property));
        let note = |property: &str| {
            format!(
                "note: `{property}` broke, but it is newer than `{}` and does not fail it\n  \
                 help: add `format = {}` at the top of the file to require it\n",
                row.path,
                fencepost_scenario::STRICT_FORMAT
            )
        };
        let newer = broken.filter(|it| !fencepost_model::property_name::ON_REQUEST.contains(&it.property));
        newer.map(|it| note(it.property)).collect()
    }

    /// The values without an effect on this row, each with its file and variant. Shipped scenarios run many locks
    /// under the same faults on purpose, so theirs are named only with `--verbose`.
    fn without_effect(&self, catalogue: &Catalogue, row: &Row) -> Vec<(String, String, UnusedValue)> {
        let is_own = || {
            let chosen = self.selection.scenarios.iter().find(|chosen| chosen.scenario.id == row.scenario);
            chosen.is_some_and(|chosen| !catalogue.is_shipped_scenario(&chosen.scenario))
        };
        let named = row
            .unused
            .iter()
            .filter(|it| !it.matters && (self.args.verbose || self.job.is_none() && is_own()));
        named.map(|it| (row.path.clone(), row.variant.clone(), it.clone())).collect()
    }

    fn is_json(&self) -> bool {
        self.args.format == Some(RunFormat::Json)
    }

    /// Whether the status of a row can still change after its runs.
    fn judges_rows_later(&self) -> bool {
        self.args.grid || self.accepts() || self.args.against.is_some()
    }

    fn accepts(&self) -> bool {
        self.args.accept || self.args.accept_weaker
    }

    /// Updates the expectations, judges the run, and writes every output that states its result.
    fn report(
        &self,
        catalogue: &Catalogue,
        results: SweepResults,
        mut loaded: Option<LoadedRun>,
        storage: Option<&Storage>,
    ) -> Result<Exit, Refused> {
        let of_sweep =
            || results.rows.iter().map(|row| StoredRow::of(row, &self.head, &StoredTextRenderer)).collect();
        let mut rows: Vec<StoredRow> = loaded.as_ref().map_or_else(of_sweep, |loaded| loaded.rows.clone());
        if self.accepts() {
            expectations::accept_all(catalogue, &mut rows, self.args.accept_weaker)?;
            loaded.iter_mut().for_each(|loaded| loaded.rows.clone_from(&rows));
        }
        if self.job.is_some() {
            job::save_scenarios(&self.selection, &rows)?;
        }
        let comparison = self.reports.compare(&rows, self.head.partition);
        let verdict = RunVerdict::of(&rows, &results.not_repeated, &results.summary, comparison);
        let with_grid = loaded.as_ref().filter(|_| self.args.grid);
        let verdict = verdict.with_guard(with_grid.and_then(LoadedRun::guard));
        let of_job = with_grid.filter(|_| self.job.is_some());
        let of_job = of_job.map(|it| (it, DataSheets::of(catalogue, &ScenarioIndex::default(), &it.head)));
        if self.is_json() {
            if self.judges_rows_later() {
                print_judged_rows(results, &verdict);
            }
            with_grid.iter().for_each(|it| print_data(&fencepost_report::grid::json_line(&it.grid)));
            of_job
                .iter()
                .filter_map(|(loaded, sheets)| answer_line(loaded, sheets))
                .for_each(|it| print_data(&it));
            print_data(&verdict.json_line());
            print_stderr(&self.reports.comparison_text(&verdict));
        } else if let Some((job, (loaded, sheets))) = self.job.as_ref().zip(of_job.as_ref()) {
            let folder = storage.filter(|it| !it.is_temporary).map(|it| &*it.store.dir);
            job.show(sheets, loaded, &results.not_repeated, &verdict.summary, folder);
        } else {
            with_grid
                .iter()
                .for_each(|it| grid::show(&self.args, it, &results.not_repeated, &verdict.summary));
            print(&self.reports.comparison_text(&verdict));
        }
        match of_job.and_then(|(loaded, sheets)| job_summary(loaded, &sheets)) {
            Some(summary) => self.reports.write_with_summary(&verdict, || summary)?,
            None => self.reports.write(&verdict, &self.head.asked.command(), with_grid.map(|it| &it.grid))?,
        }
        storage.iter().for_each(|storage| storage.announce(&self.args));
        if let Some((loaded, path)) = loaded.as_ref().zip(storage.and_then(|it| it.page(&self.args))) {
            grid::write_page(catalogue, loaded, self.reports.baseline()?.as_ref(), &path)?;
        }
        Ok(verdict.summary.exit)
    }
}

/// Prints the events of JSON that have waited for the verdict.
fn print_judged_rows(results: SweepResults, verdict: &RunVerdict<'_>) {
    let rows = results.rows.into_iter().zip(verdict.rows);
    let rows =
        rows.map(|(row, judged)| RunEvent::Row(Box::new(Row { status: verdict.status_of(judged), ..row })));
    let events = rows.chain(results.not_repeated.into_iter().map(RunEvent::NotRepeated));
    events.filter_map(|event| json::line(&event)).for_each(|line| print_data(&line));
}

fn verbosity(args: &RunArgs) -> Verbosity {
    match (args.quiet, args.verbose) {
        (true, _) => Verbosity::Quiet,
        (_, true) => Verbosity::Verbose,
        _ => Verbosity::Normal,
    }
}
