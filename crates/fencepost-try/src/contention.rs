//! Measures lock contention between the running instances of the program under test.
//!
//! Calls into the lock library cannot be observed, so acquires are inferred from store commands. An acquire
//! begins with the first command that takes the lock or finds it taken. It succeeds when the instance holds
//! the lock, and counts as timed out if the instance exits first.
//! If grants are known only from printed lines, only the first acquire of each copy is measured,
//! from the first request to the server.

use crate::fault::InjectedFault;
use crate::lock_search::history::History;
use crate::lock_search::locks::{Locks, commands};
use crate::lock_search::log::{LogEntry, Observation};
use crate::lock_search::run::RunOutcome;
use crate::lock_search::search::FaultFreeRun;
use fencepost_check::measure::ContentionMetrics;
use fencepost_check::{Judge, Rules};
use fencepost_model::{
    Bounds, Call, ClientEvent, EndOfRun, Event, EventKind, Instant, LockId, OpTag, Outcome, OwnerId, Refusal,
    ServiceLevel, Span,
};
use fencepost_report::monitoring::MonitoredLock;
use std::collections::{BTreeMap, BTreeSet};

/// The lower bound on the time that generated alert rules allow for passing the lock to a waiter. A single
/// run has too few hand-overs to justify a tighter limit.
const HAND_OVER: Span = Span::from_secs(1);

/// Returns the metrics to export, for the fault-free run `baseline` and for the runs with faults. Alert
/// thresholds are derived from the lease and the fault-free run, because a real program declares no limits.
pub fn monitored(
    program: &str,
    baseline: &FaultFreeRun,
    with_faults: &ContentionMetrics,
) -> Vec<MonitoredLock> {
    let fault_free = measure(&baseline.outcome, &baseline.judged.history, &baseline.locks);
    let mut rules = Rules::default();
    if let Some(lease) = baseline.locks.longest_lease() {
        let hand_over = Span::from_micros(2 * fault_free.longest_blocked).max(HAND_OVER);
        let renewal = (fault_free.renewals > 0).then(|| Span::from_micros(fault_free.longest_unrenewed));
        rules.features.service_level =
            Some(ServiceLevel { renewal, ..ServiceLevel::of_lease(lease, hand_over) });
        rules.bounds = Some(Bounds { hand_over, dead_holder: lease, orphan: hand_over });
    }
    let runs =
        [("none", &fault_free), ("injected", with_faults)].into_iter().filter(|(_, it)| it.observed > 0);
    let locks = runs.map(|(faults, metrics)| MonitoredLock {
        labels: vec![("program", program.to_owned()), ("faults", faults.to_owned())],
        metrics: metrics.clone(),
        is_store_visible: !baseline.locks.is_by_lines(),
        rules: rules.clone(),
        longest_work: Span::from_micros(fault_free.longest_hold),
    });
    locks.collect()
}

/// Computes the wait times, hold times and other contention metrics of one run.
pub fn measure(outcome: &RunOutcome, history: &History, locks: &Locks) -> ContentionMetrics {
    let judge = Judge::with(history.roster.clone(), Rules::default(), Vec::new()).with_measures();
    let mut tracker = AcquireTracker { judge, open: BTreeMap::new(), started: BTreeSet::new(), count: 0 };
    let (words, mut events) = (commands(&outcome.log), history.events.iter().peekable());
    for entry in &outcome.log {
        while let Some(event) = events.next_if(|event| event.at < entry.at) {
            tracker.observe_event(event);
        }
        let is_release =
            matches!(&entry.what, Observation::Executed { command, .. } if locks.is_release(words[command]));
        if !is_release {
            tracker.observe_entry(entry, locks);
        }
    }
    events.for_each(|event| tracker.observe_event(event));
    tracker.judge.finish_measured(EndOfRun::Complete, outcome.ended_at).1.unwrap_or_default().contention
}

/// Infers when each acquire began and ended, and feeds these events to `judge` along with the recorded ones.
struct AcquireTracker {
    judge: Judge,
    open: BTreeMap<(OwnerId, LockId), OpTag>,
    /// The copies that have sent a request to the lock's server.
    started: BTreeSet<usize>,
    count: u32,
}

impl AcquireTracker {
    fn observe_entry(&mut self, entry: &LogEntry, locks: &Locks) {
        match &entry.what {
            Observation::Executed { copy, keys, .. } => {
                let taken = keys.iter().filter(|change| change.after.is_some());
                for lock in taken.filter_map(|change| locks.id(&change.key)) {
                    self.begin(OwnerId(*copy as u32), lock, entry.at);
                }
            }
            Observation::Sent { copy, server: Some(server), .. }
                if locks.is_by_lines() && locks.servers.contains(server) && self.started.insert(*copy) =>
            {
                self.begin(OwnerId(*copy as u32), LockId(0), entry.at);
            }
            Observation::Ended { copy, .. } => {
                let outcome = Outcome::Refused { reason: Refusal::TimedOut };
                for lock in 0..locks.leases.len() {
                    self.end(OwnerId(*copy as u32), LockId(lock as u16), outcome, entry.at);
                }
            }
            Observation::FaultInjected { copy, fault: InjectedFault::Kill, .. } => {
                self.open.retain(|(owner, _), _| owner.index() != *copy);
            }
            _ => {}
        }
    }

    fn observe_event(&mut self, event: &Event) {
        if let EventKind::Client(ClientEvent::BeliefStarted { tag, lock, .. }) = event.kind {
            self.end(tag.owner, lock, Outcome::Granted { deadline: None, token: None }, event.at);
        }
        self.judge.observe(event);
    }

    fn begin(&mut self, owner: OwnerId, lock: LockId, at: Instant) {
        if self.open.contains_key(&(owner, lock)) || self.judge.state().holders(lock).any(|it| it == owner) {
            return;
        }
        self.count += 1;
        let tag = OpTag { owner, incarnation: 0, attempt: self.count, op: self.count };
        self.open.insert((owner, lock), tag);
        self.emit(ClientEvent::Invoked { tag, call: Call::Acquire, lock }, at);
    }

    fn end(&mut self, owner: OwnerId, lock: LockId, outcome: Outcome, at: Instant) {
        if let Some(tag) = self.open.remove(&(owner, lock)) {
            self.emit(ClientEvent::Returned { tag, call: Call::Acquire, lock, outcome }, at);
        }
    }

    fn emit(&mut self, event: ClientEvent, at: Instant) {
        self.judge.observe(&Event { n: 0, at, kind: EventKind::Client(event) });
    }
}
