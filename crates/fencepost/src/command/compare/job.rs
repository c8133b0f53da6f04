//! Asks `fencepost_job` for an answer, and writes it to the terminal, the page and the reports for CI.

use super::live::LiveOutput;
use super::{CompareArgs, files};
use crate::command::Outcome;
use crate::command::outcome::{RequestedReports, SweepResults, write_page};
use crate::command::run::args::RunFormat;
use crate::command::shared_args::{ExecutionArgs, runtime};
use crate::command::storage::{Folder, Storage, may_keep_unasked};
use crate::output::{print, print_data, print_stderr, terminal_width};
use crate::output_file::check_writable;
use crate::output_kind::OutputKind;
use crate::stopwatch::Stopwatch;
use crate::supervisor::Supervision;
use crate::typed_command::quoted_path;
use fencepost_job::{Request, Workbench, answer};
use fencepost_jobfile::FILE;
use fencepost_report::ci::RunVerdict;
use fencepost_report::page::{
    DataSheets, LoadedRun, answer_line, job_summary, short_answer, story_command, whole_answer,
};
use fencepost_report::{grid, stored};
use fencepost_sweep::store::{Head, MeasurementScope, StoredRequest, StoredSweep};
use fencepost_sweep::{
    Catalogue, Exit, Refused, RunRequest, SCENARIO_FOLDER, ScenarioIndex, Seeds, Selection, StopFlag,
    SweepOptions, find_fatal_run,
};
use std::path::Path;
use std::sync::Mutex;

pub(super) fn compare(
    catalogue: &Catalogue,
    args: &CompareArgs,
    request: &Request,
    supervision: &Supervision,
    stop: &StopFlag,
) -> Outcome {
    // All refusals come before the folder, so that they leave nothing behind. The scenarios are made again with its path.
    request.selection(catalogue, Path::new(SCENARIO_FOLDER))?;
    let mut options = sweep_options(&args.execution, args.seeds)?;
    let watch = supervision.watch(options.threads());
    options.watch = Some(watch);
    let reports = RequestedReports::new(args.junit.as_deref(), args.format == Some(RunFormat::Github), None)?;
    check_writable(OutputKind::Page, args.html.as_deref())?;

    let suspects = supervision.suspects();
    let folder = match suspects.is_none() && (args.out.is_some() || may_keep_unasked()) {
        true => Folder::kept(args.out.as_deref(), &["compare".to_owned()], &supervision.began()),
        false => Folder::temporary(&supervision.began()),
    };
    let mut selection = request.selection(catalogue, &folder.path().join(SCENARIO_FOLDER))?;
    selection.fatal_runs = supervision.fatal_sweep_runs();
    let (monitor, fatal_plans) = (supervision.watch_plans(), &supervision.fatal_plans(&selection));
    if let Some(suspects) = &suspects {
        find_fatal_run(catalogue, &selection, suspects, options.runtime, watch);
    }

    request.slow_locks().iter().for_each(|note| print_stderr(&format!("note: {note}\n")));
    let stopwatch = Stopwatch::start();
    let storage = open(catalogue, &folder, &selection, options, supervision)?;
    let store = &storage.store;
    let bench = Workbench {
        catalogue,
        selection: &selection,
        options,
        monitor: Some(&monitor),
        fatal_plans,
        stop,
        store,
    };
    if suspects.is_some() {
        // If no random run ends the process, one of the searches does.
        answer(request, args.wanted(request), bench, &|_| {})?;
        return Ok(Exit::AsExpected);
    }
    let live = Mutex::new(LiveOutput::start(args, bench));
    let answer = answer(request, args.wanted(request), bench, &|event| {
        live.lock().expect("printing does not panic").show(event)
    });
    let mut results = live.into_inner().expect("printing does not panic").finish();
    let answer = answer?;
    files::save_further_scenarios(&answer, store.folder())?;
    if !stop.is_raised() {
        files::save_job_file(catalogue, request, &answer, store.folder())?;
    }
    results.summary = storage.summary_after_search(&results.summary, stop)?;
    store.finish(&results.summary, &results.not_repeated)?;
    let loaded = LoadedRun::of(&StoredSweep::open(&store.dir)?)?;
    files::save_scenarios(&selection, &loaded.rows, store.folder())?;

    let exit = FinishedJob { args, request, storage, loaded }.report(catalogue, results, &reports)?;
    print_stderr(&format!("{:.1} s\n", stopwatch.elapsed().as_secs_f64()));
    Ok(exit)
}

fn sweep_options(execution: &ExecutionArgs, seeds: Option<Seeds>) -> Result<SweepOptions, Refused> {
    Ok(SweepOptions {
        seeds,
        jobs: execution.jobs,
        runtime: runtime(execution.runtime)?,
        ..SweepOptions::default()
    })
}

/// Begins a stored run that `fencepost run --grid` repeats from the scenarios in its folder.
fn open(
    catalogue: &Catalogue,
    folder: &Folder,
    selection: &Selection,
    options: SweepOptions,
    supervision: &Supervision,
) -> Result<Storage, Refused> {
    let scenarios = folder.path().join(SCENARIO_FOLDER).display().to_string();
    let asked =
        StoredRequest { grid: true, ..StoredRequest::of(&RunRequest::of(&[&scenarios]), options.seeds) };
    let began = supervision.began();
    let head = Head::of(catalogue, selection, asked, None, options.runtime, &began.at());
    folder.open(head, MeasurementScope::All, &began)
}

struct FinishedJob<'a> {
    args: &'a CompareArgs,
    request: &'a Request,
    storage: Storage,
    loaded: LoadedRun,
}

impl FinishedJob<'_> {
    /// Judges the run, and writes every output that states its result.
    fn report(
        &self,
        catalogue: &Catalogue,
        results: SweepResults,
        reports: &RequestedReports,
    ) -> Result<Exit, Refused> {
        let FinishedJob { args, request, storage, loaded } = self;
        let verdict = RunVerdict::of(&loaded.rows, &results.not_repeated, &results.summary, None)
            .with_answer(loaded.answer.as_ref());
        let exit = verdict.summary.exit;
        let sheets = DataSheets::of(catalogue, &ScenarioIndex::default(), &loaded.head);
        if args.is_json() {
            results.print_judged_rows(&verdict);
            print_data(&grid::json_line(&loaded.grid));
            print_data(&answer_line(loaded, &sheets).expect("the answer was stored"));
            print_data(&verdict.json_line());
        } else {
            let answer = if args.verbose { whole_answer } else { short_answer };
            print(&answer(loaded, &sheets, terminal_width()));
            if exit != Exit::AsExpected {
                print(&stored::first_finding(&loaded.rows, &results.not_repeated, &verdict.summary));
            }
            if exit != Exit::Stopped && !storage.is_temporary && !request.is_judged() {
                print(&format!("\n{}", story_command(loaded)));
                // Somebody who is still choosing a lock has nothing to guard yet.
                if args.verbose || !request.compares_locks() || request.guard().is_some() {
                    print(&format!("{}\n", self.way_to_guard()));
                }
            }
        }
        reports
            .write_with_summary(&verdict, || job_summary(loaded, &sheets).expect("the answer was stored"))?;
        storage.announce();
        write_page(catalogue, loaded, None, args.html.as_deref(), storage.kept_folder())?;
        Ok(exit)
    }

    fn way_to_guard(&self) -> String {
        let written = self.storage.store.dir.join(FILE);
        match self.request.guard() {
            Some(guard) => format!("Floors   fencepost compare {} --accept", quoted_path(&guard.job.path)),
            None if written.exists() => format!("In CI    fencepost compare {}", quoted_path(&written)),
            None => format!("In CI    {}", self.loaded.head.asked.command()),
        }
    }
}
