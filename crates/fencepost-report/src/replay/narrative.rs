//! Describes in prose what happened to the relevant lock holders of a run.

use super::event_words::{end_word, with_token};
use super::fault_text;
use super::focus::Focus;
use super::mark::LONG_FLIGHT;
use super::recorded_run::{RecordedRun, flags};
use crate::formatting::thousands;
use fencepost_model::{
    Access, BeliefEnd, ClientEvent, EndReason, Event, EventKind, Instant, Mode, OwnerId, ProcessId,
    ProcessRole, ResourceEvent, ShownAs, Site, Span, StoreEvent, TenureEvent, TenureId, WorldEvent,
};
use std::collections::BTreeSet;

/// The maximum number of sentences in the description of a run. The diagram shows the rest.
const SENTENCES: usize = 16;
const FAULT: &str = "A fault";
/// The maximum number of owners to describe. Unlike the diagram, the text is not limited by width.
const OWNERS: usize = 8;

pub(super) fn account(run: &RecordedRun<'_>) -> Vec<String> {
    let focus = Focus::of(run, OWNERS);
    let flagged = flags(run).into_keys().collect();
    let mut narrator =
        Narrator { run: *run, focus: &focus, flagged, promise_over: BTreeSet::new(), wrote: BTreeSet::new() };
    let events = run.history.iter().enumerate();
    let mut clauses = events.filter_map(|(index, event)| narrator.clause(index, event)).peekable();
    let mut sentences = Vec::new();
    // Join at most two consecutive clauses about the same subject.
    while let Some(Clause { subject, predicate }) = clauses.next() {
        sentences.push(match clauses.next_if(|next| next.subject == subject && subject != FAULT) {
            Some(next) => format!("{subject} {predicate}, then {}.", next.predicate),
            None => format!("{subject} {predicate}."),
        });
    }
    let more = sentences.len().saturating_sub(SENTENCES);
    sentences.truncate(SENTENCES);
    if more > 0 {
        sentences.push(format!("{} more events follow.", thousands(more as u64)));
    }
    sentences.extend(super::total_loss::total_loss(run));
    sentences
}

/// One thing that a participant did, or that happened to it.
struct Clause {
    subject: String,
    predicate: String,
}

struct Narrator<'a> {
    run: RecordedRun<'a>,
    focus: &'a Focus,
    /// The sequence numbers of the events that violate a property.
    flagged: BTreeSet<u64>,
    /// Tenures whose lease has been seen to end, so that this is mentioned only once.
    promise_over: BTreeSet<TenureId>,
    /// Tenures whose first write has been mentioned.
    wrote: BTreeSet<(TenureId, Site)>,
}

impl Narrator<'_> {
    fn clause(&mut self, index: usize, event: &Event) -> Option<Clause> {
        if !self.focus.follows(event) {
            return None;
        }
        let in_window = self.focus.is_in_window(event);
        match &event.kind {
            EventKind::Tenure(tenure) => self.tenure(tenure, index),
            EventKind::Client(client) => self.client(client, event.at),
            EventKind::Resource(decided) => self.resource(decided, event),
            EventKind::World(world) if in_window => self.world(world, index),
            EventKind::Store(StoreEvent::Promoted { node }) if in_window => {
                Some(clause(self.process(*node), format!("became primary at {}", event.at.in_seconds())))
            }
            _ => None,
        }
    }

    fn tenure(&mut self, event: &TenureEvent, index: usize) -> Option<Clause> {
        let when = self.run.history[index].at.in_seconds();
        match event {
            TenureEvent::PromiseEnded { tenure, .. } => {
                let is_first = self.promise_over.insert(*tenure);
                let owner = self.believer(*tenure, index)?;
                is_first.then(|| {
                    let predicate = format!(
                        "ended at {when}, but {} still thought that it held the lock",
                        self.owner(owner)
                    );
                    clause(format!("The lease of #{}", tenure.0), predicate)
                })
            }
            // Skip the server's side of a release, because the owner's side is already described.
            TenureEvent::Gone { reason: EndReason::Released | EndReason::ReleasedElsewhere, .. } => None,
            TenureEvent::Gone { tenure, reason: EndReason::Expired, .. }
                if self.promise_over.contains(tenure) =>
            {
                None
            }
            TenureEvent::Gone { tenure, node, reason } => {
                let what = match reason {
                    EndReason::Expired => "expired too early".to_owned(),
                    _ => format!("was {}", end_word(*reason)),
                };
                let at_node = self.at_node(*node);
                Some(clause(format!("Tenure #{}", tenure.0), format!("{what}{at_node} at {when}")))
            }
            _ => None,
        }
    }

    /// The owner of a tenure that is described, if it thinks that it holds the lock at this event.
    fn believer(&self, tenure: TenureId, index: usize) -> Option<OwnerId> {
        let belief = self.focus.timeline.believed_at(index).find(|belief| belief.tenure == tenure)?;
        self.focus.tenures.contains(&tenure).then_some(belief.owner)
    }

    fn client(&self, event: &ClientEvent, at: Instant) -> Option<Clause> {
        let when = at.in_seconds();
        match event {
            ClientEvent::BeliefStarted { tenure, tag, lock, token, mode, .. } => {
                let granted = self.focus.timeline.tenures[tenure].first;
                let late = (at.since(granted) > LONG_FLIGHT)
                    .then(|| format!(", granted at {}", granted.in_seconds()));
                let (lock, late) = (self.run.cast.lock(*lock), late.unwrap_or_default());
                let token = with_token(*token);
                let what = match mode {
                    Mode::Exclusive => "the lock",
                    Mode::Shared => "the read lock",
                    Mode::Permit => "a permit of",
                };
                let predicate = format!("got {what} `{lock}` at {when} (tenure #{}{token}{late})", tenure.0);
                Some(clause(self.owner(tag.owner), predicate))
            }
            ClientEvent::BeliefEnded { tenure, why } => {
                let owner = self.owner(self.focus.owner_of(*tenure)?);
                let what = match why {
                    BeliefEnd::Released => "released the lock",
                    BeliefEnd::Lost => "was told that it had lost the lock",
                    BeliefEnd::DeadlinePassed => "noticed that its deadline had passed",
                    BeliefEnd::TaskEnded => "stopped without releasing the lock",
                    // Skip the owner's death, which is described by the event that killed it.
                    BeliefEnd::Died => return None,
                };
                Some(clause(owner, format!("{what} at {when}")))
            }
            _ => None,
        }
    }

    /// Mentions commits, first and refused writes, and operations that violate a property.
    fn resource(&mut self, event: &ResourceEvent, at: &Event) -> Option<Clause> {
        let ResourceEvent::Decided { tag, tenure, access, accepted, sent, .. } = event;
        if let Access::Commit { version, .. } = access {
            let when = at.at.in_seconds();
            let predicate = format!("committed version {version} at {when}");
            return Some(clause(self.owner(tag.owner), predicate));
        }
        let is_write = access.is_write();
        let wrote = (*tenure, access.site());
        let is_told = self.flagged.contains(&at.n) || is_write && (!accepted || self.wrote.insert(wrote));
        is_told.then_some(())?;
        let what = match (access, accepted) {
            (Access::Read { .. }, _) => "read",
            (Access::Charge { .. }, true) => "had a job done by the provider",
            (Access::Charge { .. }, false) => "was refused a job by the provider",
            (_, true) => "wrote",
            (_, false) => "tried to write and was refused",
        };
        let sent = (at.at.since(*sent) > LONG_FLIGHT).then(|| format!(", sent at {}", sent.in_seconds()));
        let (sent, when) = (sent.unwrap_or_default(), at.at.in_seconds());
        let late =
            if *accepted && self.promise_over.contains(tenure) { ", after its lease had ended" } else { "" };
        Some(clause(self.owner(tag.owner), format!("{what} at {when}{sent}{late}")))
    }

    fn world(&self, event: &WorldEvent, index: usize) -> Option<Clause> {
        let at = self.run.history[index].at;
        let when = at.in_seconds();
        match event {
            // Skip a pause caused by suspending the machine, because the suspension is described instead.
            WorldEvent::Paused { process } if !self.is_suspended(index, *process) => {
                self.stop(*process, "was paused", index)
            }
            WorldEvent::Suspended { machine } => {
                self.stop(self.run.process_on(*machine)?, "was suspended", index)
            }
            WorldEvent::Killed { process } if !self.lost_power(index, *process) => {
                Some(clause(self.shown(*process)?, format!("was killed at {when}")))
            }
            WorldEvent::PowerLost { machine } => {
                Some(clause(self.shown(self.run.process_on(*machine)?)?, format!("lost power at {when}")))
            }
            WorldEvent::Started { process, incarnation } if *incarnation > 0 => {
                Some(clause(self.shown(*process)?, format!("started again at {when}")))
            }
            WorldEvent::Stepped { machine, by } => {
                let who = self.shown(self.run.process_on(*machine)?)?;
                Some(clause(who, format!("had its clock changed by {} at {when}", fault_text::signed(*by))))
            }
            WorldEvent::Fired { fault, .. } => {
                let fault = &self.run.faults[fault.index()].what;
                let has_events = fault.facts().shown_as == ShownAs::Events;
                let what = fault_text::what(fault);
                (!has_events).then(|| clause(FAULT.to_owned(), format!("began at {when}: {what}")))
            }
            _ => None,
        }
    }

    /// Describes a pause or suspension, and how far it exceeds the deadline or lease of an owner in this
    /// process.
    fn stop(&self, process: ProcessId, verb: &str, index: usize) -> Option<Clause> {
        let (who, from) = (self.shown(process)?, self.run.history[index].at);
        let machine = self.run.cast.machine_of(process);
        let ends = [WorldEvent::Resumed { process }, WorldEvent::Woken { machine }];
        let Some(end) = self.run.next_time_of(index, &ends) else {
            return Some(clause(who, format!("{verb} at {} and never resumed", from.in_seconds())));
        };
        let theirs = |tenure: &TenureId| {
            self.believer(*tenure, index).is_some_and(|it| self.run.cast.process_of(it) == process)
        };
        let during = self.run.history[index..].iter().take_while(|event| event.at <= end);
        let passed = during.filter_map(|event| match &event.kind {
            EventKind::Client(ClientEvent::DeadlineReached { tenure }) if theirs(tenure) => {
                Some((event.at, "deadline"))
            }
            EventKind::Tenure(TenureEvent::PromiseEnded { tenure, .. }) if theirs(tenure) => {
                Some((event.at, "lease"))
            }
            _ => None,
        });
        let past = passed.min_by_key(|(at, _)| *at).map(|(at, what)| past(end.since(at), what));
        let took = end.since(from).in_seconds();
        Some(clause(who, format!("{verb} at {} for {took}{}", from.in_seconds(), past.unwrap_or_default())))
    }

    fn is_suspended(&self, index: usize, process: ProcessId) -> bool {
        self.run.coincides(index, WorldEvent::Suspended { machine: self.run.cast.machine_of(process) })
    }

    fn lost_power(&self, index: usize, process: ProcessId) -> bool {
        self.run.coincides(index, WorldEvent::PowerLost { machine: self.run.cast.machine_of(process) })
    }

    /// The name to show for a process: the server's name, or that of a described owner in it. `None` for
    /// other processes.
    fn shown(&self, process: ProcessId) -> Option<String> {
        if self.run.cast.processes[process.index()].role == ProcessRole::Server {
            return Some(self.process(process));
        }
        let owner = self.focus.owners.iter().find(|owner| self.run.cast.process_of(**owner) == process)?;
        Some(self.owner(*owner))
    }

    fn process(&self, process: ProcessId) -> String {
        self.run.cast.process(process).to_owned()
    }

    fn owner(&self, owner: OwnerId) -> String {
        self.run.cast.owner(owner).to_owned()
    }

    /// Names the server if there are several, and is empty otherwise.
    fn at_node(&self, node: ProcessId) -> String {
        if self.run.has_several_servers() {
            format!(" on {}", self.run.cast.process(node))
        } else {
            String::new()
        }
    }
}

fn clause(subject: String, predicate: String) -> Clause {
    Clause { subject, predicate }
}

fn past(by: Span, what: &str) -> String {
    format!(", {} past its {what}", by.in_seconds())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    #[test]
    fn the_classic_in_sentences() {
        let run = testing::TestRun::default();
        let recorded = run.recorded();
        assert_eq!(
            account(&recorded),
            [
                "c1.1 got the lock `orders` at 7.413s (tenure #1, token 1), then was paused at 7.415s for 3.000s, \
                 1.003s past its lease.",
                "The lease of #1 ended at 9.412s, but c1.1 still thought that it held the lock.",
                "c2.1 got the lock `orders` at 9.431s (tenure #2, token 2), then wrote at 9.441s.",
                "c2.1 released the lock at 9.900s.",
                "c1.1 wrote at 10.416s, after its lease had ended, then released the lock at 10.502s.",
            ]
        );
    }
}
