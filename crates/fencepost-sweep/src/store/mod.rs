//! Stores the results of sweeps in folders, for reports, comparisons and other machines.
//!
//! Start at [`StoredSweep::open`]. The files in a folder are described in [`files`].

mod case;
mod compare;
mod count;
pub(crate) mod crowds;
pub mod files;
mod folder;
mod from_row;
mod head;
mod merge;
mod old_questions;
pub mod old_runs;
mod pairing;
mod parts;
mod prune;
mod read;
mod reductions;
mod row_changes;
mod run_line;
mod searches;
mod text_renderer;
mod write;

pub use crate::results::harm::is_safety;
pub use case::{HISTORY_FILE, LANES_FILE, PLAN_FILE, SCENARIO_FILE, STORY_FILE};
#[doc(hidden)]
pub use case::{is_case, story_folder, story_name};
pub use compare::{BreakLevel, ChangeKind, Comparison, PropertyChange, Reduction};
pub use count::{MissingRuns, RowCounter, StoredExample, StoredProperty, StoredRow, StoredStanding};
pub use files::{
    CaseHead, Finished, Head, RowHead, STORE_FORMAT, ScenarioHead, StoredExpect, StoredFault, StoredJob,
    StoredRequest, StoredRun, StoredUnclear, StoredViolation, quoted,
};
pub use folder::{LATEST, REPORTS, ReportFolder, find, folder_name, list_stored_runs, point_latest};
pub use merge::merge;
pub use old_questions::OldQuestion;
pub use parts::open_parts;
pub use prune::{KEEP, KeepReason, Pruning, pruning};
#[doc(hidden)]
pub use read::case_head;
pub use read::{CountedSweep, RUN_FILE, RUNS_FILE, StoredRuns, StoredSweep};
pub use row_changes::{
    FigureChange, FigureTrend, MarginChange, MarginTrend, RowChanges, SettingChange, is_longer_outage,
};
pub use searches::{OtherFault, StoredMargin, StoredSearch};
pub use text_renderer::TextRenderer;
pub use write::{MeasurementScope, Store};
