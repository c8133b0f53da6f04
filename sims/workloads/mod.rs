//! Workloads: what owners do with a lock.

mod basic;
mod common;
mod use_case;

pub use basic::{BASIC, BasicWorkload};
pub(crate) use basic::{IN_STEP, STATUS_CALLS};
pub use use_case::UseCaseWorkload;
