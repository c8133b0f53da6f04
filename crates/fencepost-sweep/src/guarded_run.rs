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

/// Runs a plan. Fails with the panic message if fencepost itself panics.
pub fn run_guarded(
    catalogue: &Catalogue,
    plan: &Plan,
    runtime: Runtime,
    record: bool,
) -> Result<RunResult, String> {
    let (system, workload) = lock_and_workload(catalogue, plan)?;
    let options = RunOptions { runtime, record, ..RunOptions::default() };
    let run = || catch_panic(|| run(plan, system, workload, options));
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
            let new = || Topology::of(Arc::new(Rules::of(&system.descriptor(), &plan)), &plan);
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
