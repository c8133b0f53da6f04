//! `fencepost compare`: compares the user's lock with a built-in one, on the same plans.

use super::index;
use super::shared_args::{ExecutionArgs, runtime};
use crate::output::print;
use crate::progress::Progress;
use crate::supervisor::Supervision;
use clap::Args;
use fencepost_explore::ComparedLocks;
use fencepost_report::lock_comparison;
use fencepost_sweep::{Catalogue, Exit, Refused, Seeds, SweepOptions, find_fatal_run};

/// The number of runs of each lock in each scenario variant.
const RUNS: u64 = 30;

#[derive(Debug, Args)]
pub(crate) struct CompareArgs {
    /// Your own lock, by its name in the catalogue [default: the only one]
    pub lock: Option<String>,
    /// Lock that ships, to compare with [default: the one on the same servers]
    #[arg(long = "with", value_name = "LOCK")]
    pub reference: Option<String>,
    /// Number of seeds (`500`) or a range (`50..100`) for each scenario variant [default: 30]
    #[arg(long, value_name = "N|A..B")]
    pub seeds: Option<Seeds>,
    #[command(flatten)]
    pub execution: ExecutionArgs,
    /// Name every scenario variant that shows a difference
    #[arg(long, short)]
    pub verbose: bool,
}

pub(crate) fn compare(
    catalogue: &Catalogue,
    args: &CompareArgs,
    supervision: &Supervision,
) -> Result<Exit, Refused> {
    let (runtime, index) = (runtime(args.execution.runtime)?, index(catalogue)?);
    let mut locks =
        ComparedLocks::resolve(catalogue, &index, args.lock.as_deref(), args.reference.as_deref())?;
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
