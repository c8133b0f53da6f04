//! Output for monitoring systems: lock contention metrics as OpenMetrics text, and alert rules for
//! Prometheus.

mod alerts;
mod open_metrics;

pub use alerts::alert_rules;
pub use open_metrics::open_metrics;

use crate::inert::visible;
use fencepost_check::Rules;
use fencepost_check::measure::ContentionMetrics;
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

impl MonitoredLock {
    /// Formats the labels as `name="value"` pairs without braces, for both metrics and queries.
    fn label_text(&self) -> String {
        let label = |(name, value): &(&str, String)| {
            format!(
                "{name}=\"{}\"",
                visible(value).replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
            )
        };
        self.labels.iter().map(label).collect::<Vec<_>>().join(",")
    }
}
