//! The grid: locks as rows, scenarios as columns, and in each cell what broke.
//!
//! A cell rests on the scenario's random runs and on a search that aims the same faults at the moments that matter.
//! It says *held* only if both find nothing. [`search_rows`] makes the search, and [`Grid`] counts a stored run.
//! Every report takes its figures about failures from there.

mod cell;
mod family;
mod illustration;
mod kin;
mod margin;
mod row_writer;
mod rows;
mod search;
mod table;

pub use cell::{Cell, CellVerdict, Doubt, Failure, Outage, RunHarms, SizedRun};
pub use family::{FaultFamily, weakest};
pub use fencepost_sweep::{Harm, Story, severity};
pub(crate) use rows::story_plan;
pub use rows::{GridSearchOptions, WorstRuns, search_rows};
pub use search::{HarmLimit, RowSearch};
pub use table::{Column, Grid, GridLock, GridTable, LockTotal};
