//! Places the fault of an axis at every step of one recorded run.

use crate::axis::Axis;
use crate::search::SearchTarget;
use fencepost_model::{ClientEvent, EndOfRun, EventKind, Fault, Placement, Plan, PlannedFault};
use fencepost_sim::RunResult;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The steps of the simulator for trying one size at all places. If the runs would take more, some places are skipped.
const MAX_STEPS: u64 = 250_000;
/// The number of places beyond which steps that recur, such as retries and heartbeats, are thinned out.
const PLACES: u64 = 256;
/// The number of steps beyond which a rival's retries are not recorded, so that memory does not grow with the lease.
const RECORDED_STEPS: u64 = 20_000;

pub(super) struct EveryStep {
    /// The plan without faults.
    pub baseline: Arc<Plan>,
    recorded: RunResult,
}

impl EveryStep {
    pub fn of(target: &SearchTarget<'_>, baseline: Plan) -> Result<EveryStep, String> {
        let baseline = Arc::new(baseline);
        Ok(EveryStep { recorded: target.history_with_places(&baseline)?, baseline })
    }

    /// Like `of`, but a long run is recorded with its first holder alone.
    pub fn bounded(target: &SearchTarget<'_>, baseline: Plan) -> Result<EveryStep, String> {
        let mut plan = baseline.clone();
        plan.budget.steps = RECORDED_STEPS;
        let mut recorded = EveryStep::of(target, plan.clone())?.recorded;
        if recorded.end != EndOfRun::Complete {
            let holder = first_holder(&recorded);
            let rivals = plan.clients.iter().map(|it| it.name.clone()).filter(|name| *name != holder);
            let rivals: Vec<String> = rivals.take(plan.clients.len() - 1).collect();
            super::remove_clients(&mut plan, &rivals);
            plan.budget.steps = MAX_STEPS;
            recorded = EveryStep::of(target, plan)?.recorded;
        }
        Ok(EveryStep { baseline: Arc::new(baseline), recorded })
    }

    /// The faults for the steps of the first holder, and whether some were skipped because the run is long.
    pub fn of_holder(&self, axis: Axis, size: u64, sample: PlaceSample) -> (Vec<Vec<PlannedFault>>, bool) {
        let all = axis.placements(&self.baseline, &self.recorded, Some(&first_holder(&self.recorded)), size);
        let count = all.len();
        let kept = thin_out(all, MAX_STEPS / self.recorded.steps.max(1));
        let is_partial = kept.len() < count;
        (sample.of(kept).collect(), is_partial)
    }

    /// The faults for every kind of step of every process. Of those that recur most often there are only some, evenly spaced.
    pub fn of_all(&self, axis: Axis, size: u64) -> Vec<Vec<PlannedFault>> {
        let mut steps: BTreeMap<String, Vec<Vec<PlannedFault>>> = BTreeMap::new();
        for faults in axis.placements(&self.baseline, &self.recorded, None, size) {
            let mut step = faults.clone();
            for fault in &mut step {
                match (&mut fault.place, &mut fault.what) {
                    (Placement::AtPoint(point), _) => point.nth = 0,
                    (_, Fault::Message { nth, .. }) => *nth = 0,
                    _ => {}
                }
            }
            steps.entry(format!("{step:?}")).or_default().push(faults);
        }
        let most = PLACES.min(MAX_STEPS / self.recorded.steps.max(1)) as usize;
        let total = |each: usize| steps.values().map(|all| all.len().min(each)).sum::<usize>();
        let each = (2..most).take_while(|each| total(*each) <= most).last().unwrap_or(2);
        let some = |all: Vec<Vec<PlannedFault>>| {
            let kept = all.len().min(each);
            (0..kept).map(move |nth| all[nth * all.len() / kept].clone())
        };
        steps.into_values().flat_map(some).collect()
    }
}

/// The client that gets the lock first in a recorded run. Faults are injected at points that involve it.
pub fn first_holder(run: &RunResult) -> String {
    let first = run.history.iter().find_map(|event| match &event.kind {
        EventKind::Client(ClientEvent::BeliefStarted { tag, .. }) => Some(run.roster.process_of(tag.owner)),
        _ => None,
    });
    first.map_or("c1", |process| run.roster.process(process)).to_owned()
}

/// The injection points of a run that are tried: all of them, or a sample.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PlaceSample {
    #[default]
    All,
    /// Injects faults only at every `nth` point of the run, starting at index `from`, and skips measuring the
    /// cost of remedies. Tests use this to check thousands of advice files, which together cover all points.
    Some { nth: usize, from: usize },
}

impl PlaceSample {
    #[doc(hidden)]
    pub fn of<T>(self, places: Vec<T>) -> impl Iterator<Item = T> {
        let (nth, from) = match self {
            PlaceSample::All => (1, 0),
            PlaceSample::Some { nth, from } => (nth.max(1), from % nth.min(places.len()).max(1)),
        };
        places.into_iter().skip(from).step_by(nth)
    }
}

/// Keeps about `most` of these injection points, at irregular intervals. The points repeat with each renewal,
/// so a fixed stride might always pick the same kind.
pub fn thin_out<T>(mut places: Vec<T>, most: u64) -> Vec<T> {
    const GOLDEN_RATIO: u64 = 0x9e37_79b9_7f4a_7c15;
    let count = places.len() as u64;
    if count > most {
        let below = u64::MAX / count * most.max(1);
        let mut nth = 0_u64;
        places.retain(|_| {
            nth += 1;
            nth.wrapping_mul(GOLDEN_RATIO) < below
        });
    }
    places
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thinning_out_keeps_points_of_every_kind() {
        let places: Vec<usize> = (0..600).collect();
        let kept = thin_out(places.clone(), 60);
        assert!((50..70).contains(&kept.len()), "{}", kept.len());
        assert!(kept.windows(2).all(|pair| pair[1] - pair[0] < 30), "there are no long gaps: {kept:?}");
        for period in 2..8 {
            assert!((0..period).all(|kind| kept.iter().any(|place| place % period == kind)), "{period}");
        }
        assert_eq!(thin_out(places.clone(), 600), places);
    }
}
