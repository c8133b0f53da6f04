//! Writes metrics in the text format of OpenMetrics 1.0.

use super::MonitoredLock;
use fencepost_check::measure::{ContentionMetrics, Histogram};

enum MetricKind {
    Histogram(fn(&ContentionMetrics) -> &Histogram),
    Counter(fn(&ContentionMetrics) -> u64),
    Gauge(fn(&ContentionMetrics) -> u64),
}

/// The name, help text and value of each metric family.
type Family = (&'static str, &'static str, MetricKind);

const CLIENT_METRICS: &[Family] = &[
    ("lock_observed_seconds", "Virtual time that was observed.", MetricKind::Counter(|it| it.observed)),
    ("lock_hold_seconds", "Duration of holds that ended.", MetricKind::Histogram(|it| &it.holds)),
    ("lock_hold_max_seconds", "Longest hold, ended or not.", MetricKind::Gauge(|it| it.longest_hold)),
    ("lock_wait_seconds", "Duration of granted acquires.", MetricKind::Histogram(|it| &it.waits)),
    (
        "lock_queue_length",
        "Clients that were waiting when an acquire began.",
        MetricKind::Histogram(|it| &it.queue),
    ),
    ("lock_timeouts", "Acquires whose caller gave up waiting.", MetricKind::Counter(|it| it.timeouts)),
];

const STORE_METRICS: &[Family] = &[
    ("lock_errors", "Acquires without an answer from the store.", MetricKind::Counter(|it| it.errors)),
    ("lock_losses", "Leases that ended before the release.", MetricKind::Counter(|it| it.losses)),
    (
        "lock_blocked_max_seconds",
        "Longest wait while nobody held the lock.",
        MetricKind::Gauge(|it| it.longest_blocked),
    ),
];

const RENEWAL_METRICS: &[Family] = &[
    ("lock_renewals", "Renewals of held leases.", MetricKind::Counter(|it| it.renewals)),
    (
        "lock_unrenewed_max_seconds",
        "Longest part of a hold without a renewal.",
        MetricKind::Gauge(|it| it.longest_unrenewed),
    ),
];

/// Formats the metrics of these locks as one OpenMetrics document.
pub fn open_metrics(locks: &[MonitoredLock]) -> String {
    let mut locks: Vec<&MonitoredLock> = locks.iter().collect();
    let mut text: String = CLIENT_METRICS.iter().map(|it| family(it, &locks)).collect();
    locks.retain(|lock| lock.is_store_visible);
    text.extend(STORE_METRICS.iter().map(|it| family(it, &locks)));
    // Omit renewal metrics for session-based locks that report no renewals: their keep-alives may just be
    // invisible.
    locks.retain(|lock| !lock.rules.features.keep_alive || lock.metrics.renewals > 0);
    text.extend(RENEWAL_METRICS.iter().map(|it| family(it, &locks)));
    text + "# EOF\n"
}

fn family((name, help, reading): &Family, locks: &[&MonitoredLock]) -> String {
    let kind = match reading {
        MetricKind::Histogram(_) => "histogram",
        MetricKind::Counter(_) => "counter",
        MetricKind::Gauge(_) => "gauge",
    };
    let is_time = name.ends_with("_seconds");
    let unit = if is_time { format!("# UNIT {name} seconds\n") } else { String::new() };
    let (scale, least, most) = if is_time { (1e6, 1_000, 1_000_000_000) } else { (1.0, 0, 10_000) };
    let number = |value: u64| value as f64 / scale;
    let mut text = format!("# TYPE {name} {kind}\n{unit}# HELP {name} {help}\n");
    for lock in locks {
        let labels = super::label_text(lock);
        match reading {
            MetricKind::Counter(of) => {
                text += &format!("{name}_total{{{labels}}} {}\n", number(of(&lock.metrics)))
            }
            MetricKind::Gauge(of) => text += &format!("{name}{{{labels}}} {}\n", number(of(&lock.metrics))),
            MetricKind::Histogram(of) => {
                let values = of(&lock.metrics);
                let buckets = values.cumulative().take_while(|(bound, _)| *bound <= most);
                for (bound, count) in buckets.filter(|(bound, _)| *bound >= least) {
                    text += &format!("{name}_bucket{{{labels},le=\"{:?}\"}} {count}\n", number(bound));
                }
                text += &format!("{name}_bucket{{{labels},le=\"+Inf\"}} {}\n", values.count);
                text += &format!("{name}_count{{{labels}}} {}\n", values.count);
                text += &format!("{name}_sum{{{labels}}} {}\n", number(values.sum));
            }
        }
    }
    text
}
