//! Compares the user's lock with a built-in one on the same plans.

use super::CompareArgs;
use crate::command::index;
use crate::command::shared_args::runtime;
use crate::output::print;
use crate::progress::Progress;
use crate::supervisor::Supervision;
use fencepost_explore::ComparedLocks;
use fencepost_report::lock_comparison;
use fencepost_sweep::{Catalogue, Exit, Refused, Seeds, SweepOptions, find_fatal_run};

/// The number of runs of each lock in each scenario variant.
const RUNS: u64 = 30;

pub(super) fn show_differences(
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
