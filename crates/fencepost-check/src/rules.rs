//! The checkers' information about a run's lock and workload, such as the lock's claims, its quorum size
//! and its time limits.

use crate::Needs;
use fencepost_model::{
    Alternative, Assumption, Bound, Bounds, Claim, ClaimContext, Descriptor, EndReason, Features, LockKind,
    Plan, Quantity, ServiceLevel, SettingValue, Site, Span, property_name,
};

/// The rules of a run. They depend on the variant and the workload but not on the seed, so a sweep
/// creates them once and shares them.
#[derive(Clone, Debug)]
pub struct Rules {
    /// The reasons for which a server may drop a lock without breaking its promise.
    /// [`EndReason::NeverPromised`] is always allowed.
    pub rightful_ends: &'static [EndReason],
    /// Number of nodes that must promise a lock for it to be granted.
    pub quorum: usize,
    /// A bit for each machine with the role `replica` if `quorum` is above one, and 0 otherwise. Such a replica
    /// shares the vote of the last machine before it that has another role.
    pub quorum_replicas: u64,
    /// The lock's claims under these settings, for the resource and the provider together.
    pub claims: Vec<Claim>,
    /// The lock's claims, listed separately for the resource and for the external provider (such as a payment
    /// service). Empty if there is no provider.
    pub site_claims: Vec<(Site, Claim)>,
    /// The bounds for progress that the lock promises; `None` if it promises none.
    pub bounds: Option<Bounds>,
    /// The longest time for which the simulator postpones polls and heartbeats. A client can be that late in noticing
    /// an expiry, so `bounds` include it.
    #[doc(hidden)]
    pub longest_idle: Span,
    /// The setting `ttl`, or zero. It can be much longer than the part of the lease on which an owner relies.
    #[doc(hidden)]
    pub configured_lease: Span,
    /// The scenario's bound for progress, used if the lock gives none.
    pub progress_bound: Span,
    pub features: Features,
    /// The longest time for the messages and syncs of one call, if no fault is in force.
    pub call_time: Span,

    /// Whether the workload's owners check their deadline before each operation.
    pub obeys_deadline: bool,
    /// Whether the time-out of an operation starts before it is sent.
    pub has_early_timer: bool,
    /// Whether some owners hold the lock only to read.
    pub has_readers: bool,
    /// The sites whose gate lets one write per version through.
    pub checks_versions: Vec<Site>,
    /// The time between two jobs, if the workload is a scheduler.
    pub period: Span,
    /// The kind of each planned fault, such as `pause`, indexed by the fault's number.
    pub fault_names: Vec<&'static str>,
    /// Whether the servers are real programs, so that grants are known only from the clients' answers.
    pub is_real: bool,
    /// Whether the servers are a user's own code, which need not report its grants.
    pub is_service: bool,
    pub needs: Needs,
    /// Whether an operation has changed a model so that its store no longer tells who holds the lock.
    #[doc(hidden)]
    pub is_store_hidden: bool,
}

/// Extra time in the final fault-free period, so that a missed time limit is detected before the run ends.
const TAIL_SLACK: Span = Span::from_secs(1);

/// The number of sequential messages that time limits allow for one lock call: three round trips. Each
/// message may also need a disk sync.
pub(crate) const MESSAGES_PER_CALL: u64 = 6;

fn configured_lease(plan: &Plan) -> Span {
    match plan.variant.settings.get("ttl") {
        Some(SettingValue::Span(lease)) => *lease,
        _ => Span::ZERO,
    }
}

/// An eighth of the time in which a dead holder loses the lock; zero unless the plan skips idle time.
fn longest_idle(descriptor: &Descriptor, plan: &Plan) -> Span {
    let bounds = (descriptor.bounds)(&plan.variant.settings);
    let lease = if plan.rules.skips_futile_ticks { configured_lease(plan) } else { Span::ZERO };
    let takeover = bounds.map_or(plan.progress_bound.max(lease), |bounds| bounds.dead_holder);
    if plan.workload.skips_idle { Span(takeover.0 / 8) } else { Span::ZERO }
}

/// If the clocks of clients decide when a lease ends, they also decide how long others wait for that.
fn assume_client_clocks_for_expiry(claims: &mut [Claim]) {
    use property_name::{AVAILABLE, EXCLUSIVE_GRANT, KEEPS_SERVING, LEASE_EXPIRES};
    let of_grants = claims.iter().filter(|it| it.property == EXCLUSIVE_GRANT).flat_map(|it| &it.alternatives);
    let clocks = of_grants.flatten().find(|it| it.assumption == Assumption::ClientClocksAgree);
    let Some(clocks) = clocks.copied() else { return };
    for claim in
        claims.iter_mut().filter(|it| [AVAILABLE, KEEPS_SERVING, LEASE_EXPIRES].contains(&it.property))
    {
        claim.alternatives.iter_mut().for_each(|alternative| alternative.push(clocks));
    }
}

/// Adds a claim without assumptions for each property that the plan promises, and the data sheet does not.
fn claim_promised(claims: &mut Vec<Claim>, plan: &Plan) {
    let all = property_name::PROPERTIES.iter().map(|(property, _)| *property);
    for property in all.filter(|it| plan.promised.iter().any(|promised| promised == it)) {
        if claims.iter().all(|claim| claim.property != property) {
            claims.push(Claim { property, alternatives: vec![vec![]] });
        }
    }
}

impl Rules {
    /// Creates the rules for a plan of this system.
    ///
    /// Every lock claims to be well-behaved, whether its data sheet says so or not. A lock that
    /// gives no bound for progress does not claim any: the scenario's bound is not its promise.
    pub fn of(descriptor: &Descriptor, plan: &Plan) -> Rules {
        Rules::of_kind(LockKind::implied_by(descriptor), descriptor, plan)
    }

    /// Like [`of`](Rules::of), for a system that states its kind.
    pub fn of_kind(kind: LockKind, descriptor: &Descriptor, plan: &Plan) -> Rules {
        let settings = &plan.variant.settings;
        let context = ClaimContext { settings, gate: plan.variant.gate, workload: &plan.workload };
        let longest_idle = longest_idle(descriptor, plan);
        let bounds = (descriptor.bounds)(settings).map(|bounds| Bounds {
            dead_holder: bounds.dead_holder + longest_idle,
            orphan: bounds.orphan + longest_idle,
            ..bounds
        });
        let mut claims = descriptor.claims_for(&context);
        if bounds.is_none() {
            claims.retain(|claim| claim.property != property_name::PROGRESS);
        }
        if claims.iter().all(|claim| claim.property != property_name::WELL_BEHAVED) {
            claims.push(Claim { property: property_name::WELL_BEHAVED, alternatives: vec![vec![]] });
        }
        let features = (descriptor.features)(settings);
        for property in features.service_level.iter().flat_map(ServiceLevel::claimed) {
            if claims.iter().all(|claim| claim.property != property) {
                claims.push(Claim { property, alternatives: vec![vec![]] });
            }
        }
        let needs = Needs::of(descriptor, plan);
        let serves =
            bounds.is_some() && features.service_level.is_some_and(|it| it.has_lease() && it.cleans_up);
        if serves && claims.iter().all(|claim| claim.property != property_name::KEEPS_SERVING) {
            claims.push(needs.serving_claim());
        }
        // Drop claims with an empty `alternatives` list. A lock declares such a claim to opt out of a
        // property that its `ServiceLevel` would otherwise claim for it.
        claims.retain(|claim| !claim.alternatives.is_empty());
        let is_claimed = |property| claims.iter().any(|claim| claim.property == property);
        let has_lease = features.service_level.is_some_and(|level| level.has_lease());
        if has_lease && is_claimed(property_name::AVAILABLE) && !is_claimed(property_name::LEASE_EXPIRES) {
            let undisturbed = Bound { assumption: Assumption::UndisturbedExpiry, limit: Quantity::Times(0) };
            claims.push(Claim {
                property: property_name::LEASE_EXPIRES,
                alternatives: vec![vec![undisturbed]],
            });
        }
        needs.assume_timely_answers(&mut claims);
        assume_client_clocks_for_expiry(&mut claims);
        claim_promised(&mut claims, plan);
        let sites = [Site::Resource, Site::Provider].into_iter().filter(|_| plan.workload.provider.is_some());
        let of_site = |site| {
            let claims = descriptor.claims_at(site, &context).into_iter();
            claims
                .filter(|claim| property_name::is_operation_property(claim.property))
                .map(move |claim| (site, claim))
        };
        let gates = [(Site::Resource, Some(plan.variant.gate)), (Site::Provider, plan.workload.provider)];
        let (quorum, is_real) = ((descriptor.quorum)(settings), kind.is_real());
        let is_service = kind.is_service();
        let unseen_lease = if is_real || is_service { needs.lease } else { Span::ZERO };
        // The scenario's bound has room for idle periods of an eighth of itself, but not for those of a longer lease.
        let further_idle =
            bounds.map_or(longest_idle.saturating_sub(Span(plan.progress_bound.0 / 8)), |_| Span::ZERO);
        let replicas =
            (0..u64::BITS).zip(&plan.machines).filter(|(_, it)| quorum > 1 && it.role == "replica");
        Rules {
            rightful_ends: descriptor.rightful_ends,
            quorum,
            quorum_replicas: replicas.map(|(index, _)| 1 << index).sum(),
            site_claims: sites.flat_map(of_site).collect(),
            claims,
            bounds,
            longest_idle,
            configured_lease: configured_lease(plan),
            // The lease of a dead holder cannot be seen in such servers, so the bound has to include it.
            progress_bound: plan.progress_bound + unseen_lease + further_idle,
            is_real,
            is_service,
            is_store_hidden: false,
            needs,
            features,
            call_time: (plan.network.longest_latency() + plan.disk.longest_sync())
                .saturating_mul(MESSAGES_PER_CALL),
            obeys_deadline: plan.workload.obeys_deadline,
            has_early_timer: plan.workload.has_early_timer,
            has_readers: plan.workload.has_readers(),
            checks_versions: gates
                .into_iter()
                .filter_map(|(site, gate)| gate?.checks_versions().then_some(site))
                .collect(),
            period: plan.workload.period(),
            fault_names: plan.faults.iter().map(|fault| fault.what.word()).collect(),
        }
    }

    /// Whether a grant may be known only from the answer that a client gets.
    pub const fn has_unseen_grants(&self) -> bool {
        self.is_real || self.is_service || self.is_store_hidden
    }

    /// A lock that seems free may then be that of a dead holder, so a hand-over gets the time for both.
    pub(crate) fn hide_store(&mut self) {
        self.is_store_hidden = true;
        if let Some(bounds) = &mut self.bounds {
            bounds.hand_over += bounds.dead_holder.max(bounds.orphan);
        }
    }

    /// Whether the events of a run show enough to judge this property.
    pub(crate) fn observes(&self, property: &str) -> bool {
        (!self.is_real || property_name::is_seen_in_real_systems(property))
            && (!self.is_service || property_name::is_seen_in_services(property))
            && (!self.is_store_hidden
                || property_name::is_seen_by_clients(property)
                || property == property_name::CAPACITY)
    }

    /// The length that the final fault-free period needs to judge progress: the time to remove a dead holder
    /// or an orphan, plus the time for the hand-over.
    pub fn calm_tail_length(&self) -> Span {
        let bounds = self.bounds_in_force();
        bounds.dead_holder.max(bounds.orphan) + bounds.hand_over + TAIL_SLACK
    }

    /// The longest that the lock waits for the answer to one request; zero if it states no time-out.
    #[doc(hidden)]
    pub fn request_timeout(&self) -> Span {
        self.needs.request_timeout.unwrap_or_default().1
    }

    /// Whether the lock has a lease that outlasts the renewal interval and one call.
    pub(crate) fn has_time_to_renew(&self) -> bool {
        let fits = |level: ServiceLevel| level.renewal.unwrap_or_default() + self.call_time < level.lease;
        self.features.service_level.filter(ServiceLevel::has_lease).is_some_and(fits)
    }

    #[doc(hidden)]
    pub fn has_lease_over(&self, length: Span) -> bool {
        self.needs.lease > length
    }

    /// The lock's own bounds, or the scenario's if it has none.
    pub fn bounds_in_force(&self) -> Bounds {
        let bound = self.progress_bound;
        let scenario = Bounds { hand_over: bound, dead_holder: bound, orphan: bound };
        self.bounds.unwrap_or(scenario)
    }

    /// The lock's time limits while no fault is in force; `None` if it states none.
    pub fn healthy_bounds(&self) -> Option<Bounds> {
        self.bounds.or(self.features.service_level.as_ref()?.bounds_before_failover)
    }

    /// Whether a node may drop a lock for this reason without breaking its promise.
    pub fn is_rightful(&self, reason: EndReason) -> bool {
        reason == EndReason::NeverPromised || self.rightful_ends.contains(&reason)
    }

    /// The sets of assumptions under which the lock claims the property; `None` if it does not claim it.
    pub fn claim(&self, property: &str) -> Option<&[Alternative]> {
        const ALWAYS: &[Alternative] = &[Vec::new()];
        match self.claims.iter().find(|claim| claim.property == property) {
            Some(claim) => Some(&claim.alternatives),
            None => (self.is_service && property_name::is_added(property)).then_some(ALWAYS),
        }
    }

    /// Like [`claim`](Rules::claim), for operations at one site.
    pub fn claim_at(&self, site: Site, property: &str) -> Option<&[Alternative]> {
        if self.site_claims.is_empty() || !property_name::is_operation_property(property) {
            return self.claim(property);
        }
        let known = |(of, claim): &&(Site, Claim)| *of == site && claim.property == property;
        self.site_claims.iter().find(known).map(|(_, claim)| claim.alternatives.as_slice())
    }
}

impl Default for Rules {
    /// The rules for a single-server lock that claims no properties. A release legitimately ends a grant.
    fn default() -> Rules {
        Rules {
            rightful_ends: &[EndReason::Released],
            quorum: 1,
            claims: Vec::new(),
            site_claims: Vec::new(),
            bounds: None,
            longest_idle: Span::ZERO,
            configured_lease: Span::ZERO,
            quorum_replicas: 0,
            progress_bound: Span::from_secs(60),
            features: Features::default(),
            call_time: Span::ZERO,
            obeys_deadline: true,
            has_early_timer: false,
            has_readers: false,
            checks_versions: Vec::new(),
            period: Span::from_secs(1),
            fault_names: Vec::new(),
            is_real: false,
            is_service: false,
            is_store_hidden: false,
            needs: Needs::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_model::Assumption::{self, BoundedDelay, BoundedPause, NoLossOrDuplicate, OwnerRecords};
    use fencepost_model::{
        Bound, Budget, CaseId, Commit, DiskPlan, Distribution, DrawKey, Fault, GENERATOR, Gate, NetworkPlan,
        Placement, PlannedFault, Quantity, Settings, SimulationRules, Target, VariantPlan, WorkloadPlan,
    };

    fn descriptor(bounds: fn(&Settings) -> Option<Bounds>) -> Descriptor {
        Descriptor {
            name: "lock",
            quorum: |_| 3,
            rightful_ends: &[EndReason::Released],
            claims: |context| {
                assert_eq!(context.gate, Gate::Token, "claims see the gate");
                vec![Claim { property: property_name::PROGRESS, alternatives: vec![vec![]] }]
            },
            bounds,
            ..Descriptor::EMPTY
        }
    }

    fn plan() -> Plan {
        let fault = Fault::Restart { who: Target::Holder };
        Plan {
            rules: SimulationRules::CURRENT,
            generator: GENERATOR,
            case: CaseId { scenario: "s".into(), variant: "v".into(), seed: 1 },
            key: DrawKey(1, 2),
            variant: VariantPlan {
                lock: "lock".into(),
                settings: Settings::default(),
                defects: vec![],
                gate: Gate::Token,
            },
            machines: vec![],
            clients: vec![],
            network: NetworkPlan {
                latency: Distribution::constant(Span::ZERO),
                links: Vec::new(),
                retransmit: Span::ZERO,
                give_up: Span::ZERO,
            },
            disk: DiskPlan { sync: Distribution::constant(Span::ZERO), machines: Vec::new() },
            workload: WorkloadPlan { obeys_deadline: false, ..WorkloadPlan::default() },
            faults: vec![PlannedFault { name: "1".into(), place: Placement::At(Span::ZERO), what: fault }],
            length: Span::from_secs(10),
            progress_bound: Span::from_secs(30),
            budget: Budget::default(),
            overrides: vec![],
            promised: vec![],
        }
    }

    #[test]
    fn a_lock_without_a_bound_claims_no_progress() {
        let rules = Rules::of(&descriptor(|_| None), &plan());
        assert_eq!(rules.claim(property_name::PROGRESS), None);
        assert_eq!(rules.calm_tail_length(), Span::from_secs(61), "both bounds are the scenario's");
        assert_eq!((rules.quorum, rules.obeys_deadline), (3, false));
        assert_eq!(rules.fault_names, ["restart"]);
    }

    #[test]
    fn a_lock_with_a_bound_may_claim_it() {
        const BOUNDS: Bounds = Bounds {
            hand_over: Span::from_secs(2),
            dead_holder: Span::from_secs(7),
            orphan: Span::from_secs(1),
        };
        let rules = Rules::of(&descriptor(|_| Some(BOUNDS)), &plan());
        assert!(rules.claim(property_name::PROGRESS).is_some());
        assert_eq!(rules.calm_tail_length(), Span::from_secs(10));
        let slow_clean_up = descriptor(|_| Some(Bounds { orphan: Span::from_secs(9), ..BOUNDS }));
        assert_eq!(Rules::of(&slow_clean_up, &plan()).calm_tail_length(), Span::from_secs(12));
    }

    /// The resource and the provider each have their own assumptions, and the combined claim needs both sets.
    #[test]
    fn each_site_is_judged_by_its_own_gate() {
        let claims = |context: &ClaimContext<'_>| {
            let unchecked = vec![Bound { assumption: BoundedPause, limit: Quantity::Span(Span::ZERO) }];
            let alternatives = vec![if context.gate == Gate::None { unchecked } else { vec![] }];
            vec![Claim { property: property_name::NO_LOST_UPDATE, alternatives }]
        };
        let rules = |provider| {
            let mut plan = plan();
            (plan.variant.gate, plan.workload.provider) = (Gate::OncePerKey, provider);
            Rules::of(&Descriptor { claims, ..descriptor(|_| None) }, &plan)
        };
        let assumed = |alternatives: Option<&[Alternative]>| -> Vec<Assumption> {
            alternatives.unwrap_or_default().iter().flatten().map(|bound| bound.assumption).collect()
        };
        let at = |rules: &Rules, site| assumed(rules.claim_at(site, property_name::NO_LOST_UPDATE));
        let without = rules(Some(Gate::None));
        assert_eq!(at(&without, Site::Resource), []);
        assert_eq!(at(&without, Site::Provider), [BoundedPause, OwnerRecords]);
        assert_eq!(assumed(without.claim(property_name::NO_LOST_UPDATE)), [BoundedPause, OwnerRecords]);
        let with_keys = rules(Some(Gate::OncePerKey));
        assert_eq!(with_keys.claim_at(Site::Provider, property_name::NO_LOST_UPDATE), Some(&[vec![]][..]));
        assert!(rules(None).site_claims.is_empty());
    }

    /// A duplicated write may arrive long after the release. So a claim that assumes bounded delay must also
    /// assume no duplicates, unless the transport is a stream or the gate rejects duplicates.
    #[test]
    fn a_lease_does_not_prevent_a_duplicated_write() {
        let claims = |_: &ClaimContext<'_>| {
            let in_time = Bound { assumption: BoundedDelay, limit: Quantity::Span(Span::ZERO) };
            vec![Claim {
                property: property_name::EXCLUSIVE_EFFECT,
                alternatives: vec![vec![], vec![in_time]],
            }]
        };
        let rests_on = |datagrams, gate| {
            let mut plan = plan();
            (plan.workload.datagrams, plan.variant.gate) = (datagrams, gate);
            let rules = Rules::of(&Descriptor { claims, ..descriptor(|_| None) }, &plan);
            let claim = rules.claim(property_name::EXCLUSIVE_EFFECT).unwrap_or_default();
            claim
                .iter()
                .map(|bounds| bounds.iter().any(|bound| bound.assumption == NoLossOrDuplicate))
                .collect::<Vec<_>>()
        };
        let words = |datagrams| {
            let resting = Gate::ALL.iter().filter(|(gate, ..)| rests_on(datagrams, *gate) == [false, true]);
            resting.map(|(_, word, _)| *word).collect::<Vec<_>>()
        };
        assert_eq!(words(true), ["none", "token", "token-writes-only", "token-two-step"]);
        assert_eq!(words(false), [""; 0]);
    }

    /// `no-lost-update` assumes commit before release only if owners use transactions and the resource does
    /// not serialise them.
    #[test]
    fn no_lock_orders_updates_that_are_committed_late() {
        let claims = |_: &ClaimContext<'_>| {
            vec![Claim { property: property_name::NO_LOST_UPDATE, alternatives: vec![vec![]] }]
        };
        let rests_on = |commit, gate| {
            let mut plan = plan();
            (plan.workload.commit, plan.variant.gate) = (commit, gate);
            let rules = Rules::of(&Descriptor { claims, ..descriptor(|_| None) }, &plan);
            rules.claim(property_name::NO_LOST_UPDATE).map_or(0, |alternatives| alternatives[0].len())
        };
        assert_eq!(rests_on(Commit::AtOnce, Gate::None), 0);
        for commit in [Commit::BeforeRelease, Commit::AfterRelease] {
            let resting = Gate::ALL.iter().filter(|(gate, ..)| rests_on(commit, *gate) == 1);
            let words: Vec<&str> = resting.map(|(_, word, _)| *word).collect();
            assert_eq!(
                words,
                ["none", "token-strict", "token-writes-only", "same-transaction"],
                "{commit:?}"
            );
        }
    }

    /// `well-behaved` is claimed even if the data sheet omits it, so that a panic always counts against the
    /// lock.
    #[test]
    fn every_lock_claims_to_be_well_behaved() {
        let rules = Rules::of(&descriptor(|_| None), &plan());
        assert_eq!(rules.claim(property_name::WELL_BEHAVED), Some(&[vec![]][..]));
    }
}
