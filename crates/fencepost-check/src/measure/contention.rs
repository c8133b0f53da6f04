//! Contention as an operator sees it: waits, queues, holds, time-outs and renewals.

use super::Histogram;
use crate::LockState;
use crate::state::{Boundary, ChangedLocks};
use fencepost_model::{
    BeliefEnd, Call, ClientEvent, Event, EventKind, Instant, LockId, LogChange, Outcome, Refusal, StoreEvent,
    TenureEvent, TenureId,
};
use serde::{Deserialize, Serialize};

/// The contention in one run or in many, for all their locks together. Times are in microseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ContentionMetrics {
    /// The total simulated time that these metrics cover.
    pub observed: u64,
    /// The duration of each acquire that was granted.
    pub waits: Histogram,
    /// For each acquire, the number of others that were waiting when it began.
    pub queue: Histogram,
    /// The duration of each hold that ended.
    pub holds: Histogram,
    /// Acquires that were not granted while the caller was willing to wait.
    pub timeouts: u64,
    /// Acquires that could not reach the store, or got no answer.
    pub errors: u64,
    pub renewals: u64,
    /// The number of times that a holder lost the lock before releasing it.
    pub losses: u64,
    /// The longest hold, including those that have not ended.
    pub longest_hold: u64,
    /// The longest that a lock was held without a renewal.
    pub longest_unrenewed: u64,
    /// The longest that clients waited for a lock while nobody held it.
    pub longest_blocked: u64,
}

impl ContentionMetrics {
    /// Adds the metrics of other runs.
    pub fn merge(&mut self, other: &ContentionMetrics) {
        self.observed += other.observed;
        self.waits.merge(&other.waits);
        self.queue.merge(&other.queue);
        self.holds.merge(&other.holds);
        self.timeouts += other.timeouts;
        self.errors += other.errors;
        self.renewals += other.renewals;
        self.losses += other.losses;
        self.longest_hold = self.longest_hold.max(other.longest_hold);
        self.longest_unrenewed = self.longest_unrenewed.max(other.longest_unrenewed);
        self.longest_blocked = self.longest_blocked.max(other.longest_blocked);
    }
}

#[derive(Debug, Default)]
pub(super) struct ContentionMeter {
    metrics: ContentionMetrics,
    holds: Vec<Hold>,
    /// When a replicated log elected its first leader. The time before that is not measured.
    ready: Option<Instant>,
    /// Whether renewals are counted from the store's events instead of the clients'.
    is_store_renewing: bool,
    /// For each lock, the time for which clients have waited while nobody held it: the start of the current
    /// wait, and the sum of earlier waits since the lock was last held.
    blocked: Vec<(Option<Instant>, u64)>,
}

#[derive(Debug)]
struct Hold {
    tenure: TenureId,
    since: Instant,
    renewed: Instant,
}

fn micros(from: Instant, to: Instant) -> u64 {
    to.since(from).0 / 1_000
}

impl ContentionMeter {
    pub fn note(&mut self, event: &Event, state: &LockState) {
        match &event.kind {
            EventKind::Client(event) => self.client(event, state),
            EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. })
                if self.ready.is_none() =>
            {
                *self = ContentionMeter { ready: Some(state.now()), ..ContentionMeter::default() };
            }
            EventKind::Tenure(TenureEvent::Extended { tenure, .. }) if state.rules().quorum <= 1 => {
                self.is_store_renewing = true;
                self.renewed(*tenure, state.now());
            }
            _ => {}
        }
        if let Some((tenure, Boundary::Start)) = state.changes().belief {
            self.holds.push(Hold { tenure, since: state.now(), renewed: state.now() });
        }
        match state.changes().touched {
            ChangedLocks::Nothing => {}
            ChangedLocks::One(lock) => self.update_lock(lock, state, state.now()),
            ChangedLocks::All => state.locks().for_each(|lock| self.update_lock(lock, state, state.now())),
        }
    }

    fn client(&mut self, event: &ClientEvent, state: &LockState) {
        let (metrics, now) = (&mut self.metrics, state.now());
        match *event {
            ClientEvent::Invoked { call: Call::Acquire, lock, .. } => {
                metrics.queue.add(u64::from(state.open_acquires(lock).saturating_sub(1)));
            }
            ClientEvent::Returned { tag, .. }
                if state.attempt(tag).is_some_and(|it| Some(it.invoked) < self.ready) => {}
            ClientEvent::Returned { call: Call::Acquire, tag, outcome, .. } => match outcome {
                Outcome::Granted { .. } => {
                    metrics.waits.add(state.attempt(tag).map_or(0, |attempt| micros(attempt.invoked, now)));
                }
                Outcome::Refused { reason } if reason != Refusal::Unreachable => metrics.timeouts += 1,
                _ => metrics.errors += 1,
            },
            // Count a renewal when the client learns of it. This is for quorum and session locks, whose
            // stores do not report each renewal exactly once.
            ClientEvent::BeliefExtended { tenure, .. } if !self.is_store_renewing => {
                self.renewed(tenure, now)
            }
            ClientEvent::BeliefEnded { tenure, why } => {
                let Some(index) = self.holds.iter().position(|hold| hold.tenure == tenure) else { return };
                let hold = self.holds.swap_remove(index);
                let is_gone = state
                    .tenure(tenure)
                    .is_some_and(|it| it.promised.is_some() && !(it.granted && it.presence.is_there()));
                metrics.losses +=
                    u64::from(is_gone || matches!(why, BeliefEnd::Lost | BeliefEnd::DeadlinePassed));
                metrics.holds.add(micros(hold.since, now));
                hold.lasted_until(now, metrics);
            }
            _ => {}
        }
    }

    fn renewed(&mut self, tenure: TenureId, now: Instant) {
        if let Some(hold) = self.holds.iter_mut().find(|hold| hold.tenure == tenure) {
            hold.lasted_until(now, &mut self.metrics);
            hold.renewed = now;
            self.metrics.renewals += 1;
        }
    }

    fn update_lock(&mut self, lock: LockId, state: &LockState, now: Instant) {
        self.blocked.resize(self.blocked.len().max(lock.index() + 1), (None, 0));
        let (since, total) = &mut self.blocked[lock.index()];
        *total += since.take().map_or(0, |since| micros(since, now));
        self.metrics.longest_blocked = self.metrics.longest_blocked.max(*total);
        match state.believed(lock) {
            [] => *since = state.is_asked(lock).then_some(now),
            _ => *total = 0,
        }
    }

    pub fn close(mut self, state: &LockState, until: Instant) -> ContentionMetrics {
        state.locks().for_each(|lock| self.update_lock(lock, state, until));
        self.holds.iter().for_each(|hold| hold.lasted_until(until, &mut self.metrics));
        ContentionMetrics { observed: micros(self.ready.unwrap_or(Instant::START), until), ..self.metrics }
    }
}

impl Hold {
    fn lasted_until(&self, now: Instant, metrics: &mut ContentionMetrics) {
        metrics.longest_hold = metrics.longest_hold.max(micros(self.since, now));
        metrics.longest_unrenewed = metrics.longest_unrenewed.max(micros(self.renewed, now));
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::BeliefEnd;

    #[test]
    fn one_holder_and_two_waiters() {
        let history = HistoryBuilder::new().asks("a1").at("2ms").granted("a1").acquired("a1");
        let history = history.believes("a1").asks("b1").asks("c1").at("5ms").extended("a1").refused("b1");
        let it = history.at("9ms").stops_believing("a1", BeliefEnd::Lost).at("20ms").measured().contention;
        assert_eq!(
            (it.waits.sum, it.holds.sum, it.timeouts, it.renewals, it.losses),
            (2_000, 7_000, 1, 1, 1)
        );
        assert_eq!(it.queue.cumulative().take(3).collect::<Vec<_>>(), [(0, 2), (1, 3), (2, 3)]);
        assert_eq!(it.waits.cumulative().find(|(_, count)| *count > 0), Some((2_000, 1)));
        assert_eq!((it.longest_unrenewed, it.longest_blocked), (4_000, 11_000));
    }
}
