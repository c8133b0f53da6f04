//! Runs many plans that differ only in their last fault. Their common prefix is run once. Where a plan
//! diverges, the run is saved, and it is restored when that plan has finished.
//!
//! Saving a run requires [`RunAllocator`](crate::RunAllocator) as the global allocator, and a system without
//! global state: see [`SimSystem::is_self_contained`].

use crate::buffers::RunBuffers;
use crate::client::SimEnv;
use crate::main_loop::World;
use crate::memory::Region;
use crate::observer::BranchResult;
use crate::panics::quiet_panics;
use crate::result::RunResult;
use crate::run::{RunInputs, RunOptions};
use crate::runtime::Runtime;
use crate::system::SimSystem;
use crate::topology::Topology;
use fencepost_check::Rules;
use fencepost_lock::Workload;
use fencepost_model::{EndOfRun, Instant, Plan, PlannedFault, Verdict};
use std::cell::Cell;
use std::hint::black_box;
use std::mem::forget;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// After this many plans, stop running them from a shared snapshot if most have violated a property. Such
/// plans must be rerun from the start anyway, so the snapshot saves no time.
const MIN_BRANCHES_TO_GIVE_UP: usize = 16;

thread_local! {
    /// An empty memory region that this thread keeps for reuse. A new one would cost a page fault per page.
    static IDLE: Cell<Option<Region>> = const { Cell::new(None) };
}

/// A variation of the base plan that adds one fault.
#[derive(Clone, Debug)]
pub struct Branch {
    /// The iteration of the simulator's main loop in which the fault fires, counted from 1.
    pub step: u64,
    /// The number of times that the fault's injection point or message has occurred before `step`.
    pub passed: u32,
    pub fault: PlannedFault,
    /// Whether the result will be compared with a run of the same plan from its start.
    pub is_cross_checked: bool,
}

impl Branch {
    /// Returns the base plan with this branch's fault added.
    pub fn plan(&self, base: &Plan) -> Arc<Plan> {
        let mut plan = base.clone();
        plan.faults.push(self.fault.clone());
        Arc::new(plan)
    }
}

impl BranchResult {
    /// Extracts the fields that a branch reports from a full run's result.
    pub fn of(result: &RunResult) -> BranchResult {
        let holds = |verdict: &Verdict| matches!(verdict, Verdict::Holds | Verdict::NotOffered);
        BranchResult {
            digest: Some(result.digest),
            ended_at: result.ended_at,
            fingerprint: result.fingerprint,
            smallest_gap: result.smallest_gap,
            all_hold: result.judgement.properties.iter().all(|report| holds(&report.verdict)),
        }
    }
}

/// Runs the plan once for each branch, with that branch's fault added. Branches must be sorted by step. Calls
/// `begin` before each branch, and stops if it returns `false`.
///
/// Returns the results in order. Stops early if the run ends before a branch's step, if most plans violate a
/// property, if fencepost itself panics, or if the program cannot save runs. The remaining plans must then be
/// run separately.
///
/// Run one plan of this system normally first, so that lazily initialised global state already exists.
pub fn run_branches(
    topology: &Topology,
    plan: &Plan,
    system: &dyn SimSystem,
    workload: &dyn Workload<SimEnv>,
    branches: &[Branch],
    begin: &mut dyn FnMut(usize) -> bool,
) -> Vec<BranchResult> {
    debug_assert!(branches.is_sorted_by_key(|branch| branch.step));
    let mut results = Vec::with_capacity(branches.len());
    let can_be_saved = system.is_self_contained() && workload.is_self_contained();
    let Some(mut region) = can_be_saved.then(|| IDLE.take().or_else(Region::new)).flatten() else {
        return results;
    };
    quiet_panics();
    let active = region.enter();
    let run = || {
        // Deep-copy the inputs: restoring a snapshot would not undo changes to reference counts outside the
        // memory region.
        let plan = Arc::new(own_copy(plan));
        let topology = Topology::of(Arc::new(Rules::clone(topology.rules())), &plan);
        let inputs = RunInputs { topology: &topology, plan: &plan, system, workload, real: None };
        run_trunk(&inputs, &mut region, branches, begin, &mut results);
    };
    // Leak the panic payload instead of dropping it, because it was allocated in the run's memory region.
    catch_unwind(AssertUnwindSafe(run)).unwrap_or_else(forget);
    drop(active);
    region.clear();
    IDLE.set(Some(region));
    results
}

/// Returns a deep copy of a plan.
fn own_copy(plan: &Plan) -> Plan {
    let mut copy = plan.clone();
    copy.variant.settings = plan.variant.settings.unshared();
    copy
}

/// Runs the common prefix of the branches, and each branch from the step where it diverges.
fn run_trunk(
    inputs: &RunInputs<'_>,
    region: &mut Region,
    branches: &[Branch],
    begin: &mut dyn FnMut(usize) -> bool,
    results: &mut Vec<BranchResult>,
) {
    let options = RunOptions { runtime: Runtime::Bare, compare: true, ..RunOptions::default() };
    let servers = inputs.servers();
    let start_client = |env: &SimEnv, role| inputs.start_client(env, role, &servers);
    // Access the world and the plan only through raw pointers, because the compiler does not know that
    // restoring a snapshot changes them.
    let world = inputs.world(&mut RunBuffers::default(), options, &start_client, None);
    let world = Box::into_raw(Box::new(world));
    let plan = Box::into_raw(Box::new(Some(Plan::clone(inputs.plan))));
    let (mut has_begun, mut violated) = (false, 0);
    while let Some(Branch { step, .. }) = branches.get(results.len()) {
        if *step > 0 {
            // SAFETY: the world is in the region, and nobody else refers to it.
            let trunk = unsafe { &mut *black_box(world) };
            if !has_begun {
                trunk.begin();
                has_begun = true;
            }
            if !matches!(trunk.run_unless_interrupted(step - 1), Ok(None)) {
                return;
            }
        }
        region.save();
        for branch in branches[results.len()..].iter().take_while(|branch| branch.step == *step) {
            if !Region::outside(|| begin(results.len())) {
                return;
            }
            // SAFETY: the world and the plan are in the region, and nobody else refers to them. Both are
            // restored afterwards.
            let result =
                unsafe { run_branch(&mut *black_box(world), &mut *black_box(plan), branch, has_begun) };
            let Some(result) = result.filter(|_| !region.has_escaped()) else { return };
            results.push(result);
            violated += usize::from(!result.all_hold);
            if results.len() > MIN_BRANCHES_TO_GIVE_UP && violated * 2 > results.len() {
                return;
            }
            region.restore();
        }
    }
}

/// Adds the branch's fault and runs to the end. The caller restores the world afterwards. `None` if it is interrupted.
#[inline(never)]
fn run_branch(
    world: &mut World<'_>,
    plan: &mut Option<Plan>,
    branch: &Branch,
    has_begun: bool,
) -> Option<BranchResult> {
    let mut plan = plan.take().expect("restoring the snapshot brings the plan back");
    let tail_begins = Instant::START + plan.length;
    plan.faults.push(branch.fault.clone());
    world.shared.state.borrow_mut().add_fault(plan, branch.passed);
    world.shared.state.borrow_mut().observer.log.needs_digest = branch.is_cross_checked;
    if !has_begun {
        world.begin();
    }
    let end = world.run_unless_interrupted(u64::MAX).ok()?.unwrap_or(EndOfRun::Complete);
    if end == EndOfRun::Complete {
        world.find_calls_that_never_returned(tail_begins);
    }
    let state = &mut *world.shared.state.borrow_mut();
    Some(state.observer.log.conclude_branch(end, state.now))
}
