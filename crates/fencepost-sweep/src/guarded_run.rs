//! Runs single plans. A panic in fencepost becomes an error, so that other runs can continue.

use crate::Catalogue;
use fencepost_check::Rules;
use fencepost_lock::Workload;
use fencepost_model::Plan;
use fencepost_scenario::PlanSeries;
use fencepost_sim::{RunBuffers, RunOptions, RunResult, Runtime, SimEnv, SimSystem, Topology, run, run_on};
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// The most steps of a run whose history is kept without being asked for. That history takes about 70 MB.
#[doc(hidden)]
pub const MAX_RECORDED_STEPS: u64 = 200_000;

/// Runs a plan. Fails with the panic message if fencepost itself panics.
pub fn run_guarded(
    catalogue: &Catalogue,
    plan: &Plan,
    runtime: Runtime,
    record: bool,
) -> Result<RunResult, String> {
    let (system, workload) = lock_and_workload(catalogue, plan)?;
    let options = RunOptions { runtime, record, ..RunOptions::default() };
    guarded(catalogue, plan, || run(plan, system, workload, options))
}

/// Like [`run_guarded`], with [`RunResult::measures`].
#[doc(hidden)]
pub fn measure_guarded(catalogue: &Catalogue, plan: &Plan, runtime: Runtime) -> Result<RunResult, String> {
    let (system, workload) = lock_and_workload(catalogue, plan)?;
    let options = RunOptions { runtime, measure: true, ..RunOptions::default() };
    guarded(catalogue, plan, || run(plan, system, workload, options))
}

/// Like [`run_guarded`] with recording, in bounded memory. The history of a model is empty beyond [`MAX_RECORDED_STEPS`].
#[doc(hidden)]
pub fn record_if_short(catalogue: &Catalogue, plan: &Plan, runtime: Runtime) -> Result<RunResult, String> {
    if catalogue.is_real(&plan.variant.lock) || plan.budget.steps <= MAX_RECORDED_STEPS {
        return run_guarded(catalogue, plan, runtime, true);
    }
    let (system, workload) = lock_and_workload(catalogue, plan)?;
    let run =
        |plan, record| run(plan, system, workload, RunOptions { runtime, record, ..RunOptions::default() });
    let mut short = plan.clone();
    short.budget.steps = MAX_RECORDED_STEPS;
    guarded(catalogue, plan, || {
        Some(run(&short, true))
            .filter(|it| it.steps <= MAX_RECORDED_STEPS)
            .unwrap_or_else(|| run(plan, false))
    })
}

fn guarded(catalogue: &Catalogue, plan: &Plan, run: impl FnOnce() -> RunResult) -> Result<RunResult, String> {
    let run = || catch_panic(run);
    match catalogue.plan_monitor() {
        Some(monitor) => monitor.monitor_run(&Arc::new(plan.clone()), run),
        None => run(),
    }
}

/// Finds the lock and the workload that the plan names.
pub(crate) fn lock_and_workload<'a>(
    catalogue: &'a Catalogue,
    plan: &Plan,
) -> Result<(&'a dyn SimSystem, &'a dyn Workload<SimEnv>), String> {
    let lock = &plan.variant.lock;
    let system = catalogue.system(lock).ok_or_else(|| format!("case {}: no lock `{lock}`", plan.case))?;
    let name = &plan.workload.name;
    let workload =
        catalogue.workload(name).ok_or_else(|| format!("case {}: no workload `{name}`", plan.case))?;
    Ok((system, workload))
}

/// Runs seeds of one variant, one after the other. Reuses the plan, the topology and the buffers between
/// runs.
pub struct SeedRunner<'a> {
    catalogue: &'a Catalogue,
    plans: PlanSeries<'a>,
    topology: Option<Topology>,
    buffers: RunBuffers,
}

impl<'a> SeedRunner<'a> {
    /// Prepares to run these plans with the locks and workloads of `catalogue`.
    pub fn new(catalogue: &'a Catalogue, plans: PlanSeries<'a>) -> SeedRunner<'a> {
        SeedRunner { catalogue, plans, topology: None, buffers: RunBuffers::default() }
    }

    /// Generates the plan for this seed and runs it. Fails with the panic message if fencepost itself panics.
    pub fn run(&mut self, seed: u64, options: RunOptions) -> Result<(Arc<Plan>, RunResult), String> {
        catch_panic(|| {
            let plan = self.plans.draw(seed).clone();
            let (system, workload) = lock_and_workload(self.catalogue, &plan)?;
            let topology = self.topology.take().and_then(|previous| previous.for_other_seed(&plan));
            let new =
                || Topology::of(Arc::new(Rules::of_kind(system.kind(), &system.descriptor(), &plan)), &plan);
            let topology = self.topology.insert(topology.unwrap_or_else(new));
            let result = run_on(topology, &mut self.buffers, &plan, system, workload, options);
            Ok((plan, result))
        })?
    }
}

/// Calls `work`, and turns a panic into an error with its message.
pub fn catch_panic<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|payload| message_of(&*payload))
}

fn message_of(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| payload.downcast_ref::<&str>().copied()).unwrap_or("a panic without a message").to_owned()
}
