//! Selects scenarios, runs them over their seeds, and counts and stores the results.
//!
//! Start at [`sweep`], which runs a [`Selection`] from a [`Catalogue`] and reports [`RunEvent`]s.
//! Results do not depend on the number of threads.
//!
//! This crate prints nothing and reads no clock.

mod catalogue;
mod crowds;
mod guarded_run;
mod hex;
pub mod job;
mod lone_lock;
mod output_folder;
mod plan_monitor;
mod results;
mod run_monitor;
mod seeds;
pub mod selection;
pub mod store;
mod sweep;
#[doc(hidden)]
pub mod testing;
mod threads;

pub use catalogue::{COMPARISON, Catalogue, EmbeddedScenario, FOUR_LOCKS};
pub use crowds::measure_crowds;
pub use fencepost_files::{Exit, LossyText, Refused, TextFile, edited_file, text_stream, whole_file};
pub use fencepost_model::StopFlag;
pub use fencepost_model::partition::Partition;
pub use fencepost_model::shell::is_unprintable;
pub use fencepost_scenario::{LockList, nearest};
pub use guarded_run::{
    MAX_RECORDED_STEPS, SeedRunner, catch_panic, measure_guarded, record_if_short, run_guarded,
};
pub use output_folder::OutputFolder;
pub use plan_monitor::{ActivePlanCall, PlanMonitor};
pub use results::event::{EVENT_FORMAT, NotRepeated, Row, RunEvent, Started, Summary};
pub use results::expectation::{ConditionResult, PropertyResult, RowStatus};
pub use results::figures::{FigureShift, FigureTally, Shortfall};
pub use results::harm::{Harm, Story, is_two_holders, severity};
pub use results::interval::{Interval, exact_interval};
pub use results::replayed::{FaultRole, ReplayError, Replayed, status_of};
pub use results::tally::{
    Crash, FaultTally, PropertyTally, RunCounts, StandingKind, StandingTally, ViolationExample, signed_size,
};
pub use run_monitor::{ActiveCall, FatalRun, RunMonitor};
pub use seeds::Seeds;
pub use selection::scenario_index::{SCENARIO_FOLDER, ScenarioIndex, ScenarioSource};
pub use selection::{REGRESSIONS, RunRequest, SUITES, SelectedScenario, Selection};
pub use store::crowds::CrowdSeries;
pub use sweep::{SweepOptions, find_fatal_run, sweep, sweep_and_store};
pub use threads::{each_in_parallel, in_parallel, threads};
