//! The plans that `margin` tries at each value of its axis.

use super::{Axis, MarginOptions};
use crate::grid::{GridPlans, shorten};
use crate::halving::SizedPlans;
use crate::search::SearchTarget;
use fencepost_model::{Distribution, Fault, Placement, Plan, PlannedFault, Span};
use fencepost_sim::RunResult;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The number of places beyond which steps that recur, such as retries and heartbeats, are thinned out.
const PLACES: usize = 256;

pub(super) struct AxisPlans<'a> {
    axis: Axis,
    options: &'a MarginOptions,
    /// The lock, with the current value if the axis is a setting.
    target: SearchTarget<'a>,
    value: Option<u64>,
    /// The run without faults.
    baseline: Option<(Arc<Plan>, RunResult)>,
    /// The length of a run with a fault of the current size.
    length: Span,
    placements: Vec<Vec<PlannedFault>>,
    /// The grid's search, if the axis is the scenario's only kind of fault, and those of its plans that have one fault.
    grid: Option<(GridPlans<'a>, Vec<usize>)>,
    /// The largest number of plans at any value.
    pub most: usize,
}

impl<'a> AxisPlans<'a> {
    pub fn of(target: &'a SearchTarget<'a>, axis: Axis, options: &'a MarginOptions) -> AxisPlans<'a> {
        let (grid, target) = (grid_plans(target, axis), target.with_workload(|_| {}));
        AxisPlans {
            axis,
            options,
            target,
            value: None,
            baseline: None,
            length: Span::ZERO,
            placements: Vec::new(),
            grid,
            most: 0,
        }
    }

    pub fn value(&self) -> u64 {
        self.value.unwrap_or_default()
    }

    fn prepare(&mut self, value: u64) -> Result<(), String> {
        let against = self.options.against.filter(|_| self.axis.setting().is_some());
        let (axis, size) = against.unwrap_or((self.axis, value));
        self.target = self.axis.with_setting_at(&self.target, value);

        let (baseline, recorded) = match self.baseline.take().filter(|_| self.axis.setting().is_none()) {
            Some(known) => known,
            None => record_short_run(&self.target)?,
        };
        self.length = baseline.length + if axis.is_time() { Span(size) } else { Span::ZERO };
        self.placements = thinned(axis.placements(&baseline, &recorded, None, size));
        (self.baseline, self.value) = (Some((baseline, recorded)), Some(value));
        self.grid.iter_mut().try_for_each(|(plans, _)| plans.resize(value).map(drop))
    }
}

impl SizedPlans for AxisPlans<'_> {
    fn resize(&mut self, value: u64) -> Result<usize, String> {
        if self.value != Some(value) {
            self.prepare(value)?;
        }
        let count = self.placements.len() + self.grid.as_ref().map_or(0, |(_, indices)| indices.len());
        self.most = self.most.max(count);
        Ok(count)
    }

    fn plan(&self, index: usize) -> Plan {
        if let Some((index, (plans, indices))) =
            index.checked_sub(self.placements.len()).zip(self.grid.as_ref())
        {
            return plans.plan(indices[index]);
        }
        let (baseline, _) = self.baseline.as_ref().expect("a size is set first");
        Plan { faults: self.placements[index].clone(), length: self.length, ..(**baseline).clone() }
    }

    fn target(&self) -> &SearchTarget<'_> {
        &self.target
    }
}

fn grid_plans<'a>(target: &'a SearchTarget<'a>, axis: Axis) -> Option<(GridPlans<'a>, Vec<usize>)> {
    let [kind] = target.scenario.fault_kinds()[..] else { return None };
    let mut plan = target.plan(0);
    let is_as_written = plan == target.scenario.plan(&target.variant.name, 0);

    let is_of_axis = axis.setting().is_none() && axis != Axis::ReplicationLag && axis.resize(&mut plan, 1);
    if !is_as_written || !is_of_axis || plan.faults.iter().any(|fault| fault.what.lacks_target()) {
        return None;
    }
    let mut plans = GridPlans::of(target, kind, Vec::new());
    let singles = (0..plans.resize(1).ok()?).filter(|index| plans.plan(*index).faults.len() == 1).collect();
    Some((plans, singles))
}

/// Runs the plan without faults as the grid's search does: with the longest work, and with a few tenures unless the file counts them.
fn record_short_run(target: &SearchTarget<'_>) -> Result<(Arc<Plan>, RunResult), String> {
    let mut plan = target.fault_free_plan(0);
    plan.workload.hold = Distribution::constant(plan.workload.hold.max());
    if plan.workload.per_owner.is_none() {
        shorten(&mut plan, target.lease(), target.variant.features().permits.unwrap_or(0));
    }
    let plan = Arc::new(plan);
    target.history_with_places(&plan).map(|recorded| (plan, recorded))
}

/// Keeps every kind of step of every process, but of those that recur most often only some, evenly spaced.
fn thinned(placements: Vec<Vec<PlannedFault>>) -> Vec<Vec<PlannedFault>> {
    let mut steps: BTreeMap<String, Vec<Vec<PlannedFault>>> = BTreeMap::new();
    for faults in placements {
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
    let total = |each: usize| steps.values().map(|all| all.len().min(each)).sum::<usize>();
    let each = (2..PLACES).take_while(|each| total(*each) <= PLACES).last().unwrap_or(2);
    let some = |all: Vec<Vec<PlannedFault>>| {
        let kept = all.len().min(each);
        (0..kept).map(move |nth| all[nth * all.len() / kept].clone())
    };
    steps.into_values().flat_map(some).collect()
}
