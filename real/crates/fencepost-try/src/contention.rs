//! Measures how the copies of a program compete for their locks.
//!
//! Calls of the lock library cannot be seen. So an acquire begins with the first statement that takes the lock or finds
//! it taken, and has timed out if the attempt ends without the lock. If only printed lines show the lock, the first
//! acquire begins with the attempt's first statement, and later ones take no time.

use crate::fault::InjectedFault;
use crate::history::History;
use crate::history::locks::{LockChange, LockEvent, LockKind};
use crate::history::roles::Roles;
use crate::record::{Happening, RunRecord};
use crate::words::copy_name;
use fencepost_check::measure::{ContentionMetrics, MonitoredLock};
use fencepost_check::{Judge, Rules};
use fencepost_model::{
    BeliefEnd, Bounds, Call, ClientEvent, EndOfRun, EndReason, Event, EventKind, Instant, LockId, Mode,
    OpTag, Outcome, OwnerId, ProcessId, ProcessRole, Refusal, Roster, ServiceLevel, Slot, Span, TenureEvent,
    TenureId, WorldEvent,
};
use std::collections::{BTreeMap, BTreeSet};

/// The lower bound on the time that generated alert rules allow for passing the lock to a waiter. A single
/// run has too few hand-overs to justify a tighter limit.
const HAND_OVER: Span = Span::from_secs(1);
const STORE: ProcessId = ProcessId(0);

/// Returns the metrics to export, for a run without faults and for those of `runs` that have one. Alert thresholds are
/// derived from the lease and the run without faults, because a real program declares no limits.
pub fn monitored(
    program: &str,
    calm: &RunRecord,
    runs: &[RunRecord],
    roles: &Roles,
    lease: Option<Span>,
) -> Vec<MonitoredLock> {
    let (calm, mut with_faults) = (History::of(calm, roles), ContentionMetrics::default());
    let histories = runs.iter().map(|run| History::of(run, roles));
    histories.filter(|run| run.fault().is_some()).for_each(|run| with_faults.merge(&measure(&run)));
    let (fault_free, mut rules) = (measure(&calm), Rules::default());
    if let Some(lease) = calm.longest_lease().or(lease) {
        let hand_over = Span::from_micros(2 * fault_free.longest_blocked).max(HAND_OVER);
        let renewal = (fault_free.renewals > 0).then(|| Span::from_micros(fault_free.longest_unrenewed));
        rules.features.service_level =
            Some(ServiceLevel { renewal, ..ServiceLevel::of_lease(lease, hand_over) });
        rules.bounds = Some(Bounds { hand_over, dead_holder: lease, orphan: hand_over });
    }
    let runs =
        [("none", &fault_free), ("injected", &with_faults)].into_iter().filter(|(_, it)| it.observed > 0);
    let locks = runs.map(|(faults, metrics)| MonitoredLock {
        labels: vec![("program", program.to_owned()), ("faults", faults.to_owned())],
        metrics: metrics.clone(),
        is_store_visible: measured_kind(&calm) == Some(LockKind::Key),
        rules: rules.clone(),
        longest_work: Span::from_micros(fault_free.longest_hold),
    });
    locks.collect()
}

/// The kind of lock that shows most about a run.
fn measured_kind(run: &History<'_>) -> Option<LockKind> {
    let kinds = [LockKind::Key, LockKind::Lines, LockKind::Named, LockKind::Table];
    kinds.into_iter().find(|kind| run.locks.iter().any(|event| event.kind == *kind))
}

/// Computes the wait times, hold times and other contention metrics of one run.
pub fn measure(run: &History<'_>) -> ContentionMetrics {
    let kind = measured_kind(run);
    let mut locks: Vec<&LockEvent> = run.locks.iter().filter(|event| Some(event.kind) == kind).collect();
    // A lock with a quorum is measured on its first server.
    let servers: BTreeMap<&str, _> = locks.iter().rev().map(|it| (it.lock.as_str(), it.server)).collect();
    locks.retain(|event| servers[event.lock.as_str()] == event.server);
    let (names, owners): (Vec<&str>, Vec<String>) =
        (servers.into_keys().collect(), (0..run.attempts.len()).map(copy_name).collect());
    let clients = owners.iter().map(|name| (name.as_str(), ProcessRole::Client));
    let roster = Roster::of_processes(
        &Vec::from_iter([("store", ProcessRole::Server)].into_iter().chain(clients)),
        &names,
    );
    let judge = Judge::with(roster.into(), Rules::default(), Vec::new()).with_measures();
    let mut tracker = Tracker {
        judge,
        now: Instant::START,
        count: 0,
        open: BTreeMap::new(),
        believed: BTreeMap::new(),
        promised: BTreeMap::new(),
    };
    let (mut locks, mut started, mut paused) =
        (locks.into_iter().peekable(), BTreeSet::new(), BTreeSet::new());
    for (index, event) in run.events.iter().enumerate() {
        let (owner, process) = (OwnerId(event.attempt as u32), ProcessId(event.attempt as u32 + 1));
        tracker.advance(event.at);
        match event.what {
            Happening::Step(_) if kind == Some(LockKind::Lines) && started.insert(owner) => {
                _ = tracker.ask(owner, LockId(0))
            }
            Happening::Fault(InjectedFault::Pause(_)) if paused.insert(owner) => {
                tracker.emit(EventKind::World(WorldEvent::Paused { process }))
            }
            Happening::Resumed if paused.remove(&owner) => {
                tracker.emit(EventKind::World(WorldEvent::Resumed { process }))
            }
            Happening::Fault(InjectedFault::Kill) => {
                tracker.open.retain(|(of, _), _| *of != owner);
                (0..names.len()).for_each(|lock| tracker.leave(owner, LockId(lock as u16), BeliefEnd::Died));
                tracker.emit(EventKind::World(WorldEvent::Killed { process }));
            }
            Happening::Answered => (0..names.len()).map(|lock| LockId(lock as u16)).for_each(|lock| {
                tracker.answer(owner, lock, Outcome::Refused { reason: Refusal::TimedOut });
                tracker.leave(owner, lock, BeliefEnd::TaskEnded);
            }),
            _ => {}
        }
        while let Some(event) = locks.next_if(|it| it.index == index) {
            let lock = names.iter().position(|name| *name == event.lock).expect("each lock has been listed");
            tracker.follow(OwnerId(event.attempt as u32), LockId(lock as u16), event.change);
        }
    }
    tracker.judge.finish_measured(EndOfRun::Complete, run.end()).1.unwrap_or_default().contention
}

/// Turns the changes of locks into the events of a simulated run, for its judge.
struct Tracker {
    judge: Judge,
    now: Instant,
    count: u32,
    /// The acquires that have no result yet.
    open: BTreeMap<(OwnerId, LockId), OpTag>,
    believed: BTreeMap<(OwnerId, LockId), TenureId>,
    /// The grant that is in force for each lock, and its end.
    promised: BTreeMap<LockId, (TenureId, Option<Instant>)>,
}

impl Tracker {
    fn emit(&mut self, kind: EventKind) {
        self.judge.observe(&Event { n: 0, at: self.now, kind });
    }

    /// Moves on to this time, and ends the leases on the way.
    fn advance(&mut self, to: Instant) {
        let ends =
            self.promised.iter().filter_map(|(lock, (_, end))| Some((end.filter(|end| *end <= to)?, *lock)));
        for (end, lock) in ends.collect::<BTreeSet<_>>() {
            self.now = self.now.max(end);
            self.end_grant(lock, None);
        }
        self.now = self.now.max(to);
    }

    fn follow(&mut self, owner: OwnerId, lock: LockId, change: LockChange) {
        let (node, slot, mode, now) = (STORE, Slot(0), Mode::Exclusive, self.now);
        match change {
            LockChange::Refused => _ = self.ask(owner, lock),
            LockChange::Granted { expires } => {
                self.leave(owner, lock, BeliefEnd::Released);
                self.end_grant(lock, None);
                let (tag, promised) = (self.ask(owner, lock), expires.map(|end| end.since(now)));
                let tenure = TenureId(tag.op);
                self.emit(EventKind::Tenure(TenureEvent::Granted {
                    tenure,
                    node,
                    tag,
                    lock,
                    slot,
                    mode,
                    promised,
                    token: None,
                }));
                self.answer(owner, lock, Outcome::Granted { deadline: None, token: None });
                self.emit(EventKind::Client(ClientEvent::BeliefStarted {
                    tenure,
                    tag,
                    lock,
                    slot,
                    mode,
                    deadline: None,
                    token: None,
                }));
                self.believed.insert((owner, lock), tenure);
                self.promised.insert(lock, (tenure, expires));
            }
            LockChange::Renewed { expires } => {
                let Some((tenure, end)) = self.promised.get_mut(&lock) else { return };
                let extended = TenureEvent::Extended {
                    tenure: *tenure,
                    node,
                    promised: expires.map(|end| end.since(now)),
                };
                *end = expires;
                self.emit(EventKind::Tenure(extended));
            }
            LockChange::Released | LockChange::RemovedForeign => {
                let is_own = self.promised.get(&lock).map(|it| &it.0) == self.believed.get(&(owner, lock));
                self.leave(owner, lock, BeliefEnd::Released);
                if is_own || change == LockChange::RemovedForeign {
                    self.end_grant(
                        lock,
                        Some(if is_own { EndReason::Released } else { EndReason::RemovedByOther }),
                    );
                }
            }
            LockChange::Lost { .. } | LockChange::Overwrote => {}
        }
    }

    /// Ends the grant of a lock. Without a reason, its lease is over.
    fn end_grant(&mut self, lock: LockId, reason: Option<EndReason>) {
        let Some((tenure, _)) = self.promised.remove(&lock) else { return };
        let ended = TenureEvent::PromiseEnded { tenure, node: STORE };
        self.emit(EventKind::Tenure(reason.map_or(ended, |reason| TenureEvent::Gone {
            tenure,
            node: STORE,
            reason,
        })));
    }

    fn ask(&mut self, owner: OwnerId, lock: LockId) -> OpTag {
        if !self.open.contains_key(&(owner, lock)) {
            self.count += 1;
            let tag = OpTag { owner, incarnation: 0, attempt: self.count, op: self.count };
            self.open.insert((owner, lock), tag);
            self.emit(EventKind::Client(ClientEvent::Invoked { tag, call: Call::Acquire, lock }));
        }
        self.open[&(owner, lock)]
    }

    fn answer(&mut self, owner: OwnerId, lock: LockId, outcome: Outcome) {
        if let Some(tag) = self.open.remove(&(owner, lock)) {
            self.emit(EventKind::Client(ClientEvent::Returned { tag, call: Call::Acquire, lock, outcome }));
        }
    }

    fn leave(&mut self, owner: OwnerId, lock: LockId, why: BeliefEnd) {
        if let Some(tenure) = self.believed.remove(&(owner, lock)) {
            self.emit(EventKind::Client(ClientEvent::BeliefEnded { tenure, why }));
        }
    }
}
