//! The work that `--grid` and `--html` add to a sweep: the search, and the outputs that are read from the stored run.

use super::args::RunArgs;
use crate::output::{print, terminal_width};
use crate::progress::Progress;
use crate::supervisor::Supervision;
use fencepost_explore::grid::{GridSearchOptions, search_rows};
use fencepost_report::page::LoadedRun;
use fencepost_report::{crowds, grid, stored};
use fencepost_sweep::store::Store;
use fencepost_sweep::{Catalogue, NotRepeated, Refused, Selection, StopFlag, Summary, SweepOptions};

/// The number of unexpected results that are described below the grid.
const FINDINGS: usize = 3;

/// Aims the faults of each selected variant, and stores what that finds.
pub(in crate::command) fn search(
    catalogue: &Catalogue,
    (selection, sweep): (&Selection, SweepOptions),
    supervision: &Supervision,
    stop: &StopFlag,
    store: Option<&Store>,
    progress: &Progress,
) -> Result<(), Refused> {
    let monitor = supervision.watch_plans();
    let mut options = GridSearchOptions::new(sweep.threads(), sweep.runtime);
    (options.partition, options.monitor) = (sweep.partition, Some(&*monitor));
    let searched =
        search_rows(catalogue, selection, options, stop, store, &|done, of| progress.set_position(done, of));
    progress.finish();
    searched.map(drop)
}

/// Prints the grid, the results that are not as expected, and the totals.
pub(super) fn show(args: &RunArgs, loaded: &LoadedRun, not_repeated: &[NotRepeated], summary: &Summary) {
    if args.quiet {
        return print(&stored::findings_and_totals(&loaded.rows, not_repeated, summary, usize::MAX));
    }
    print(&grid::terminal(&loaded.grid, terminal_width()));
    print(&stored::figures(&loaded.rows));
    print(&crowds::terminal(&loaded.crowds));
    print(&stored::findings_and_totals(&loaded.rows, not_repeated, summary, FINDINGS));
    print(&grid::next_command(&loaded.grid));
}
