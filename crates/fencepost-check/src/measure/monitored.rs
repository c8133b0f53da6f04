//! The input of metrics and alert rules.

use super::ContentionMetrics;
use crate::Rules;
use fencepost_model::Span;

/// A simulated lock or one in a user's program, with its metrics and its guarantees.
pub struct MonitoredLock {
    /// The labels of the lock's metrics, as names and values.
    pub labels: Vec<(&'static str, String)>,
    pub metrics: ContentionMetrics,
    /// Whether the leases in the lock's store could be observed. If not, only waits and holds are reported.
    pub is_store_visible: bool,
    /// The lock's claims and time limits, from which alert rules are derived.
    pub rules: Rules,
    /// The longest time for which the lock should be held.
    pub longest_work: Span,
}
