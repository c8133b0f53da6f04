//! The moments at which a fault ends: just after each distinct event of a run in which it lasts as long as it may.
//!
//! Time-outs, elections and promotions are such events, so nothing here needs to know a lock.

use fencepost_model::{
    ClientEvent, Digest, EndReason, EventKind, FaultImpact, Instant, Plan, PlannedFault, ProcessRole, Span,
    TenureEvent, WorldEvent,
};
use fencepost_sim::{FaultPlaceKind, RunResult};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};
use std::mem::discriminant;

/// The number of occurrences of one kind of event that count as distinct: one for the holder, and one for its rival.
const OCCURRENCES: u32 = 2;
pub(super) const JUST: Span = Span::from_micros(10);

/// A kind of event, or one of its first occurrences. It is the same for any client or server, and in any run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct EventId(u64);

/// A group of runs that are alike in some respect, so that one can stand for the others.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Class(u64);

impl Class {
    pub fn of(respect: impl Hash) -> Class {
        Class(digest(respect))
    }
}

/// An end of a fault, by which it is recognised in other runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum End {
    After(EventId),
    /// The fault holds things up for as long as it can without causing this event, such as a time-out.
    Before(EventId),
    /// The fault holds up a grant, so that this event comes after this many halves of the work.
    DuringWork(EventId, u64),
    Retransmission(usize),
    /// The size is halved this many times. A jump or a drift has no other ends.
    Halved(u32),
    Smallest,
}

/// The events that follow the beginning of a fault.
#[derive(Clone)]
pub(super) struct Course {
    pub began: Instant,
    /// Equal for runs in which the same kinds of events follow.
    pub class: Class,
    /// The kinds of these events, whatever their number.
    pub kinds: BTreeSet<EventId>,
    /// The distinct events in order, each with its time since the beginning.
    pub events: Vec<(EventId, Span)>,
    /// The time until a lock ends without a release; `None` if none does.
    pub until_expiry: Option<Span>,
    /// Whether the fault began before anybody knew that it had the lock.
    is_before_grant: bool,
}

impl Course {
    /// `run` has an outline.
    pub fn of(plan: &Plan, run: &RunResult, began: Instant) -> Course {
        let exchange = exchange(plan);
        let is_tail = |kind: &EventKind| *kind == EventKind::World(WorldEvent::CalmTail);
        let tail =
            run.history.iter().find(|event| is_tail(&event.kind)).map_or(run.ended_at, |event| event.at);
        let follows = |at: &Instant| (began..tail).contains(at);
        let news = Vec::from_iter(
            run.history.iter().filter(|it| follows(&it.at)).map(|it| (kind_of(&it.kind), it.at)),
        );
        let kinds = news.iter().map(|(kind, _)| *kind).collect();
        let mut events = distinct(news.into_iter());
        let class = Class::of(BTreeSet::from_iter(events.iter().map(|(kind, _)| *kind)));
        events.extend(distinct(messages_after_silence(run, exchange).filter(|(_, at)| follows(at))));
        events.sort_by_key(|(_, at)| *at);
        events.dedup_by_key(|(_, at)| *at);
        let events = events.into_iter().map(|(kind, at)| (kind, at.since(began))).collect();
        let is_grant =
            |kind: &EventKind| matches!(kind, EventKind::Client(ClientEvent::BeliefStarted { .. }));
        let is_before_grant = !run.history.iter().any(|event| event.at < began && is_grant(&event.kind));
        let is_expiry = |kind: &EventKind| {
            matches!(
                kind,
                EventKind::Tenure(TenureEvent::Gone {
                    reason: EndReason::Expired | EndReason::SessionEnded,
                    ..
                })
            )
        };
        let expiry = run.history.iter().find(|event| follows(&event.at) && is_expiry(&event.kind));
        let until_expiry = expiry.map(|event| event.at.since(began));
        Course { began, class, kinds, events, until_expiry, is_before_grant }
    }

    /// The sizes between `least` and `most` with which the fault ends at a moment that matters.
    pub fn ends(&self, fault: &PlannedFault, plan: &Plan, (least, most): (u64, u64)) -> Vec<(End, u64)> {
        let impact = fault.what.facts().impact;
        let mut all = Vec::new();
        if matches!(
            impact,
            FaultImpact::ClockOffset
                | FaultImpact::ClockStep
                | FaultImpact::ClockRate
                | FaultImpact::SingleLoss
        ) {
            all.extend((1..=3).map(|times| (End::Halved(times), most >> times)));
        } else {
            all.extend(self.around_events(plan).map(|(end, time)| (end, time.0)));
        }
        if impact == FaultImpact::Silence {
            let times =
                plan.retransmissions().take_while(|time| time.0 < most && *time < plan.network.give_up);
            all.extend(times.enumerate().map(|(nth, time)| (End::Retransmission(nth), (time + JUST).0)));
        }
        all.retain(|(_, size)| least < *size && *size < most);
        // A clock that is not moved at all would forget its direction.
        all.extend((least < most).then_some((End::Smallest, least.max(1))));
        all
    }

    fn around_events(&self, plan: &Plan) -> impl Iterator<Item = (End, Span)> {
        let exchange = exchange(plan);
        let earlier = [Span::ZERO].into_iter().chain(self.events.iter().map(|(_, time)| *time));
        let (is_before_grant, half_work) = (self.is_before_grant, Span(plan.workload.hold.max().0 / 2));
        self.events.iter().zip(earlier).flat_map(move |(&(kind, time), earlier)| {
            let before = time.saturating_sub(exchange);
            let before = (before > earlier + exchange).then_some((End::Before(kind), before));
            let during_work = (1..=2).filter(move |_| is_before_grant).filter_map(move |halves| {
                let ends = time.saturating_sub(half_work.saturating_mul(halves));
                (ends > earlier + exchange).then_some((End::DuringWork(kind, halves), ends))
            });
            during_work.chain(before).chain([(End::After(kind), time + JUST)])
        })
    }
}

/// The longest time for the messages of one call.
pub(super) fn exchange(plan: &Plan) -> Span {
    plan.network.longest_latency().saturating_mul(6) + JUST
}

/// The kinds of all events in a run.
pub(super) fn kinds_in(run: &RunResult) -> impl Iterator<Item = EventId> {
    run.history.iter().map(|event| kind_of(&event.kind))
}

/// The messages that a client sends after a silence. Its time-outs show in no other way.
fn messages_after_silence(run: &RunResult, silence: Span) -> impl Iterator<Item = (EventId, Instant)> {
    let mut last_sent = vec![Instant::START; run.roster.processes.len()];
    run.places.iter().filter_map(move |place| {
        let FaultPlaceKind::Sent { label, source, .. } = place.what else { return None };
        let before = std::mem::replace(&mut last_sent[source.index()], place.at);
        let is_client = run.roster.processes[source.index()].role == ProcessRole::Client;
        (is_client && place.at.since(before) > silence).then(|| (EventId(digest(label)), place.at))
    })
}

/// The first few events of each kind. Each occurrence becomes a kind of its own.
fn distinct(events: impl Iterator<Item = (EventId, Instant)>) -> Vec<(EventId, Instant)> {
    let mut counts: BTreeMap<EventId, u32> = BTreeMap::new();
    let numbered = events.filter_map(|(kind, at)| {
        let count = counts.entry(kind).or_default();
        *count += 1;
        (*count <= OCCURRENCES).then(|| (EventId(digest((kind, *count))), at))
    });
    numbered.collect()
}

fn kind_of(event: &EventKind) -> EventId {
    let source = discriminant(event);
    EventId(match event {
        EventKind::Client(ClientEvent::Invoked { call, .. }) => digest((source, call)),
        EventKind::Client(ClientEvent::Returned { call, outcome, .. }) => {
            digest((source, call, discriminant(outcome)))
        }
        EventKind::Client(ClientEvent::BeliefEnded { why, .. }) => digest((source, "ended", why)),
        EventKind::Client(other) => digest((source, "client", discriminant(other))),
        EventKind::Tenure(TenureEvent::Gone { reason, .. }) => digest((source, "gone", reason)),
        EventKind::Tenure(other) => digest((source, discriminant(other))),
        EventKind::Store(other) => digest((source, discriminant(other))),
        EventKind::World(other) => digest((source, discriminant(other))),
        EventKind::Resource(fencepost_model::ResourceEvent::Decided { access, accepted, .. }) => {
            digest((source, discriminant(access), accepted))
        }
        EventKind::Trace(_) => digest(source),
    })
}

pub(super) fn digest(value: impl Hash) -> u64 {
    let mut digest = Digest::default();
    value.hash(&mut digest);
    digest.finish()
}
