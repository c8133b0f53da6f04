//! `fencepost remedies`: compares changes that could make a lock safe.

use super::Outcome;
use super::advise::read_job;
use super::compare::recommendation;
use super::shared_args::ExecutionArgs;
use crate::output::{print, print_data, print_stderr};
use crate::progress::ProgressLine;
use crate::stopwatch::Stopwatch;
use crate::supervisor::Supervision;
use clap::{Args, ValueEnum};
use fencepost_job::advise::advise;
use fencepost_job::remedies::remedies as compare_remedies;
use fencepost_report::remedies as report;
use fencepost_sweep::{Catalogue, Exit};
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct RemediesArgs {
    /// Advice file with the settings of the lock and the figures of its environment; `fencepost new
    /// advice` writes one to start from
    pub file: PathBuf,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    pub format: RemediesFormat,
    #[command(flatten)]
    pub execution: ExecutionArgs,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum RemediesFormat {
    #[default]
    Pretty,
    Json,
    Markdown,
}

pub(crate) fn remedies(catalogue: &Catalogue, args: &RemediesArgs, supervision: &Supervision) -> Outcome {
    let watch = Stopwatch::start();
    let job = read_job(catalogue, &args.file)?;
    let advice = &job.file.locks[0].advice;
    let options = args.execution.advise_options()?;
    let stop = supervision.stop_on_ctrl_c();
    let status_line = ProgressLine::new();
    let advised = advise(catalogue, advice, options, &stop, &mut |hazard| {
        status_line.show(&format!("trying the lock as it is: {hazard}"));
    })?;
    status_line.show("choosing a fix");
    let verdict = recommendation(catalogue, &job, &args.execution, supervision, &stop)?;
    let found = compare_remedies(catalogue, advice, &advised, options, &stop, &mut |change| {
        status_line.show(&format!("trying: {}", report::change(change)));
    });
    status_line.end();
    let found = found?;
    let opening = verdict.as_ref().map(report::recommendation).unwrap_or_default();
    match args.format {
        RemediesFormat::Pretty => print(&(opening + &report::describe(advice, &advised, &found))),
        RemediesFormat::Json => {
            let mut json = report::to_json(advice, &found);
            json["answer"] = serde_json::json!(verdict);
            print_data(&format!("{json}\n"));
        }
        RemediesFormat::Markdown => print_data(&(opening + &report::markdown(&found))),
    }
    print_stderr(&format!("{watch}\n"));
    Ok(if found.stopped { Exit::Stopped } else { Exit::AsExpected })
}
