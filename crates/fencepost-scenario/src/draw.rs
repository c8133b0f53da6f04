//! Draws the plan of a run from a scenario, a variant and a seed.
//!
//! Each random value depends only on the seed and on a name that says what it is for, such as
//! `machine/c1/ppm`. So adding or removing a machine or fault changes no other value, and all
//! variants of a scenario meet the same faults at the same times.

use crate::draw_fault::FaultDraws;
use crate::limits::Limits;
use crate::random::cause;
use crate::reduce;
use crate::scenario::digest_of;
use crate::{Scenario, Variant};
use fencepost_model::{
    CaseId, ClientPlan, DrawKey, GENERATOR, MachinePlan, MachineSpec, Plan, PlannedFault, Site, VariantPlan,
    WorkloadPlan,
};
use std::sync::Arc;

/// Draws the plans of one variant. The parts that do not depend on the seed are built only once.
pub struct PlanSeries<'a> {
    scenario: &'a Scenario,
    variant: &'a Variant,
    servers: Vec<MachineSpec>,
    /// Set only if the scenario has `within = "claims"`: the limits from the lock's claims, and the original
    /// workload, which each drawn plan may shorten.
    limits: Option<(Limits, WorkloadPlan)>,
    plan: Arc<Plan>,
}

impl PlanSeries<'_> {
    /// Returns the same plan as [`Scenario::plan`]. Reuses the previous plan's memory unless it is still shared.
    pub fn draw(&mut self, seed: u64) -> &Arc<Plan> {
        let PlanSeries { scenario, variant, .. } = *self;
        let (plan, key) = (Arc::make_mut(&mut self.plan), scenario.key(seed));
        (plan.case.seed, plan.key) = (seed, key);
        for MachinePlan { name, wall_offset, ppm, .. } in &mut plan.machines {
            *wall_offset = draw_signed(key, &["machine", name, "skew"], scenario.draft.skew.0);
            *ppm = draw_signed(key, &["machine", name, "ppm"], u64::from(scenario.draft.drift)) as i32;
        }
        plan.faults = FaultDraws { scenario, variant, servers: &self.servers, key, size_rank: None }.all();
        if let Some((limits, workload)) = &self.limits {
            plan.workload = workload.clone();
            reduce::keep_within_claims(plan, limits, &variant.descriptor);
        }
        &self.plan
    }

    /// The faults of this seed twice: with the smallest values that their ranges allow, and with the largest.
    pub fn extreme_faults(&self, seed: u64) -> [Vec<PlannedFault>; 2] {
        let PlanSeries { scenario, variant, .. } = *self;
        let (servers, key) = (&self.servers, scenario.key(seed));
        [0, u64::MAX].map(|rank| FaultDraws { scenario, variant, servers, key, size_rank: Some(rank) }.all())
    }
}

impl Scenario {
    /// Lowers the budget of each run to at most this many steps.
    #[doc(hidden)]
    pub fn limit_steps(&mut self, most: u64) {
        self.draft.budget.steps = self.draft.budget.steps.min(most);
    }

    /// Returns the plan of one run. Panics if the scenario has no such variant.
    ///
    /// With the same seed, all variants see the same client behaviour and the same faults at the
    /// same times. A file with `drawn-as` repeats the run that it names.
    pub fn plan(&self, variant: &str, seed: u64) -> Plan {
        let mut series = self.plans(variant);
        series.draw(seed);
        Arc::unwrap_or_clone(series.plan)
    }

    /// Prepares to draw a variant's plans for many seeds. Panics if the scenario has no such variant.
    pub fn plans(&self, variant: &str) -> PlanSeries<'_> {
        let known = self.variant(variant);
        let variant = known.unwrap_or_else(|| panic!("scenario `{}` has no variant `{variant}`", self.id));
        let servers = variant.machines();
        let workload = variant.workload(&self.draft.workload);
        let limits =
            self.within_claims.then(|| (Limits::of(variant, &variant.settings, &workload), workload.clone()));
        let plan = Plan {
            rules: self.simulation_rules(),
            generator: GENERATOR,
            case: CaseId { scenario: self.id.clone(), variant: variant.name.clone(), seed: 0 },
            key: self.key(0),
            variant: variant_plan(variant),
            machines: self.machines(&servers, variant),
            clients: self.clients(),
            network: self.draft.network.clone(),
            disk: self.draft.disk.clone(),
            workload,
            faults: Vec::new(),
            length: self.draft.length_of(&variant.name),
            progress_bound: self.draft.progress_bound,
            budget: self.draft.budget,
            overrides: Vec::new(),
            promised: self.expect.promised.iter().map(|property| (*property).to_owned()).collect(),
        };
        PlanSeries { scenario: self, variant, servers, limits, plan: Arc::new(plan) }
    }

    pub(crate) fn key(&self, seed: u64) -> DrawKey {
        match &self.draft.drawn_as {
            Some(other) => DrawKey::new(digest_of(&other.scenario), other.seed.wrapping_add(seed)),
            None => DrawKey::new(digest_of(&self.id), seed),
        }
    }

    fn machines(&self, servers: &[MachineSpec], variant: &Variant) -> Vec<MachinePlan> {
        let servers = servers.iter().map(|spec| (spec.name.clone(), spec.role));
        let clients = self.draft.clients.numbers().map(|client| (format!("c{client}"), "client"));
        let resources = [Site::Resource, Site::Provider].into_iter();
        let resources = resources.filter(|site| site.is_resource() || variant.provider.is_some());
        let resources = resources.map(|site| (site.name().to_owned(), "resource"));
        let machine = |(name, role): (String, &str)| MachinePlan {
            wall_offset: 0,
            ppm: 0,
            role: role.to_owned(),
            name,
        };
        servers.chain(clients).chain(resources).map(machine).collect()
    }

    fn clients(&self) -> Vec<ClientPlan> {
        let owners =
            |client| (1..=self.draft.clients.owners).map(move |owner| format!("c{client}.{owner}")).collect();
        let client = |client| ClientPlan { name: format!("c{client}"), owners: owners(client) };
        self.draft.clients.numbers().map(client).collect()
    }
}

fn variant_plan(variant: &Variant) -> VariantPlan {
    VariantPlan {
        lock: variant.descriptor.name.to_owned(),
        settings: variant.settings.clone(),
        defects: variant.defects.clone(),
        gate: variant.gate,
    }
}

/// Draws a whole number from `-most` to `most`.
fn draw_signed(key: DrawKey, name: &[&str], most: u64) -> i64 {
    if most == 0 {
        return 0;
    }
    // A skew is at most nine years, so nothing here overflows.
    key.below(cause(name, 0), 2 * most + 1) as i64 - most as i64
}
