//! Selects which owners and tenures (single holdings of a lock) a replay shows. Those involved in the worst
//! violation come first.

use super::fault_events::{FaultEvent, fault_events};
use super::late_requests::{LateRequest, late_requests};
use super::mark::Lane;
use super::proof::Proof;
use super::recorded_run::RecordedRun;
use crate::formatting::distinct;
use crate::sentence;
use fencepost_check::{TenurePeriod, Timeline};
use fencepost_model::{
    BeliefEnd, ClientEvent, Event, EventKind, Evidence, Finding, Instant, Judgement, LogChange, OwnerId,
    ProcessId, ProcessRole, Roster, StoreEvent, TenureId, Verdict, Violation, WorldEvent,
};
use fencepost_sweep::FaultRole;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of tenures (single holdings of a lock) that a replay shows.
const MAX_TENURES: usize = 6;
/// The maximum number of tenures (single holdings of a lock) to show if nothing was violated.
const SAMPLE_TENURES: usize = 3;
/// A wait between two tenures is shown if it is this many times the median.
const OUTAGE_FACTOR: u64 = 10;
/// The maximum number of faults and elections in a story about servers, beside those that it needs.
const MAX_TURNS: usize = 10;

/// The part of a run that is shown.
pub(super) struct Focus {
    pub tenures: Vec<TenureId>,
    /// The owners that get a lane in the diagram, in the order of their ids.
    pub owners: Vec<OwnerId>,
    /// Owners that are involved but have no lane, because there is no room.
    pub left_out: Vec<OwnerId>,
    /// Faults and messages are shown only between these two instants.
    pub window: (Instant, Instant),
    /// The start of the earliest acquire of these tenures. Faults are shown from then on, even before the window.
    asked: Instant,
    pub timeline: Timeline,
    /// The events that the worst violation rests on.
    pub proof: Proof,
    pub late: Vec<LateRequest>,
    /// The numbers of the events of faults that make no difference.
    idle: BTreeSet<u64>,
    /// Whether no owner has a part in the worst violation.
    pub is_about_servers: bool,
}

impl Focus {
    /// Selects what to show of a run, with lanes for at most `max_owners` owners.
    pub fn of(run: &RecordedRun<'_>, max_owners: usize) -> Focus {
        let timeline = Timeline::of(run.roster, run.history);
        let periods = &timeline.tenures;
        let violations =
            run.judgement.properties.iter().filter_map(|report| report.verdict.violations().first());
        let worst = run.main_violation();
        let violations: Vec<&Violation> = worst.map(|it| it.1).into_iter().chain(violations).collect();
        let is_about_servers = worst.is_some_and(|(_, it)| is_about_servers(&it.evidence));
        let needed =
            worst.filter(|_| !is_about_servers).map(|it| related_tenures(it.1, periods)).unwrap_or_default();
        let mut proof = worst.map(|worst| Proof::of(run, &timeline, worst, &needed)).unwrap_or_default();
        let mut tenures: Vec<TenureId> = Vec::new();
        let mut owners: Vec<OwnerId> = Vec::new();
        for violation in &violations {
            owners.extend(sentence::owners(&violation.evidence));
            tenures.extend(related_tenures(violation, periods));
        }

        if is_about_servers {
            (tenures, owners) = Default::default();
        } else if tenures.is_empty() {
            tenures = sample(periods);
        }
        tenures = distinct(tenures);
        tenures.truncate(MAX_TENURES.max(needed.len()));
        owners.extend(tenures.iter().filter_map(|tenure| periods.get(tenure)).map(|period| period.owner));
        let faults = worst.map(|(_, it)| fault_events(run, it.at)).unwrap_or_default();
        // A model of a store tells of the effects of the requests of all owners that are shown.
        let has_model =
            run.history.iter().any(|event| matches!(event.kind, EventKind::Store(StoreEvent::Row { .. })));
        let about_owners = worst.filter(|_| !is_about_servers);
        let mut late = about_owners.map(|(_, it)| late_requests(run, &faults, it.at)).unwrap_or_default();
        late.retain(|request| !has_model || !owners.contains(&request.owner));
        owners.extend(late.iter().map(|request| request.owner));
        owners = distinct(owners);
        let left_out = owners.split_off(owners.len().min(max_owners));
        owners.sort_unstable();
        let shown = || tenures.iter().filter_map(|tenure| periods.get(tenure));
        let violated = || violations.iter().map(|violation| violation.at);
        let from = shown().map(|period| period.first).min().or(violated().min()).unwrap_or(Instant::START);
        let to = shown().map(|period| period.last).chain(violated()).max().unwrap_or(Instant::NEVER);
        let (from, to) = worst
            .filter(|_| is_about_servers)
            .map_or((from, to), |(_, it)| (recent_past(run.history, it.at), it.at));
        let asked = first_acquire(run.history, &tenures).map_or(from, |at| at.min(from));
        let mut idle = BTreeSet::new();
        let last = violated().max();
        for FaultEvent { event, role, process } in faults {
            // The lane of an owner would make no sense without its pauses and its death.
            let has_lane = owners.iter().any(|owner| Some(run.roster.process_of(*owner)) == process);
            match role {
                FaultRole::Cause if Some(event.at) <= last => proof.add_cause(event),
                FaultRole::Idle if !has_lane => _ = idle.insert(event.n),
                _ => {}
            }
        }
        Focus {
            tenures,
            owners,
            left_out,
            window: (from, to),
            asked,
            timeline,
            proof,
            late,
            idle,
            is_about_servers,
        }
    }

    /// The late request that arrives with the event at this position; `None` for all other events.
    pub fn late_request(&self, index: usize) -> Option<&LateRequest> {
        self.late.iter().find(|request| request.index == index)
    }

    pub fn owner_of(&self, tenure: TenureId) -> Option<OwnerId> {
        self.timeline.tenures.get(&tenure).map(|period| period.owner)
    }

    /// Whether the replay may show this event. It hides events of tenures that were not selected.
    pub fn follows(&self, event: &Event) -> bool {
        self.proof.contains(event) || event.kind.tenure().is_none_or(|tenure| self.tenures.contains(&tenure))
    }

    /// Whether a fault or a message belongs to the story by its time.
    pub fn is_in_window(&self, event: &Event) -> bool {
        let from = if matches!(event.kind, EventKind::World(_)) { self.asked } else { self.window.0 };
        (from..=self.window.1).contains(&event.at) && !self.idle.contains(&event.n)
    }

    /// Whether the event is an election during the story.
    pub fn is_election_to_show(&self, event: &Event) -> bool {
        is_election(event) && (self.is_in_window(event) || self.proof.spans(event))
    }

    /// The position of an owner among the lanes; `None` if it has no lane.
    pub fn position(&self, owner: OwnerId) -> Option<usize> {
        self.owners.iter().position(|known| *known == owner)
    }

    pub fn lane(&self, owner: OwnerId) -> Option<Lane> {
        self.position(owner).map(Lane::Owner)
    }

    /// The lanes of a process. A client's process has one for each of its owners that are shown.
    pub fn lanes_of(&self, process: ProcessId, roster: &Roster) -> Vec<Lane> {
        match roster.processes[process.index()].role {
            ProcessRole::Server => vec![Lane::Service],
            ProcessRole::Resource => vec![Lane::Resource],
            ProcessRole::Client | ProcessRole::Probe => {
                let theirs = self.owners.iter().filter(|owner| roster.process_of(**owner) == process);
                theirs.filter_map(|owner| self.lane(*owner)).collect()
            }
        }
    }

    /// The names of the owners that have no part in what is shown.
    pub fn bystanders<'a>(&self, roster: &'a Roster) -> Vec<&'a str> {
        let all = (0..roster.owners.len() as u32).map(OwnerId);
        let others = all.filter(|owner| !self.owners.contains(owner) && !self.left_out.contains(owner));
        others.map(|owner| roster.owner_label(owner)).collect()
    }
}

const fn is_about_servers(evidence: &Evidence) -> bool {
    matches!(
        evidence,
        Evidence::Disagreement { .. }
            | Evidence::Protocol { .. }
            | Evidence::Invariant { .. }
            | Evidence::Misbehaviour { finding: Finding::ServerPanicked(_), .. }
    )
}

const fn is_election(event: &Event) -> bool {
    matches!(event.kind, EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. }))
}

/// The time of the last few faults and elections up to `until`.
fn recent_past(history: &[Event], until: Instant) -> Instant {
    let is_turn = |event: &&Event| {
        is_election(event) || matches!(event.kind, EventKind::World(WorldEvent::Fired { .. }))
    };
    history
        .iter()
        .rev()
        .filter(|event| event.at <= until)
        .filter(is_turn)
        .take(MAX_TURNS)
        .last()
        .map_or(until, |event| event.at)
}

/// The instant at which the acquire was called that first got one of these tenures.
fn first_acquire(history: &[Event], tenures: &[TenureId]) -> Option<Instant> {
    let acquire = history.iter().find_map(|event| match event.kind {
        EventKind::Client(ClientEvent::BeliefStarted { tenure, tag, .. }) if tenures.contains(&tenure) => {
            Some(tag)
        }
        _ => None,
    })?;
    let is_call = |event: &&Event| matches!(event.kind, EventKind::Client(ClientEvent::Invoked { tag, .. }) if tag == acquire);
    history.iter().find(is_call).map(|event| event.at)
}

/// The verdicts without the violations that need other tenures than the worst one does.
pub(super) fn about_the_worst(run: &RecordedRun<'_>) -> Judgement {
    let mut judgement = run.judgement.clone();
    let Some((_, worst)) = run.main_violation() else { return judgement };
    let periods = Timeline::of(run.roster, run.history).tenures;
    let shown = related_tenures(worst, &periods);
    judgement.properties.retain_mut(|report| {
        let Verdict::Violated(violations) = &mut report.verdict else { return true };
        violations.retain(|it| related_tenures(it, &periods).iter().all(|tenure| shown.contains(tenure)));
        !violations.is_empty()
    });
    judgement
}

/// The tenures to show for a violation. If its evidence names none, these are the latest earlier tenures of
/// the owners or the lock involved.
fn related_tenures(violation: &Violation, periods: &BTreeMap<TenureId, TenurePeriod>) -> Vec<TenureId> {
    let before = |fits: &dyn Fn(&TenurePeriod) -> bool, count: usize| {
        let earlier = periods.iter().rev().filter(|(_, period)| period.first <= violation.at && fits(period));
        earlier.take(count).map(|(tenure, _)| *tenure).collect()
    };
    match &violation.evidence {
        Evidence::Overlap { first, second, .. } => vec![*first, *second],
        Evidence::Inversion { older, newer, .. } => vec![*older, *newer],
        Evidence::OverCapacity { tenures, .. } => tenures.clone(),
        Evidence::ChangedRead { tenures, .. } => tenures.to_vec(),
        Evidence::HalfDone { tenure, .. } => vec![*tenure],
        Evidence::MissedJob { due, .. } => before(&|period| period.first <= *due, 1),
        Evidence::Token { before, tenure, .. } => vec![*before, *tenure],
        Evidence::LostUpdate { first_tenure, second_tenure, .. } => vec![*first_tenure, *second_tenure],
        Evidence::DeadHolder { tenure, .. }
        | Evidence::Lease { tenure, .. }
        | Evidence::Orphan { tenure, .. }
        | Evidence::Overtaken { tenure, .. }
        | Evidence::Unbalanced { tenure, .. } => vec![*tenure],
        Evidence::Foreign { tenure, by, .. } => {
            [vec![*tenure], before(&|period| period.owner == by.owner, 1)].concat()
        }
        Evidence::FalseReply { tag, .. } => before(&|period| period.owner == tag.owner, 1),
        Evidence::Cycle { owners, .. } => before(&|period| owners.contains(&period.owner), owners.len()),
        Evidence::NoHandOver { lock, .. }
        | Evidence::Blocked { lock, .. }
        | Evidence::Caller { lock, .. }
        | Evidence::Outage { lock, .. } => before(&|period| period.lock == *lock, 2),
        Evidence::Misbehaviour { owner: Some(owner), .. } => before(&|period| period.owner == *owner, 1),
        Evidence::Misbehaviour { owner: None, .. }
        | Evidence::Disagreement { .. }
        | Evidence::Protocol { .. }
        | Evidence::Invariant { .. } => before(&|_| true, 1),
    }
}

/// Selects a few consecutive tenures to show for a run without violations. They start at the first tenure
/// that did not end in a release, or else at the start of the run.
fn sample(periods: &BTreeMap<TenureId, TenurePeriod>) -> Vec<TenureId> {
    let unusual =
        periods.values().position(|period| period.belief_end.is_some_and(|end| end != BeliefEnd::Released));
    match unusual {
        None => {
            around_outage(periods).unwrap_or_else(|| periods.keys().take(SAMPLE_TENURES).copied().collect())
        }
        Some(first) => periods.keys().skip(first).take(SAMPLE_TENURES).copied().collect(),
    }
}

/// The tenures before and after a wait that is far longer than the usual one; `None` if there is no such wait.
fn around_outage(periods: &BTreeMap<TenureId, TenurePeriod>) -> Option<Vec<TenureId>> {
    let held = Vec::from_iter(periods.iter().filter(|(_, period)| period.belief_end.is_some()));
    let mut waits =
        Vec::from_iter(held.windows(2).map(|pair| (pair[1].1.first.since(pair[0].1.first), pair)));
    waits.sort_by_key(|(wait, _)| *wait);
    let ((usual, _), (longest, pair)) = (waits.get(waits.len() / 2)?, waits.last()?);
    (*longest > usual.saturating_mul(OUTAGE_FACTOR))
        .then(|| pair.iter().map(|(tenure, _)| **tenure).collect())
}
