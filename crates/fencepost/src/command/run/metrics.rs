//! The contention metrics that a sweep exports.

use fencepost_check::Rules;
use fencepost_report::monitoring::MonitoredLock;
use fencepost_sweep::{Row, Selection};

/// Returns the metrics to export for each selected variant. `rows` holds one result per variant, in the order
/// of `selection`.
pub(super) fn monitored(selection: &Selection, rows: &[Row]) -> Vec<MonitoredLock> {
    let locks = selection.variants().zip(rows).map(|((scenario, variant), row)| {
        let plan = scenario.plan(&variant.name, 0);
        let (work, locks) = (&plan.workload, plan.workload.takes as u64);
        MonitoredLock {
            labels: vec![("scenario", row.called.clone()), ("variant", row.variant.clone())],
            metrics: row.tally.contention.clone(),
            is_store_visible: true,
            rules: Rules::of_kind(variant.kind, &variant.descriptor, &plan),
            longest_work: work.hold.max().saturating_mul(locks)
                + work.patience.saturating_mul(locks.saturating_sub(1)),
        }
    });
    locks.collect()
}
