//! Everything that takes more than one run: sweeps over seeds, expectations, replay, searches,
//! shrinking, tolerance measurements, advice, and the store of results.
//!
//! Start at [`sweep`], which runs a [`Selection`] from a [`Catalogue`] and reports [`RunEvent`]s.
//! [`replay`] runs one case again and records its history. Results do not depend on the number of
//! threads.
//!
//! This crate prints nothing and reads no clock.

pub mod advise;
mod catalogue;
mod compat;
mod crowds;
pub mod detection;
mod event;
mod exit;
mod expectation;
mod external_locks;
pub mod grid;
mod guarded_run;
mod halving;
mod interval;
mod lock_comparison;
mod lock_filter;
pub mod margin;
pub mod necessary;
mod partition;
mod plan_check;
mod plan_monitor;
mod refused;
pub mod remedies;
mod repeat;
mod replay;
mod run_monitor;
mod scenario_index;
pub mod search;
mod seeds;
mod selection;
mod shell;
mod shrink;
pub mod store;
mod sweep;
mod sweep_work;
mod tally;
#[cfg(test)]
mod testing;
mod text_file;
mod threads;

pub use catalogue::{COMPARISON, Catalogue, EmbeddedScenario, FOUR_LOCKS};
pub use crowds::{CROWDS, measure_crowd};
pub use event::{EVENT_FORMAT, NotRepeated, Row, RunEvent, Started, Summary};
pub use exit::Exit;
pub use expectation::{ConditionResult, PropertyResult, RowStatus};
pub use fencepost_model::StopFlag;
pub use guarded_run::SeedRunner;
pub use interval::{Interval, exact_interval};
pub use lock_comparison::{ComparedLocks, DifferentRow, LockComparison, LockDifference};
pub use partition::Partition;
pub use plan_monitor::{ActivePlanCall, PlanMonitor};
pub use refused::Refused;
pub use replay::{ReplayError, Replayed, plan_of, replay, replay_plan, stored_digest};
pub use run_monitor::{ActiveCall, FatalRun, RunMonitor};
pub use scenario_index::{SCENARIO_FOLDER, ScenarioIndex, ScenarioSource};
pub use seeds::Seeds;
pub use selection::{REGRESSIONS, RunRequest, SUITES, SelectedScenario, Selection};
pub use shell::is_unprintable;
pub use shrink::{RunSize, ScenarioDraft, Shrunk, ViolationSignature, shrink, shrink_found};
pub use sweep::{SweepOptions, find_fatal_run, sweep, sweep_and_store};
pub use tally::{Crash, FaultTally, PropertyTally, RunCounts, StandingKind, StandingTally, ViolationExample};
pub use text_file::TextFile;
pub use threads::threads;

pub use fencepost_scenario::{LockList, nearest};
