//! Measures the longest outage of the store in which a healthy holder keeps its lock.
//!
//! A lock can be safe in any outage because its holder gives up in time. That holder still stops its work,
//! and a leader usually exits.

use super::hazard::{axes, largest_amount, user_amount};
use super::hazard_result::HazardResult;
use super::headroom::{Agreement, Headroom, MeasuredTolerance, headroom};
use super::study::Study;
use crate::changes::candidates::bisect;
use crate::missing::{MissingFigure, is_renewed, is_set_to, lease_can_end_mid_work};
use fencepost_check::Timeline;
use fencepost_explore::margin::Axis;
use fencepost_explore::search::SearchTarget;
use fencepost_explore::tolerance::{amount, placements};
use fencepost_model::{
    BeliefEnd, EndReason, Hazard, Plan, PlannedFault, Quantity, Span, Tolerance, ToleratedAmount,
};
use fencepost_scenario::{LeastTolerance, Variant};
use fencepost_sim::RunResult;
use std::cell::OnceCell;
use std::sync::Arc;

/// An outage at one point of a run. Its length is set when it is tried.
#[derive(Clone)]
pub(crate) struct Outage {
    axis: Axis,
    faults: Vec<PlannedFault>,
}

impl Outage {
    /// Whether every holder keeps its lock if the outage lasts this many nanoseconds.
    fn is_survived(&self, target: &SearchTarget<'_>, length: u64) -> Result<bool, String> {
        let mut plan = Plan { faults: self.faults.clone(), ..target.fault_free_plan(0) };
        // Servers refuse connections because they are down.
        let axis = if self.axis == Axis::RefusedHold { Axis::DownHold } else { self.axis };
        axis.resize(&mut plan, length);
        Ok(!loses_lock(&target.history(&Arc::new(plan))?))
    }
}

/// Whether a holder gave up, or the store dropped its lock or gave it away, before the holder released it.
fn loses_lock(run: &RunResult) -> bool {
    let timeline = Timeline::of(&run.roster, &run.history);
    timeline.beliefs.iter().any(|belief| {
        let end = timeline.tenures.get(&belief.tenure).and_then(|tenure| tenure.belief_end);
        let mut promises = timeline.promises_of(belief.tenure).map(|promise| promise.gone).peekable();
        let is_dropped = promises.peek().is_some()
            && promises
                .all(|gone| gone.is_some_and(|(at, why)| why != EndReason::Released && belief.includes(at)));
        let is_taken =
            timeline.beliefs.iter().any(|next| next.from > belief.from && belief.includes(next.from));
        matches!(end, Some(BeliefEnd::Lost | BeliefEnd::DeadlinePassed)) || is_dropped || is_taken
    })
}

/// The outage up to which the formula rules out a second holder, without help from the resource. A holder
/// keeps its lock no longer than that. `None` if the formula sets no such limit.
pub(crate) fn upper_bound(study: &Study<'_>, variant: &Variant) -> Option<Tolerance> {
    if is_set_to(variant, "stop-at", "suspended") {
        // The model reports this state only after a time without an answer, but a real client as soon as its
        // connection breaks.
        return Some(Tolerance::exact(
            Hazard::Unreachable,
            ToleratedAmount::UpTo(Quantity::Span(Span::ZERO)),
        ));
    }
    let formula = study.unchecked_formula(variant, Hazard::Unreachable);
    formula.filter(|formula| matches!(formula.limit, ToleratedAmount::UpTo(_)))
}

/// The limit of [`upper_bound`] in nanoseconds.
pub(crate) fn limit_of(bound: Option<&Tolerance>) -> u64 {
    match bound.map(|bound| bound.limit) {
        Some(ToleratedAmount::UpTo(limit)) => amount(limit),
        _ => u64::MAX,
    }
}

/// Whether the holder survives each of these outages with this length.
pub(crate) fn survives(study: &Study<'_>, outages: &[Outage], length: u64) -> Result<bool, String> {
    for outage in outages {
        if !outage.is_survived(&study.contended(outage.axis, false)?, length)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The result of the search for the longest outage that a holder survives.
pub(crate) struct KeptLock {
    pub row: HazardResult,
    /// For each kind of outage that cost the lock, the point at which the shortest one did.
    pub worst: Vec<Outage>,
}

/// Searches for the longest outage that a holder survives wherever it begins. `None` if the lock excludes
/// nobody, has no store, or the runs cannot tell.
pub(crate) fn measure(study: &Study<'_>) -> Result<Option<KeptLock>, String> {
    let (hazard, variant) = (Hazard::Unreachable, study.variant());
    if study.unchecked_formula(variant, Hazard::Pause).is_some_and(|it| it.limit == ToleratedAmount::Nothing)
    {
        return Ok(None);
    }
    let yours = user_amount(hazard, &study.advice.environment, variant);
    let row = HazardResult { user_amount: yours, ..HazardResult::untried(hazard, Some(Axis::CutHold)) };
    let mut kept = KeptLock { row, worst: Vec::new() };
    if study.calm.hold.is_none() && lease_can_end_mid_work(&study.advice) {
        kept.row.headroom = Headroom::NotKnown(MissingFigure::Holds);
        return Ok(Some(kept));
    }
    let floor = match study.advice.keeps_lock_floor {
        Some(LeastTolerance::UpTo(least)) => Some(amount(least)),
        _ => None,
    };
    let tried = largest_amount(Axis::CutHold, &[yours, floor], false, variant);
    kept.row.formula = upper_bound(study, variant);
    let bound = limit_of(kept.row.formula.as_ref());
    let start = if bound < u64::MAX { bound } else { tried };
    let mut safe = start;
    for axis in axes(hazard, variant) {
        safe = kept.shorten(study, *axis, safe)?;
    }
    let is_unlimited = bound == u64::MAX && safe == start;
    // The simulated work is shorter than the real one, so it may have ended just in time.
    let is_cut_short =
        is_renewed(variant) && study.calm.hold.is_none_or(|hold| hold > study.calm.work(&study.advice));
    if kept.row.placements == 0 || is_unlimited && is_cut_short {
        return Ok(None);
    }
    let row = &mut kept.row;
    row.measured = match is_unlimited {
        true => MeasuredTolerance::Everything { tried },
        false => MeasuredTolerance::UpTo { safe, breaks: safe + 1 },
    };
    row.agreement = if study.formula(hazard).is_some() { Agreement::Agree } else { Agreement::NoFormula };
    row.headroom = headroom(row.measured, None, row.agreement, yours);
    Ok(Some(kept))
}

impl KeptLock {
    /// Tries an outage of length `safe` at each point, and shortens it wherever it costs the lock. Returns the
    /// length that is left.
    fn shorten(&mut self, study: &Study<'_>, axis: Axis, mut safe: u64) -> Result<u64, String> {
        // With several members, their election would make the outage longer than it is said to be.
        let target = study.contended(axis, false)?;
        let baseline = Arc::new(target.fault_free_plan(0));
        let recorded = target.history_with_places(&baseline)?;
        let places = placements(axis, &baseline, &recorded, safe);
        let (error, mut worst) = (OnceCell::new(), None);
        for faults in study.options.places.of(places).take_while(|_| !study.stop.is_raised()) {
            self.row.placements += 1;
            let outage = Outage { axis, faults };
            let is_survived = |length| {
                outage.is_survived(&target, length).unwrap_or_else(|panic| {
                    error.get_or_init(|| panic);
                    true
                })
            };
            if safe > 0 && !is_survived(safe) {
                safe = bisect(0, safe, Span::from_millis(1).0, &is_survived);
                worst = Some(outage);
            }
        }
        if let Some(panic) = error.into_inner() {
            return Err(panic);
        }
        self.worst.extend(worst);
        Ok(safe)
    }
}
