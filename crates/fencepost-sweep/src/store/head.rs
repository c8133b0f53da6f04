//! Creates the header of a stored sweep (`run.json`), which says what will be run.

use super::files::{Head, RowHead, STORE_FORMAT, ScenarioHead, StoredExpect, StoredJob, StoredRequest};
use crate::results::event::planted_defects;
use crate::{Catalogue, Partition, Seeds, SelectedScenario, Selection};
use fencepost_model::property_name::{NO_LOST_UPDATE, PROPERTIES};
use fencepost_model::{Fault, FaultParameter, Plan, Span, Split, Target, UseCase};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sim::Runtime;
use std::collections::BTreeMap;

pub(super) type RowIndices = BTreeMap<(String, String), usize>;

impl Head {
    /// The header for a sweep over a selection. `started` is the wall-clock time in RFC 3339 format. It is
    /// passed in, because this crate reads no clock.
    pub fn of(
        catalogue: &Catalogue,
        selection: &Selection,
        asked: StoredRequest,
        partition: Option<Partition>,
        runtime: Runtime,
        started: &str,
    ) -> Head {
        let mut rows = Vec::new();
        for chosen in &selection.scenarios {
            rows.extend(
                chosen.variants().map(|variant| RowHead::of(catalogue, &chosen.scenario, variant, &asked)),
            );
        }
        Head {
            format: STORE_FORMAT,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            runtime: runtime.word().to_owned(),
            started: started.to_owned(),
            partition,
            scenarios: selection.scenarios.iter().map(scenario_of).collect(),
            rows,
            asked,
            finished: None,
        }
    }

    /// Adds the question of each row, so that a later run can ask it of another design. `selection` is that of the header.
    #[must_use]
    pub fn with_questions(mut self, selection: &Selection) -> Head {
        let questions = selection.scenarios.iter().flat_map(|it| it.scenario.questions(it.variants()));
        self.rows.iter_mut().zip(questions).for_each(|(row, question)| row.question = Some(question));
        self
    }

    /// Builds a lookup table from scenario id and variant name to that variant's index in `rows`.
    pub(super) fn row_indices(&self) -> RowIndices {
        self.rows.iter().map(|row| (row.scenario.clone(), row.variant.clone())).zip(0..).collect()
    }
}

fn scenario_of(chosen: &SelectedScenario) -> ScenarioHead {
    let scenario = &chosen.scenario;
    ScenarioHead {
        id: scenario.id.clone(),
        title: scenario.title.clone(),
        about: scenario.about.clone(),
        cure: scenario.cure.clone(),
        path: scenario.path.clone(),
        called: chosen.called.clone(),
        digest: scenario.digest,
        seeds: scenario.seeds,
        within_claims: scenario.within_claims,
        hits_servers: scenario.hits_servers(),
        required_faults: scenario.required_faults(chosen.variants()),
    }
}

fn job_of(scenario: &Scenario, variant: &Variant) -> StoredJob {
    let plan = scenario.plan(&variant.name, 0);
    let [_, mut faults] = scenario.plans(&variant.name).extreme_faults(0);
    let cuts_off_data = faults.iter().any(|fault| cuts_off_data(&fault.what, &plan));
    let sizes =
        faults.iter_mut().flat_map(|fault| fault.what.parameters_mut()).filter_map(|(_, it)| match it {
            FaultParameter::Time(time) | FaultParameter::OptionalTime(Some(time)) => Some(*time),
            FaultParameter::Offset(by) => Some(Span(by.unsigned_abs())),
            _ => None,
        });
    StoredJob {
        lease: variant.lease(),
        renewal: variant.configured_renewal().into_iter().chain(plan.workload.extend_every).min(),
        may_renew: variant.kind.is_real()
            || variant.features().service_level.is_none() && variant.lease().is_some(),
        servers: variant.server_count(),
        work: plan.workload.hold.max(),
        latency: plan.network.latency.max(),
        // A drawn size stays just below the end of its range.
        largest_fault: Span::from_micros(sizes.max().unwrap_or_default().0.div_ceil(1_000)),
        write_timeout: cuts_off_data.then_some(plan.workload.resource_timeout),
    }
}

/// Whether the fault can part a client from the resource.
fn cuts_off_data(fault: &Fault, plan: &Plan) -> bool {
    let Fault::Partition { who, split, .. } = fault else { return false };
    let has_role = |target: &Target, role: &str| {
        target.members().iter().any(|member| match member {
            Target::Named(name) => plan.machines.iter().any(|it| it.name == *name && it.role == role),
            other => role == "client" && matches!(other, Target::Holder | Target::Clients),
        })
    };
    match split {
        Split::Isolate => has_role(who, "client") || has_role(who, "resource"),
        Split::Between(peer) => has_role(who, "resource") || has_role(peer, "resource"),
        Split::Shaped(_) => false,
    }
}

/// A file requires of the search what it requires of its own runs. There are two exceptions: a regression is about
/// one run, and a shipped scenario only records what its seeds show, apart from `always`.
fn is_required_in_search(
    catalogue: &Catalogue,
    scenario: &Scenario,
    variant: &Variant,
    property: &str,
) -> bool {
    let expect = &scenario.expect;
    !expect.may_violate(&variant.name, property)
        && !expect.unasked_of(variant).contains(&property)
        && !scenario.repeats_one_run()
        && (expect.is_always(property) || !catalogue.is_shipped_scenario(scenario))
}

fn expected_of(scenario: &Scenario, variant: &Variant, judged: &[String]) -> StoredExpect {
    let (expect, name) = (&scenario.expect, variant.name.as_str());
    let words = |listed: Option<&Vec<&'static str>>| -> Vec<String> {
        listed.into_iter().flatten().map(|word| (*word).to_owned()).collect()
    };
    let line = |property: &String| (property.clone(), expect.line_of(name, property));
    let sight = |sight: &String| (sight.clone(), expect.line_of_event(sight));
    StoredExpect {
        broken: words(expect.broken.get(name)),
        may_break: words(expect.may_break.get(name)),
        allowed_for_all: expect.allowed_for_all(name).iter().map(|word| (*word).to_owned()).collect(),
        unasked: expect.unasked_of(variant).iter().map(|word| (*word).to_owned()).collect(),
        promised: expect.promised.iter().map(|word| (*word).to_owned()).collect(),
        ask: false,
        allows_bug: expect.allows_bug_of(variant),
        required_in_search: Vec::new(),
        accepted_margin: expect.accepted_margin_of(name),
        floors: scenario.floors.of(name),
        guards_figures: scenario.floors.are_requested(),
        needs_job: scenario.needs_finished_job(name),
        sometimes: expect.sometimes.clone(),
        lines: judged.iter().map(line).chain(expect.sometimes.iter().map(sight)).collect(),
    }
}

impl RowHead {
    pub fn of(
        catalogue: &Catalogue,
        scenario: &Scenario,
        variant: &Variant,
        asked: &StoredRequest,
    ) -> RowHead {
        let lock = variant.descriptor.name;
        let own = catalogue.system(lock).map(|system| system.properties()).unwrap_or_default();
        let judged: Vec<String> = PROPERTIES
            .iter()
            .map(|(name, _)| *name)
            .chain(own.iter().map(|it| it.name()))
            .map(str::to_owned)
            .collect();
        let is_required = |name: &&String| {
            asked.grid && !asked.ask && is_required_in_search(catalogue, scenario, variant, name)
        };
        let required_in_search = judged.iter().filter(is_required).cloned().collect();
        RowHead {
            scenario: scenario.id.clone(),
            variant: variant.name.clone(),
            lock: lock.to_owned(),
            settings: variant.settings.clone(),
            defects: planted_defects(variant),
            gate: variant.gate.word().to_owned(),
            commit: variant.commit,
            provider: variant.provider,
            use_case: scenario.use_case(variant).map(|it| it.word().to_owned()),
            seeds: Seeds::of(scenario, asked.seeds),
            expect: StoredExpect {
                ask: asked.ask,
                required_in_search,
                ..expected_of(scenario, variant, &judged)
            },
            properties: judged,
            unused: variant.unused.iter().filter(|unused| unused.matters).cloned().collect(),
            job: Some(job_of(scenario, variant)),
            question: None,
            design: scenario.design(&variant.name).cloned(),
        }
    }

    /// `None` if the lock has none, or the row is older than format 5.
    pub fn lease(&self) -> Option<Span> {
        self.job?.lease
    }

    /// Describes a violation of this property in plain words, using the workload's own terms if it has any.
    pub fn describe<'a>(&self, property: &'a str) -> &'a str {
        if self.provider.is_some() && self.use_case.is_none() && property == NO_LOST_UPDATE {
            return "a job was done twice, or an update was lost";
        }
        UseCase::describe(self.use_case.as_deref().and_then(UseCase::of), property)
    }
}
