//! The main task: from a job and its locks to margins, fixes, a choice and a guard.
//!
//! This crate prints nothing and reads no clock.

mod answer;
mod changes;
mod compat;
pub mod file;
pub mod guard;
mod margins;
mod missing;
mod mixed;
mod operations;
mod rows;
mod scenarios;
#[cfg(test)]
mod testing;
mod trials;
mod views;

pub use answer::{JobAnswer, RowAnswer, SearchedJob};
pub use margins::limits::{ColumnLimit, GuardedHarm, LockLimits};
pub use margins::what_if::{Tolerated, WhatIf};
pub use mixed::MixedFaults;
pub use operations::{OperationEffect, OperationResult};
pub use rows::{JobRow, named_variants, with_cures};
pub use scenarios::faults::JobScenario;
pub use scenarios::times::work_under;
pub use trials::widening::{ShorterOutage, Widening};
pub use views::{advise, remedies};
