//! The lock to verify, with the facts of its data sheet from which worlds are drawn.

use crate::usual;
use fencepost_explore::ScenarioDraft;
use fencepost_jobfile::apply_job;
use fencepost_model::property_name::{NO_LOST_UPDATE, SEEN_BY_CALLERS, is_added};
use fencepost_model::{
    Alternative, Assumption, Claim, ClaimContext, ClientProfile, FaultKind, Features, LockKind, MachineSpec,
    Offer, Quantity, ServerReport, SettingValue, Span, Standing, WorkloadPlan,
};
use fencepost_scenario::{ExternalLock, Job, Scenario, Variant, parse};
use fencepost_sim::SimSystem;
use fencepost_sweep::job::contradictions;
use fencepost_sweep::selection::named_locks;
use fencepost_sweep::selection::origin::origin_of;
use fencepost_sweep::{Catalogue, Refused, ScenarioIndex};
use std::collections::{BTreeMap, BTreeSet};

/// A lock with its settings and its gate.
#[derive(Clone)]
pub struct Subject {
    pub variant: Variant,
    /// The variant as a table of a scenario file.
    pub table: String,
    /// Whether the data sheet promises no exclusion, so that the lock is held to the usual promises.
    pub has_usual_promises: bool,
    /// The properties that count in tame worlds, if the lock has the usual promises.
    pub promises: Vec<&'static str>,
    /// The faults of tame worlds, if the file of a real system lists them. They replace the usual assumptions about
    /// servers and clocks.
    pub tolerates: Option<Vec<FaultKind>>,
    /// The numbers that the user has given.
    pub job: Job,
    /// A sentence for each of them that this lock has no setting for.
    pub not_taken: Vec<String>,
    /// A sentence for each way in which the settings and these numbers defeat themselves.
    pub contradictions: Vec<String>,
    /// The file and the name of the variant, which its regressions follow; `None` if they need a copy.
    pub(crate) origin: Option<String>,
    /// The names of a service's own invariants.
    pub invariants: Vec<&'static str>,
    /// The faults of files that a service has to survive.
    pub file_faults: Vec<FaultKind>,
    /// The facts that the file of a real system states about its client.
    pub client: ClientProfile,
    /// The reason for each finding that this file accepts, by its name.
    pub accepted: BTreeMap<String, String>,
    /// Whether its servers add and remove members by a protocol.
    pub(crate) changes_members: bool,
    pub(crate) features: Features,
    pub(crate) servers: Vec<MachineSpec>,
    claims: Vec<Claim>,
}

impl Subject {
    /// Takes a variant out of its scenario. Workload, network and faults stay behind.
    pub fn of(catalogue: &Catalogue, scenario: &Scenario, variant: &Variant) -> Subject {
        let context = ClaimContext {
            settings: &variant.settings,
            gate: variant.gate,
            workload: &WorkloadPlan::default(),
        };
        let claims = variant.descriptor.claims_for(&context);
        // Faults cannot be aimed at a machine without the main role, such as the kernel that clients share.
        let mut servers = (variant.descriptor.machines)(&variant.settings);
        if servers.first().map(|it| it.role) != variant.descriptor.roles.first().map(|(role, _)| *role) {
            servers.clear();
        }
        let stated =
            catalogue.system(variant.descriptor.name).map(SimSystem::stated_promises).unwrap_or_default();
        let to_callers = if variant.kind.is_real() { SEEN_BY_CALLERS } else { &[] };
        let mut features = variant.features();
        features.extend |= stated.client.offers(Offer::Extend);
        features.status |= stated.client.offers(Offer::Status);
        let loses_data = variant.settings.get("keeps-data") == Some(&SettingValue::Flag(false));
        Subject {
            variant: variant.clone(),
            promises: stated.properties.unwrap_or_else(|| [&usual::PROMISES, to_callers].concat()),
            tolerates: stated.faults.filter(|_| !loses_data),
            table: ScenarioDraft::table_of(scenario, &variant.name),
            has_usual_promises: usual::applies(variant, &claims),
            job: Job::default(),
            not_taken: Vec::new(),
            contradictions: contradictions(&Job::default(), catalogue, variant),
            origin: origin_of(catalogue, scenario, &variant.name),
            invariants: stated.invariants.iter().map(|it| it.name).collect(),
            file_faults: stated.file_faults,
            changes_members: variant.kind == LockKind::Model
                && servers.len() > 1
                && variant.descriptor.roles.iter().any(|(role, _)| *role == "leader"),
            features,
            client: stated.client,
            accepted: stated.accepted,
            servers,
            claims,
        }
    }

    /// Finds a lock, a preset or a real system by its name, or else the variants of scenarios.
    pub fn resolve(
        catalogue: &Catalogue,
        index: &ScenarioIndex,
        what: &str,
    ) -> Result<Vec<Subject>, Refused> {
        let all = named_locks::resolve(catalogue, index, what)?;
        Ok(all.variants().map(|(scenario, variant)| Subject::of(catalogue, scenario, variant)).collect())
    }

    /// The same lock with the settings of this variant.
    pub fn with_variant(self, catalogue: &Catalogue, variant: &Variant) -> Result<Subject, Refused> {
        if variant.settings == self.variant.settings {
            return Ok(self);
        }
        let scenario = named_locks::alone(catalogue, variant)?;
        Ok(Subject::of(catalogue, &scenario, &scenario.variants[0]))
    }

    /// Gives the locks the numbers of a job. Fails if one cannot take a value for which it has a setting, or if none can.
    pub fn for_job(catalogue: &Catalogue, mut all: Vec<Subject>, job: Job) -> Result<Vec<Subject>, Refused> {
        let mut variants = Vec::from_iter(all.iter().map(|subject| subject.variant.clone()));
        let notes = apply_job(&job, &mut variants, &catalogue.vocabulary())?;
        for (subject, variant) in all.iter_mut().zip(variants) {
            *subject = subject.clone().with_variant(catalogue, &variant)?;
            (subject.job, subject.contradictions) = (job, contradictions(&job, catalogue, &variant));
        }
        notes.into_iter().for_each(|(index, note)| all[index].not_taken.push(note));
        Ok(all)
    }

    /// The assumptions under which the data sheet protects data, beside the gate; `None` if it never does.
    pub fn assumed_for_data(&self) -> Option<Vec<Assumption>> {
        let claims = self.claims.iter().filter(|claim| claim.property == NO_LOST_UPDATE);
        let others = |bounds: &Alternative| {
            Vec::from_iter(
                bounds.iter().map(|it| it.assumption).filter(|it| *it != Assumption::ResourceChecksTokens),
            )
        };
        claims.flat_map(|claim| &claim.alternatives).map(others).min_by_key(Vec::len)
    }

    /// Configures a user's own lock. Fails if it has no such setting or gate.
    pub fn of_external(catalogue: &Catalogue, external: &ExternalLock) -> Result<Subject, Refused> {
        let mut scenario = scenario_with(catalogue, &external.name, &format!("{:?}", external.lock))?;
        scenario.variants[0].name.clear();
        let scenario = scenario.with_external_lock(external, &catalogue.vocabulary())?;
        Ok(Subject::of(catalogue, &scenario, &scenario.variants[1]))
    }

    pub(crate) fn is_real(&self) -> bool {
        self.variant.kind.is_real()
    }

    /// Whether the servers are a user's own, which need not report their grants.
    pub fn is_service(&self) -> bool {
        self.variant.kind.is_service()
    }

    pub(crate) fn has_opaque_client(&self) -> bool {
        self.variant.kind.has_opaque_client()
    }

    /// Whether one client process can be tested with several owners.
    pub(crate) fn serves_several_owners(&self) -> bool {
        match self.variant.kind {
            LockKind::Real => self.client.offers(Offer::Owners),
            kind => kind != LockKind::TokioClient,
        }
    }

    /// Whether one of several servers leads, and a fault can be aimed at it.
    pub(crate) fn has_leader(&self) -> bool {
        let elects = self.variant.descriptor.roles.iter().any(|(role, _)| *role == "leader");
        self.servers.len() > 1
            && (elects || !self.is_real() && self.servers.iter().any(|it| it.role == "replica"))
    }

    /// `None` if the lock lasts as long as its holder.
    pub(crate) fn lease(&self) -> Option<Span> {
        match (self.features.service_level, self.variant.settings.get("ttl")) {
            (Some(level), _) => level.has_lease().then_some(level.lease),
            (None, Some(SettingValue::Span(ttl))) => Some(*ttl),
            (None, _) => None,
        }
    }

    /// The limits of all assumptions.
    pub(crate) fn limits(&self) -> impl Iterator<Item = Quantity> {
        self.claims.iter().flat_map(|claim| &claim.alternatives).flatten().map(|bound| bound.limit)
    }

    /// Whether the lock is held to this property only in worlds that keep the usual assumptions.
    pub(crate) fn usually_promises(&self, property: &str) -> bool {
        self.has_usual_promises && self.promises.contains(&property)
    }

    /// Whether the lock is held to this property in every run, although its data sheet does not list it.
    pub(crate) fn always_promises(&self, property: &str) -> bool {
        self.is_service() && is_added(property)
    }

    /// The reports that would let more of a service be judged. Without a leader, it has no log.
    pub fn possible_reports(&self) -> BTreeSet<ServerReport> {
        let all = ServerReport::ALL.iter().map(|(report, ..)| *report);
        all.filter(|report| self.is_service() && (self.has_leader() || *report == ServerReport::Holder))
            .collect()
    }

    /// Whether a tame world may have this fault. The usual assumptions are kept by reducing faults instead.
    pub(crate) fn is_tolerated(&self, kind: FaultKind) -> bool {
        self.tolerates.as_ref().is_none_or(|all| kind.is_among(all))
            || kind == FaultKind::Cancel && self.client.offers(Offer::Cancel)
    }

    /// Whether a violation is a broken promise. `is_tame` says that the world was reduced to the assumptions.
    pub(crate) fn is_to_blame(&self, property: &str, standing: &Standing, is_tame: bool) -> bool {
        match standing {
            Standing::Inside => true,
            // These checkers of a real client allow for faults themselves.
            Standing::NotClaimed if self.is_real() && SEEN_BY_CALLERS.contains(&property) => {
                self.usually_promises(property)
            }
            Standing::NotClaimed => is_tame && self.usually_promises(property),
            Standing::Outside(_) => false,
        }
    }
}

fn scenario_with(catalogue: &Catalogue, name: &str, lock: &str) -> Result<Scenario, Refused> {
    Ok(parse("lock", name, &format!("title = \"A lock\"\nlock = {lock}\n"), &catalogue.vocabulary())?)
}
