//! Says in one sentence how a lock behaves with more and more clients.

use crate::formatting::{counted, thousands};
use crate::paint::{HEAD, paint};
use crate::width::two_columns;
use fencepost_check::measure::ContentionMetrics;
use fencepost_sweep::CrowdSeries;

/// Empty if no crowds were measured.
pub fn terminal(all: &[CrowdSeries]) -> String {
    let of_scenario = |series: &[CrowdSeries]| {
        let heading = paint(HEAD, format!("With more clients: {}, without faults", series[0].scenario));
        let lines = Vec::from_iter(series.iter().map(|it| (&it.variant, capacity(it))));
        format!("\n{heading}\n{}", two_columns("  ", &lines))
    };
    all.chunk_by(|one, next| one.scenario == next.scenario).map(of_scenario).collect()
}

pub(crate) fn failed(metrics: &ContentionMetrics) -> u64 {
    metrics.timeouts + metrics.errors
}

pub(crate) fn ended(metrics: &ContentionMetrics) -> u64 {
    metrics.waits.count + failed(metrics)
}

pub(crate) fn capacity(series: &CrowdSeries) -> String {
    let is_served = |it: &ContentionMetrics| it.waits.count > 0 && failed(it) * 100 <= ended(it);
    let (served, others) =
        series.points.split_at(series.points.iter().take_while(|(_, it)| is_served(it)).count());
    let mut parts = Vec::from_iter(served.last().map(|(clients, _)| {
        format!("at least 99 % of the acquires succeed with up to {}", counted(*clients, "client"))
    }));
    for (clients, it) in others.first().into_iter().chain(others.iter().skip(1).next_back()) {
        // Rounding down keeps a share below 99 % from reading as that.
        let share = match it.waits.count * 100 / ended(it).max(1) {
            0 if it.waits.count == 0 => "none".to_owned(),
            0 => "under 1 %".to_owned(),
            percent => format!("{percent} %"),
        };
        parts.push(match parts.is_empty() {
            true => format!("{share} of the acquires succeed with {}", counted(*clients, "client")),
            false => format!("{share} with {}", thousands(*clients)),
        });
    }
    parts.extend(series.not_run.map(|clients| {
        format!("the run with {} was stopped, or exceeded its `[budget]`", counted(clients, "client"))
    }));
    parts.join("; ")
}
