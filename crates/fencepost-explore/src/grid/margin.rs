//! Finds the size of the scenario's fault from which a cell breaks, to two significant digits.

use super::search::{RowSearch, trimmed};
use super::severity;
use crate::fault_search::{DRAWN_AS, Edge, FaultSearch, Hit, sizes_in};
use crate::search::{FoundViolation, SearchTarget};
use fencepost_model::{FaultKind, Plan, PlannedFault, SettingValue, Span, Standing, Verdict};
use fencepost_sweep::store::StoredMargin;
use fencepost_sweep::{Seeds, StandingKind};
use std::sync::Arc;

/// The margin of a cell, and the run that fails just beyond it. `seeds` are tried if the search has found nothing.
/// `None` if nothing breaks, or if the search cannot vouch for the safe size.
pub(super) fn cell_margin(
    target: &SearchTarget<'_>,
    search: &mut FaultSearch<'_>,
    written: &RowSearch,
    seeds: Seeds,
) -> Option<(StoredMargin, Arc<Plan>)> {
    if written.findings.has_fatal_run() || written.findings.first_crash.is_some() {
        return None;
    }
    let hit =
        written.hit.clone().or_else(|| (seeds.from..seeds.to).find_map(|seed| search.seed(seed).ok()?))?;
    let (mut found, mut margin, runs) = (worst_of(target, &hit)?, StoredMargin::default(), search.runs());
    margin.fault = found.plan.faults.first().map(|fault| fault.what.word().to_owned());
    if let Some((kind, size, longest)) = varied(target, &found.plan) {
        search.vary(kind);
        let mut edge = towards(search, kind, Edge { safe: 0, breaks: size, hit }).ok()?;
        // Staying away is no cure if a replica has to take over meanwhile: its election may fail, again and again.
        if edge.safe == edge.breaks && kind.facts().size.is_none() && !target.has_replicas() {
            // A crash may do harm only if its victim is back soon.
            let limit = longest.min(target.plan(0).length.0).max(2 * target.lease().0).max(size);
            edge = towards(search, kind, Edge { safe: limit, ..edge }).ok()?;
        }
        found = worst_of(target, &edge.hit)?;
        margin.times = sizes_in(&found.plan.faults, kind).count() as u64;
        margin.fault = (!found.plan.faults.is_empty()).then(|| kind.word().to_owned());
        margin.breaks = margin.fault.as_ref().map(|_| edge.breaks);
        // Below one round trip, the luck of single messages decides, and not the size.
        let noise = if kind == FaultKind::Drift { 0 } else { 2 * target.plan(0).network.latency.max().0 };
        margin.safe = Some(edge.safe).filter(|safe| {
            *safe != edge.breaks && (*safe > noise || *safe > edge.breaks) && margin.times > 0
        });
    }
    if let Standing::Outside(all) = &found.violation.standing {
        margin.exceeded = all.iter().map(|it| it.assumption).collect();
    }
    margin.widened_by = widened_by(target, &found);
    (margin.property, margin.runs) = (found.property.to_owned(), search.runs() - runs);
    margin
        .safe
        .is_none_or(|safe| search.doubt(Some(safe), &|_| true).is_none())
        .then_some((margin, found.plan))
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

/// Narrows an edge whose safe end is only the limit of the search. Both ends of the result are equal if that breaks too.
fn towards(search: &mut FaultSearch<'_>, kind: FaultKind, edge: Edge) -> Result<Edge, String> {
    let (limit, unit) = (edge.safe, if kind == FaultKind::Drift { 1 } else { Span::from_millis(1).0 });
    let at_limit = |hit| Edge { safe: limit, breaks: limit, hit };
    if let Some(hit) = search.again(&edge.hit, limit, &|_| true)? {
        return Ok(at_limit(hit));
    }
    let edge = search.narrow(edge, &|_| true, |low, high| between(low, high, unit))?;
    let is_open = edge.safe == limit && edge.breaks != limit;
    Ok(if is_open { search.at(limit, &|_| true)?.map_or(edge, at_limit) } else { edge })
}

/// The worst violation of a hit, in a run that has only the faults which it needs.
fn worst_of(target: &SearchTarget<'_>, hit: &Hit) -> Option<FoundViolation> {
    let worst = hit
        .broken
        .iter()
        .min_by_key(|(name, run)| severity(name, run.violation.standing == Standing::Inside));
    let (property, run) = worst.map(|(name, run)| (*name, run.clone()))?;
    let (standing, plan, roster) = (StandingKind::of(&run.violation.standing), run.plan, run.roster);
    Some(trimmed(
        target,
        &FoundViolation { property, standing, runs: 1, run: 1, plan, violation: run.violation, roster },
    ))
}

/// The kind of fault to vary, with its size in the failing plan and its largest in the scenario. Kinds for which the
/// file gives a range come first, then those that the failure needs, and then those that are not crashes.
fn varied(target: &SearchTarget<'_>, failing: &Plan) -> Option<(FaultKind, u64, u64)> {
    let largest = |faults: &[PlannedFault], kind| sizes_in(faults, kind).max();
    let has_size = failing.faults.iter().any(|fault| largest(&failing.faults, fault.what.kind()).is_some());
    let [least, most] =
        target.scenario.drawn_as(DRAWN_AS).plans(&target.variant.name).extreme_faults(failing.case.seed);
    let candidate = |fault: &PlannedFault| {
        let kind = fault.what.kind();
        let [needed, least, most] = [&failing.faults, &least, &most].map(|faults| largest(faults, kind));
        let size = needed.or(most.filter(|_| least != most && has_size))?;
        Some((
            (least == most, needed.is_none(), kind.facts().size.is_none()),
            (kind, size, most.unwrap_or(size)),
        ))
    };
    failing.faults.iter().chain(&most).filter_map(candidate).min_by_key(|(rank, _)| *rank).map(|(_, it)| it)
}

/// A multiple of `unit` with two significant digits near the middle of two sizes; `None` if there is none between them.
fn between(low: u64, high: u64, unit: u64) -> Option<u64> {
    let middle = low.midpoint(high);
    let step = unit * 10u64.pow((middle / unit).max(10).ilog10() - 1);
    let below = middle - middle % step;
    [below, below + step].into_iter().find(|size| low < *size && *size < high)
}

#[cfg(test)]
mod tests {
    use super::between;

    #[test]
    fn halving_ends_at_neighbours_with_two_digits() {
        for (threshold, neighbours) in
            [(1_730, (1_700, 1_800)), (995, (990, 1_000)), (7, (6, 7)), (4_310, (4_300, 4_321))]
        {
            let (mut low, mut high) = (0, 4_321);
            while let Some(middle) = between(low, high, 1) {
                *(if middle < threshold { &mut low } else { &mut high }) = middle;
            }
            assert_eq!((low, high), neighbours);
        }
    }
}
