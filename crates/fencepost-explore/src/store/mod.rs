//! Stores the results of sweeps in folders, for reports, comparisons and other machines.
//!
//! Start at [`StoredSweep::open`]. The files in a folder are described in [`files`].

mod case;
mod compare;
mod count;
pub mod files;
mod folder;
mod from_row;
mod head;
mod merge;
mod parts;
mod prune;
mod read;
mod run_line;
mod searches;
mod text_renderer;
mod write;

pub(crate) use case::is_case;
pub use case::{HISTORY_FILE, LANES_FILE, PLAN_FILE, SCENARIO_FILE, STORY_FILE};
pub use compare::{BreakLevel, ChangeKind, Comparison, PropertyChange, is_safety};
pub use count::{MissingRuns, RowCounter, StoredExample, StoredProperty, StoredRow, StoredStanding};
pub(crate) use files::hex;
pub use files::{
    CaseHead, Finished, Head, RowHead, STORE_FORMAT, ScenarioHead, StoredExpect, StoredFault, StoredRequest,
    StoredRun, StoredUnclear, StoredViolation, quoted,
};
pub use folder::{LATEST, REPORTS, ReportFolder, find, folder_name, list_stored_runs, point_latest};
pub use merge::merge;
pub use parts::open_parts;
pub use prune::{KEEP, KeepReason, Pruning, pruning};
pub use read::{CountedSweep, RUN_FILE, RUNS_FILE, StoredRuns, StoredSweep};
pub(crate) use read::{cannot_read, case_head, row_digest};
pub use searches::{StoredMargin, StoredSearch};
pub use text_renderer::TextRenderer;
pub use write::{MeasurementScope, Store};
