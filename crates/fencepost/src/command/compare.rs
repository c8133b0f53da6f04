//! `fencepost compare`: compares locks for a job, or the user's lock with a built-in one on the same plans.

use super::run::args::{RunArgs, RunFormat};
use super::run::{GuardArgs, JobSuite, run_job};
use super::shared_args::{ExecutionArgs, JobArgs, runtime, time_of_job};
use super::{Outcome, index};
use crate::output::print;
use crate::progress::Progress;
use crate::supervisor::Supervision;
use clap::Args;
use fencepost_explore::ComparedLocks;
use fencepost_job::file::is_job;
use fencepost_job::named_variants;
use fencepost_model::Span;
use fencepost_report::lock_comparison;
use fencepost_scenario::Job;
use fencepost_sweep::{Catalogue, Exit, Refused, Seeds, SweepOptions, find_fatal_run};
use std::path::{Path, PathBuf};

/// The number of runs of each lock in each scenario variant.
const RUNS: u64 = 30;

/// The locks to compare if none is named.
const FOUR_LOCKS: [&str; 4] = ["redis", "redlock", "quorum", "raft"];

#[derive(Debug, Args)]
pub(crate) struct CompareArgs {
    /// Locks, libraries, one job file, system files, or scenarios whose variants to take [default: redis, redlock,
    /// quorum and raft]. Your own lock alone is compared with the shipped one on the same servers
    #[arg(value_delimiter = ',')]
    pub locks: Vec<String>,
    /// The spelling of `run`, which `cargo grid` passes on
    #[arg(long, hide = true, value_delimiter = ',')]
    pub lock: Vec<String>,
    #[command(flatten)]
    pub job: JobArgs,
    /// Time after which a holder gives up a write to the data [default: 1s]
    #[arg(long, value_name = "TIME", value_parser = time_of_job)]
    pub write_timeout: Option<Span>,
    #[command(flatten)]
    pub guard: GuardArgs,
    /// Show only where your own lock is worse than this shipped one
    #[arg(long = "with", value_name = "LOCK")]
    pub reference: Option<String>,
    /// Number of seeds (`500`) or a range (`50..100`) for each scenario [default: 3, or 30 for differences]
    #[arg(long, value_name = "N|A..B")]
    pub seeds: Option<Seeds>,
    /// Output format [default: pretty]
    #[arg(long, value_enum)]
    pub format: Option<RunFormat>,
    /// Write the page to this file [default: `index.html` next to the stored run]
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Also write the results as JUnit
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Store the run, its scenarios and its job file in this folder [default: a new one in `reports`]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    #[command(flatten)]
    pub execution: ExecutionArgs,
    /// Name every scenario variant, or each that shows a difference
    #[arg(long, short)]
    pub verbose: bool,
}

impl CompareArgs {
    pub fn names(&self) -> Vec<&str> {
        self.locks.iter().chain(&self.lock).map(|name| name.trim()).filter(|name| !name.is_empty()).collect()
    }
}

pub(crate) fn compare(catalogue: &Catalogue, args: &CompareArgs, supervision: &Supervision) -> Outcome {
    let (names, own) = (args.names(), Vec::from_iter(catalogue.external_locks()));
    let job = Job { write_timeout: args.write_timeout, ..args.job.job() };
    let wants_page =
        args.format.is_some() || args.html.is_some() || args.out.is_some() || args.junit.is_some();
    let is_for_job = names.len() > 1 || job != Job::default() || wants_page || args.guard.is_used();
    if args.reference.is_some() && is_for_job {
        let message = "`--with` takes one lock of your own, and neither the numbers of a job nor an output";
        return Err(Refused::bad(message, "name all locks without `--with`").into());
    }
    if args.reference.is_some()
        || !is_for_job && names.first().map_or(!own.is_empty(), |name| own.contains(name))
    {
        return Ok(show_differences(catalogue, args, supervision)?);
    }
    let suite = match names.iter().map(Path::new).find(|name| is_job(name)) {
        Some(file) if names.len() == 1 && job == Job::default() => {
            JobSuite::of_file(catalogue, file, &args.guard)?
        }
        Some(file) => {
            let message =
                format!("`{}` is a job file, so it names all locks and numbers itself", file.display());
            return Err(
                Refused::bad(message, "write the others into it, under `[variant.NAME]` or `[job]`").into()
            );
        }
        None => {
            let usual = [&own[..], &FOUR_LOCKS].concat();
            let locks = named_variants(
                catalogue,
                &index(catalogue)?,
                if names.is_empty() { &usual } else { &names },
            )?;
            if args.guard.is_used() {
                let help = "`fencepost compare LOCK --out job` writes one to `job/lock.toml`";
                return Err(Refused::bad("`--against` and `--accept` need a job file", help).into());
            }
            JobSuite::of_locks(catalogue, &locks, job, !names.is_empty())?
        }
    };
    let run = RunArgs {
        seeds: args.seeds,
        format: args.format,
        html: args.html.clone(),
        junit: args.junit.clone(),
        out: args.out.clone(),
        execution: args.execution.clone(),
        verbose: args.verbose,
        ..RunArgs::default()
    };
    run_job(catalogue, run, suite, supervision)
}

fn show_differences(
    catalogue: &Catalogue,
    args: &CompareArgs,
    supervision: &Supervision,
) -> Result<Exit, Refused> {
    let (runtime, index) = (runtime(args.execution.runtime)?, index(catalogue)?);
    let mut locks =
        ComparedLocks::resolve(catalogue, &index, args.names().first().copied(), args.reference.as_deref())?;
    locks.selection.fatal_runs = supervision.fatal_sweep_runs();
    let seeds = Some(args.seeds.unwrap_or(Seeds::first(RUNS)));
    let mut options = SweepOptions { seeds, jobs: args.execution.jobs, runtime, ..SweepOptions::default() };
    let watch = supervision.watch(options.threads());
    options.watch = Some(watch);
    let stop = supervision.stop_on_ctrl_c();
    if let Some(suspects) = supervision.suspects() {
        find_fatal_run(catalogue, &locks.selection, suspects, runtime, watch);
        return Ok(Exit::AsExpected);
    }
    let progress = Progress::start(true);
    let mut comparison =
        locks.run(catalogue, options, &stop, &mut |done, of| progress.set_position(done, of));
    progress.finish();
    if !stop.is_raised() {
        comparison.find_needed_faults(catalogue, &index, runtime);
    }
    print(&lock_comparison::to_text(&locks, &comparison, args.verbose));
    Ok(if stop.is_raised() { comparison.exit().worst(Exit::Stopped) } else { comparison.exit() })
}
