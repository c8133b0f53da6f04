//! Contention for monitoring systems: metrics as OpenMetrics text, and alert rules for Prometheus.

mod alerts;
mod open_metrics;

pub use alerts::alert_rules;
pub use open_metrics::open_metrics;

use fencepost_check::Rules;
use fencepost_check::measure::ContentionMetrics;
use fencepost_model::Span;

/// A variant of a scenario or a user's program, with what was measured and what is promised.
pub struct MonitoredLock {
    /// The labels of its metrics, as names and values.
    pub labels: Vec<(&'static str, String)>,
    pub metrics: ContentionMetrics,
    /// Whether leases were visible. If not, only waits and holds are reported.
    pub is_store_visible: bool,
    /// The claims and limits from which alerts follow.
    pub rules: Rules,
    /// The longest time for which the lock should be held.
    pub longest_work: Span,
}

impl MonitoredLock {
    /// The labels without braces. Metrics and queries escape their values in the same way.
    fn label_text(&self) -> String {
        let label = |(name, value): &(&str, String)| {
            format!("{name}=\"{}\"", value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n"))
        };
        self.labels.iter().map(label).collect::<Vec<_>>().join(",")
    }
}
