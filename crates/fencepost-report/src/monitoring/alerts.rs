//! Derives alert rules for Prometheus from what a lock promises and assumes.

use super::MonitoredLock;
use crate::inert::visible;
use fencepost_model::{Assumption, Bound, Quantity, ServiceLevel, Span, property_name};

const HEADER: &str = "\
# Alert rules for Prometheus. The `lock_*` metrics are those of `--metrics`: let
# your service export them, and replace the labels with your own. Limit rules on
# `node_*` (node_exporter) to the machines of the lock and its clients.
groups:
";

struct Alert {
    name: &'static str,
    query: String,
    summary: String,
}

/// Returns a rule file with one group for each lock.
pub fn alert_rules(locks: &[MonitoredLock]) -> String {
    // Quote as JSON, because a JSON string is also a valid YAML string.
    let quoted = |text: &str| serde_json::Value::from(visible(text)).to_string();
    let mut text = HEADER.to_owned();
    for lock in locks {
        let name = lock.labels.iter().map(|(_, value)| value.as_str()).collect::<Vec<_>>().join("/");
        text += &format!("  - name: {}\n", quoted(&name));
        let mut alerts = promise_alerts(lock);
        for bound @ Bound { assumption, limit } in assumptions(lock) {
            match assumption_alert(bound) {
                Some(alert) => alerts.push(alert),
                None => text += &format!("    # Also assumed, without a rule: {assumption} ({limit}).\n"),
            }
        }
        text += "    rules:\n";
        // Break up `{{`, because Prometheus treats label values as templates.
        let group = quoted(&name.replace("{{", "{ {"));
        for Alert { name, query, summary } in alerts {
            text += &format!("      - alert: {name}\n        expr: '{}'\n", query.replace('\'', "''"));
            text += &format!("        labels:\n          lock: {group}\n");
            text += &format!("        annotations:\n          summary: {}\n", quoted(&summary));
        }
    }
    text
}

fn promise_alerts(lock: &MonitoredLock) -> Vec<Alert> {
    let (rules, labels) = (&lock.rules, super::label_text(lock));
    let above = |name, metric: &str, limit: Span, summary| {
        let query = format!("lock_{metric}_max_seconds{{{labels}}} > {}", limit.as_millis() as f64 / 1e3);
        Alert { name, query, summary }
    };
    let (level, work) = (rules.features.service_level, lock.longest_work + rules.call_time);
    let hold = level.and_then(|level| level.max_hold).unwrap_or(work.saturating_mul(2));
    let summary = format!("A holder may hang: its work should end within {}.", work.in_seconds());
    let mut alerts = vec![above("LockHeldTooLong", "hold", hold, summary)];
    if !lock.is_store_visible {
        return alerts;
    }
    alerts.push(Alert {
        name: "LockLost",
        query: format!("increase(lock_losses_total{{{labels}}}[5m]) > 0"),
        summary: "A lease ended before its release, so two clients may have worked at once.".to_owned(),
    });
    if let Some(ServiceLevel { lease, renewal, .. }) = level.filter(ServiceLevel::has_lease) {
        // Alert when a holder is late in renewing or releasing its lease: halfway between the time when that
        // was due and the lease's expiry.
        let limit = Span((renewal.unwrap_or(work).min(lease) + lease).0 / 2);
        let summary = format!("A holder came close to the end of its lease of {}.", lease.in_seconds());
        alerts.push(above("LockLeaseRunningOut", "unrenewed", limit, summary));
    }
    if let Some(bounds) = rules.healthy_bounds() {
        let (idle, dead) = (bounds.hand_over + bounds.orphan, bounds.hand_over + bounds.dead_holder);
        if idle < dead {
            let summary =
                "Nobody holds or gets the lock: a holder died, a key was left, or the store is down.";
            alerts.push(above("LockBlocked", "blocked", idle, summary.to_owned()));
        }
        let summary = "Nobody gets the lock, although even the lease of a dead holder would be over.";
        alerts.push(above("LockStuck", "blocked", dead, summary.to_owned()));
    }
    alerts
}

/// The smallest set of assumptions under which the lock claims that no update is lost.
fn assumptions(lock: &MonitoredLock) -> &[Bound] {
    let alternatives = lock.rules.claim(property_name::NO_LOST_UPDATE).unwrap_or_default();
    alternatives.iter().min_by_key(|bounds| bounds.len()).map_or(&[], Vec::as_slice)
}

/// Builds an alert that fires when an assumption of the lock is exceeded; `None` if no common metric shows
/// that.
fn assumption_alert(bound: &Bound) -> Option<Alert> {
    // Two clocks may be off in opposite directions, so each gets half of the limit.
    let (name, query) = match (bound.assumption, bound.limit) {
        (Assumption::BoundedDrift, Quantity::Ppm(ppm @ 1..)) => (
            "LockClockDrift",
            format!("abs(node_timex_frequency_adjustment_ratio - 1) >= {}", ppm as f64 / 2e6),
        ),
        (Assumption::BoundedSkew, Quantity::Span(Span(nanos @ 1..))) => {
            ("LockClockSkew", format!("abs(node_timex_offset_seconds) > {}", nanos as f64 / 2e9))
        }
        (Assumption::NoWallStep, _) => (
            "LockClockSet",
            "abs(delta((node_time_seconds - timestamp(node_time_seconds))[5m:])) > 1".to_owned(),
        ),
        _ => return None,
    };
    Some(Alert { name, query, summary: format!("The lock is safe only if {}.", bound.assumption.meaning()) })
}
