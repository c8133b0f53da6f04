//! `keeps-serving`: while the servers that a lock needs are healthy and connected, somebody who asks gets the lock,
//! also during a fault.
//!
//! There are two limits. The lock's own follows from its time-outs, and starts again whenever a fault begins or
//! ends. Only missing that one is the lock's fault. The other follows from the lease alone, so that neither long
//! time-outs nor frequent faults hide an outage. The calm period at the end is left to `progress`.

use super::{EventSource, Property, RunEnd};
use crate::outage::{Askers, Outage, Outages, changed_locks};
use crate::state::{Boundary, Condition, Tenure};
use crate::{Findings, LockState};
use fencepost_model::{
    Event, Evidence, Instant, LockId, OutageCause, ProcessId, Roster, Span, property_name,
};

/// The time that any lock gets for elections, failovers and retries, beyond the wait for a lease to end.
const ALLOWANCE: Span = Span::from_secs(5);

/// Checks that a fault which leaves a lock enough servers causes no long outage.
pub struct KeepsServing {
    outages: Outages,
    /// The record of each lock's current outage, indexed by the lock's id.
    courses: Vec<Course>,
    /// Whether the final fault-free period has begun.
    is_over: bool,
}

#[derive(Clone, Copy, Default)]
struct Course {
    /// Whether the lock was stored for an owner that could not give it back.
    needs_expiry: bool,
    /// The largest number of servers that were silent while another one voted.
    silent_at_vote: usize,
    /// The beginning of the current steady part, as of the previous event.
    steady_since: Instant,
    /// The length of the outage as of the previous event, and how much of it lies in the current steady part.
    lasted: Span,
    steady: Span,
    /// The longest part of the outage in which the faults stayed the same, and no machine had half failed.
    longest_steady: Span,
    /// The last machine that was in the way without being gone.
    half_failed: Option<ProcessId>,
}

impl Default for KeepsServing {
    fn default() -> KeepsServing {
        KeepsServing { outages: Outages::of(Askers::Connected), courses: Vec::new(), is_over: false }
    }
}

impl Property for KeepsServing {
    fn name(&self) -> &'static str {
        property_name::KEEPS_SERVING
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source != EventSource::Resource
    }

    fn reads_requests(&self) -> bool {
        false
    }

    #[inline(always)]
    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if self.is_over {
            return;
        }
        for lock in changed_locks(event, state) {
            self.update(lock, event, state, findings);
        }
        if state.calm_tail_start().is_some() {
            self.close(state, findings);
        }
    }

    fn finish(&mut self, _: &RunEnd, state: &LockState, findings: &mut Findings) {
        self.close(state, findings);
    }
}

impl KeepsServing {
    fn update(&mut self, lock: LockId, event: &Event, state: &LockState, findings: &mut Findings) {
        if self.courses.len() <= lock.index() {
            self.courses.resize(lock.index() + 1, Course::default());
        }
        let course = &mut self.courses[lock.index()];
        let on_end = |outage: &Outage| std::mem::take(course).judge(outage, state, findings);
        if let Some(outage) = self.outages.update(lock, event, state, on_end) {
            course.note(outage, state);
        }
    }

    fn close(&mut self, state: &LockState, findings: &mut Findings) {
        if !std::mem::replace(&mut self.is_over, true) {
            for outage in self.outages.ongoing(state.now()) {
                self.courses[outage.lock.index()].judge(&outage, state, findings);
            }
        }
    }
}

impl Course {
    fn note(&mut self, outage: &Outage, state: &LockState) {
        let steady = self.steady_now(outage, state);
        self.longest_steady = self.longest_steady.max(steady);
        let half_failed = if state.reach().has_faults() { self.note_faults(outage, state) } else { None };
        self.steady_since = match half_failed {
            Some(_) => Instant::NEVER,
            None => state.reach().steady_since.max(self.steady_since.min(state.now())),
        };
        (self.lasted, self.steady) = (outage.lasted, steady.min(state.now().since(self.steady_since)));
        self.needs_expiry =
            self.needs_expiry || state.stored(outage.lock).any(|it| state.is_left_to_expire(it));
    }

    /// Notes how the faults in force prolong the outage. Returns the machine that has half failed, if there is one.
    #[inline(never)]
    fn note_faults(&mut self, outage: &Outage, state: &LockState) -> Option<ProcessId> {
        let (reach, needs) = (state.reach(), &state.rules().needs);
        let client = state.roster().process_of(outage.asker);
        let keepers = || state.stored(outage.lock).map(Tenure::owner);
        self.needs_expiry |= keepers().any(|owner| state.condition_of(owner) < Condition::Connected);
        if let Some((_, Boundary::Start, _)) = state.changes().kept {
            self.silent_at_vote = self.silent_at_vote.max(reach.silent_servers(client, needs));
        }
        let half_failed = reach.half_failed(client, keepers().filter_map(|it| state.process_of(it)), needs);
        self.half_failed = half_failed.or(self.half_failed);
        half_failed
    }

    /// The share of the outage that lies in the current steady part. It does not grow while nobody asks.
    fn steady_now(&self, outage: &Outage, state: &LockState) -> Span {
        (self.steady + outage.lasted.saturating_sub(self.lasted)).min(state.now().since(self.steady_since))
    }

    fn judge(&self, outage: &Outage, state: &LockState, findings: &mut Findings) {
        let (rules, Outage { lock, since, lasted, asker: owner, .. }) = (state.rules(), *outage);
        if lasted <= rules.call_time {
            return;
        }
        let lease = rules.needs.lease;
        let stated =
            rules.healthy_bounds().filter(|_| lease > Span::ZERO).map_or(Span::ZERO, |it| it.dead_holder);
        // The leases in real servers cannot be seen. A new leader may start a lease afresh.
        let expiry =
            if self.needs_expiry || rules.has_unseen_grants() { stated.max(lease + lease) } else { lease };
        let with_slack = |limit: Span| limit + rules.call_time + state.health().clock_error(limit);
        let usual = with_slack(expiry + ALLOWANCE);
        let bounds = rules.bounds.filter(|_| rules.claim(property_name::KEEPS_SERVING).is_some());
        let hand_over = rules.features.service_level.and_then(|level| level.hand_over_during_faults);
        let own = bounds.map(|it| with_slack(hand_over.unwrap_or(it.hand_over) + it.orphan.max(expiry)));
        let missed = own.filter(|own| self.longest_steady.max(self.steady_now(outage, state)) > *own);
        let Some(bound) = missed.into_iter().chain((lasted > usual).then_some(usual)).min() else { return };
        let waited = rules.request_timeout().saturating_mul(self.silent_at_vote as u64);
        let cause = match own {
            _ if waited > rules.needs.longest_wait => OutageCause::WaitedForSilentServers(waited),
            Some(own) if lasted <= own => OutageCause::WithinOwnLimit(own),
            Some(_) if missed.is_none() => {
                self.half_failed.map_or(OutageCause::ChangingFaults, OutageCause::HalfFailed)
            }
            _ => OutageCause::Unexplained,
        };
        findings.violated(state, Evidence::Outage { lock, owner, since, lasted, bound, cause }, &[]);
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, span};
    use fencepost_model::{Bounds, Evidence, OutageCause, property_name::KEEPS_SERVING};

    fn lock() -> HistoryBuilder {
        let bounds = Bounds { hand_over: span("1s"), dead_holder: span("1s"), orphan: span("1s") };
        HistoryBuilder::new().rules(|it| it.bounds = Some(bounds)).claim(KEEPS_SERVING, &[&[]])
    }

    #[test]
    fn an_outage_without_faults_is_not_put_down_to_them() {
        let until = |at| lock().asks("a1").at(at).judged();
        until("2s").holds(KEEPS_SERVING);
        let judged = until("20s");
        let evidence = &judged.violation(KEEPS_SERVING).evidence;
        assert!(matches!(evidence, Evidence::Outage { cause: OutageCause::Unexplained, .. }), "{evidence:?}");
    }

    #[test]
    fn the_time_after_the_last_fault_counts_only_while_somebody_asks() {
        let asking = lock().asks("a1").at("1500ms").paused("b").at("3s").resumed("b");
        asking.clone().refused("a1").at("5500ms").judged().holds(KEEPS_SERVING);
        asking.at("5500ms").judged().violation(KEEPS_SERVING);
    }
}
