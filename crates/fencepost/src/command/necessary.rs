//! `fencepost necessary`: finds which faults a violation needs, or which assumptions a lock depends
//! on.

use super::shared_args::{Common, Format};
use super::{Outcome, index};
use crate::output::{print, print_data, print_stderr};
use crate::progress::ProgressLine;
use crate::stopwatch::Stopwatch;
use crate::supervisor::Supervision;
use clap::Args;
use fencepost_explore::necessary::{matrix, necessary as needed};
use fencepost_explore::search::{SearchProgress, SearchTarget};
use fencepost_report::{necessary as report, search};
use fencepost_sweep::{Catalogue, Exit, ReplayError, RunRequest, Selection};

#[derive(Debug, Args)]
pub(crate) struct NecessaryArgs {
    /// Case such as `pause-past-lease/plain@17`, to find the faults that its violation needs. Or
    /// scenario or `scenario/variant`, to find the assumptions that the lock depends on
    pub what: String,
    /// For a case: the violated property to examine [default: the most serious]
    #[arg(long, value_name = "PROPERTY")]
    pub keep: Option<String>,
    /// For a scenario: examine only variants whose lock matches
    #[arg(long, value_name = "GLOB")]
    pub lock: Option<String>,
    /// For a scenario: maximum number of faults in a plan
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub deviations: usize,
    #[command(flatten)]
    pub common: Common,
}

pub(crate) fn necessary(catalogue: &Catalogue, args: &NecessaryArgs, supervision: &Supervision) -> Outcome {
    let (runtime, index) = (args.common.runtime()?, index(catalogue)?);
    let watch = Stopwatch::start();
    if args.what.contains('@') {
        supervision.quit_on_ctrl_c();
        let found = needed(catalogue, &index, &args.what, args.keep.as_deref(), runtime)?;
        print(&report::to_text(&args.what, &found));
        return Ok(Exit::AsExpected);
    }
    let request = RunRequest { what: vec![args.what.clone()], lock: args.lock.clone(), scenario: None };
    let selection = Selection::resolve(catalogue, &index, &request)?;
    let (stop, mut exit) = (supervision.stop_on_ctrl_c(), Exit::AsExpected);
    for (scenario, variant) in selection.variants().take_while(|_| !stop.is_raised()) {
        let target = SearchTarget::new(catalogue, scenario, &variant.name, runtime)?;
        let (status_line, since) = (ProgressLine::new(), Stopwatch::start());
        let on_progress = &mut |progress: &SearchProgress| {
            status_line.show(&search::progress_line(progress, since.per_second(progress.findings.runs)));
        };
        let found = matrix(&target, args.deviations, &stop, on_progress);
        status_line.end();
        let found = found.map_err(ReplayError::Internal)?;
        let name = format!("{}/{} · {}", scenario.id, variant.name, variant.descriptor.name);
        match args.common.format {
            Format::Pretty => print(&report::matrix(&name, &found)),
            Format::Json => print_data(&format!("{}\n", report::to_json(&name, &found))),
        }
        if !found.too_strong.is_empty() && !variant.is_planted() {
            exit = exit.worst(Exit::Unexpected);
        }
    }
    print_stderr(&format!("{watch}\n"));
    Ok(if stop.is_raised() { exit.worst(Exit::Stopped) } else { exit })
}
