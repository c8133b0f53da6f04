//! Hand-written histories for tests, which read like a script.
//!
//! The participants are fixed: owners `a`, `b` and `c`, each with a process and a machine of the
//! same name; nodes `n1`, `n2` and `n3`; the `resource`; and a single lock, unless another one is
//! chosen. A tenure is named by its owner and a number: `a1` is the tenure of `a`'s acquire attempt
//! 1, and `a1'` is another one of the same attempt.

mod calls;
mod judged;

pub use judged::JudgedHistory;

use crate::{Judge, Properties, Rules};
use fencepost_model::{
    Access, Assumption, BeliefEnd, Bound, Claim, ClientEvent, EndOfRun, EndReason, Event, EventKind, Finding,
    Instant, LockEntry, LockId, MachineId, Mode, Mono, NodeId, OpTag, OwnerId, ProcessId, ProcessRole,
    Quantity, ResourceEvent, Roster, RowChange, Slot, Span, StoreEvent, StoreValue, TenureEvent, TenureId,
    Token, WorldEvent,
};

const NAMES: [&str; 7] = ["a", "b", "c", "n1", "n2", "n3", "resource"];

/// Builds a history. A time, lock, mode or other setting applies to all events added after it.
#[derive(Clone)]
pub struct HistoryBuilder {
    roster: Roster,
    rules: Rules,
    now: Instant,
    events: Vec<Event>,
    tenures: Vec<String>,
    lock: LockId,
    incarnation: u16,
    mode: Mode,
    slot: Slot,
    has_deadline: bool,
    lease: Option<Span>,
    sequence: u32,
}

impl HistoryBuilder {
    /// An empty history for a single-server lock that claims no properties. A release legitimately ends a
    /// grant.
    pub fn new() -> HistoryBuilder {
        let role = |name: &str| match name {
            "resource" => ProcessRole::Resource,
            name if name.starts_with('n') => ProcessRole::Server,
            _ => ProcessRole::Client,
        };
        let roster = Roster::of_processes(&NAMES.map(|name| (name, role(name))), &["lock"]);
        HistoryBuilder {
            roster,
            rules: Rules::default(),
            now: Instant::START,
            events: Vec::new(),
            tenures: Vec::new(),
            lock: LockId(0),
            incarnation: 0,
            mode: Mode::Exclusive,
            slot: Slot(0),
            has_deadline: true,
            lease: None,
            sequence: 0,
        }
    }

    /// Like `new`, but for a lock that has no servers.
    pub fn without_servers() -> HistoryBuilder {
        let mut history = HistoryBuilder::new();
        for process in &mut history.roster.processes {
            process.role = ProcessRole::Client;
        }
        history
    }

    pub fn exported(self) -> String {
        crate::export::lines(&self.roster.into(), &self.rules.into(), &self.events)
    }

    pub fn timeline(self) -> crate::Timeline {
        crate::Timeline::of(&self.roster, &self.events)
    }

    pub fn rules(mut self, change: impl FnOnce(&mut Rules)) -> HistoryBuilder {
        change(&mut self.rules);
        self
    }

    /// Adds a claim for a property. Each alternative is a list of assumptions with limits.
    pub fn claim(
        mut self,
        property: &'static str,
        alternatives: &[&[(Assumption, Quantity)]],
    ) -> HistoryBuilder {
        let bound =
            |(assumption, limit): &(Assumption, Quantity)| Bound { assumption: *assumption, limit: *limit };
        let alternatives = alternatives.iter().map(|bounds| bounds.iter().map(bound).collect()).collect();
        self.rules.claims.push(Claim { property, alternatives });
        self
    }

    pub fn use_case(mut self, use_case: fencepost_model::UseCase) -> HistoryBuilder {
        self.roster.use_case = Some(use_case);
        self
    }

    pub fn at(mut self, time: &str) -> HistoryBuilder {
        self.now = instant(time);
        self
    }

    pub fn lock(mut self, lock: u16) -> HistoryBuilder {
        self.lock = LockId(lock);
        while self.roster.locks.len() <= self.lock.index() {
            self.roster.locks.push(LockEntry { name: "another lock".into() });
        }
        self
    }

    pub fn incarnation(mut self, incarnation: u16) -> HistoryBuilder {
        self.incarnation = incarnation;
        self
    }

    pub fn mode(mut self, mode: Mode) -> HistoryBuilder {
        self.mode = mode;
        self
    }

    pub fn slot(mut self, slot: u16) -> HistoryBuilder {
        self.slot = Slot(slot);
        self
    }

    /// Sets the time that grants and extensions promise.
    pub fn lease(mut self, lease: &str) -> HistoryBuilder {
        self.lease = Some(span(lease));
        self
    }

    pub fn without_deadline(mut self) -> HistoryBuilder {
        self.has_deadline = false;
        self
    }

    /// Node `n1` puts the acquire into its queue.
    pub fn waits(self, tenure: &str) -> HistoryBuilder {
        let (tag, lock, node) = (self.tag(tenure), self.lock, node_of("n1"));
        self.tenure(TenureEvent::Waits { tag, lock, node })
    }

    pub fn waits_no_more(self, tenure: &str) -> HistoryBuilder {
        let (tag, lock, node) = (self.tag(tenure), self.lock, node_of("n1"));
        self.tenure(TenureEvent::WaitsNoMore { tag, lock, node })
    }

    /// Node `n1` grants the tenure.
    pub fn granted(self, tenure: &str) -> HistoryBuilder {
        self.granted_on(tenure, "n1", None)
    }

    pub fn granted_on(mut self, tenure: &str, node: &str, token: Option<u64>) -> HistoryBuilder {
        let (id, tag, node, token) = (self.id(tenure), self.tag(tenure), node_of(node), token.map(Token));
        let (lock, slot, mode, promised) = (self.lock, self.slot, self.mode, self.lease);
        self.tenure(TenureEvent::Granted { tenure: id, node, tag, lock, slot, mode, promised, token })
    }

    pub fn extended(self, tenure: &str) -> HistoryBuilder {
        self.extended_on(tenure, "n1")
    }

    pub fn extended_on(mut self, tenure: &str, node: &str) -> HistoryBuilder {
        let (tenure, promised) = (self.id(tenure), self.lease);
        self.tenure(TenureEvent::Extended { tenure, node: node_of(node), promised })
    }

    pub fn gone(self, tenure: &str, reason: EndReason) -> HistoryBuilder {
        self.gone_from(tenure, "n1", reason)
    }

    pub fn gone_from(mut self, tenure: &str, node: &str, reason: EndReason) -> HistoryBuilder {
        let tenure = self.id(tenure);
        self.tenure(TenureEvent::Gone { tenure, node: node_of(node), reason })
    }

    pub fn promise_ends(self, tenure: &str) -> HistoryBuilder {
        self.promise_ends_on(tenure, "n1")
    }

    pub fn promise_ends_on(mut self, tenure: &str, node: &str) -> HistoryBuilder {
        let tenure = self.id(tenure);
        self.tenure(TenureEvent::PromiseEnded { tenure, node: node_of(node) })
    }

    pub fn believes(self, tenure: &str) -> HistoryBuilder {
        self.believes_with(tenure, None)
    }

    pub fn believes_with(mut self, tenure: &str, token: Option<u64>) -> HistoryBuilder {
        let (id, tag, token) = (self.id(tenure), self.tag(tenure), token.map(Token));
        let (lock, slot, mode) = (self.lock, self.slot, self.mode);
        let deadline = self.has_deadline.then_some(Mono(0));
        self.client(ClientEvent::BeliefStarted { tenure: id, tag, lock, slot, mode, deadline, token })
    }

    pub fn belief_extended(mut self, tenure: &str) -> HistoryBuilder {
        let tenure = self.id(tenure);
        self.client(ClientEvent::BeliefExtended { tenure, deadline: Some(Mono(0)) })
    }

    pub fn deadline_reached(mut self, tenure: &str) -> HistoryBuilder {
        let tenure = self.id(tenure);
        self.client(ClientEvent::DeadlineReached { tenure })
    }

    pub fn stops_believing(mut self, tenure: &str, why: BeliefEnd) -> HistoryBuilder {
        let tenure = self.id(tenure);
        self.client(ClientEvent::BeliefEnded { tenure, why })
    }

    pub fn finishes(self, owner: &str) -> HistoryBuilder {
        let owner = OwnerId(index_of(owner));
        self.client(ClientEvent::Finished { owner, incarnation: 0 })
    }

    pub fn misbehaves(self, owner: &str, finding: Finding) -> HistoryBuilder {
        self.client(ClientEvent::Misbehaved { owner: Some(OwnerId(index_of(owner))), finding })
    }

    pub fn reads(self, tenure: &str, version: u64) -> HistoryBuilder {
        self.decided(tenure, Access::Read { version }, None, true)
    }

    /// Adds an accepted write that is based on version `parent`.
    pub fn writes(self, tenure: &str, parent: u64) -> HistoryBuilder {
        self.decided(tenure, Access::Write { parent, version: parent + 1 }, None, true)
    }

    /// The resource accepts the cancellation of the order that is pending at version `parent`.
    pub fn cancels(self, tenure: &str, parent: u64) -> HistoryBuilder {
        self.decided(tenure, Access::Write { parent, version: parent + 2 }, None, true)
    }

    pub fn writes_sent_at(self, tenure: &str, parent: u64, sent: &str) -> HistoryBuilder {
        self.decided(tenure, Access::Write { parent, version: parent + 1 }, Some(sent), true)
    }

    /// The resource accepts a write in a transaction, which is not committed yet.
    pub fn stages(self, tenure: &str, parent: u64) -> HistoryBuilder {
        self.decided(tenure, Access::Stage { parent, version: parent + 1 }, None, true)
    }

    /// Adds the commit of a transaction whose first write was based on version `parent`.
    pub fn commits(self, tenure: &str, parent: u64) -> HistoryBuilder {
        self.decided(tenure, Access::Commit { parent, version: parent + 1 }, None, true)
    }

    pub fn commits_sent_at(self, tenure: &str, parent: u64, sent: &str) -> HistoryBuilder {
        self.decided(tenure, Access::Commit { parent, version: parent + 1 }, Some(sent), true)
    }

    /// The provider does a job for this tenure. `job` is the version of the data that the owner had read.
    pub fn charges(self, tenure: &str, job: u64) -> HistoryBuilder {
        self.decided(tenure, Access::Charge { job, number: job + 1 }, None, true)
    }

    pub fn charge_is_refused(self, tenure: &str, job: u64) -> HistoryBuilder {
        self.decided(tenure, Access::Charge { job, number: job + 1 }, None, false)
    }

    pub fn write_is_refused(self, tenure: &str, parent: u64) -> HistoryBuilder {
        self.decided(tenure, Access::Write { parent, version: parent + 1 }, None, false)
    }

    /// Makes the most recent operation reach the resource a second time, as if the network had duplicated it.
    pub fn duplicated(self) -> HistoryBuilder {
        let last = self.events.iter().rev().find(|event| matches!(event.kind, EventKind::Resource(_)));
        let kind = last.expect("the history has an operation at the resource").kind.clone();
        self.push(kind)
    }

    /// Adds an event in which `node` processes a request from this tenure's owner without changing the lock.
    pub fn processed(self, tenure: &str, node: &str, sent: &str) -> HistoryBuilder {
        let tag = self.tag(tenure);
        self.row(node, Some((tag, instant(sent))))
    }

    pub fn changes_row_by_itself(self, node: &str) -> HistoryBuilder {
        self.row(node, None)
    }

    fn row(self, node: &str, cause: Option<(OpTag, Instant)>) -> HistoryBuilder {
        self.store(StoreEvent::Row {
            node: node_of(node),
            key: "key".into(),
            change: RowChange::Created { value: StoreValue::Integer(1), lives: None },
            tag: cause.map(|(tag, _)| tag),
            sent: cause.map(|(_, sent)| sent),
            primary: true,
        })
    }

    pub fn answered(self, tenure: &str) -> HistoryBuilder {
        let tag = self.tag(tenure);
        let sent = self.now;
        self.store(StoreEvent::Answered { node: node_of("n1"), tag, sent })
    }

    pub fn answered_late(self, tenure: &str, sent: &str) -> HistoryBuilder {
        let tag = self.tag(tenure);
        self.store(StoreEvent::Answered { node: node_of("n1"), tag, sent: instant(sent) })
    }

    pub fn restarts_without_rows(self, node: &str) -> HistoryBuilder {
        self.store(StoreEvent::NodeUp { node: node_of(node), lost_rows: true })
    }

    pub fn promoted(self, node: &str) -> HistoryBuilder {
        self.store(StoreEvent::Promoted { node: node_of(node) })
    }

    pub fn paused(self, process: &str) -> HistoryBuilder {
        self.world(WorldEvent::Paused { process: node_of(process) })
    }

    pub fn resumed(self, process: &str) -> HistoryBuilder {
        self.world(WorldEvent::Resumed { process: node_of(process) })
    }

    pub fn killed(self, process: &str) -> HistoryBuilder {
        self.world(WorldEvent::Killed { process: node_of(process) })
    }

    pub fn started(self, process: &str, incarnation: u16) -> HistoryBuilder {
        self.world(WorldEvent::Started { process: node_of(process), incarnation })
    }

    pub fn suspended(self, machine: &str) -> HistoryBuilder {
        self.world(WorldEvent::Suspended { machine: MachineId(index_of(machine)) })
    }

    pub fn woken(self, machine: &str) -> HistoryBuilder {
        self.world(WorldEvent::Woken { machine: MachineId(index_of(machine)) })
    }

    pub fn stepped(self, machine: &str, by: &str) -> HistoryBuilder {
        let by = instant(by).0 as i64;
        self.world(WorldEvent::Stepped { machine: MachineId(index_of(machine)), by })
    }

    pub fn drifts(self, machine: &str, ppm: i32) -> HistoryBuilder {
        self.world(WorldEvent::RateChanged { machine: MachineId(index_of(machine)), ppm })
    }

    pub fn calm_tail(self) -> HistoryBuilder {
        self.world(WorldEvent::CalmTail)
    }

    pub fn probes(self, owner: &str) -> HistoryBuilder {
        let (owner, lock) = (OwnerId(index_of(owner)), self.lock);
        self.world(WorldEvent::Probing { owner, lock })
    }

    pub fn world(self, event: WorldEvent) -> HistoryBuilder {
        self.push(EventKind::World(event))
    }

    /// Judges the history as a complete run, with all built-in properties.
    pub fn judged(self) -> JudgedHistory {
        self.judged_after(EndOfRun::Complete)
    }

    pub fn judged_after(self, how: EndOfRun) -> JudgedHistory {
        self.judged_by(how, Properties::built_in_and(Vec::new()))
    }

    pub fn measured(self) -> crate::measure::Measures {
        let mut judge = Judge::with(self.roster.into(), self.rules, Vec::new()).with_measures();
        self.events.iter().for_each(|event| judge.observe(event));
        judge.finish_measured(EndOfRun::Complete, self.now).1.expect("measurements were requested")
    }

    pub fn judged_by(self, how: EndOfRun, properties: impl Into<Properties>) -> JudgedHistory {
        let mut judge = Judge::with(self.roster.into(), self.rules, properties);
        self.events.iter().for_each(|event| judge.observe(event));
        JudgedHistory { judgement: judge.finish(how, self.now), tenures: self.tenures }
    }

    fn decided(mut self, tenure: &str, access: Access, sent: Option<&str>, accepted: bool) -> HistoryBuilder {
        let sent = sent.map_or(self.now, instant);
        self.sequence += 1;
        let (id, sequence) = (self.id(tenure), self.sequence);
        let tag = OpTag { op: 1000 + sequence, ..self.tag(tenure) };
        let (lock, token) = (self.lock, None);
        let decided =
            ResourceEvent::Decided { tag, tenure: id, lock, access, token, sequence, accepted, sent };
        self.push(EventKind::Resource(decided))
    }

    fn client(self, event: ClientEvent) -> HistoryBuilder {
        self.push(EventKind::Client(event))
    }

    fn store(self, event: StoreEvent) -> HistoryBuilder {
        self.push(EventKind::Store(event))
    }

    fn tenure(self, event: TenureEvent) -> HistoryBuilder {
        self.push(EventKind::Tenure(event))
    }

    fn push(mut self, kind: EventKind) -> HistoryBuilder {
        self.events.push(Event { n: self.events.len() as u64, at: self.now, kind });
        self
    }

    fn tag(&self, tenure: &str) -> OpTag {
        let (owner, attempt) = tenure.split_at(1);
        let attempt = attempt.trim_end_matches('\'').parse();
        let attempt = attempt.expect("a tenure is called by its owner and a number");
        OpTag { owner: OwnerId(index_of(owner)), incarnation: self.incarnation, attempt, op: attempt }
    }

    fn id(&mut self, tenure: &str) -> TenureId {
        let known = self.tenures.iter().position(|known| known == tenure);
        let index = known.unwrap_or_else(|| {
            self.tenures.push(tenure.to_owned());
            self.tenures.len() - 1
        });
        TenureId(index as u32)
    }
}

pub fn instant(time: &str) -> Instant {
    Instant(span(time).0)
}

/// Parses a duration such as `2s` or `1500ms`.
pub fn span(text: &str) -> Span {
    text.parse().expect("a valid duration")
}

fn index_of(name: &str) -> u32 {
    NAMES.iter().position(|known| *known == name).expect("the name is one of `NAMES`") as u32
}

fn node_of(name: &str) -> NodeId {
    ProcessId(index_of(name))
}
