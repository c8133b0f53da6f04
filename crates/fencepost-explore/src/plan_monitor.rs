//! Shows another thread which plans are being run by searches, margins and shrinking. It does for
//! edited plans what [`RunMonitor`](crate::RunMonitor) does for the seeds of a sweep. Edited plans cannot be
//! named by a seed, so the plan itself is announced.

use crate::run_monitor::violation_by;
use fencepost_model::{EndOfRun, Finding, Instant, Judgement, Plan, PropertyReport, Verdict, property_name};
use fencepost_sim::{Branch, FaultOutcome, Heartbeat, RunResult, cast_of};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

type Announce = dyn Fn(Option<&Plan>) + Send;

/// The plans that all threads are running, and plans that must not be run again.
#[derive(Default)]
pub struct PlanMonitor {
    /// Plans that hang or end the process, each with the misbehaviour of its code.
    lost: Vec<(Plan, Finding)>,
    announce: Option<Mutex<Box<Announce>>>,
    places: Mutex<Places>,
}

/// One slot for each concurrent run.
#[derive(Default)]
struct Places {
    all: Vec<Place>,
    idle: Vec<usize>,
}

struct Place {
    heartbeat: &'static Heartbeat,
    plan: Option<Arc<Plan>>,
    /// The branches of `plan` that are being run, if any, and the index of the current one.
    branches: Option<(Arc<Vec<Branch>>, usize)>,
}

/// A call to code under test that has not returned yet, and the plan that it belongs to.
#[derive(Clone, Debug)]
pub struct ActivePlanCall {
    pub plan: Arc<Plan>,
    /// The index of the run's slot in the monitor.
    place: usize,
    number: u64,
}

impl PlanMonitor {
    /// Creates a monitor. The plans in `lost` are known to hang or crash the process, and are reported
    /// instead of run.
    pub fn new(lost: Vec<(Plan, Finding)>) -> PlanMonitor {
        PlanMonitor { lost, ..PlanMonitor::default() }
    }

    /// Lets only one plan run at a time. Calls `announce` with the plan before it, and with `None` after it.
    #[must_use]
    pub fn announcing(mut self, announce: impl Fn(Option<&Plan>) + Send + 'static) -> PlanMonitor {
        self.announce = Some(Mutex::new(Box::new(announce)));
        self
    }

    /// The number of threads to use. It is 1 after a run has crashed the process, so that the restarted
    /// process reaches the same plan first.
    pub(crate) fn threads(&self, wanted: usize) -> usize {
        if self.is_careful() { 1 } else { wanted }
    }

    /// Whether plans must run one at a time, so that each can be announced and checked against those known to
    /// hang or crash.
    pub(crate) fn is_careful(&self) -> bool {
        self.announce.is_some() || !self.lost.is_empty()
    }

    /// The calls to code under test that have not returned yet.
    pub fn active_calls(&self) -> Vec<ActivePlanCall> {
        let places = self.places();
        let turn = |(index, place): (usize, &Place)| {
            let plan = match (place.plan.as_ref()?, &place.branches) {
                (trunk, Some((branches, current))) => branches[*current].plan(trunk),
                (plan, None) => plan.clone(),
            };
            Some(ActivePlanCall { plan, place: index, number: place.heartbeat.current_call()? })
        };
        places.all.iter().enumerate().filter_map(turn).collect()
    }

    /// Monitors a plan while `run` runs it. Skips plans that are known to hang or end the process.
    pub(crate) fn over(
        &self,
        plan: &Arc<Plan>,
        run: impl FnOnce() -> Result<RunResult, String>,
    ) -> Result<RunResult, String> {
        if let Some((_, finding)) = self.lost.iter().find(|(lost, _)| *lost == **plan) {
            return Ok(not_run(plan, finding));
        }
        let place = self.take_place(plan);
        let announce = self.announce.as_ref().map(|it| it.lock().unwrap_or_else(PoisonError::into_inner));
        announce.iter().for_each(|announce| announce(Some(plan)));
        let result = run();
        announce.iter().for_each(|announce| announce(None));
        self.leave_place(place);
        result
    }

    fn leave_place(&self, place: usize) {
        let mut places = self.places();
        places.all[place].plan = None;
        places.all[place].branches = None;
        places.idle.push(place);
    }

    /// Monitors plans that share a simulated prefix with `trunk`. `run` must pass each branch's index to its
    /// callback before running it.
    pub(crate) fn over_branches<T>(
        &self,
        trunk: &Arc<Plan>,
        branches: &Arc<Vec<Branch>>,
        run: impl FnOnce(&mut dyn FnMut(usize)) -> T,
    ) -> T {
        let place = self.take_place(trunk);
        let result = run(&mut |index| self.places().all[place].branches = Some((branches.clone(), index)));
        self.leave_place(place);
        result
    }

    fn take_place(&self, plan: &Arc<Plan>) -> usize {
        let mut places = self.places();
        let index = places.idle.pop().unwrap_or_else(|| {
            // Leaked, because a heartbeat must outlive every thread that it monitors.
            places.all.push(Place { heartbeat: Box::leak(Box::default()), plan: None, branches: None });
            places.all.len() - 1
        });
        let place = &mut places.all[index];
        place.plan = Some(plan.clone());
        place.heartbeat.attach_to_this_thread();
        index
    }

    fn places(&self) -> MutexGuard<'_, Places> {
        // No panic can leave the slots half updated, so a poisoned mutex is safe to use.
        self.places.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ActivePlanCall {
    /// Whether this is the same call as `earlier`, which has not returned since.
    pub fn is(&self, earlier: &ActivePlanCall) -> bool {
        (self.place, self.number) == (earlier.place, earlier.number)
    }
}

/// The result for a plan that was skipped because it hangs or crashes: only a violation of `well-behaved`.
fn not_run(plan: &Plan, finding: &Finding) -> RunResult {
    let verdict = Verdict::Violated(vec![violation_by(finding)]);
    let report = PropertyReport { property: property_name::WELL_BEHAVED, verdict };
    RunResult {
        cast: Arc::new(cast_of(plan)),
        digest: 0,
        judgement: Judgement { properties: vec![report], seen: Vec::new() },
        measures: None,
        fates: vec![FaultOutcome::NotFired; plan.faults.len()],
        end: EndOfRun::Complete,
        ended_at: Instant::START,
        messages: 0,
        syncs: 0,
        steps: 0,
        events: 0,
        history: Vec::new(),
        places: Vec::new(),
        fingerprint: 0,
        smallest_gap: None,
    }
}
