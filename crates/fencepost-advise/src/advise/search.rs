//! Searches for the smallest amount of a hazard that does harm.

use super::sample::thin_out;
use super::{MeasuredTolerance, PlaceSample};
use fencepost_explore::halving::{Broken, between, broken_in};
use fencepost_explore::margin::{Axis, FailingRun};
use fencepost_explore::search::SearchTarget;
use fencepost_model::{ClientEvent, EventKind, Plan, PlannedFault};
use fencepost_sim::RunBuffers;
use fencepost_sim::RunResult;
use fencepost_sweep::{StopFlag, in_parallel};
use std::slice;
use std::sync::Arc;

/// The property that broke, and the run that shows it.
pub(super) type Harm = (&'static str, FailingRun);

/// The budget of simulation steps for trying one amount at all injection points. If the runs would exceed it,
/// some points are skipped.
const MAX_STEPS: u64 = 250_000;

/// Injects a hazard at every point of a fault-free run that involves the first holder.
pub(crate) struct HazardSearch<'a> {
    target: SearchTarget<'a>,
    axis: Axis,
    baseline: Arc<Plan>,
    recorded: RunResult,
    /// The client that gets the lock first.
    holder: String,
    threads: usize,
    sample: PlaceSample,
    stop: &'a StopFlag,
    /// The injection point that did harm most recently. It is tried first, because it usually does harm
    /// again.
    suspect: Option<usize>,
    pub runs: u64,
    /// The number of points at which the hazard was injected.
    pub placements: usize,
    /// Whether injection points were skipped because the runs are long. If so, harm may have been missed.
    pub is_partial: bool,
}

impl<'a> HazardSearch<'a> {
    pub fn new(
        target: SearchTarget<'a>,
        axis: Axis,
        threads: usize,
        sample: PlaceSample,
        stop: &'a StopFlag,
    ) -> Result<HazardSearch<'a>, String> {
        let baseline = Arc::new(target.fault_free_plan(0));
        let recorded = target.history_with_places(&baseline)?;
        Ok(HazardSearch {
            holder: first_holder(&recorded),
            threads: target.threads(threads),
            target,
            axis,
            baseline,
            recorded,
            sample,
            stop,
            suspect: None,
            runs: 1,
            placements: 0,
            is_partial: false,
        })
    }

    /// Finds the smallest of these ascending amounts that does harm, then bisects for the threshold.
    pub fn tolerance(
        &mut self,
        amounts: &[u64],
        resolution: u64,
        harm: &[&'static str],
    ) -> Result<(MeasuredTolerance, Option<Harm>), String> {
        if self.placements(amounts.last().copied().unwrap_or(1)).is_empty() {
            return Ok((MeasuredTolerance::NotTried, None));
        }
        let without_fault = try_all(&self.target, &self.baseline, &[Vec::new()], harm, self.stop)?;
        if let Some(found) = first_of(without_fault.broken, harm) {
            return Ok((MeasuredTolerance::Nothing, Some(found)));
        }
        threshold(amounts, resolution, |amount| self.harm_at(amount, harm))
    }

    /// Whether all these amounts are harmless at every injection point. `None` if there is nowhere to inject
    /// the hazard.
    pub fn is_harmless(&mut self, amounts: &[u64], harm: &[&'static str]) -> Result<Option<bool>, String> {
        let mut is_tried = false;
        for amount in amounts {
            if self.harm_at(*amount, harm)?.is_some() {
                return Ok(Some(false));
            }
            is_tried |= self.placements > 0;
        }
        Ok(is_tried.then_some(true))
    }

    /// Tries every placement with each of these amounts. Returns the properties that broke in each failing run.
    pub fn failures(&mut self, amounts: &[u64]) -> Result<Vec<Vec<&'static str>>, String> {
        let mut all = Vec::new();
        for amount in amounts {
            let placements = self.placements(*amount);
            let parts = in_parallel(&placements, self.threads, |part| {
                try_all(&self.target, &self.baseline, part, &[], self.stop)
            })?;
            self.runs += placements.len() as u64;
            all.extend(parts.into_iter().flat_map(|part| part.failures));
        }
        Ok(all)
    }

    fn placements(&mut self, amount: u64) -> Vec<Vec<PlannedFault>> {
        let all = self.axis.placements(&self.baseline, &self.recorded, Some(&self.holder), amount);
        let count = all.len();
        let all = thin_out(all, MAX_STEPS / self.recorded.steps.max(1));
        self.is_partial |= all.len() < count;
        let all: Vec<Vec<PlannedFault>> = self.sample.of(all).collect();
        self.placements = self.placements.max(all.len());
        all
    }

    /// Injects a fault of this size at each point in turn. Returns the first run that violates one of the
    /// properties in `harm`.
    fn harm_at(&mut self, amount: u64, harm: &[&'static str]) -> Result<Option<Harm>, String> {
        let placements = self.placements(amount);
        if let Some(suspect) = self.suspect.and_then(|nth| placements.get(nth)) {
            self.runs += 1;
            let tried = try_all(&self.target, &self.baseline, slice::from_ref(suspect), harm, self.stop)?;
            if let Some(found) = first_of(tried.broken, harm) {
                return Ok(Some(found));
            }
        }
        let parts = in_parallel(&placements, self.threads, |part| {
            try_all(&self.target, &self.baseline, part, harm, self.stop)
        })?;
        // Use the first harmful injection point in list order, so that neither the result nor the number of
        // runs depends on the threads.
        let mut runs = 0;
        for part in parts {
            runs += part.runs;
            if let Some(found) = first_of(part.broken, harm) {
                self.runs += runs as u64;
                self.suspect = Some(runs - 1);
                return Ok(Some(found));
            }
        }
        self.runs += runs as u64;
        Ok(None)
    }
}

/// The client that gets the lock first in a recorded run. Faults are injected at points that involve it.
pub(super) fn first_holder(run: &RunResult) -> String {
    let first = run.history.iter().find_map(|event| match &event.kind {
        EventKind::Client(ClientEvent::BeliefStarted { tag, .. }) => Some(run.roster.process_of(tag.owner)),
        _ => None,
    });
    first.map_or("c1", |process| run.roster.process(process)).to_owned()
}

fn first_of(mut broken: Broken, harm: &[&'static str]) -> Option<Harm> {
    harm.iter().find_map(|property| Some((*property, broken.remove(property)?)))
}

/// Finds the smallest of these ascending amounts that does harm, and bisects between it and the previous one.
/// Larger amounts are ignored, even harmless ones.
fn threshold<W>(
    amounts: &[u64],
    resolution: u64,
    mut harm_at: impl FnMut(u64) -> Result<Option<W>, String>,
) -> Result<(MeasuredTolerance, Option<W>), String> {
    let mut safe = 0;
    for amount in amounts {
        let Some(mut failing_run) = harm_at(*amount)? else {
            safe = *amount;
            continue;
        };
        let mut breaks = *amount;
        while breaks - safe > resolution.max(1) {
            let middle = between(safe, breaks, resolution);
            match harm_at(middle)? {
                Some(found) => (breaks, failing_run) = (middle, found),
                None => safe = middle,
            }
        }
        return Ok((MeasuredTolerance::UpTo { safe, breaks }, Some(failing_run)));
    }
    Ok((MeasuredTolerance::Everything { tried: safe }, None))
}

/// The result of injecting a fault at one point after another: the number of runs, and the properties that
/// broke.
struct TriedPlacements {
    pub runs: usize,
    pub broken: Broken,
    /// The properties that broke, for each run in which any did.
    pub failures: Vec<Vec<&'static str>>,
}

/// Runs the fault-free plan with each of these sets of faults in turn, up to the first run that
/// breaks one of the properties in `stop_at`.
fn try_all(
    target: &SearchTarget<'_>,
    baseline: &Plan,
    placements: &[Vec<PlannedFault>],
    stop_at: &[&'static str],
    stop: &StopFlag,
) -> Result<TriedPlacements, String> {
    let (mut plan, mut broken, mut runs) = (baseline.clone(), Broken::new(), 0);
    let (topology, mut buffers) = (target.topology(&Arc::new(baseline.clone())), RunBuffers::default());
    let mut failures = Vec::new();
    for faults in placements {
        if stop.is_raised() || stop_at.iter().any(|property| broken.contains_key(property)) {
            break;
        }
        runs += 1;
        plan.faults = faults.clone();
        let shared = Arc::new(plan);
        let found = broken_in(target, &shared, &target.run_on(&topology, &mut buffers, &shared)?);
        if !found.is_empty() {
            failures.push(found.keys().copied().collect());
        }
        for (property, run) in found {
            broken.entry(property).or_insert(run);
        }
        plan = Arc::unwrap_or_clone(shared);
    }
    Ok(TriedPlacements { runs, broken, failures })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn search(amounts: &[u64], is_harmful: impl Fn(u64) -> bool) -> (MeasuredTolerance, Option<u64>) {
        threshold(amounts, 1, |amount| Ok(is_harmful(amount).then_some(amount)))
            .expect("the stub returns no error")
    }

    /// If harm appears, disappears and reappears as a fault grows, the search reports the lowest threshold.
    #[test]
    fn the_lowest_of_several_thresholds_is_reported() {
        let is_harmful = |amount| (13..20).contains(&amount) || amount >= 40;
        let (measured, failing_run) = search(&[5, 15, 30, 60], is_harmful);
        assert_eq!((measured, failing_run), (MeasuredTolerance::UpTo { safe: 12, breaks: 13 }, Some(13)));
    }

    #[test]
    fn a_hazard_that_does_no_harm_is_tolerated_as_far_as_it_was_tried() {
        assert_eq!(search(&[5, 60], |_| false), (MeasuredTolerance::Everything { tried: 60 }, None));
        let (measured, _) = search(&[5, 60], |_| true);
        assert_eq!(measured, MeasuredTolerance::UpTo { safe: 0, breaks: 1 });
    }
}
