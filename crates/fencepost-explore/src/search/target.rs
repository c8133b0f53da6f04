//! The scenario variant in which a search looks for violations, with methods to build and run its plans.

use fencepost_check::Rules;
use fencepost_lock::Workload;
use fencepost_model::{Claim, Plan, Settings, Span, WorkloadPlan};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sim::{
    Branch, BranchResult, FaultPlaceListing, Outline, RunBuffers, RunOptions, RunResult, Runtime, SimEnv,
    SimSystem, Topology, run_branches, run_on,
};
use fencepost_sweep::{Catalogue, PlanMonitor, Refused, catch_panic};
use std::sync::Arc;

/// One variant of a scenario, prepared to run very many plans.
pub struct SearchTarget<'a> {
    pub scenario: &'a Scenario,
    /// The variant. Its settings may differ from those in the scenario.
    pub variant: Variant,
    /// A workload to use instead of the scenario's; `None` to use the scenario's.
    workload_plan: Option<WorkloadPlan>,
    runtime: Runtime,
    system: &'a dyn SimSystem,
    workload: &'a dyn Workload<SimEnv>,
    rules: Arc<Rules>,
    /// The plan for which `rules` were made.
    ruled: Arc<Plan>,
    monitor: Option<&'a PlanMonitor>,
    /// Whether the lock is built in. A user's lock may keep state outside the simulation, so each of its
    /// plans must be run from the start.
    is_shipped: bool,
    pub(super) is_shipped_scenario: bool,
}

/// The way in which the search for tolerances runs a plan.
#[derive(Clone, Copy)]
pub(crate) struct SearchRun {
    /// See [`RunOptions::early_tail`].
    pub early_tail: bool,
    /// See [`Topology::outlined`].
    pub outline: Option<Outline>,
}

impl<'a> SearchTarget<'a> {
    /// Prepares the variant of this name. Fails if the scenario has no such variant.
    pub fn new(
        catalogue: &'a Catalogue,
        scenario: &'a Scenario,
        variant: &str,
        runtime: Runtime,
    ) -> Result<SearchTarget<'a>, Refused> {
        let variant =
            scenario.variants[fencepost_sweep::selection::variant_index(scenario, variant)?].clone();
        let plan = scenario.plan(&variant.name, 0);
        let system = catalogue.system(&plan.variant.lock);
        let workload = catalogue.workload(&plan.workload.name);
        let (Some(system), Some(workload)) = (system, workload) else {
            panic!("scenario `{}` was checked against another catalogue", scenario.id);
        };
        let rules = Arc::new(Rules::of_kind(system.kind(), &system.descriptor(), &plan));
        Ok(SearchTarget {
            scenario,
            variant,
            workload_plan: None,
            runtime,
            system,
            workload,
            rules,
            monitor: catalogue.plan_monitor(),
            is_shipped_scenario: catalogue.is_shipped_scenario(scenario),
            is_shipped: catalogue.is_shipped(&plan.variant.lock),
            ruled: Arc::new(plan),
        })
    }

    /// Returns this target with other settings, which must not change the number of machines.
    pub fn with_settings(&self, settings: Settings) -> SearchTarget<'a> {
        let variant = Variant { settings, ..self.variant.clone() };
        self.reconfigured(variant, self.workload_plan.clone())
    }

    /// Shows its plans to this monitor, if there is one, instead of the catalogue's.
    pub(crate) fn watched_by(self, monitor: Option<&'a PlanMonitor>) -> SearchTarget<'a> {
        SearchTarget { monitor: monitor.or(self.monitor), ..self }
    }

    pub fn with_workload(&self, edit: impl FnOnce(&mut WorkloadPlan)) -> SearchTarget<'a> {
        let mut workload = self.plan(0).workload;
        edit(&mut workload);
        self.reconfigured(self.variant.clone(), Some(workload))
    }

    pub(crate) fn copy(&self) -> SearchTarget<'a> {
        self.reconfigured(self.variant.clone(), self.workload_plan.clone())
    }

    fn reconfigured(&self, variant: Variant, workload_plan: Option<WorkloadPlan>) -> SearchTarget<'a> {
        let mut target = SearchTarget {
            variant,
            workload_plan,
            rules: self.rules.clone(),
            ruled: self.ruled.clone(),
            ..*self
        };
        target.ruled = Arc::new(target.plan(0));
        target.rules = Arc::new(Rules::of_kind(self.system.kind(), &self.system.descriptor(), &target.ruled));
        target
    }

    /// The plan for this seed, with this target's settings and workload.
    pub fn plan(&self, seed: u64) -> Plan {
        self.fitted(self.scenario.plan(&self.variant.name, seed))
    }

    /// Gives a drawn plan this target's settings and workload.
    pub(crate) fn fitted(&self, mut plan: Plan) -> Plan {
        plan.variant.settings = self.variant.settings.clone();
        if let Some(workload) = &self.workload_plan {
            plan.workload = workload.clone();
        }
        plan
    }

    pub fn claims(&self) -> &[Claim] {
        &self.rules.claims
    }

    /// The plan for this seed, without faults.
    pub fn fault_free_plan(&self, seed: u64) -> Plan {
        let mut plan = self.plan(seed);
        plan.faults.clear();
        plan
    }

    /// The lease: the setting `ttl`, or one second if the lock has no such setting.
    pub fn lease(&self) -> Span {
        self.span("ttl").unwrap_or(Span::from_secs(1))
    }

    /// The lock's renewal interval or request time-out. Uses the first non-zero setting among `renew`,
    /// `command-timeout` and `node-timeout`, and defaults to half of the lease.
    pub fn renewal(&self) -> Span {
        let named =
            ["renew", "command-timeout", "node-timeout"].into_iter().filter_map(|name| self.span(name));
        let mut set = named.filter(|span| *span > Span::ZERO);
        set.next().unwrap_or(Span(self.lease().0 / 2))
    }

    pub(crate) fn span(&self, name: &str) -> Option<Span> {
        let has =
            self.variant.descriptor.settings.iter().any(|spec| {
                spec.name == name && matches!(spec.kind, fencepost_model::SettingKind::Span { .. })
            });
        has.then(|| self.variant.settings.span(name))
    }

    /// The number of threads for running plans: normally `wanted`, but 1 after a run has crashed the process.
    #[doc(hidden)]
    pub fn threads(&self, wanted: usize) -> usize {
        self.monitor.map_or(wanted, |monitor| monitor.threads(wanted))
    }

    /// Builds the machines, processes and owners of a plan. Plans that differ only in their faults can share
    /// them.
    pub fn topology(&self, plan: &Arc<Plan>) -> Topology {
        let Plan { network, disk, workload, .. } = &*self.ruled;
        let rules = match (network, disk, workload) == (&plan.network, &plan.disk, &plan.workload) {
            true => self.rules.clone(),
            false => Arc::new(Rules::of_kind(self.system.kind(), &self.system.descriptor(), plan)),
        };
        Topology::of(rules, plan)
    }

    /// Runs a plan. `record` keeps its history and injection points. Fails if fencepost itself panics.
    pub fn run(&self, plan: &Arc<Plan>, record: bool) -> Result<RunResult, String> {
        let options = self.options(record);
        self.monitored(plan, || {
            self.run_here(&self.topology(plan), &mut RunBuffers::default(), plan, options)
        })
    }

    /// Runs a plan whose workload may have been edited, and measures who got the lock when.
    pub(crate) fn for_search(
        &self,
        buffers: &mut RunBuffers,
        plan: &Arc<Plan>,
        how: SearchRun,
    ) -> Result<RunResult, String> {
        let SearchRun { early_tail, outline } = how;
        let places = if outline.is_some() { FaultPlaceListing::Listed } else { FaultPlaceListing::Off };
        let options = RunOptions { measure: true, compare: false, early_tail, places, ..self.options(false) };
        self.monitored(plan, || {
            let topology = self.topology(plan).outlined(outline).lean();
            self.run_here(&topology, buffers, plan, options)
        })
    }

    /// Runs a plan and records only its history, which is several times faster than also recording injection
    /// points.
    pub fn history(&self, plan: &Arc<Plan>) -> Result<RunResult, String> {
        let options = RunOptions { places: FaultPlaceListing::Off, ..self.options(true) };
        self.monitored(plan, || {
            self.run_here(&self.topology(plan), &mut RunBuffers::default(), plan, options)
        })
    }

    /// Runs a plan without the usual setup cost: reuses the machines and processes in `topology`, and the
    /// previous run's memory in `buffers`.
    pub fn run_on(
        &self,
        topology: &Topology,
        buffers: &mut RunBuffers,
        plan: &Arc<Plan>,
    ) -> Result<RunResult, String> {
        let options = self.options(false);
        self.monitored(plan, || self.run_here(topology, buffers, plan, options))
    }

    /// Runs plans that each add one fault to `trunk`, simulating their common prefix only once. Returns the
    /// results in order; the caller must run plans without a result separately. Ends early if `stop` returns
    /// `true`.
    pub fn run_branches(
        &self,
        topology: &Topology,
        trunk: &Arc<Plan>,
        branches: &Arc<Vec<Branch>>,
        stop: impl Fn() -> bool,
    ) -> Vec<BranchResult> {
        if !self.is_shipped || self.monitor.is_some_and(PlanMonitor::runs_one_at_a_time) {
            return Vec::new();
        }
        let run = |begin: &mut dyn FnMut(usize) -> bool| {
            run_branches(topology, trunk, self.system, self.workload, branches, begin)
        };
        match self.monitor {
            Some(monitor) => monitor.monitor_branches(trunk, branches, |announce| {
                run(&mut |index| {
                    announce(index);
                    !stop()
                })
            }),
            None => run(&mut |_| !stop()),
        }
    }

    /// Runs a plan only to list its injection points. Nothing is judged.
    pub fn places_on(
        &self,
        topology: &Topology,
        buffers: &mut RunBuffers,
        plan: &Arc<Plan>,
        places: FaultPlaceListing,
    ) -> Result<RunResult, String> {
        let options = RunOptions { judge: false, compare: false, places, ..self.options(false) };
        self.monitored(plan, || self.run_here(topology, buffers, plan, options))
    }

    fn options(&self, record: bool) -> RunOptions {
        let places = if record { FaultPlaceListing::WithStates } else { FaultPlaceListing::Off };
        RunOptions { runtime: self.runtime, record, compare: true, places, ..RunOptions::default() }
    }

    fn run_here(
        &self,
        topology: &Topology,
        buffers: &mut RunBuffers,
        plan: &Arc<Plan>,
        options: RunOptions,
    ) -> RunResult {
        run_on(topology, buffers, plan, self.system, self.workload, options)
    }

    fn monitored(&self, plan: &Arc<Plan>, run: impl FnOnce() -> RunResult) -> Result<RunResult, String> {
        match self.monitor {
            Some(monitor) => monitor.monitor_run(plan, || catch_panic(run)),
            None => catch_panic(run),
        }
    }
}
