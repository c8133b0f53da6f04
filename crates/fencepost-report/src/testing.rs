//! A small constructed run for unit tests.

use crate::replay::recorded_run::RecordedRun;
use fencepost_model::{
    Access, BeliefEnd, ClientEvent, EndReason, Event, EventKind, Evidence, Instant, Judgement, LockId, Mode,
    OpTag, OwnerId, ProcessId, ProcessRole, PropertyReport, ResourceEvent, Roster, Site, Slot, Span,
    Standing, TenureEvent, TenureId, Token, Verdict, Violation, WorldEvent, property_name,
};

const STORE: ProcessId = ProcessId(0);
const C1: OwnerId = OwnerId(0);
const C2: OwnerId = OwnerId(1);
const LOCK: LockId = LockId(0);

/// A constructed run that owns its participants, verdicts and events, so that tests can change them.
pub(crate) struct TestRun {
    pub roster: Roster,
    pub judgement: Judgement,
    pub history: Vec<Event>,
}

impl Default for TestRun {
    fn default() -> TestRun {
        TestRun { roster: roster(), judgement: judgement(), history: history() }
    }
}

impl TestRun {
    pub fn recorded(&self) -> RecordedRun<'_> {
        let TestRun { roster, judgement, history } = self;
        RecordedRun {
            plan: None,
            faults: &[],
            fault_roles: &[],
            roster,
            judgement,
            history,
            story: None,
            imported: None,
        }
    }
}

/// One server, the resource, and three clients, of which the third does nothing.
pub(crate) fn roster() -> Roster {
    use ProcessRole::{Client, Resource, Server};
    let processes =
        [("store", Server), ("c1", Client), ("c2", Client), ("c3", Client), ("resource", Resource)];
    let mut roster = Roster::of_processes(&processes, &["orders"]);
    roster.owners.iter_mut().for_each(|owner| owner.name = format!("{}.1", owner.name).into());
    roster
}

pub(crate) fn ms(millis: u64) -> Instant {
    Instant(millis * 1_000_000)
}

fn acquire(owner: OwnerId) -> OpTag {
    OpTag { owner, incarnation: 0, attempt: 1, op: 1 }
}

fn granted(owner: OwnerId, tenure: u32) -> EventKind {
    EventKind::Tenure(TenureEvent::Granted {
        tenure: TenureId(tenure),
        node: STORE,
        tag: acquire(owner),
        lock: LOCK,
        slot: Slot(0),
        mode: Mode::Exclusive,
        promised: Some(Span::from_secs(2)),
        token: Some(Token(u64::from(tenure))),
    })
}

fn believes(owner: OwnerId, tenure: u32) -> EventKind {
    EventKind::Client(ClientEvent::BeliefStarted {
        tenure: TenureId(tenure),
        tag: acquire(owner),
        lock: LOCK,
        slot: Slot(0),
        mode: Mode::Exclusive,
        deadline: None,
        token: Some(Token(u64::from(tenure))),
    })
}

fn releases(tenure: u32) -> EventKind {
    EventKind::Client(ClientEvent::BeliefEnded { tenure: TenureId(tenure), why: BeliefEnd::Released })
}

fn write(owner: OwnerId, tenure: u32, version: u64, sent: Instant) -> EventKind {
    EventKind::Resource(ResourceEvent::Decided {
        tag: OpTag { op: 2, ..acquire(owner) },
        tenure: TenureId(tenure),
        lock: LOCK,
        access: Access::Write { parent: 0, version },
        token: Some(Token(u64::from(tenure))),
        sequence: 1,
        accepted: true,
        sent,
    })
}

/// c1 is paused past its lease, c2 gets the lock, then c1 wakes up and writes.
pub(crate) fn history() -> Vec<Event> {
    let c1 = ProcessId(1);
    let gone = TenureEvent::Gone { tenure: TenureId(1), node: STORE, reason: EndReason::Expired };
    let reported = [
        (7_412, granted(C1, 1)),
        (7_413, believes(C1, 1)),
        (7_415, EventKind::World(WorldEvent::Paused { process: c1 })),
        (9_412, EventKind::Tenure(TenureEvent::PromiseEnded { tenure: TenureId(1), node: STORE })),
        (9_412, EventKind::Tenure(gone)),
        (9_430, granted(C2, 2)),
        (9_431, believes(C2, 2)),
        (9_441, write(C2, 2, 1, ms(9_440))),
        (9_900, releases(2)),
        (10_415, EventKind::World(WorldEvent::Resumed { process: c1 })),
        (10_416, write(C1, 1, 2, ms(10_415))),
        (10_502, releases(1)),
    ];
    let event = |(n, (at, kind)): (usize, (u64, EventKind))| Event { n: n as u64, at: ms(at), kind };
    reported.into_iter().enumerate().map(event).collect()
}

pub(crate) fn violated(event: u64, millis: u64, evidence: Evidence) -> Verdict {
    Verdict::Violated(vec![Violation { at: ms(millis), event, evidence, standing: Standing::Inside }])
}

/// The verdicts on [`history`]: two owners thought they held the lock at once, and a stale write was
/// accepted.
pub(crate) fn judgement() -> Judgement {
    let overlap = Evidence::Overlap {
        lock: LOCK,
        first: TenureId(1),
        first_owner: C1,
        second: TenureId(2),
        second_owner: C2,
        from: ms(9_431),
        until: Some(ms(9_900)),
    };
    let inversion = Evidence::Inversion {
        site: Site::Resource,
        lock: LOCK,
        late: acquire(C1),
        older: TenureId(1),
        early: acquire(C2),
        newer: TenureId(2),
        early_at: ms(9_441),
    };
    let report = |property, verdict| PropertyReport { property, verdict };
    Judgement {
        properties: vec![
            report(property_name::EXCLUSIVE_GRANT, Verdict::Holds),
            report(property_name::EXCLUSIVE_BELIEF, violated(6, 9_431, overlap)),
            report(property_name::EXCLUSIVE_EFFECT, violated(10, 10_416, inversion)),
        ],
        ..Judgement::default()
    }
}

pub(crate) fn plain(text: &str) -> String {
    anstream::adapter::strip_str(text).to_string()
}
