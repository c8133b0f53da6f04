//! Lets a watchdog thread detect hangs by showing it which plans are running during searches, margin
//! measurements and shrinking. Those edit their plans, so a seed cannot identify a run, and the whole plan is
//! published. [`RunMonitor`](crate::RunMonitor) does the same job for sweeps.

use crate::run_monitor::fatal_violation;
use fencepost_model::{EndOfRun, Finding, Instant, Judgement, Plan, PropertyReport, Verdict, property_name};
use fencepost_sim::{Branch, FaultOutcome, Heartbeat, RunResult, roster_of};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

type Announce = dyn Fn(Option<&Plan>) + Send;

/// The plans that all threads are running, and plans that must not be run again.
#[derive(Default)]
pub struct PlanMonitor {
    /// Plans that are known to hang or crash the process, each with what the code under test did wrong.
    fatal_plans: Vec<(Plan, Finding)>,
    announce: Option<Mutex<Box<Announce>>>,
    slots: Mutex<Slots>,
}

/// One slot for each concurrent run.
#[derive(Default)]
struct Slots {
    all: Vec<Slot>,
    idle: Vec<usize>,
}

struct Slot {
    heartbeat: &'static Heartbeat,
    plan: Option<Arc<Plan>>,
    /// Set while variations of `plan` are running, each with one extra fault: the list of variations, and the
    /// index of the current one.
    branches: Option<(Arc<Vec<Branch>>, usize)>,
}

/// A call to code under test that has not returned yet, and the plan that it belongs to.
#[derive(Clone, Debug)]
pub struct ActivePlanCall {
    pub plan: Arc<Plan>,
    /// The index of the run's slot in the monitor.
    slot: usize,
    number: u64,
}

impl PlanMonitor {
    /// Creates a monitor. The plans in `fatal_plans` are known to hang or crash the process, and are reported
    /// instead of run.
    pub fn new(fatal_plans: Vec<(Plan, Finding)>) -> PlanMonitor {
        PlanMonitor { fatal_plans, ..PlanMonitor::default() }
    }

    /// Lets only one plan run at a time. Calls `announce` with the plan before it, and with `None` after it.
    #[must_use]
    pub fn announcing(mut self, announce: impl Fn(Option<&Plan>) + Send + 'static) -> PlanMonitor {
        self.announce = Some(Mutex::new(Box::new(announce)));
        self
    }

    /// The number of threads to use: `wanted`, or 1 after a run has crashed the process. With a single
    /// thread, the restarted process runs the plans in a repeatable order.
    #[doc(hidden)]
    pub fn threads(&self, wanted: usize) -> usize {
        if self.runs_one_at_a_time() { 1 } else { wanted }
    }

    /// Whether plans must run one at a time, so that the supervising process knows which one is running, and
    /// so that plans known to hang or crash can be skipped.
    #[doc(hidden)]
    pub fn runs_one_at_a_time(&self) -> bool {
        self.announce.is_some() || !self.fatal_plans.is_empty()
    }

    /// The calls to code under test that have not returned yet.
    pub fn active_calls(&self) -> Vec<ActivePlanCall> {
        let slots = self.slots();
        let active_call = |(index, slot): (usize, &Slot)| {
            let plan = match (slot.plan.as_ref()?, &slot.branches) {
                (trunk, Some((branches, current))) => branches[*current].plan(trunk),
                (plan, None) => plan.clone(),
            };
            Some(ActivePlanCall { plan, slot: index, number: slot.heartbeat.current_call()? })
        };
        slots.all.iter().enumerate().filter_map(active_call).collect()
    }

    /// Monitors a plan while `run` runs it. Skips plans that are known to hang or end the process.
    #[doc(hidden)]
    pub fn monitor_run(
        &self,
        plan: &Arc<Plan>,
        run: impl FnOnce() -> Result<RunResult, String>,
    ) -> Result<RunResult, String> {
        if let Some((_, finding)) = self.fatal_plans.iter().find(|(fatal_plans, _)| *fatal_plans == **plan) {
            return Ok(fatal_result(plan, finding));
        }
        let slot = self.take_slot(plan);
        let announce = self.announce.as_ref().map(|it| it.lock().unwrap_or_else(PoisonError::into_inner));
        announce.iter().for_each(|announce| announce(Some(plan)));
        let result = run();
        announce.iter().for_each(|announce| announce(None));
        self.release_slot(slot);
        result
    }

    fn release_slot(&self, slot: usize) {
        let mut slots = self.slots();
        slots.all[slot].plan = None;
        slots.all[slot].branches = None;
        slots.idle.push(slot);
    }

    /// Monitors the plans in `branches`, each of which adds one fault to `trunk`. `run` must pass each
    /// branch's index to its callback before running it.
    #[doc(hidden)]
    pub fn monitor_branches<T>(
        &self,
        trunk: &Arc<Plan>,
        branches: &Arc<Vec<Branch>>,
        run: impl FnOnce(&mut dyn FnMut(usize)) -> T,
    ) -> T {
        let slot = self.take_slot(trunk);
        let result = run(&mut |index| self.slots().all[slot].branches = Some((branches.clone(), index)));
        self.release_slot(slot);
        result
    }

    fn take_slot(&self, plan: &Arc<Plan>) -> usize {
        let mut slots = self.slots();
        let index = slots.idle.pop().unwrap_or_else(|| {
            // Leaked, because a heartbeat must outlive every thread that it monitors.
            slots.all.push(Slot { heartbeat: Box::leak(Box::default()), plan: None, branches: None });
            slots.all.len() - 1
        });
        let slot = &mut slots.all[index];
        slot.plan = Some(plan.clone());
        slot.heartbeat.attach_to_this_thread();
        index
    }

    fn slots(&self) -> MutexGuard<'_, Slots> {
        // No panic can leave the slots half updated, so a poisoned mutex is safe to use.
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ActivePlanCall {
    /// Whether this is the same call into the code under test as `earlier`. If so, it has been running ever
    /// since.
    pub fn is(&self, earlier: &ActivePlanCall) -> bool {
        (self.slot, self.number) == (earlier.slot, earlier.number)
    }
}

/// The result for a plan that was skipped because it hangs or crashes: only a violation of `well-behaved`.
fn fatal_result(plan: &Plan, finding: &Finding) -> RunResult {
    let verdict = Verdict::Violated(vec![fatal_violation(finding)]);
    let report = PropertyReport { property: property_name::WELL_BEHAVED, verdict };
    RunResult {
        roster: Arc::new(roster_of(plan)),
        digest: 0,
        judgement: Judgement { properties: vec![report], ..Judgement::default() },
        measures: None,
        fault_outcomes: vec![FaultOutcome::NotFired; plan.faults.len()],
        end: EndOfRun::Complete,
        ended_at: Instant::START,
        messages: 0,
        syncs: 0,
        steps: 0,
        steady_renewals: 0,
        events: 0,
        history: Vec::new(),
        places: Vec::new(),
        fingerprint: 0,
        smallest_gap: None,
    }
}
