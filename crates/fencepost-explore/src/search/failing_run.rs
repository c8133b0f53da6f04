//! A run that shows a violation.

use fencepost_model::{Plan, Roster, Violation};
use std::sync::Arc;

/// A plan that violates a property, with the violation that it shows.
#[derive(Clone, Debug)]
pub struct FailingRun {
    pub plan: Arc<Plan>,
    pub violation: Violation,
    /// Maps the numeric ids in `violation` to the names of owners, processes and locks.
    pub roster: Arc<Roster>,
}
