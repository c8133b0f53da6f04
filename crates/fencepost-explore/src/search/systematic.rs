//! The systematic strategy: tries every plan with few deviations from the fault-free run.
//!
//! A deviation is a fault that is injected at a named point of a run (a place). A plan with two deviations
//! extends a plan with one: the second is injected at or after the first. Plans with fewer deviations come
//! first.
//!
//! Equivalent runs are pruned. If a run with one deviation reaches a state that an earlier run has reached,
//! both would continue alike, so no further deviations are tried from there on.
//! [`FaultPlace::state`](fencepost_sim::FaultPlace::state) defines a state. Periodic heartbeats count as one
//! place for each process and period: see `named_places`.

use super::deviation_limits::DeviationLimits;
use super::menu::{Deviation, Menu};
use super::named_places::named;
use super::{SearchFindings, SearchTarget, Strategy};
use fencepost_model::{Plan, PlannedFault};
use fencepost_scenario::ClaimLimits;
use fencepost_sim::{Branch, BranchResult, FaultPlaceListing, RunBuffers, RunResult, Topology};
use fencepost_sweep::StopFlag;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

/// The number of runs per work unit, for plans with a single fault.
const RUNS_PER_UNIT: usize = 16;
/// Plans that differ only in their last fault normally share the simulation up to that fault. One in this
/// many is also run from the start, to check that it gives the same result.
const CROSS_CHECK_ONE_IN: usize = 100;

/// The points of a run at which faults are injected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PlaceScope {
    #[default]
    All,
    /// Only injection points that involve a client.
    Clients,
}

#[derive(Clone, Debug)]
pub struct SystematicOptions {
    pub deviations: usize,
    pub reach: PlaceScope,
    /// The kinds of faults to try. If empty, those in the scenario, or all kinds if it has no faults.
    pub kinds: Vec<Deviation>,
    /// The seed of the fault-free run.
    pub seed: u64,
    /// Whether to skip further faults once a run reaches a state that an earlier run has reached.
    pub merge: bool,
}

impl Default for SystematicOptions {
    fn default() -> SystematicOptions {
        SystematicOptions { deviations: 2, reach: PlaceScope::All, kinds: Vec::new(), seed: 0, merge: true }
    }
}

/// Tries every way to add a small number of faults to the fault-free run.
pub struct SystematicStrategy {
    options: SystematicOptions,
    menu: Menu,
    horizon: fencepost_model::Span,
    /// The fault-free plan.
    baseline: Plan,
    topology: Topology,
    first: Level,
    /// The limits set by the claims, if the search has to stay inside them.
    within: Option<ClaimLimits>,
    /// For each single-fault plan, the first injection point at which its run reaches an already known state.
    /// No second fault is tried from there on. Computed on first use.
    ends: OnceLock<Vec<usize>>,
}

/// One level of the search tree: all faults that could be injected next into a given run.
struct Level {
    /// The faults that could be injected next, sorted by injection point. Faults at the same point are in the
    /// order of `Menu::at`.
    steps: Vec<Step>,
    places: usize,
    /// A digest of the simulation's state at each injection point.
    states: Vec<u64>,
    /// The number of faults that were not tried because they exceed what the lock claims to tolerate.
    outside: u64,
}

/// A fault, and the point of the run at which it is injected.
#[derive(Clone)]
struct Step {
    place: usize,
    choice: usize,
    /// When to inject the fault: the step of the simulator's event loop, and the number of injection points
    /// of the same kind that the run passed before that step.
    at: (u64, u32),
    fault: PlannedFault,
}

impl SystematicStrategy {
    /// Lists the faults that can be injected into the fault-free run. Fails if fencepost itself panics.
    pub fn new(
        target: &SearchTarget<'_>,
        mut options: SystematicOptions,
    ) -> Result<SystematicStrategy, String> {
        // The state of a real program cannot be compared.
        options.merge &= !target.variant.kind.is_real();
        let menu = Menu::of(target, &options.kinds);
        let baseline = target.fault_free_plan(options.seed);
        let within =
            target.scenario.within_claims.then(|| ClaimLimits::of(&target.variant, &baseline.workload));
        let plan = Arc::new(baseline.clone());
        let mut limits = DeviationLimits::in_plan(within.as_ref(), &plan);
        let level = Level::of(&target.run(&plan, true)?, (&menu, &options), &mut limits, 0..usize::MAX);
        let (horizon, topology) = (baseline.length, target.topology(&plan));
        Ok(SystematicStrategy {
            options,
            menu,
            horizon,
            baseline,
            topology,
            first: level,
            within,
            ends: OnceLock::new(),
        })
    }

    /// The number of injection points in the fault-free run, and the number of faults to try at them.
    pub fn size(&self) -> (usize, usize) {
        (self.first.places, self.first.steps.len())
    }

    /// The number of work units that contain the single-fault plans.
    fn chunks(&self) -> u64 {
        self.first.steps.len().div_ceil(RUNS_PER_UNIT) as u64
    }

    fn plan(&self, steps: &[&Step]) -> Arc<Plan> {
        let mut plan = self.baseline.clone();
        plan.faults = faults_of(steps);
        Arc::new(plan)
    }

    /// Extends the plan with the faults in `steps` by exactly `more` further faults, in every possible way,
    /// and runs each resulting plan.
    fn deepen(
        &self,
        target: &SearchTarget<'_>,
        steps: &[&Step],
        end: usize,
        more: usize,
        stop: &StopFlag,
        findings: &mut SearchFindings,
    ) -> Option<()> {
        let (mut buffers, plan) = (RunBuffers::default(), self.plan(steps));
        let last = steps.last().map(|step| (step.place, step.choice));
        let (places, mut limits) =
            (last.map_or(0, |last| last.0)..end, DeviationLimits::in_plan(self.within.as_ref(), &plan));
        let level = match target.places_on(&self.topology, &mut buffers, &plan, FaultPlaceListing::Listed) {
            Ok(result) => Level::of(&result, (&self.menu, &self.options), &mut limits, places),
            Err(message) => {
                findings.count(&plan, Err(message), target);
                return Some(());
            }
        };
        let (mut branches, name) = (Vec::with_capacity(level.steps.len()), nth(steps.len()));
        for mut step in level.steps {
            if last.is_some_and(|last| (step.place, step.choice) <= last) {
                continue;
            }
            step.fault.name = name.clone();
            if !limits.allows(&plan.faults, &step.fault) {
                findings.outside += 1;
            } else if more > 1 {
                self.deepen(target, &[steps, &[&step]].concat(), usize::MAX, more - 1, stop, findings)?;
            } else {
                let is_cross_checked = branches.len() % CROSS_CHECK_ONE_IN == 0;
                branches.push(Branch {
                    step: step.at.0,
                    passed: step.at.1,
                    fault: step.fault,
                    is_cross_checked,
                });
            }
        }
        self.run_all(target, &mut buffers, &plan, &branches.into(), stop, findings)
    }

    /// Runs the plan `trunk` once for each of `branches`, with that branch's fault added. Returns `None` if
    /// it was stopped.
    fn run_all(
        &self,
        target: &SearchTarget<'_>,
        buffers: &mut RunBuffers,
        trunk: &Arc<Plan>,
        branches: &Arc<Vec<Branch>>,
        stop: &StopFlag,
        findings: &mut SearchFindings,
    ) -> Option<()> {
        let results = target.run_branches(&self.topology, trunk, branches, || stop.is_raised());
        for (index, branch) in branches.iter().enumerate() {
            if stop.is_raised() {
                return None;
            }
            if findings.has_fatal_run() {
                break;
            }
            let result = results.get(index).filter(|result| result.all_hold);
            if let Some(result) = result
                && !branch.is_cross_checked
            {
                findings.count_behaviour(result, || branch.plan(trunk));
                continue;
            }
            let plan = branch.plan(trunk);
            let mut ran = target.run_on(&self.topology, buffers, &plan);
            if let (Some(branched), Ok(alone)) = (result, &ran)
                && *branched != BranchResult::of(alone)
            {
                ran = Err(format!("{branched:?} as a branch, but {:?} alone", BranchResult::of(alone)));
            }
            findings.count(&plan, ran, target);
        }
        Some(())
    }

    /// For each single-fault plan, the index of the first injection point at which its run reaches a state
    /// that an earlier run has reached; `usize::MAX` if there is none.
    fn ends(&self, target: &SearchTarget<'_>) -> &[usize] {
        self.ends.get_or_init(|| {
            let mut known_states: BTreeSet<u64> = self.first.states.iter().copied().collect();
            let mut buffers = RunBuffers::default();
            let end = |step: &Step| {
                let plan = self.plan(&[step]);
                let ran =
                    target.places_on(&self.topology, &mut buffers, &plan, FaultPlaceListing::WithStates);
                let Ok(result) = ran else { return usize::MAX };
                for (place, passed) in result.places.iter().enumerate().skip(step.place + 1) {
                    if !known_states.insert(passed.state()) {
                        return place;
                    }
                }
                usize::MAX
            };
            self.first.steps.iter().map(end).collect()
        })
    }
}

impl Level {
    /// Lists the faults that can be injected into a recorded run, at the eligible points in the range
    /// `places`.
    fn of(
        result: &RunResult,
        (menu, options): (&Menu, &SystematicOptions),
        limits: &mut DeviationLimits<'_>,
        places: Range<usize>,
    ) -> Level {
        let mut level = Level { steps: Vec::new(), places: 0, states: Vec::new(), outside: 0 };
        for (place, named) in named(&result.places, &result.roster).iter().enumerate() {
            level.states.push(named.place.state());
            let counts = options.reach == PlaceScope::All || named.is_client_visible;
            if !counts || named.is_repeated || !places.contains(&place) {
                continue;
            }
            level.places += 1;
            let first = level.steps.len();
            for (choice, (_, fault)) in menu.at(named).into_iter().enumerate() {
                match limits.capped(fault, options.deviations) {
                    // Skip duplicates. Capping faults at the size that the lock claims to tolerate can make
                    // two of them identical.
                    Some(fault) if level.steps[first..].iter().any(|step| step.fault.what == fault.what) => {}
                    Some(fault) => {
                        let at = (named.place.step, named.passed);
                        level.steps.push(Step { place, choice, at, fault });
                    }
                    None => level.outside += 1,
                }
            }
        }
        level
    }
}

fn faults_of(steps: &[&Step]) -> Vec<PlannedFault> {
    let fault = |(place, step): (usize, &&Step)| PlannedFault { name: nth(place), ..step.fault.clone() };
    steps.iter().enumerate().map(fault).collect()
}

/// Names a fault after its position in the plan: index 0 becomes "1".
fn nth(place: usize) -> String {
    (place + 1).to_string()
}

impl Strategy for SystematicStrategy {
    fn word(&self) -> &'static str {
        "systematic"
    }

    fn bounds(&self) -> Vec<String> {
        let (places, choices) = self.size();
        let reach = match self.options.reach {
            PlaceScope::All => "all places",
            PlaceScope::Clients => "the places that clients have a part in",
        };
        let mut lines = vec![format!(
            "at most {} of {choices} deviations at {places} of {reach}, horizon {}",
            self.options.deviations, self.horizon
        )];
        lines.extend(self.menu.lines());
        lines
    }

    fn options(&self) -> Vec<(&'static str, String)> {
        let SystematicOptions { deviations, reach, seed, merge, .. } = &self.options;
        let mut kinds = self.menu.words();
        kinds.sort_unstable();
        let points = match reach {
            PlaceScope::All => "all",
            PlaceScope::Clients => "clients",
        };
        vec![
            ("deviations", deviations.to_string()),
            ("points", points.to_owned()),
            ("kinds", kinds.join(",")),
            ("from", seed.to_string()),
            ("merge", merge.to_string()),
        ]
    }

    fn layout(&self) -> Vec<u64> {
        let (places, choices) = self.size();
        vec![RUNS_PER_UNIT as u64, places as u64, choices as u64, self.horizon.0]
    }

    fn units(&self) -> Option<u64> {
        let deeper = self.options.deviations.saturating_sub(1) * self.first.steps.len();
        let one = if self.options.deviations > 0 { self.chunks() } else { 0 };
        Some(1 + one + deeper as u64)
    }

    fn work(&self, target: &SearchTarget<'_>, unit: u64, stop: &StopFlag) -> Option<SearchFindings> {
        let mut findings = SearchFindings::default();
        if stop.is_raised() {
            return None;
        }
        let Some(unit) = unit.checked_sub(1) else {
            let baseline = Arc::new(self.baseline.clone());
            findings.count(&baseline, target.run(&baseline, false), target);
            findings.outside += self.first.outside;
            return Some(findings);
        };
        let Some(unit) = unit.checked_sub(self.chunks()) else {
            let (from, mut buffers) = (unit as usize * RUNS_PER_UNIT, RunBuffers::default());
            for step in self.first.steps.iter().skip(from).take(RUNS_PER_UNIT) {
                if stop.is_raised() {
                    return None;
                }
                if findings.has_fatal_run() {
                    break;
                }
                let plan = self.plan(&[step]);
                let ran = target.run_on(&self.topology, &mut buffers, &plan);
                findings.count(&plan, ran, target);
            }
            return Some(findings);
        };
        let (more, place) =
            (1 + unit as usize / self.first.steps.len(), unit as usize % self.first.steps.len());
        let end = if self.options.merge { self.ends(target)[place] } else { usize::MAX };
        findings.merged += u64::from(end != usize::MAX);
        self.deepen(target, &[&self.first.steps[place]], end, more, stop, &mut findings)?;
        Some(findings)
    }
}
