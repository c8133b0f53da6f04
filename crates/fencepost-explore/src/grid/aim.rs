//! Builds the plans of the grid's search: short runs in which the scenario's faults strike at chosen moments.
//!
//! Kinds and targets of faults are those that the scenario draws, and a run has no more of them than the scenario's
//! runs. Their sizes, latencies and work stay within the scenario's ranges. Only the times of faults are free, and
//! only of those that `at` or `every` places: a fault that waits for an event or a message stays there.

use crate::search::{SearchTarget, names_any_client};
use fencepost_model::{
    ClientEvent, Distribution, Event, EventKind, Fault, FaultKind, FaultParameter, Instant, Placement, Plan,
    PlannedFault, Span, TenureEvent, TraceEvent,
};
use fencepost_scenario::ClaimLimits;
use fencepost_sweep::signed_size;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::mem::discriminant;

/// The number of seeds whose faults are used, and the number of runs in each round.
pub(super) const ATTEMPTS: usize = 32;
/// The number of seeds among which a round with racing clients looks for the narrowest majority.
const BACKGROUNDS: usize = 4;
/// The maximum number of faults that strike together.
const MAX_BURST: usize = 5;
/// The number of clients that a run keeps, unless a fault names more or the lock admits more at once.
const MAX_CLIENTS: usize = 8;
/// The number of tenures after which a short run's clients have finished, at least.
const TENURES: usize = 5;

/// The rounds of the search. Those with fewer faults come first, so that the first failure has a short story.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Round {
    /// One of the harshest faults.
    Harshest,
    /// One fault of any size. From this round on, work is as long as possible, and slow messages are frequent.
    Any,
    /// One of the harshest faults, and another fault at a later moment. From this round on, clients rest as little as
    /// possible, so that they race for the lock.
    Pair,
    /// As many of the harshest faults as a run has, all at once.
    Burst,
}

impl Round {
    pub const ALL: [Round; 4] = [Round::Harshest, Round::Any, Round::Pair, Round::Burst];
}

/// The faults of one scenario variant, ready to be aimed.
pub(super) struct Aim {
    /// The plans of the first seeds, without their movable faults.
    plans: Vec<Plan>,
    /// For each of these plans, its faults at the harsh end of their ranges.
    harsh: Vec<Vec<PlannedFault>>,
    movable: Vec<PlannedFault>,
    /// The harshest fault for each `[[fault]]` of the file, direction and target.
    harshest: Vec<PlannedFault>,
    /// The largest number of occurrences that each `[[fault]]` has in one run.
    most: BTreeMap<String, usize>,
    lease: Span,
    permits: usize,
    within: Option<ClaimLimits>,
    /// A size that all faults of one kind get, in place of the scenario's.
    pub size: Option<(FaultKind, u64)>,
}

impl Aim {
    pub fn of(target: &SearchTarget<'_>) -> Aim {
        let (mut plans, mut movable, mut most) = (Vec::new(), Vec::new(), BTreeMap::new());
        let (mut harsh, mut harshest) = (Vec::new(), Vec::new());
        let mut series = target.scenario.plans(&target.variant.name);
        for seed in 0..ATTEMPTS as u64 {
            let (mut plan, extremes) = ((**series.draw(seed)).clone(), series.extreme_faults(seed));
            let (free, fixed): (Vec<_>, _) =
                plan.faults.iter().map(|it| at_harsh_end(it, &extremes)).partition(is_movable);
            harshest.extend(free);
            harsh.push(fixed);
            let drawn: Vec<PlannedFault> = plan.faults.extract_if(.., |fault| is_movable(fault)).collect();
            for same in drawn.chunk_by(|one, next| origin(one) == origin(next)) {
                let known: &mut usize = most.entry(origin(&same[0]).to_owned()).or_default();
                *known = same.len().max(*known);
            }
            movable.extend(drawn);
            plans.push(plan);
        }
        let key = |fault: &PlannedFault| {
            let is_backward = signed_size(&fault.what).is_some_and(|size| size < 0);
            (origin(fault).to_owned(), is_backward, fault.what.target().map(ToString::to_string))
        };
        harshest.sort_by_cached_key(|fault| (key(fault), Reverse(harshness(&fault.what))));
        harshest.dedup_by_key(|fault| key(fault));
        let permits = target.variant.features().permits.unwrap_or(0);
        let within =
            target.scenario.within_claims.then(|| ClaimLimits::of(&target.variant, &plans[0].workload));
        Aim { plans, harsh, movable, harshest, most, lease: target.lease(), permits, within, size: None }
    }

    pub fn has_faults(&self) -> bool {
        self.can_move() || self.plans.iter().any(|plan| !plan.faults.is_empty())
    }

    pub fn can_move(&self) -> bool {
        !self.movable.is_empty()
    }

    /// Runs without movable faults, each with the index of its seed. The events of one of them are the round's moments.
    pub fn backgrounds(&self, round: Round) -> impl Iterator<Item = (usize, Plan)> {
        let has_votes =
            self.plans[0].machines.iter().filter(|it| !["client", "resource"].contains(&&*it.role)).count()
                > 1;
        let count = if has_votes && round >= Round::Pair { BACKGROUNDS } else { 1 };
        let first = round as usize * BACKGROUNDS;
        (first..first + count).map(move |seed| (seed, self.with_faults(round, seed, Vec::new())))
    }

    /// The plan of one attempt, aimed at the moments of the background with this seed. Without a background no fault can
    /// be moved, and the attempts differ in their seeds.
    pub fn plan(&self, round: Round, attempt: usize, background: Option<&(usize, Vec<Span>)>) -> Plan {
        let Some((seed, moments)) = background else { return self.with_faults(round, attempt, Vec::new()) };
        let index = attempt * moments.len() / ATTEMPTS;
        let (now, later) = (moments[index], moments[index + attempt % (moments.len() - index)]);
        let harsh = |number: usize| &self.harshest[(attempt + number) % self.harshest.len()];
        let any = &self.movable[attempt * self.movable.len() / ATTEMPTS];
        let wanted = match round {
            Round::Harshest => vec![(harsh(0), now)],
            Round::Any => vec![(any, now)],
            Round::Pair => vec![(harsh(1), now), (any, later)],
            Round::Burst => (0..MAX_BURST).map(|number| (harsh(number), now)).collect(),
        };
        let mut faults: Vec<PlannedFault> = Vec::new();
        for (fault, at) in wanted {
            let from = origin(fault);
            let earlier = faults.iter().filter(|other| origin(other) == from).count();
            if earlier < self.most[from] {
                let name = format!("{from}.{}", earlier + 1);
                faults.push(PlannedFault { name, place: Placement::At(at), what: fault.what.clone() });
            }
        }
        self.with_faults(round, *seed, faults)
    }

    fn with_faults(&self, round: Round, seed: usize, faults: Vec<PlannedFault>) -> Plan {
        let mut plan = self.plans[seed].clone();
        if round != Round::Any {
            plan.faults.clone_from(&self.harsh[seed]);
        }
        plan.faults.extend(faults);
        self.resize(&mut plan);
        if round >= Round::Pair {
            plan.workload.think = Distribution::constant(plan.workload.think.min());
        }
        if round != Round::Harshest {
            let latency = &plan.network.latency;
            plan.network.latency = Distribution::uniform(latency.min(), latency.max());
            plan.workload.hold = Distribution::constant(plan.workload.hold.max());
        }
        // A fault that waits for the 20th grant needs the whole run.
        if plan.faults.iter().all(|fault| matches!(fault.place, Placement::At(_))) {
            shorten(&mut plan, self.lease, self.permits);
        }
        self.within.iter().for_each(|limits| limits.apply_to(&mut plan));
        plan
    }

    /// Gives the faults of a plan the chosen size, if there is one.
    pub fn resize(&self, plan: &mut Plan) {
        let Some((kind, size)) = self.size else { return };
        for fault in plan.faults.iter_mut().filter(|fault| fault.what.kind() == kind) {
            extent(&mut fault.what).into_iter().for_each(|extent| extent.set_amount(size));
        }
        // The end of the run restarts every server, so a late crash would be shorter than its size.
        let is_cut_short =
            |fault: &PlannedFault| matches!(fault.place, Placement::At(at) if at + Span(size) > plan.length);
        if kind.facts().size.is_none() && plan.faults.iter().any(is_cut_short) {
            plan.length += Span(size);
        }
    }
}

/// The size of a fault, or else the time for which the victim of a crash stays away.
pub(super) fn extent(fault: &mut Fault) -> Option<FaultParameter<'_>> {
    fault.parameter_mut(fault.facts().size.unwrap_or("restart-after"))
}

/// Ends the run soon after its faults, and lets a few clients take the lock a few times.
pub(crate) fn shorten(plan: &mut Plan, lease: Span, permits: usize) {
    let spare: Vec<String> =
        plan.clients.iter().skip(MAX_CLIENTS + permits).map(|it| it.name.clone()).collect();
    remove_clients(plan, &spare);
    let owners: usize = plan.clients.iter().map(|client| client.owners.len()).sum();
    let rounds = (permits + TENURES).div_ceil(owners.max(1)) as u32;
    let work = &mut plan.workload;
    work.per_owner = Some(work.per_owner.map_or(rounds, |written| written.min(rounds)));
    let end = |fault: &PlannedFault| {
        let mut what = fault.what.clone();
        let times = what.parameters_mut().into_iter().filter_map(|(_, it)| it.time().copied());
        let Placement::At(at) = fault.place else { return Span::ZERO };
        times.fold(at, |end, time| end + time)
    };
    let over = plan.faults.iter().map(end).max().unwrap_or(Span::ZERO);
    let cycle = work.hold.max() + work.think.max();
    plan.length = plan.length.min(over + lease + cycle.saturating_mul(3));
}

/// Removes these clients from a plan, except those that a fault names.
pub(super) fn remove_clients(plan: &mut Plan, names: &[String]) {
    let is_named =
        |name: &&String| plan.faults.iter().any(|it| names_any_client(it, std::slice::from_ref(name)));
    let gone: std::collections::BTreeSet<&String> = names.iter().filter(|name| !is_named(name)).collect();
    plan.clients.retain(|client| !gone.contains(&client.name));
    plan.machines.retain(|machine| !gone.contains(&machine.name));
}

/// The instants just after each step of the first acquire, and of one whole tenure with its hand-over. Of steps
/// that recur, such as the votes of five servers, the first and the last count.
pub(super) fn moments(history: &[Event]) -> Vec<Span> {
    let mut instants = vec![Instant::START];
    for phase in history.split_inclusive(begins_belief).take(2) {
        let mut steps: Vec<(_, [Instant; 2])> = Vec::new();
        for event in phase {
            let step = step_of(&event.kind);
            match steps.iter_mut().find(|(known, _)| *known == step) {
                Some((_, times)) => times[1] = event.at,
                None => steps.push((step, [event.at; 2])),
            }
        }
        instants.extend(steps.into_iter().flat_map(|(_, times)| times));
    }
    let just_after = |at: Instant| Span::from_micros(at.since(Instant::START).as_nanos() / 1_000 + 1);
    let mut moments: Vec<Span> = instants.into_iter().map(just_after).collect();
    moments.sort_unstable();
    moments.dedup();
    moments
}

/// The number of servers that granted the first tenure. The fewer they are, the less it takes to break the majority.
pub(super) fn votes(history: &[Event]) -> usize {
    let believed = history.iter().find(|event| begins_belief(event)).and_then(|event| event.kind.tenure());
    let is_vote = |event: &&Event| matches!(event.kind, EventKind::Tenure(TenureEvent::Granted { .. }));
    let votes = history.iter().filter(is_vote).filter(|event| event.kind.tenure() == believed);
    believed.map_or(usize::MAX, |_| votes.count())
}

fn begins_belief(event: &Event) -> bool {
    matches!(event.kind, EventKind::Client(ClientEvent::BeliefStarted { .. }))
}

/// A value that is equal for events of the same kind, whoever causes them.
fn step_of(kind: &EventKind) -> impl PartialEq + use<> {
    let (client, message) = match kind {
        EventKind::Client(event) => (Some(discriminant(event)), None),
        EventKind::Trace(event @ (TraceEvent::Sent { label, .. } | TraceEvent::Delivered { label, .. })) => {
            (None, Some((discriminant(event), *label)))
        }
        _ => (None, None),
    };
    (discriminant(kind), client, message)
}

fn is_movable(fault: &PlannedFault) -> bool {
    matches!(fault.place, Placement::At(_)) && fault.what.kind() != FaultKind::Skew
}

/// The number of the `[[fault]]` in the file from which this fault was drawn.
fn origin(fault: &PlannedFault) -> &str {
    fault.name.split('.').next().unwrap_or_default()
}

/// The same fault at the harsher end of its range. A clock that is behind stays behind.
fn at_harsh_end(drawn: &PlannedFault, extremes: &[Vec<PlannedFault>; 2]) -> PlannedFault {
    let is_backward = |fault: &PlannedFault| signed_size(&fault.what).is_some_and(|size| size < 0);
    let ends = extremes.iter().filter_map(|faults| faults.iter().find(|it| it.name == drawn.name));
    let harsher =
        ends.filter(|it| is_backward(it) == is_backward(drawn)).max_by_key(|it| harshness(&it.what));
    harsher.unwrap_or(drawn).clone()
}

/// A number that grows with the danger of a fault. A crash is the more dangerous the sooner its victim is back, because
/// leases that it has forgotten are still running then.
fn harshness(fault: &Fault) -> u64 {
    let downtime = || fault.clone().parameter_mut("restart-after")?.amount();
    signed_size(fault).map(i64::unsigned_abs).or_else(|| Some(u64::MAX - downtime()?)).unwrap_or(0)
}
