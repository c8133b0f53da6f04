//! Converts the search's answer for a cell to its stored form.

use crate::search::{FoundViolation, SearchTarget};
use crate::tolerance::{Limit, noise, size_of};
use fencepost_model::{Plan, SettingValue, Standing, Verdict};
use fencepost_sweep::store::{OtherFault, StoredMargin};
use std::sync::Arc;

/// `found` is the failing run of the limit, without the clients that it does not need.
pub(super) fn stored_margin(
    target: &SearchTarget<'_>,
    limit: &Limit,
    found: &FoundViolation,
) -> StoredMargin {
    let noise = limit.kind.map_or(0, |kind| noise(&target.plan(0), kind));
    let mut margin = StoredMargin::default();
    // The search shortens a run when it takes a fault away. `found` has kept its length, so it may need fewer faults.
    let needed = || found.plan.faults.iter().map(|fault| fault.what.kind());
    // No size of the measured fault is safe if the partition does the harm alone.
    let measured = target.scenario.search.measured.filter(|_| needed().next().is_some());
    let kind = measured.or(needed().find(|kind| Some(*kind) == limit.kind)).or(needed().next());
    margin.fault = kind.map(|kind| kind.word().to_owned());
    margin.times = needed().filter(|other| Some(*other) == kind).count() as u64;
    margin.times = margin.times.max(measured.is_some().into());
    if kind == limit.kind {
        margin.safe = limit.safe.filter(|safe| *safe > noise || Some(*safe) > limit.breaks);
        margin.breaks = limit.breaks;
        margin.survived = Some(limit.survived);
        if limit.is_approximate && margin.safe.is_some() {
            margin = margin.without_safe_size();
        }
    }
    let others = found.plan.faults.iter().map(|fault| &fault.what).filter(|it| Some(it.kind()) != kind);
    margin.beside =
        others.map(|it| OtherFault { fault: it.kind().word().to_owned(), size: size_of(it) }).collect();
    margin.property = limit.property.to_owned();
    if let Standing::Outside(all) = &found.violation.standing {
        margin.exceeded = all.iter().map(|it| it.assumption).collect();
    }
    margin.widened_by = widened_by(target, found);
    margin
}

/// Finds out what sets a margin, by repeating its failing run with a longer lease, and with more patience for a write.
fn widened_by(target: &SearchTarget<'_>, found: &FoundViolation) -> Vec<String> {
    let (mut lease, mut write) = ((*found.plan).clone(), (*found.plan).clone());
    let longer = target.variant.lease().map(|it| SettingValue::from(it + it + lease.workload.hold.max()));
    let fits = |value: &SettingValue| {
        target
            .variant
            .descriptor
            .settings
            .iter()
            .any(|spec| spec.name == "ttl" && spec.kind.check(value).is_ok())
    };
    longer.into_iter().filter(fits).for_each(|value| lease.variant.settings.set("ttl", value));
    write.workload.resource_timeout = write.workload.resource_timeout.saturating_mul(8);
    let passes = |plan: Plan| {
        target
            .run(&Arc::new(plan), false)
            .is_ok_and(|run| !run.judgement.of(found.property).is_some_and(Verdict::is_violated))
    };
    let changed =
        [("ttl", lease), ("resource-timeout", write)].into_iter().filter(|(_, plan)| *plan != *found.plan);
    changed.filter_map(|(key, plan)| passes(plan).then(|| key.to_owned())).collect()
}
