//! Describes in prose what happened to the relevant lock holders of a run.

use super::event_words::{end_word, with_token};
use super::fault_text;
use super::focus::Focus;
use super::mark::LONG_DELAY;
use super::proof::keep_proof_and_earliest;
use super::recorded_run::{RecordedRun, violations_by_event};
use crate::formatting::thousands;
use fencepost_model::{
    Access, BeliefEnd, Call, ClientEvent, EndReason, Event, EventKind, Fault, LogChange, Mode, Outcome,
    OwnerId, ProcessId, ProcessRole, ResourceEvent, Site, StoreEvent, TenureEvent, TenureId, WorldEvent,
};
use std::collections::BTreeSet;

/// The maximum number of sentences in the description of a run. The diagram shows the rest.
const MAX_SENTENCES: usize = 16;

/// The maximum number of owners to describe. Unlike the diagram, the text is not limited by width.
const MAX_OWNERS: usize = 8;

pub(super) fn sentences(run: &RecordedRun<'_>) -> Vec<String> {
    let focus = Focus::of(run, MAX_OWNERS);
    let flagged = violations_by_event(run).into_keys().collect();
    let mut narrator =
        Narrator { run: *run, focus: &focus, flagged, ended_leases: BTreeSet::new(), wrote: BTreeSet::new() };
    let events = run.history.iter().enumerate();
    let is_proof = |index, event| focus.proof.contains(event) || focus.late_request(index).is_some();
    let clause = |(index, event)| Some((narrator.clause(index, event)?, is_proof(index, event)));
    let mut clauses = events.filter_map(clause).peekable();
    let mut sentences = Vec::new();
    // Join at most two consecutive clauses about the same subject.
    while let Some(((subject, predicate), is_proof)) = clauses.next() {
        sentences.push(match clauses.next_if(|((next, _), _)| *next == subject) {
            Some(((_, next), too)) => (format!("{subject} {predicate}, then {next}."), is_proof || too),
            None => (format!("{subject} {predicate}."), is_proof),
        });
    }
    let (sentences, more) = keep_proof_and_earliest(sentences, MAX_SENTENCES, |(_, is_proof)| *is_proof);
    let mut sentences: Vec<String> = sentences.into_iter().map(|(sentence, _)| sentence).collect();
    if more > 0 {
        sentences.push(format!("{} more events are left out.", thousands(more as u64)));
    }
    let is_bystander = |name: &str| {
        let is_client =
            |process: &ProcessId| run.roster.processes[process.index()].role == ProcessRole::Client;
        let client = run.process_named(name).filter(is_client);
        client.is_some_and(|client| focus.owners.iter().all(|owner| run.roster.process_of(*owner) != client))
    };
    sentences.extend(run.plan.into_iter().flat_map(|plan| super::conditions::sentences(plan, is_bystander)));
    sentences.extend(super::total_loss::total_loss(run));
    sentences.extend(super::server_account::sentences(run));
    sentences
}

/// The subject and the predicate of a sentence: one thing that a participant did, or that happened to it.
type Clause = (String, String);

struct Narrator<'a> {
    run: RecordedRun<'a>,
    focus: &'a Focus,
    /// The sequence numbers of the events that violate a property.
    flagged: BTreeSet<u64>,
    /// The tenures whose lease has ended so far. The text mentions the end of each lease only once.
    ended_leases: BTreeSet<TenureId>,
    /// The tenures whose first accepted write is already in the text. Their later routine writes are left
    /// out.
    wrote: BTreeSet<(TenureId, Site)>,
}

impl Narrator<'_> {
    fn clause(&mut self, index: usize, event: &Event) -> Option<Clause> {
        if !self.focus.follows(event) {
            return None;
        }
        if let Some(late) = self.focus.late_request(index) {
            let request = format!(
                "A request of {}'s {}, sent at {},",
                self.run.roster.owner_label(late.owner),
                late.label,
                late.sent.in_seconds()
            );
            let server = self.run.roster.process(late.server);
            return Some((request, format!("reached {server} only at {}", event.at.in_seconds())));
        }
        let in_window = self.focus.is_in_window(event);
        match &event.kind {
            EventKind::Tenure(tenure) => self.tenure(tenure, index),
            EventKind::Client(client) => self.client(client, index),
            EventKind::Resource(decided) => self.resource(decided, event),
            EventKind::World(world) if in_window || self.focus.proof.contains(event) => {
                self.world(world, index)
            }
            EventKind::Store(StoreEvent::Log { node, change: LogChange::Elected { term } })
                if self.focus.is_election_to_show(event) =>
            {
                Some((
                    self.run.roster.process(*node).to_owned(),
                    format!("was elected for term {term} at {}", event.at.in_seconds()),
                ))
            }
            EventKind::Store(StoreEvent::Promoted { node }) if in_window || self.focus.proof.spans(event) => {
                Some((
                    self.run.roster.process(*node).to_owned(),
                    format!("became primary at {}", event.at.in_seconds()),
                ))
            }
            _ => None,
        }
    }

    /// Whether this promise has lasted no time. A vote that comes after the majority adds nothing to the lease.
    fn ends_late_vote(&self, end: &TenureEvent, index: usize) -> bool {
        let now = self.run.history[index].at;
        let mut just_before = self.run.history[..index].iter().rev().take_while(|event| event.at == now);
        just_before.any(|event| match &event.kind {
            EventKind::Tenure(vote @ TenureEvent::Granted { .. }) => vote.promise() == end.promise(),
            _ => false,
        })
    }

    /// Whether a lock that collects votes still has enough of them for this tenure, just after the event.
    fn keeps_majority(&self, tenure: TenureId, index: usize) -> bool {
        let promises = self.focus.timeline.promises_of(tenure);
        let running = promises.filter(|it| it.from <= index && it.ended.is_none_or(|end| end > index));
        let quorum = self.run.judgement.quorum;
        quorum > 1 && BTreeSet::from_iter(running.map(|it| it.node)).len() >= quorum
    }

    fn tenure(&mut self, event: &TenureEvent, index: usize) -> Option<Clause> {
        let when = self.run.history[index].at.in_seconds();
        match event {
            TenureEvent::PromiseEnded { .. } if self.ends_late_vote(event, index) => None,
            TenureEvent::PromiseEnded { tenure, .. } if self.keeps_majority(*tenure, index) => None,
            TenureEvent::PromiseEnded { tenure, .. } => {
                let is_first = self.ended_leases.insert(*tenure);
                let owner = self.believer(*tenure, index)?;
                is_first.then(|| {
                    let predicate = format!("ended at {when}, but it still thought that it held the lock");
                    (format!("The lease of {}", self.owner(owner)), predicate)
                })
            }
            // Skip the server's side of a release, because the owner's side is already described.
            TenureEvent::Gone { reason: EndReason::Released | EndReason::ReleasedElsewhere, .. } => None,
            // The node that granted first tells of the end of the lease.
            TenureEvent::Gone { reason: EndReason::ExpiredElsewhere, .. } => None,
            TenureEvent::Gone { tenure, reason: EndReason::Expired, node }
                if self.ended_leases.contains(tenure)
                    || self
                        .focus
                        .timeline
                        .promises_of(*tenure)
                        .any(|it| it.node == *node && it.ended.is_some_and(|end| end < index)) =>
            {
                None
            }
            TenureEvent::Gone { tenure, node, reason } => {
                let what = match reason {
                    EndReason::Expired => "expired too early".to_owned(),
                    _ => format!("was {}", end_word(*reason)),
                };
                let server =
                    self.run.has_several_servers().then(|| format!(" on {}", self.run.roster.process(*node)));
                let at_node = server.unwrap_or_default();
                Some((
                    format!("The lock of {}", self.owner(self.focus.owner_of(*tenure)?)),
                    format!("{what}{at_node} at {when}"),
                ))
            }
            _ => None,
        }
    }

    /// The tenure's owner, if it thinks that it holds the lock at this event. `None` for tenures that the text
    /// leaves out.
    fn believer(&self, tenure: TenureId, index: usize) -> Option<OwnerId> {
        let belief = self.focus.timeline.believed_at(index).find(|belief| belief.tenure == tenure)?;
        self.focus.tenures.contains(&tenure).then_some(belief.owner)
    }

    /// The result of the release that the owner began with this event; `None` if the call never returned.
    fn release_outcome(&self, owner: OwnerId, index: usize) -> Option<Outcome> {
        let (before, after) = self.run.history.split_at(index);
        let release = before.iter().rev().find_map(|event| match event.kind {
            EventKind::Client(ClientEvent::Invoked { tag, call: Call::Release, .. }) => {
                (tag.owner == owner).then_some(tag)
            }
            _ => None,
        })?;
        after.iter().find_map(|event| match event.kind {
            EventKind::Client(ClientEvent::Returned { tag, outcome, .. }) if tag == release => Some(outcome),
            _ => None,
        })
    }

    fn client(&self, event: &ClientEvent, index: usize) -> Option<Clause> {
        let at = self.run.history[index].at;
        let when = at.in_seconds();
        match event {
            ClientEvent::BeliefStarted { tenure, tag, lock, token, mode, .. } => {
                let granted = self.focus.timeline.tenures[tenure].first;
                let late = (at.since(granted) > LONG_DELAY)
                    .then(|| format!(", granted at {}", granted.in_seconds()));
                let (lock, late) = (self.run.roster.lock(*lock), late.unwrap_or_default());
                let details = format!("{}{late}", with_token(*token));
                let details = details.strip_prefix(", ").map(|it| format!(" ({it})")).unwrap_or_default();
                let what = match mode {
                    Mode::Exclusive => "the lock",
                    Mode::Shared => "the read lock",
                    Mode::Permit => "a permit of",
                };
                let predicate = format!("got {what} `{lock}` at {when}{details}");
                Some((self.owner(tag.owner), predicate))
            }
            ClientEvent::BeliefEnded { tenure, why } => {
                let owner = self.focus.owner_of(*tenure)?;
                let what = match why {
                    BeliefEnd::Released => match self.release_outcome(owner, index) {
                        Some(Outcome::Refused { .. }) => "failed to release the lock",
                        Some(Outcome::Unknown) => "tried to release the lock",
                        _ => "released the lock",
                    },
                    BeliefEnd::Lost => "was told that it had lost the lock",
                    BeliefEnd::DeadlinePassed => "noticed that its deadline had passed",
                    BeliefEnd::TaskEnded => "stopped without releasing the lock",
                    // Skip the owner's death, which is described by the event that killed it.
                    BeliefEnd::Died => return None,
                };
                Some((self.owner(owner), format!("{what} at {when}")))
            }
            _ => None,
        }
    }

    /// Describes an operation at the resource if it is worth mentioning: a commit, a tenure's first write, a
    /// refused write, a violation, or a part of its proof.
    fn resource(&mut self, event: &ResourceEvent, at: &Event) -> Option<Clause> {
        let ResourceEvent::Decided { tag, tenure, access, accepted, sent, .. } = event;
        if let Access::Commit { version, .. } = access {
            let when = at.at.in_seconds();
            let predicate = format!("committed version {version} at {when}");
            return Some((self.owner(tag.owner), predicate));
        }
        let is_write = access.is_write();
        let wrote = (*tenure, access.site());
        let is_mentioned =
            self.flagged.contains(&at.n) || is_write && (!accepted || self.wrote.insert(wrote));
        (is_mentioned || self.focus.proof.contains(at)).then_some(())?;
        let what = match (access, accepted) {
            (Access::Read { version }, _) => &format!("read version {version}"),
            (Access::Charge { .. }, true) => "had a job done by the provider",
            (Access::Charge { .. }, false) => "was refused a job by the provider",
            (_, true) => "wrote",
            (_, false) => "tried to write and was refused",
        };
        let sent = (at.at.since(*sent) > LONG_DELAY).then(|| format!(", sent at {}", sent.in_seconds()));
        let (sent, when) = (sent.unwrap_or_default(), at.at.in_seconds());
        let late =
            if *accepted && self.ended_leases.contains(tenure) { ", after its lease had ended" } else { "" };
        Some((self.owner(tag.owner), format!("{what} at {when}{sent}{late}")))
    }

    fn world(&self, event: &WorldEvent, index: usize) -> Option<Clause> {
        let when = self.run.history[index].at.in_seconds();
        let machine_of = |process: &ProcessId| self.run.roster.machine_of(*process);
        match event {
            // Skip a pause caused by suspending the machine, because the suspension is described instead.
            WorldEvent::Paused { process }
                if !self.run.coincides(index, WorldEvent::Suspended { machine: machine_of(process) }) =>
            {
                self.stop(*process, "was paused", index)
            }
            WorldEvent::Suspended { machine } => {
                self.stop(self.run.process_on(*machine)?, "was suspended", index)
            }
            WorldEvent::Killed { process }
                if !self.run.coincides(index, WorldEvent::PowerLost { machine: machine_of(process) }) =>
            {
                Some((self.shown(*process, index)?, format!("was killed at {when}")))
            }
            WorldEvent::PowerLost { machine } => {
                Some((self.shown(self.run.process_on(*machine)?, index)?, format!("lost power at {when}")))
            }
            WorldEvent::Started { process, incarnation } if *incarnation > 0 => {
                Some((self.shown(*process, index)?, format!("started again at {when}")))
            }
            WorldEvent::Stepped { machine, by } => {
                let who = self.shown(self.run.process_on(*machine)?, index)?;
                Some((who, format!("had its clock changed by {} at {when}", fault_text::signed(*by))))
            }
            WorldEvent::Fired { fault, struck, .. } => {
                let fault = &self.run.faults[fault.index()].what;
                // The text has no clause for the changes of rate by which a drift acts.
                let is_told = fault_text::has_line(fault) || matches!(fault, Fault::Drift { .. });
                is_told.then(|| (format!("At {when},"), fault_text::sentence(fault, struck, self.run.roster)))
            }
            _ => None,
        }
    }

    /// Describes a pause or suspension, and how far it exceeds the deadline or lease of an owner in this
    /// process.
    fn stop(&self, process: ProcessId, verb: &str, index: usize) -> Option<Clause> {
        let (who, from) = (self.shown(process, index)?, self.run.history[index].at);
        let machine = self.run.roster.machine_of(process);
        let ends = [WorldEvent::Resumed { process }, WorldEvent::Woken { machine }];
        let Some(end) = self.run.next_time_of(index, &ends) else {
            return Some((who, format!("{verb} at {} and never resumed", from.in_seconds())));
        };
        let theirs = |tenure: &TenureId| {
            self.believer(*tenure, index).is_some_and(|it| self.run.roster.process_of(it) == process)
        };
        let during = self.run.history.iter().enumerate().skip(index).take_while(|(_, event)| event.at <= end);
        let passed = during.filter_map(|(index, event)| match &event.kind {
            EventKind::Client(ClientEvent::DeadlineReached { tenure }) if theirs(tenure) => {
                Some((event.at, "deadline"))
            }
            EventKind::Tenure(TenureEvent::PromiseEnded { tenure, .. })
                if theirs(tenure) && !self.keeps_majority(*tenure, index) =>
            {
                Some((event.at, "lease"))
            }
            _ => None,
        });
        let past = passed
            .min_by_key(|(at, _)| *at)
            .map(|(at, what)| format!(", {} past its {what}", end.since(at).in_seconds()));
        let took = end.since(from).in_seconds();
        Some((who, format!("{verb} at {} for {took}{}", from.in_seconds(), past.unwrap_or_default())))
    }

    /// The name that the text uses for a process: a server's own name, or for a client the name of its owner.
    /// `None` if the text does not cover this process.
    fn shown(&self, process: ProcessId, index: usize) -> Option<String> {
        if self.run.roster.processes[process.index()].role == ProcessRole::Server {
            return Some(self.run.roster.process(process).to_owned());
        }
        let owner = self.focus.owners.iter().find(|owner| self.run.roster.process_of(**owner) == process);
        let is_cause = self.focus.proof.contains(&self.run.history[index]);
        owner
            .map(|owner| self.owner(*owner))
            .or_else(|| is_cause.then(|| self.run.roster.process(process).to_owned()))
    }

    fn owner(&self, owner: OwnerId) -> String {
        self.run.roster.owner_label(owner).to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    #[test]
    fn the_classic_in_sentences() {
        assert_eq!(
            sentences(&testing::TestRun::default().recorded()),
            [
                "c1 got the lock `orders` at 7.413s (token 1), then was paused at 7.415s for 3.000s, 1.003s past its lease.",
                "The lease of c1 ended at 9.412s, but it still thought that it held the lock.",
                "c2 got the lock `orders` at 9.431s (token 2), then wrote at 9.441s.",
                "c2 released the lock at 9.900s.",
                "c1 wrote at 10.416s, after its lease had ended, then released the lock at 10.502s.",
            ]
        );
    }
}
