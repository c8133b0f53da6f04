//! Selects which owners and tenures (single holdings of a lock) a replay shows. Those involved in violations
//! come first.

use super::recorded_run::RecordedRun;
use crate::sentence;
use fencepost_model::{
    BeliefEnd, ClientEvent, Event, EventKind, Evidence, Instant, LockId, OpTag, OwnerId, ResourceEvent,
    TenureEvent, TenureId, Violation,
};
use std::collections::BTreeMap;

/// The maximum number of tenures (single holdings of a lock) that a replay shows.
const FOLLOWED: usize = 6;
/// The maximum number of tenures (single holdings of a lock) to show if nothing was violated.
const SAMPLED: usize = 3;

/// The part of a run that is shown.
pub(super) struct Focus {
    pub tenures: Vec<TenureId>,
    /// The owners that get a lane in the diagram, in the order of their ids.
    pub owners: Vec<OwnerId>,
    /// Owners that are involved but have no lane, because there is no room.
    pub left_out: Vec<OwnerId>,
    /// Faults and messages are shown only between these two instants.
    pub window: (Instant, Instant),
    /// The tenure that each acquire led to.
    pub attempts: BTreeMap<OpTag, TenureId>,
}

struct Life {
    owner: OwnerId,
    lock: LockId,
    first: Instant,
    last: Instant,
    ended_badly: bool,
}

impl Focus {
    /// Selects what to show of a run, with lanes for at most `room` owners.
    pub fn of(run: &RecordedRun<'_>, room: usize) -> Focus {
        let lives = lives(run.history);
        let firsts = run.judgement.properties.iter().filter_map(|report| report.verdict.violations().first());
        let firsts: Vec<&Violation> = firsts.collect();
        let mut tenures: Vec<TenureId> = Vec::new();
        let mut owners: Vec<OwnerId> = Vec::new();
        for violation in &firsts {
            owners.extend(sentence::owners(&violation.evidence));
            tenures.extend(followed(violation, &lives));
        }
        if tenures.is_empty() {
            tenures = sample(&lives);
        }
        dedup(&mut tenures);
        tenures.truncate(FOLLOWED);
        owners.extend(tenures.iter().filter_map(|tenure| lives.get(tenure)).map(|life| life.owner));
        dedup(&mut owners);
        let left_out = owners.split_off(owners.len().min(room));
        owners.sort_unstable();
        let followed = || tenures.iter().filter_map(|tenure| lives.get(tenure));
        let violated = || firsts.iter().map(|violation| violation.at);
        let from = followed().map(|life| life.first).min().or(violated().min()).unwrap_or(Instant::START);
        let to = followed().map(|life| life.last).chain(violated()).max().unwrap_or(Instant::NEVER);
        Focus { tenures, owners, left_out, window: (from, to), attempts: attempts(run.history) }
    }
}

impl Focus {
    pub fn owner_of(&self, tenure: TenureId) -> Option<OwnerId> {
        self.attempts.iter().find(|(_, known)| **known == tenure).map(|(tag, _)| tag.owner)
    }
}

/// The tenures that a violation refers to, or else the latest related ones before it.
fn followed(violation: &Violation, lives: &BTreeMap<TenureId, Life>) -> Vec<TenureId> {
    let before = |fits: &dyn Fn(&Life) -> bool, count: usize| {
        let earlier = lives.iter().rev().filter(|(_, life)| life.first <= violation.at && fits(life));
        earlier.take(count).map(|(tenure, _)| *tenure).collect()
    };
    let foreign = match &violation.evidence {
        Evidence::Foreign { by, .. } => Some(by.owner),
        _ => None,
    };
    match &violation.evidence {
        Evidence::Overlap { first, second, .. } => vec![*first, *second],
        Evidence::Inversion { older, newer, .. } => vec![*older, *newer],
        Evidence::OverCapacity { tenures, .. } => tenures.clone(),
        Evidence::ChangedRead { tenures, .. } => tenures.to_vec(),
        Evidence::HalfDone { tenure, .. } => vec![*tenure],
        Evidence::MissedJob { due, .. } => before(&|life| life.first <= *due, 1),
        Evidence::Token { before, tenure, .. } => vec![*before, *tenure],
        Evidence::LostUpdate { first_tenure, second_tenure, .. } => vec![*first_tenure, *second_tenure],
        Evidence::DeadHolder { tenure, .. }
        | Evidence::Lease { tenure, .. }
        | Evidence::Orphan { tenure, .. }
        | Evidence::Overtaken { tenure, .. }
        | Evidence::Unbalanced { tenure, .. } => vec![*tenure],
        Evidence::Foreign { tenure, .. } => {
            [vec![*tenure], before(&|life| Some(life.owner) == foreign, 1)].concat()
        }
        Evidence::FalseReply { tag, .. } => before(&|life| life.owner == tag.owner, 1),
        Evidence::Circle { owners, .. } => before(&|life| owners.contains(&life.owner), owners.len()),
        Evidence::NoHandOver { lock, .. } | Evidence::Blocked { lock, .. } => {
            before(&|life| life.lock == *lock, 2)
        }
        Evidence::Misbehaviour { owner: Some(owner), .. } => before(&|life| life.owner == *owner, 1),
        Evidence::Misbehaviour { owner: None, .. } | Evidence::Disagreement { .. } => before(&|_| true, 1),
    }
}

/// Selects tenures of a run without violations: the first one that ended other than by a release,
/// and those after it. If there is none, the first tenures.
fn sample(lives: &BTreeMap<TenureId, Life>) -> Vec<TenureId> {
    let unusual: Vec<TenureId> =
        lives.iter().filter(|(_, life)| life.ended_badly).map(|(tenure, _)| *tenure).collect();
    let Some(first) = unusual.first() else {
        return lives.keys().take(SAMPLED).copied().collect();
    };
    lives.range(first..).take(SAMPLED).map(|(tenure, _)| *tenure).collect()
}

fn dedup<T: PartialEq + Copy>(all: &mut Vec<T>) {
    let mut kept: Vec<T> = Vec::new();
    all.retain(|one| {
        let is_new = !kept.contains(one);
        if is_new {
            kept.push(*one);
        }
        is_new
    });
}

pub(super) fn tenure_of(kind: &EventKind) -> Option<TenureId> {
    match kind {
        EventKind::Tenure(
            TenureEvent::Granted { tenure, .. }
            | TenureEvent::Extended { tenure, .. }
            | TenureEvent::Gone { tenure, .. }
            | TenureEvent::PromiseEnded { tenure, .. },
        )
        | EventKind::Client(
            ClientEvent::BeliefStarted { tenure, .. }
            | ClientEvent::BeliefExtended { tenure, .. }
            | ClientEvent::DeadlineReached { tenure }
            | ClientEvent::BeliefEnded { tenure, .. },
        )
        | EventKind::Resource(ResourceEvent::Decided { tenure, .. }) => Some(*tenure),
        _ => None,
    }
}

fn lives(history: &[Event]) -> BTreeMap<TenureId, Life> {
    let mut lives: BTreeMap<TenureId, Life> = BTreeMap::new();
    for event in history {
        if let EventKind::Tenure(TenureEvent::Granted { tenure, tag, lock, .. })
        | EventKind::Client(ClientEvent::BeliefStarted { tenure, tag, lock, .. }) = &event.kind
        {
            let new =
                Life { owner: tag.owner, lock: *lock, first: event.at, last: event.at, ended_badly: false };
            lives.entry(*tenure).or_insert(new);
        }
        if let Some(life) = tenure_of(&event.kind).and_then(|tenure| lives.get_mut(&tenure)) {
            life.last = event.at;
            let by_release = BeliefEnd::Released;
            life.ended_badly |= matches!(&event.kind, EventKind::Client(ClientEvent::BeliefEnded { why, .. }) if *why != by_release);
        }
    }
    lives
}

fn attempts(history: &[Event]) -> BTreeMap<OpTag, TenureId> {
    let of = |event: &Event| match &event.kind {
        EventKind::Tenure(TenureEvent::Granted { tenure, tag, .. })
        | EventKind::Client(ClientEvent::BeliefStarted { tenure, tag, .. }) => {
            Some((tag.of_attempt(), *tenure))
        }
        _ => None,
    };
    history.iter().filter_map(of).collect()
}
