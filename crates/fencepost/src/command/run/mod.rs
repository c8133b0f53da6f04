//! `fencepost run`: runs scenarios and checks the results against their expectations.

mod accept;
pub(crate) mod args;
pub(super) mod grid;
mod metrics;
mod time_taken;

use super::old_questions::OldQuestions;
use super::outcome::{RequestedReports, SweepResults, with_lines_of_edits, write_page};
use super::shared_args::runtime;
use super::storage::Storage;
use super::{Outcome, select_with};
use crate::config::with_profile;
use crate::output::{is_stdout_closed, print, print_data, print_stderr, terminal_width};
use crate::output_file::check_writable;
use crate::output_kind::OutputKind;
use crate::progress::Progress;
use crate::scheduler::PartitionArg;
use crate::stopwatch::Stopwatch;
use crate::supervisor::Supervision;
use crate::typed_command::quoted_path;
use accept::Accepting;
use args::{RunArgs, RunFormat};
use fencepost_model::UnusedValue;
use fencepost_report::ci::RunVerdict;
use fencepost_report::formatting::distinct;
use fencepost_report::page::LoadedRun;
use fencepost_report::unused::notes as unused_notes;
use fencepost_report::width::wrapped;
use fencepost_report::{StoredTextRenderer, SweepReport, Verbosity, crowds, json};
use fencepost_scenario::Accept;
use fencepost_scenario::keys::LARGEST_CROWD;
use fencepost_sweep::store::{Head, MeasurementScope, Store, StoredRequest, StoredRow, StoredSweep};
use fencepost_sweep::{
    Catalogue, Exit, Refused, ReplayError, Row, RunEvent, SelectedScenario, Selection, StopFlag, Summary,
    SweepOptions, find_fatal_run, measure_crowds, sweep_and_store,
};
use time_taken::TimeTaken;

pub(crate) fn run(catalogue: &Catalogue, args: &RunArgs, supervision: &Supervision) -> Outcome {
    let args = with_profile(args)?;
    let resolve = if args.grid { Selection::for_grid } else { Selection::resolve };
    let mut selection = select_with(resolve, catalogue, &args.request())?;
    if args.ask {
        selection.expect_nothing(catalogue);
    }
    if args.contention.is_some() {
        ask_for_crowds(&mut selection)?;
    }
    let files = selection.scenarios.iter().filter_map(|chosen| chosen.scenario.designs.as_ref());
    for note in distinct(files.flat_map(|file| &file.notes)).into_iter().filter(|_| !supervision.is_restart())
    {
        print_stderr(&format!("note: {note}\n"));
    }
    prepare(catalogue, args, selection, supervision)?.execute(catalogue, supervision)
}

fn ask_for_crowds(selection: &mut Selection) -> Result<(), Refused> {
    let [only] = &mut selection.scenarios[..] else {
        return Err(Refused::bad(
            format!("`--contention` needs one scenario, but {} are selected", selection.scenarios.len()),
            "name one, or write `crowds-up-to = 10000` under `[clients]` in the scenario for load",
        ));
    };
    only.scenario.largest_crowd.get_or_insert(LARGEST_CROWD);
    Ok(())
}

/// The checked options and selected scenarios of `fencepost run`.
struct PreparedRun {
    args: RunArgs,
    selection: Selection,
    options: SweepOptions,
    reports: RequestedReports,
    head: Head,
}

/// The results of all runs and searches.
struct JudgedRun {
    results: SweepResults,
    rows: Vec<StoredRow>,
    /// The rows of the baseline's changed scenarios.
    old_answers: Vec<StoredRow>,
    /// `None` unless an output is read from the stored run.
    loaded: Option<LoadedRun>,
}

fn prepare(
    catalogue: &Catalogue,
    args: RunArgs,
    mut selection: Selection,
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
    let head = head.with_questions(&selection);
    args.monitoring.check()?;
    check_writable(OutputKind::Page, args.html.as_deref())?;
    check_writable(OutputKind::Page, args.contention.as_deref())?;
    reports.require_comparable(&head)?;
    Ok(PreparedRun { args, selection, options, reports, head })
}

impl PreparedRun {
    fn execute(self, catalogue: &Catalogue, supervision: &Supervision) -> Outcome {
        let stop = supervision.stop_on_ctrl_c();
        if let (Some(suspects), Some(watch)) = (supervision.suspects(), self.options.watch) {
            find_fatal_run(catalogue, &self.selection, &suspects, self.options.runtime, watch);
            // If no random run ends the process, one of the search does.
            self.search(catalogue, supervision, &stop, None)?;
            return Ok(Exit::AsExpected);
        }
        let watch = Stopwatch::start();
        let began = supervision.began();
        let measured = if self.args.measure || self.args.reads_store() {
            MeasurementScope::All
        } else {
            MeasurementScope::Comparison
        };
        let storage =
            self.args.folder(&began).map(|it| it.open(self.head.clone(), measured, &began)).transpose()?;
        let store = storage.as_ref().map(|storage| &storage.store);
        let mut results = self.sweep(catalogue, &stop, store);
        self.search(catalogue, supervision, &stop, store)?;
        results.crowds =
            measure_crowds(catalogue, &self.selection, self.options, &stop).map_err(ReplayError::Internal)?;
        store.map(|store| store.store_crowds(&results.crowds)).transpose()?;
        note_stop(&mut results.summary, &stop);
        let loaded = storage.as_ref().map(|it| self.close(it, &mut results, &stop)).transpose()?.flatten();
        if self.options.measure {
            self.args.monitoring.write(&metrics::monitored(&self.selection, &results.rows))?;
        }
        let of_sweep = |row| StoredRow::of(row, &self.head, &StoredTextRenderer);
        let rows =
            loaded.as_ref().map_or_else(|| results.rows.iter().map(of_sweep).collect(), |it| it.rows.clone());
        let (head, options, shows_progress) = (&self.head, self.options, !self.args.quiet);
        let questions = OldQuestions { catalogue, head, options, supervision, stop: &stop, shows_progress };
        let old_answers = self.reports.old_answers(&questions, &rows)?;
        note_stop(&mut results.summary, &stop);
        self.report(catalogue, JudgedRun { results, rows, old_answers, loaded }, storage.as_ref(), &watch)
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
        let progress = Progress::with_lines("searches", !self.args.quiet);
        grid::search(catalogue, (&self.selection, self.options), supervision, stop, store, &progress)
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
            *summary = storage.summary_after_search(summary, stop)?;
        }
        storage.store.finish(summary, not_repeated)?;
        self.args.reads_store().then(|| LoadedRun::of(&stored()?)).transpose()
    }

    fn sweep(&self, catalogue: &Catalogue, stop: &StopFlag, store: Option<&Store>) -> SweepResults {
        let mut table =
            SweepReport::new(verbosity(&self.args)).with_titles(&self.selection).asking(self.args.ask);
        let (mut rows, mut not_repeated, mut taken) = (Vec::new(), Vec::new(), TimeTaken::default());
        let (mut unused, mut held_back) = (Vec::new(), String::new());
        let progress = Progress::with_lines("runs", !self.args.quiet);
        let summary = sweep_and_store(catalogue, &self.selection, self.options, stop, store, &mut |event| {
            match event {
                RunEvent::Progress { done, of } => progress.set_position(*done, *of),
                RunEvent::Row(row) => {
                    taken.add(row, &self.selection);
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
            if self.args.against.is_some() && !is_data {
                held_back += &text;
            } else if !text.is_empty() {
                progress.suspend(|| if is_data { print_data(&text) } else { print(&text) });
            }
            if is_stdout_closed() {
                stop.raise();
            }
        });
        let took = progress.finish();
        print_stderr(&unused_notes(unused.iter().map(|(path, variant, it)| (&**path, &**variant, it))));
        if !self.args.quiet && !self.args.grid && self.args.against.is_none() {
            print_stderr(&taken.describe(&self.args, self.options.threads(), &summary, took));
        }
        SweepResults { rows, not_repeated, summary, crowds: Vec::new(), held_back }
    }

    /// The values without an effect on this row, each with its file and variant. Shipped scenarios run many locks
    /// under the same faults on purpose, so theirs are named only with `--verbose`.
    fn without_effect(&self, catalogue: &Catalogue, row: &Row) -> Vec<(String, String, UnusedValue)> {
        let is_own = || {
            let chosen = self.selection.scenarios.iter().find(|chosen| chosen.scenario.id == row.scenario);
            chosen.is_some_and(|chosen| !catalogue.is_shipped_scenario(&chosen.scenario))
        };
        let named = row.unused.iter().filter(|it| !it.matters && (self.args.verbose || is_own()));
        named.map(|it| (row.path.clone(), row.variant.clone(), it.clone())).collect()
    }

    /// The warnings of the presets in the user's own scenarios.
    fn library_notes(&self, catalogue: &Catalogue) -> String {
        let own = self.selection.scenarios.iter().filter(|it| !catalogue.is_shipped_scenario(&it.scenario));
        let presets = own
            .flat_map(SelectedScenario::variants)
            .filter_map(|it| Some((it.preset.as_ref()?.preset.name, it)));
        let warnings =
            presets.flat_map(|(name, it)| it.library_warnings().into_iter().map(move |text| (name, text)));
        let note = |(name, text): (&str, String)| {
            wrapped("note: ", "  ", &format!("{name}: {text}"), terminal_width())
        };
        distinct(warnings).into_iter().map(note).collect()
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

    /// Writes the results into the expectations and the floors of each scenario.
    fn accept(&self, catalogue: &Catalogue, run: &mut JudgedRun) -> Result<(), Refused> {
        let how = if self.args.accept_weaker { Accept::Weaker } else { Accept::Stronger };
        let comparison = self.reports.compare(&self.head, &run.rows, &run.old_answers);
        let accepting =
            Accepting { catalogue, asked: &self.head.asked, how, comparison: comparison.as_ref() };
        let by_scenario = run.rows.chunk_by_mut(|one, next| one.head.scenario == next.head.scenario);
        by_scenario
            .zip(&self.selection.scenarios)
            .try_for_each(|(rows, it)| accepting.accept(&it.scenario, rows))
    }

    /// Updates the expectations, judges the run, and writes every output that states its result.
    fn report(
        &self,
        catalogue: &Catalogue,
        mut run: JudgedRun,
        storage: Option<&Storage>,
        watch: &Stopwatch,
    ) -> Outcome {
        if self.accepts() {
            self.accept(catalogue, &mut run)?;
            let exit = Summary::judged(&run.rows, &run.results.summary, None).exit;
            storage.map(|it| it.store.update_expectations(&run.rows, exit)).transpose()?;
        }
        let JudgedRun { results, rows, old_answers, mut loaded } = run;
        let comparison = self.reports.compare(&self.head, &rows, &old_answers);
        if let Some(loaded) = &mut loaded {
            (loaded.rows, loaded.old_answers) = (rows.clone(), old_answers);
        }
        let verdict =
            with_lines_of_edits(RunVerdict::of(&rows, &results.not_repeated, &results.summary, comparison));
        let with_grid = loaded.as_ref().filter(|_| self.args.grid);
        let crowds = if self.args.quiet { String::new() } else { crowds::terminal(&results.crowds) };
        if self.is_json() {
            if self.judges_rows_later() {
                results.print_judged_rows(&verdict);
            }
            with_grid.iter().for_each(|it| print_data(&fencepost_report::grid::json_line(&it.grid)));
            print_data(&verdict.json_line());
            print_stderr(&(crowds + &self.reports.comparison_text(&verdict)));
        } else {
            self.reports.print_around(&verdict, || {
                print(&results.held_back);
                match with_grid {
                    Some(loaded) => grid::show(&self.args, loaded, &results.not_repeated, &verdict.summary),
                    None => print(&crowds),
                }
            });
        }
        self.reports.write(&verdict, &self.head.asked.command(), with_grid.map(|it| &it.grid))?;
        print_stderr(&self.library_notes(catalogue));
        if let Some(storage) = storage {
            self.announce(catalogue, storage, loaded.as_ref())?;
        }
        if self.args.grid && !self.args.quiet {
            print_stderr(&format!("{:.1} s\n", watch.elapsed().as_secs_f64()));
        }
        let print_end = if self.is_json() { print_stderr } else { print };
        print_end(&verdict.headline_in_terminal());
        Ok(verdict.summary.exit)
    }

    /// Names the folder, and writes the page if one is wanted.
    fn announce(
        &self,
        catalogue: &Catalogue,
        storage: &Storage,
        loaded: Option<&LoadedRun>,
    ) -> Result<(), Refused> {
        let args = &self.args;
        storage.announce();
        // Print the `fencepost report` hint only if the user asked to store the results, and they are not just
        // one partition. The summary above already suggests a next command.
        if (args.store || args.out.is_some()) && args.partition.is_none() && !args.reads_store() {
            print_stderr(&format!("Report   fencepost report {}\n", quoted_path(&storage.store.dir)));
        }
        let folder = storage.kept_folder().filter(|_| args.grid && args.partition.is_none());
        let named = args.html.as_deref().or(args.contention.as_deref());
        let Some(loaded) = loaded.filter(|_| named.is_some() || folder.is_some()) else { return Ok(()) };
        let baseline = self.reports.baseline()?;
        write_page(catalogue, loaded, baseline.as_ref(), named, folder)?;
        let second = args.contention.as_deref().filter(|_| args.html.is_some());
        second.map_or(Ok(()), |path| write_page(catalogue, loaded, baseline.as_ref(), Some(path), None))
    }
}

fn note_stop(summary: &mut Summary, stop: &StopFlag) {
    if stop.is_raised() && !summary.stopped {
        let swept = Summary { stopped: true, ..summary.clone() };
        summary.take_runs(&swept);
    }
}

fn verbosity(args: &RunArgs) -> Verbosity {
    match (args.quiet, args.verbose) {
        (true, _) => Verbosity::Quiet,
        (_, true) => Verbosity::Verbose,
        _ => Verbosity::Normal,
    }
}
