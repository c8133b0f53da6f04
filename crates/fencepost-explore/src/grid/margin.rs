//! Finds the size of the scenario's fault from which a cell breaks, to two significant digits.

use super::aim::{ATTEMPTS, Aim, Round, extent};
use super::search::{RowSearch, trimmed};
use crate::halving::{Edge, Halving, SizedPlans};
use crate::search::{FoundViolation, SearchTarget};
use fencepost_model::{FaultKind, Plan, PlannedFault, Span};
use fencepost_sweep::store::StoredMargin;
use fencepost_sweep::{Seeds, StopFlag};
use std::sync::Arc;

/// The plans of the grid's search, followed by some whole runs, with one size for all faults of one kind.
pub(crate) struct GridPlans<'a> {
    target: &'a SearchTarget<'a>,
    kind: FaultKind,
    aim: Aim,
    backgrounds: [Option<(usize, Vec<Span>)>; Round::ALL.len()],
    whole_runs: Vec<Plan>,
}

impl<'a> GridPlans<'a> {
    const AIMED: usize = Round::ALL.len() * ATTEMPTS;

    pub fn of(target: &'a SearchTarget<'a>, kind: FaultKind, whole_runs: Vec<Plan>) -> GridPlans<'a> {
        let (aim, mut search) = (Aim::of(target), RowSearch::default());
        let backgrounds =
            Round::ALL.map(|round| aim.can_move().then(|| search.background(target, &aim, round))?);
        GridPlans { target, kind, aim, backgrounds, whole_runs }
    }
}

impl SizedPlans for GridPlans<'_> {
    fn resize(&mut self, size: u64) -> Result<usize, String> {
        self.aim.size = Some((self.kind, size));
        Ok(Self::AIMED + self.whole_runs.len())
    }

    fn plan(&self, index: usize) -> Plan {
        let Some(whole) = index.checked_sub(Self::AIMED) else {
            let round = index / ATTEMPTS;
            return self.aim.plan(Round::ALL[round], index % ATTEMPTS, self.backgrounds[round].as_ref());
        };
        let mut plan = self.whole_runs[whole].clone();
        self.aim.resize(&mut plan);
        plan
    }

    fn target(&self) -> &SearchTarget<'_> {
        self.target
    }
}

/// The margin of a cell, and the run that fails just beyond it. `seeds` are tried if the search has found nothing.
/// `None` if nothing breaks, or if no single size tells failing runs from others.
pub(super) fn cell_margin(
    target: &SearchTarget<'_>,
    search: &RowSearch,
    seeds: Seeds,
    stop: &StopFlag,
) -> Option<(StoredMargin, Arc<Plan>)> {
    let found = failure(target, search, seeds, stop).filter(|_| !search.findings.has_fatal_run())?;
    let mut margin = StoredMargin::default();
    let Some((kind, size, longest)) = varied(target, &found.plan) else {
        margin.fault = found.plan.faults.first().map(|fault| fault.what.word().to_owned());
        margin.property = found.property.to_owned();
        return Some((margin, found.plan));
    };
    let mut whole_runs: Vec<Plan> =
        (0..target.scenario.seeds.min(ATTEMPTS as u64)).map(|seed| target.plan(seed)).collect();
    whole_runs.push((*found.plan).clone());
    let mut halving = Halving::new(GridPlans::of(target, kind, whole_runs), None, stop);
    let unit = if kind == FaultKind::Drift { 1 } else { Span::from_millis(1).0 };
    let mut towards = |limit| halving.edge((size, limit), None, |low, high| between(low, high, unit)).ok()?;
    let mut edge = towards(0)?;
    if edge.safe.is_none() && kind.facts().size.is_none() {
        // A crash may do harm only if its victim is back soon.
        edge = towards(longest.max(2 * target.lease().0))?;
    }
    let Edge { safe, breaks, broken } = edge;
    let found = worst_of(target, Arc::unwrap_or_clone(broken.into_values().next()?.plan))?;
    margin.times = found.plan.faults.iter().filter(|fault| fault.what.kind() == kind).count() as u64;
    (margin.fault, margin.property) = (Some(kind.word().to_owned()), found.property.to_owned());
    (margin.safe, margin.breaks, margin.runs) = (safe, Some(breaks), halving.runs());
    safe.is_none_or(|safe| !halving.is_unclear(safe, None)).then_some((margin, found.plan))
}

/// A violation in a run that has only the faults which it needs.
fn failure(
    target: &SearchTarget<'_>,
    search: &RowSearch,
    seeds: Seeds,
    stop: &StopFlag,
) -> Option<FoundViolation> {
    let mut seeds =
        (seeds.from..seeds.to).take_while(|_| !stop.is_raised() && search.findings.first_crash.is_none());
    let searched = search.sorted().first().map(|found| trimmed(target, found));
    searched.or_else(|| seeds.find_map(|seed| worst_of(target, target.plan(seed))))
}

fn worst_of(target: &SearchTarget<'_>, plan: Plan) -> Option<FoundViolation> {
    let mut alone = RowSearch::default();
    alone.count(target, plan);
    alone.sorted().first().map(|found| trimmed(target, found))
}

/// The kind of fault to vary, with its size in the failing plan and its largest in the scenario. Kinds for which the
/// file gives a range come first, then those that the failure needs, and then those that are not crashes.
fn varied(target: &SearchTarget<'_>, failing: &Plan) -> Option<(FaultKind, u64, u64)> {
    let size = |fault: &PlannedFault| extent(&mut fault.what.clone())?.amount();
    let largest = |faults: &[PlannedFault], kind| {
        faults.iter().filter(|it| it.what.kind() == kind).filter_map(size).max()
    };
    let [least, most] = target.scenario.plans(&target.variant.name).extreme_faults(failing.case.seed);
    let candidate = |fault: &PlannedFault| {
        let kind = fault.what.kind();
        let [needed, least, most] = [&failing.faults, &least, &most].map(|faults| largest(faults, kind));
        let size =
            needed.or(most.filter(|_| least != most && failing.faults.iter().any(|it| size(it).is_some())))?;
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
