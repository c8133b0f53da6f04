//! Judges whether two owners thought at the same time that they held a lock.
//!
//! **Rule.** A belief starts when an acquire returns successfully. It ends when its owner calls
//! release or learns that it lost the lock, whichever comes first. Conflicting beliefs must not
//! overlap. An acquire of unknown outcome starts no belief. For the end of a belief, it does not
//! matter whether the release succeeded.
//!
//! **Expired deadlines are not logged.** An owner that obeys its deadline stops using the lock silently. So
//! an overlap is *unclear* if the first owner's lease had run out, if its release did not succeed and the
//! lease is unknown, or if it fell silent and may have died. A later read or write shows that it still
//! thought it held the lock. A history that includes the service's grants is taken to be complete: there, a
//! belief lasts until its end is logged. With `trusts_logged_ends`, so does every belief whose end is logged.
//!
//! Takes one pass; memory grows with the number of owners.

use super::flaw::{Flaw, FlawChoice};
use super::idle::{IdleLock, is_long_ago};
use super::tenure_state::{
    Intruder, LeaseState, Renewal, cited_end, is_before_late_line, is_surely_between, is_within_clock_error,
    lease_state, may_be_reversed, renewal, span,
};
use super::tenures::TenureRules;
use crate::{
    Action, CitedEvent, CounterExample, HistoryEvent, HistoryOwnerId, HistoryRules, HistoryVerdict,
    LeaseTerm, ObjectId, Phase, Stamp, Uncertainty,
};
use std::collections::BTreeMap;
use std::marker::PhantomData;

pub(super) struct Beliefs<F> {
    kind: TenureRules,
    rules: HistoryRules,
    believers: BTreeMap<HistoryOwnerId, Box<Belief>>,
    /// Owners that think they hold the lock, and have not yet overlapped with another holder.
    live: Vec<HistoryOwnerId>,
    /// Holders that gave up the lock so recently that clock error may hide an overlap with the next one.
    recent: Vec<Belief>,
    /// Whether the history records every time that an owner stops thinking it holds the lock.
    is_complete: bool,
    verdict: HistoryVerdict,
    flaw: PhantomData<F>,
}

#[derive(Clone, Copy, Debug)]
struct Belief {
    shared: bool,
    count: u32,
    acquired: CitedEvent,
    renewed: Option<Renewal>,
    /// The owner's call of release, or the notice that it had lost the lock.
    ended: Option<CitedEvent>,
    /// The owner's last read or write under the lock.
    used: Option<CitedEvent>,
    intruder: Option<Intruder>,
}

/// How the history shows that an owner stopped thinking it held the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EndEvidence {
    /// The owner released the lock successfully, or was notified that it had lost the lock.
    Sure,
    /// A release that was refused, or whose outcome is unknown.
    Tried,
    /// A successful release that was logged only when it returned.
    ReturnOnly(Stamp),
    /// Neither a release nor a loss of the lock was logged.
    Silent,
}

impl<F: FlawChoice> Beliefs<F> {
    pub fn new(kind: TenureRules, rules: HistoryRules) -> Beliefs<F> {
        Beliefs {
            kind,
            rules,
            believers: BTreeMap::new(),
            live: Vec::new(),
            recent: Vec::new(),
            is_complete: false,
            verdict: HistoryVerdict::Holds,
            flaw: PhantomData,
        }
    }

    pub fn is_idle(&self, now: Stamp) -> bool {
        let is_over =
            |belief: &Belief| belief.ended.is_none_or(|it| is_long_ago(it.stamp, now, self.rules.error()));
        self.believers.is_empty() && self.recent.iter().all(is_over)
    }

    pub fn save(self, idle: &mut IdleLock) {
        idle.is_complete = self.is_complete;
        idle.keep_verdict(3, self.verdict);
    }

    pub fn restored(kind: TenureRules, rules: HistoryRules, idle: &mut IdleLock) -> Beliefs<F> {
        Beliefs { is_complete: idle.is_complete, verdict: idle.take_verdict(3), ..Beliefs::new(kind, rules) }
    }

    pub fn take(&mut self, event: &HistoryEvent) {
        match (event.action, event.phase) {
            (Action::Granted | Action::GrantedShared, _) => self.is_complete = true,
            (Action::Acquire | Action::AcquireShared, Phase::Ok) => self.begin_belief(event),
            (Action::Extend, Phase::Ok) => {
                if let Some(belief) = self.believers.get_mut(&event.who) {
                    belief.renewed = belief.renewed.max(renewal::<F>(event));
                }
            }
            // Even a refused operation shows that its owner still thinks it holds the lock.
            (Action::GuardedRead | Action::GuardedWrite | Action::Charge, _) => self.used(event),
            (Action::Release, Phase::Invoke) => {
                if let Some(belief) = self.believers.get_mut(&event.who)
                    && belief.count == 1
                    && !F::has(Flaw::BelievesPastRelease)
                {
                    belief.ended = Some(cited_end(event.who, event.stamp, Action::Release, Phase::Invoke));
                }
            }
            (Action::Release, Phase::Ok | Phase::Info | Phase::Fail) => self.released(event),
            (Action::Lost, Phase::Ok) => {
                if let Some(belief) = self.believers.get_mut(&event.who)
                    && belief.ended.is_none()
                {
                    belief.ended = Some(cited_end(event.who, event.stamp, Action::Lost, Phase::Ok));
                    self.end_belief(event, EndEvidence::Sure);
                }
            }
            _ => {}
        }
    }

    fn begin_belief(&mut self, event: &HistoryEvent) {
        if let Some(belief) = self.believers.get_mut(&event.who) {
            if belief.count < self.kind.depth && belief.ended.is_none() {
                belief.count += 1;
                belief.renewed = renewal::<F>(event).or(belief.renewed);
                return;
            }
            self.end_belief(event, EndEvidence::Silent);
        }
        let shared = self.kind.shared && event.action == Action::AcquireShared;
        let new = Belief {
            shared,
            count: 1,
            acquired: CitedEvent::of(event),
            renewed: renewal::<F>(event),
            ended: None,
            used: None,
            intruder: None,
        };
        let is_late = lease_state(&self.rules, new.renewed, event.stamp) != LeaseState::Running;
        let mut place = 0;
        while let Some(who) = self.live.get(place).copied() {
            let Some(belief) = self.believers.get_mut(&who) else { continue };
            if conflicts(belief, &new, self.rules.error()) {
                let lease_state = lease_state(&self.rules, belief.renewed, event.stamp);
                belief.intruder =
                    Some(Intruder { acquired: new.acquired, lease_state, late: is_late, is_later: !is_late });
                self.live.swap_remove(place);
            } else {
                place += 1;
            }
        }
        let error = self.rules.error();
        self.recent.retain(|belief| {
            belief.ended.is_some_and(|ended| is_within_clock_error(ended.stamp, event.stamp, error))
        });
        for mut belief in std::mem::take(&mut self.recent) {
            if belief.acquired.who != event.who && conflicts(&belief, &new, error) {
                let acquired = new.acquired;
                belief.intruder = Some(Intruder {
                    acquired,
                    lease_state: LeaseState::Running,
                    late: false,
                    is_later: true,
                });
                self.judge_ended(&belief, event.key, EndEvidence::Sure);
            }
            belief.intruder = None;
            self.recent.push(belief);
        }
        self.believers.insert(event.who, Box::new(new));
        self.live.push(event.who);
    }

    fn used(&mut self, event: &HistoryEvent) {
        let Some(belief) = self.believers.get_mut(&event.who) else { return };
        // Ignore an operation with a different fencing token: the owner sent it during an earlier hold of the
        // lock.
        let is_of_this = event.token.is_none_or(|token| belief.acquired.token.is_none_or(|own| own == token));
        if is_of_this && belief.ended.is_none() {
            belief.used = Some(CitedEvent::of(event));
        }
    }

    fn released(&mut self, event: &HistoryEvent) {
        let Some(belief) = self.believers.get_mut(&event.who) else { return };
        if belief.count > 1 {
            belief.count -= u32::from(event.phase != Phase::Fail);
            return;
        }
        let how = match (event.phase, event.invoked) {
            (Phase::Ok, None) => EndEvidence::ReturnOnly(event.stamp),
            (Phase::Ok, Some(_)) => EndEvidence::Sure,
            _ => EndEvidence::Tried,
        };
        self.end_belief(event, how);
    }

    fn end_belief(&mut self, event: &HistoryEvent, how: EndEvidence) {
        let Some(belief) = self.believers.remove(&event.who) else { return };
        self.live.retain(|live| *live != event.who);
        self.judge_ended(&belief, event.key, how);
        if self.rules.error() > 0 && belief.ended.is_some() {
            self.recent.push(*belief);
        }
    }

    /// Judges an owner's belief after it has ended. Reports an overlap if a conflicting owner acquired the
    /// lock during the belief.
    fn judge_ended(&mut self, belief: &Belief, key: ObjectId, how: EndEvidence) {
        let Some(intruder) = belief.intruder else { return };
        let (intruded, error) = (intruder.acquired.stamp, self.rules.error());
        let late_line = match how {
            EndEvidence::ReturnOnly(stamp) => Some(stamp),
            _ => None,
        };
        let until = late_line.or(belief.ended.map(|ended| ended.stamp));
        let used = belief.used.filter(|used| !may_be_reversed(intruded, used.stamp, error));
        if until.is_none() && !self.rules.order_shows_beliefs {
            return;
        }
        if until.is_some_and(|until| intruded.n > until.n && !is_within_clock_error(until, intruded, error)) {
            return;
        }
        let is_certain = is_surely_between(belief.acquired.stamp, intruded, until, error)
            && late_line.is_none_or(|logged| is_before_late_line(intruded, logged, &self.rules));
        let lasted = span(intruded, until.or(used.map(|used| used.stamp)));
        let released = |stamp| cited_end(belief.acquired.who, stamp, Action::Release, Phase::Ok);
        let end = late_line.map(released).or(belief.ended);
        let events = [belief.acquired, intruder.acquired].into_iter().chain(used).chain(end).collect();
        let example = CounterExample::overlap(key, is_certain, lasted, events);
        let may_have_known = match (how, belief.ended.map(|ended| ended.action)) {
            _ if self.is_complete || self.rules.trusts_logged_ends && end.is_some() => false,
            _ if !intruder.is_later => true,
            _ if used.is_some() => false,
            (EndEvidence::Silent, _) => true,
            (EndEvidence::ReturnOnly(_), _) | (EndEvidence::Sure, Some(Action::Lost)) => false,
            (EndEvidence::Sure, _) => intruder.lease_state != LeaseState::Running,
            (EndEvidence::Tried, _) => {
                intruder.lease_state != LeaseState::Running || self.rules.lease == LeaseTerm::Unknown
            }
        };
        let verdict = if may_have_known && !F::has(Flaw::BelievesPastLease) {
            HistoryVerdict::Unclear(Uncertainty::SilentOwner(example))
        } else {
            example.verdict(!is_certain, Uncertainty::Possible)
        };
        self.verdict.keep_worse(verdict);
    }

    pub fn finish(mut self, key: ObjectId) -> HistoryVerdict {
        for (_, belief) in std::mem::take(&mut self.believers) {
            let how = if belief.ended.is_some() { EndEvidence::Tried } else { EndEvidence::Silent };
            self.judge_ended(&belief, key, how);
        }
        self.verdict
    }
}

/// Whether a new holder conflicts with an earlier one that may still think it holds the lock.
fn conflicts(belief: &Belief, new: &Belief, error: i64) -> bool {
    let is_over =
        belief.ended.is_some_and(|ended| !is_within_clock_error(ended.stamp, new.acquired.stamp, error));
    !(is_over || belief.shared && new.shared)
}
