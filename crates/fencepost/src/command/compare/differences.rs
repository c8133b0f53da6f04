//! Compares the user's lock with a built-in one on the same plans.

use super::CompareArgs;
use crate::command::index;
use crate::command::shared_args::runtime;
use crate::progress::Progress;
use crate::supervisor::Supervision;
use fencepost_explore::ComparedLocks;
use fencepost_report::lock_comparison;
use fencepost_sweep::{Catalogue, Exit, Refused, Seeds, StopFlag, SweepOptions, find_fatal_run};

/// The number of runs of each lock in each scenario variant.
const RUNS: u64 = 30;

/// Returns the list of differences, and its exit code.
pub(super) fn differences(
    catalogue: &Catalogue,
    args: &CompareArgs,
    locks: &mut ComparedLocks,
    supervision: &Supervision,
    stop: &StopFlag,
) -> Result<(String, Exit), Refused> {
    let (runtime, index) = (runtime(args.execution.runtime)?, index(catalogue)?);
    locks.selection.fatal_runs = supervision.fatal_sweep_runs();
    let seeds = Some(args.seeds.unwrap_or(Seeds::first(RUNS)));
    let mut options = SweepOptions { seeds, jobs: args.execution.jobs, runtime, ..SweepOptions::default() };
    let watch = supervision.watch(options.threads());
    options.watch = Some(watch);
    if let Some(suspects) = supervision.suspects() {
        find_fatal_run(catalogue, &locks.selection, &suspects, runtime, watch);
        return Ok((String::new(), Exit::AsExpected));
    }
    let progress = Progress::start(true);
    let mut comparison = locks.run(catalogue, options, stop, &mut |done, of| progress.set_position(done, of));
    progress.finish();
    if !stop.is_raised() {
        comparison.find_needed_faults(catalogue, &index, runtime);
    }
    Ok((lock_comparison::to_text(locks, &comparison, args.verbose), comparison.exit()))
}
