//! A small hand-written run for unit tests.

use crate::replay::recorded_run::RecordedRun;
use fencepost_model::{
    Access, BeliefEnd, Budget, CaseId, Cast, ClientEvent, DiskPlan, Distribution, DrawKey, EndReason, Event,
    EventKind, Evidence, GENERATOR, Gate, Instant, Judgement, LockId, Mode, NetworkPlan, OpTag, OwnerId,
    PLAN_FORMAT, Plan, ProcessId, ProcessRole, PropertyReport, ResourceEvent, Settings, Site, Slot, Span,
    Standing, TenureEvent, TenureId, Token, VariantPlan, Verdict, Violation, WorkloadPlan, WorldEvent,
    property_name,
};

const STORE: ProcessId = ProcessId(0);
const C1: OwnerId = OwnerId(0);
const C2: OwnerId = OwnerId(1);
const LOCK: LockId = LockId(0);

/// All parts of the run. [`RecordedRun`] only borrows them.
pub(crate) struct TestRun {
    plan: Plan,
    cast: Cast,
    judgement: Judgement,
    history: Vec<Event>,
}

impl Default for TestRun {
    fn default() -> TestRun {
        TestRun { plan: plan(), cast: cast(), judgement: judgement(), history: history() }
    }
}

impl TestRun {
    pub fn recorded(&self) -> RecordedRun<'_> {
        let TestRun { plan, cast, judgement, history } = self;
        RecordedRun { faults: &plan.faults, cast, judgement, history, elsewhere: None }
    }
}

/// One server, the resource, and three clients, of which the third does nothing.
pub(crate) fn cast() -> Cast {
    use ProcessRole::{Client, Resource, Server};
    let processes =
        [("store", Server), ("c1", Client), ("c2", Client), ("c3", Client), ("resource", Resource)];
    let mut cast = Cast::of_processes(&processes, &["orders"]);
    cast.owners.iter_mut().for_each(|owner| owner.name = format!("{}.1", owner.name).into());
    cast
}

pub(crate) fn plan() -> Plan {
    Plan {
        format: PLAN_FORMAT,
        generator: GENERATOR,
        case: CaseId { scenario: "pause".to_owned(), variant: "plain".to_owned(), seed: 17 },
        key: DrawKey(1, 2),
        variant: VariantPlan {
            lock: "lease".to_owned(),
            settings: Settings::default(),
            defects: Vec::new(),
            gate: Gate::None,
        },
        machines: Vec::new(),
        clients: Vec::new(),
        network: NetworkPlan {
            latency: Distribution::constant(Span::from_millis(1)),
            retransmit: Span::from_secs(1),
            give_up: Span::from_secs(10),
        },
        disk: DiskPlan { sync: Distribution::constant(Span::ZERO) },
        workload: WorkloadPlan { obeys_deadline: false, ..WorkloadPlan::default() },
        faults: Vec::new(),
        length: Span::from_secs(10),
        progress_bound: Span::from_secs(10),
        budget: Budget::default(),
        overrides: Vec::new(),
    }
}

fn ms(millis: u64) -> Instant {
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

/// The verdicts on [`history`]: two owners thought they held the lock at once, and a stale write was
/// accepted.
pub(crate) fn judgement() -> Judgement {
    let violated = |event: usize, at, evidence| {
        Verdict::Violated(vec![Violation {
            at: ms(at),
            event: event as u64,
            evidence,
            standing: Standing::Inside,
        }])
    };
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
        seen: Vec::new(),
    }
}

pub(crate) fn plain(text: &str) -> String {
    anstream::adapter::strip_str(text).to_string()
}
