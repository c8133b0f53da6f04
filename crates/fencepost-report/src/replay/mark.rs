//! Converts events to entries of the diagram.

use super::event_words::{belief_end, call_word, end_word, outcome_word, with_token};
use super::focus::Focus;
use super::lane_state::{LaneState, LaneStates};
use super::recorded_run::RecordedRun;
use crate::replay::fault_text;
use crate::sentence;
use fencepost_model::{
    Access, Call, ClientEvent, Event, EventKind, LogChange, OpTag, Outcome, OwnerId, ProcessId,
    ResourceEvent, ShownAs, Span, StoreEvent, TenureEvent, TraceEvent, WorldEvent,
};

/// If a message takes longer than this, the time at which it was sent is shown as well.
pub(super) const LONG_DELAY: Span = Span::from_millis(100);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lane {
    Service,
    Owner(usize),
    Resource,
    /// No single lane: the text spans the whole width of the diagram.
    Across,
}

/// An entry of the diagram for one event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Mark {
    pub lane: Lane,
    /// The symbol on the owner's lane. `None` keeps the symbol for the owner's current state.
    pub glyph: Option<char>,
    pub text: String,
    /// The response of the resource, shown at the end of an arrow.
    pub answer: Option<String>,
    /// What an operation at the resource contributes to the worst violation.
    pub remark: Option<String>,
}

impl Mark {
    pub fn new(lane: Lane, text: impl Into<String>) -> Mark {
        Mark { lane, glyph: None, text: text.into(), answer: None, remark: None }
    }
}

/// Decides which events a diagram shows, and with which text.
#[derive(Clone, Copy)]
pub(super) struct Marker<'a> {
    pub run: RecordedRun<'a>,
    pub focus: &'a Focus,
    pub every_event: bool,
    /// Whether sent and delivered messages get entries too.
    pub messages: bool,
}

impl Marker<'_> {
    /// Calls `visit` for each event of the run. It receives the event's index, its diagram entry (`None` if
    /// the event is hidden), and the owners' states after the event.
    pub fn for_each_event(&self, mut visit: impl FnMut(usize, Option<Mark>, &[LaneState])) {
        let mut states = LaneStates::new(self.run, self.focus, self.every_event);
        for (index, event) in self.run.history.iter().enumerate() {
            let mark = match self.focus.proof.contains(event) {
                true => self.proof_mark(index, event, states.all()),
                false => self.mark(index, event, states.all()),
            };
            // Without the lanes of owners, the servers have the whole width.
            let is_wide = self.focus.is_about_servers || self.focus.is_election_to_show(event);
            let mark = mark.map(|it| {
                if is_wide && it.lane == Lane::Service { Mark { lane: Lane::Across, ..it } } else { it }
            });
            states.step(index, event);
            visit(index, mark, states.all());
        }
    }

    /// Returns the entry for an event that the worst violation rests on, even if such events are usually hidden.
    fn proof_mark(&self, index: usize, event: &Event, states: &[LaneState]) -> Option<Mark> {
        let usual = Marker { every_event: true, ..*self }.mark(index, event, states);
        let mut mark = usual.or_else(|| self.hidden(event))?;
        if let Some(remark) = self.focus.proof.remark(event) {
            match (&event.kind, mark.remark.take()) {
                (EventKind::Resource(_), None) => mark.remark = Some(remark.to_owned()),
                (EventKind::Resource(_), Some(sent)) => mark.remark = Some(format!("{sent}, {remark}")),
                _ => mark.text += &format!(", {remark}"),
            }
        }
        Some(mark)
    }

    /// Describes an event that has no usual entry, or whose owner has no lane.
    fn hidden(&self, event: &Event) -> Option<Mark> {
        let (owner, text) = match &event.kind {
            EventKind::Client(ClientEvent::BeliefStarted { tenure, tag, .. }) => {
                (tag.owner, format!("holds #{}", tenure.0))
            }
            EventKind::Client(ClientEvent::Invoked { tag, call, .. }) => {
                (tag.owner, call_word(*call).to_owned())
            }
            EventKind::Client(ClientEvent::Returned { tag, outcome, .. }) => {
                (tag.owner, outcome_word(outcome).to_owned())
            }
            EventKind::World(WorldEvent::Fired { fault, struck, .. }) => {
                let fault = &self.run.faults[fault.index()].what;
                let has_lanes = struck.processes.iter().all(|process| self.lane_of(*process).is_some());
                let text = fault_text::as_struck(fault, struck, self.run.roster);
                return (fault_text::has_line(fault) || !has_lanes).then(|| Mark::new(Lane::Across, text));
            }
            EventKind::Store(StoreEvent::Log { node, change }) => {
                return Some(Mark::new(
                    Lane::Across,
                    self.node(*node, sentence::log_change(*change, self.run.roster)),
                ));
            }
            _ => return None,
        };
        Some(match self.focus.lane(owner) {
            Some(lane) => Mark::new(lane, text),
            None => Mark::new(Lane::Service, format!("{} {text}", self.run.roster.owner_label(owner))),
        })
    }

    /// Returns the entry for an event, if it is shown. `states` are the owners' states before it.
    fn mark(&self, index: usize, event: &Event, states: &[LaneState]) -> Option<Mark> {
        if !self.every_event && !self.focus.follows(event) {
            return None;
        }
        if let Some(late) = self.focus.late_request(index) {
            return Some(Mark::new(
                Lane::Service,
                format!("late {} of {}", late.label, self.run.roster.owner_label(late.owner)),
            ));
        }
        let in_window = self.focus.is_in_window(event) || self.every_event;
        match &event.kind {
            EventKind::Client(client) => self.client(client, states),
            // Hide the events for joining and leaving the wait queue, unless every event is requested.
            EventKind::Tenure(TenureEvent::Waits { .. } | TenureEvent::WaitsNoMore { .. })
                if !self.every_event =>
            {
                None
            }
            EventKind::Tenure(tenure) => Some(Mark::new(Lane::Service, self.tenure(tenure))),
            EventKind::Resource(decided) => Some(self.resource(decided, event)),
            EventKind::World(world) if in_window => self.world(world, index),
            EventKind::Trace(trace) if self.messages && in_window => self.trace(trace),
            EventKind::Store(store) if self.every_event || self.focus.is_election_to_show(event) => {
                self.store(store).map(|text| Mark::new(Lane::Service, text))
            }
            _ => None,
        }
    }

    /// The diagram lane for a process's events. For a client, this is the lane of its first displayed owner.
    fn lane_of(&self, process: ProcessId) -> Option<Lane> {
        self.focus.lanes_of(process, self.run.roster).first().copied()
    }

    fn node(&self, node: ProcessId, text: String) -> String {
        if self.run.has_several_servers() {
            format!("{}: {text}", self.run.roster.process(node))
        } else {
            text
        }
    }

    fn tenure(&self, event: &TenureEvent) -> String {
        let name = |tag: &OpTag| self.run.roster.owner_label(tag.owner);
        let (node, text) = match event {
            TenureEvent::Granted { tenure, node, tag, token, .. } => {
                (node, format!("grants #{} to {}{}", tenure.0, name(tag), with_token(*token)))
            }
            TenureEvent::Extended { tenure, node, .. } => (node, format!("extends #{}", tenure.0)),
            TenureEvent::Waits { tag, node, .. } => (node, format!("{} waits", name(tag))),
            TenureEvent::WaitsNoMore { tag, node, .. } => (node, format!("{} stops waiting", name(tag))),
            TenureEvent::PromiseEnded { tenure, node } => (node, format!("lease of #{} ends", tenure.0)),
            TenureEvent::Gone { tenure, node, reason } => {
                (node, format!("#{} {}", tenure.0, end_word(*reason)))
            }
        };
        self.node(*node, text)
    }

    fn client(&self, event: &ClientEvent, states: &[LaneState]) -> Option<Mark> {
        match event {
            ClientEvent::BeliefStarted { tenure, tag, .. } => {
                self.of_belief(tag.owner, '┐', &format!("holds #{}", tenure.0))
            }
            ClientEvent::BeliefExtended { tenure, .. } => {
                self.of_belief(self.focus.owner_of(*tenure)?, '├', "extended")
            }
            ClientEvent::DeadlineReached { tenure } => {
                let index = self.focus.position(self.focus.owner_of(*tenure)?)?;
                // Show "deadline missed" only for a paused or suspended owner. A running owner notices its
                // deadline at once, and a separate event shows that.
                states[index].is_stopped().then(|| Mark::new(Lane::Owner(index), "deadline missed"))
            }
            ClientEvent::BeliefEnded { tenure, why } => {
                self.of_belief(self.focus.owner_of(*tenure)?, '┘', belief_end(*why))
            }
            ClientEvent::Invoked { call: Call::Release, .. } => None,
            ClientEvent::Invoked { tag, call, .. } => {
                self.note(self.every_event, tag.owner, call_word(*call))
            }
            ClientEvent::Returned { tag, call: Call::Enter, outcome: Outcome::Refused { .. }, .. } => {
                self.note(self.is_of_shown_tenure(tag), tag.owner, "tries to re-enter")
            }
            ClientEvent::Returned { tag, outcome, .. } => self.returned(tag, outcome),
            ClientEvent::HeldBack { tag } => {
                self.note(self.is_of_shown_tenure(tag), tag.owner, "skips a write")
            }
            ClientEvent::Finished { owner, .. } => self.note(self.every_event, *owner, "is done"),
            ClientEvent::Misbehaved { owner: id, finding } => {
                let text = format!("the lock's code {}", sentence::finding(finding));
                let lane = id.and_then(|id| self.focus.lane(id)).map_or(Lane::Service, |_| Lane::Across);
                let who = id.map(|id| format!("{}: ", self.run.roster.owner_label(id))).unwrap_or_default();
                Some(Mark::new(lane, who + &text))
            }
        }
    }

    fn returned(&self, tag: &OpTag, outcome: &Outcome) -> Option<Mark> {
        // Skip successful acquires, extensions and releases: separate events already show them.
        let is_success = matches!(
            outcome,
            Outcome::Granted { .. }
                | Outcome::Counted { .. }
                | Outcome::CountedWithToken { .. }
                | Outcome::Extended { .. }
                | Outcome::Released
        );
        let is_shown = !is_success && (self.is_of_shown_tenure(tag) || self.every_event);
        self.note(is_shown, tag.owner, outcome_word(outcome))
    }

    fn note(&self, is_shown: bool, id: OwnerId, text: &str) -> Option<Mark> {
        Some(Mark::new(self.focus.lane(id).filter(|_| is_shown)?, text))
    }

    fn is_of_shown_tenure(&self, tag: &OpTag) -> bool {
        let tenure = self.focus.timeline.attempts.get(&tag.of_attempt());
        tenure.is_some_and(|tenure| self.every_event || self.focus.tenures.contains(tenure))
    }

    fn of_belief(&self, owner: OwnerId, glyph: char, text: &str) -> Option<Mark> {
        Some(Mark { glyph: Some(glyph), ..Mark::new(self.focus.lane(owner)?, text) })
    }

    fn resource(&self, event: &ResourceEvent, at: &Event) -> Mark {
        let ResourceEvent::Decided { tag, tenure, access, accepted, sent, .. } = event;
        let is_late = at.at.since(*sent) > LONG_DELAY;
        // Keep the version of a late operation if the worst violation rests on it.
        let remark = (is_late && self.focus.proof.contains(at) && self.run.imported.is_none())
            .then(|| format!("sent {}", sent.in_seconds()));
        let answer = match access {
            // Show no data version for a history recorded outside the simulator, where it has no meaning.
            _ if self.run.imported.is_some() => if *accepted { "accepted" } else { "refused" }.to_owned(),
            _ if is_late && remark.is_none() => {
                format!("{}sent {}", if *accepted { "" } else { "refused, " }, sent.in_seconds())
            }
            _ if !accepted => "refused".to_owned(),
            Access::Read { version }
            | Access::Commit { version, .. }
            | Access::Write { version, .. }
            | Access::Stage { version, .. } => format!("version {version}"),
            Access::Charge { job, .. } => format!("job {job}"),
        };
        let text = format!("{} #{}", access.word(), tenure.0);
        match self.focus.lane(tag.owner) {
            Some(lane) => Mark { lane, glyph: Some('├'), text, answer: Some(answer), remark },
            None => {
                let text = format!("{} {text}: {answer}", self.run.roster.owner_label(tag.owner));
                Mark { remark, ..Mark::new(Lane::Resource, text) }
            }
        }
    }

    fn world(&self, event: &WorldEvent, index: usize) -> Option<Mark> {
        let (process, text) = match event {
            WorldEvent::CalmTail => {
                return Some(Mark::new(Lane::Across, "── faults end: everything works again ──"));
            }
            WorldEvent::Paused { process } | WorldEvent::Resumed { process }
                if self.is_machine_suspension(index, *process) =>
            {
                return None;
            }
            &WorldEvent::Paused { process } => {
                (process, format!("paused {}", self.time_until(index, WorldEvent::Resumed { process })))
            }
            WorldEvent::Resumed { process } => (*process, "wakes".to_owned()),
            WorldEvent::Suspended { machine } => {
                let length = self.time_until(index, WorldEvent::Woken { machine: *machine });
                (self.run.process_on(*machine)?, format!("suspended {length}"))
            }
            WorldEvent::Woken { machine } => (self.run.process_on(*machine)?, "wakes".to_owned()),
            WorldEvent::Killed { process } => (*process, "killed".to_owned()),
            WorldEvent::PowerLost { machine } => (self.run.process_on(*machine)?, "power lost".to_owned()),
            WorldEvent::Started { incarnation: 0, .. } => return None,
            WorldEvent::Started { process, .. } => (*process, "starts again".to_owned()),
            WorldEvent::Stepped { machine, by } => {
                (self.run.process_on(*machine)?, format!("clock set by {}", fault_text::signed(*by)))
            }
            WorldEvent::RateChanged { machine, ppm } => {
                (self.run.process_on(*machine)?, format!("clock at {ppm:+} ppm"))
            }
            WorldEvent::Probing { .. } | WorldEvent::Hung { .. } | WorldEvent::Continued { .. } => {
                return None;
            }
            WorldEvent::Fired { fault, target, struck, .. } => {
                let fault = &self.run.faults[fault.index()].what;
                // Skip faults that a more specific event describes, such as pauses and kills.
                fault_text::has_line(fault).then_some(())?;
                let text = fault_text::as_struck(fault, struck, self.run.roster);
                if struck.processes.len() > 1 || self.focus.is_about_servers {
                    return Some(Mark::new(Lane::Across, text));
                }
                (self.run.process_named(target)?, text)
            }
            WorldEvent::Healed { fault } => {
                let fault = &self.run.faults[fault.index()].what;
                (fault.facts().shown_as != ShownAs::Events).then_some(())?;
                return Some(Mark::new(Lane::Across, format!("{} is over", fault.word())));
            }
        };
        let lane = self.lane_of(process)?;
        Some(Mark::new(lane, if lane == Lane::Service { self.node(process, text) } else { text }))
    }

    /// Whether the process's machine is suspended or woken at the same instant as this event. The diagram
    /// then shows that instead of the process's own pause.
    fn is_machine_suspension(&self, index: usize, process: ProcessId) -> bool {
        let machine = self.run.roster.machine_of(process);
        self.run.coincides(index, WorldEvent::Suspended { machine })
            || self.run.coincides(index, WorldEvent::Woken { machine })
    }

    /// Formats the time from the event at `index` to the next `end` event. Empty if no such event follows.
    fn time_until(&self, index: usize, end: WorldEvent) -> String {
        let end = self.run.next_time_of(index, &[end]);
        end.map_or(String::new(), |end| end.since(self.run.history[index].at).in_seconds())
    }

    fn trace(&self, event: &TraceEvent) -> Option<Mark> {
        let name = |process: &ProcessId| self.run.roster.process(*process);
        let is_client = |process: &ProcessId| matches!(self.lane_of(*process), Some(Lane::Owner(_)));
        // To save space, name the other end of a message only if it is a client. For servers and the
        // resource, the message's label is enough.
        let other_end = |peer, word: &str| {
            if is_client(peer) { format!(" {word} {}", name(peer)) } else { String::new() }
        };
        let (process, text) = match event {
            TraceEvent::Sent { source, target, .. }
            | TraceEvent::Delivered { source, target, .. }
            | TraceEvent::HeldUp { source, target, .. }
                if !is_client(source) && !is_client(target) =>
            {
                return None;
            }
            TraceEvent::Sent { source, target, label } => {
                (source, format!("→ {label}{}", other_end(target, "to")))
            }
            TraceEvent::Delivered { source, target, label, .. } => {
                (target, format!("← {label}{}", other_end(source, "of")))
            }
            TraceEvent::HeldUp { source, label, by, .. } => (source, format!("{label}: {by}")),
            TraceEvent::Broken { at, peer, how } => (at, format!("{how}: {}", name(peer))),
            TraceEvent::File { .. }
            | TraceEvent::Command { .. }
            | TraceEvent::Printed { .. }
            | TraceEvent::LeadsAtFirst { .. } => {
                return None;
            }
        };
        Some(Mark::new(self.lane_of(*process)?, text))
    }

    fn store(&self, event: &StoreEvent) -> Option<String> {
        let (node, text) = match event {
            StoreEvent::NodeDown { node } => (node, "is down"),
            StoreEvent::NodeUp { node, lost_rows: true } => (node, "is up, without its rows"),
            StoreEvent::NodeUp { node, .. } => (node, "is up"),
            StoreEvent::Promoted { node } => (node, "is promoted"),
            StoreEvent::Demoted { node } => (node, "is demoted"),
            StoreEvent::Log { node, change: LogChange::Elected { term } } => {
                (node, &*format!("leads in term {term}"))
            }
            StoreEvent::Invariant { node, name, failure: Some(_) } => (node, &*format!("breaks {name}")),
            StoreEvent::Invariant { .. }
            | StoreEvent::Row { .. }
            | StoreEvent::Answered { .. }
            | StoreEvent::Log { .. } => return None,
        };
        Some(self.node(*node, text.to_owned()))
    }
}
