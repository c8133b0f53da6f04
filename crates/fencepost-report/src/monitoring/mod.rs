//! Output for monitoring systems: lock contention metrics as OpenMetrics text, and alert rules for
//! Prometheus.

mod alerts;
mod open_metrics;

pub use alerts::alert_rules;
pub use fencepost_check::measure::MonitoredLock;
pub use open_metrics::open_metrics;

use crate::inert::visible;

/// Formats the labels as `name="value"` pairs without braces, for both metrics and queries.
fn label_text(lock: &MonitoredLock) -> String {
    let label = |(name, value): &(&str, String)| {
        format!(
            "{name}=\"{}\"",
            visible(value).replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
        )
    };
    lock.labels.iter().map(label).collect::<Vec<_>>().join(",")
}
