//! `progress`: three time limits apply in the calm tail, the fault-free period at the end of a run. They
//! limit how long it takes to grant a free lock, to remove a dead owner's tenure, and to remove a tenure that
//! its living owner does not want or know of. A fault is over once the messages and syncs that it has slowed
//! down are done.
//!
//! *Hand-over*: the wait begins when no node stores the lock and a live owner requests it. It ends when
//! somebody gets the lock, or when nobody requests it any more. Winning a minority of nodes does not end it,
//! because contenders might split the votes for ever. A request that was a whole lease late does, because no
//! clean-up need wait that long.
//!
//! *Dead holder*: the time counts from the end of all faults, the owner's death or the storing of the lock,
//! whichever is latest. It ends when the store drops the lock, for whatever reason. An owner stays dead even
//! if its process restarts.
//!
//! *Orphan*: a stored lock whose owner is alive, but has released it or never learned of the grant. The time
//! counts from the end of all faults, the storing of the lock, or the return of its last acquire or release,
//! whichever is latest. The limit allows for background clean-up. A lock can be an orphan even while it is
//! renewed. If the owner stopped using it without a release (after a loss, its deadline or a dropped guard),
//! it is left to expire.

#[cfg(test)]
mod tests;

use super::{EventSource, Property, RunEnd};
use crate::state::{Boundary, ChangedLocks};
use crate::{Findings, LockState, Tenure};
use fencepost_model::{
    BeliefEnd, EndOfRun, Event, Evidence, Instant, LockId, Roster, TenureId, UnclearReason, property_name,
};
use std::collections::BTreeMap;

/// Checks that, once all faults are over, free locks are granted and abandoned locks are freed in time.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    /// For each [`LockId`], since when it has been free and asked for.
    waits: Vec<Option<Instant>>,
    was_asked: bool,
    /// Since when each lock has been asked for without a break.
    asked: BTreeMap<LockId, Instant>,
    /// The tenure of each lock that lost its quorum last, and when.
    last_grants: BTreeMap<LockId, (TenureId, Instant)>,
}

impl Property for Progress {
    fn name(&self) -> &'static str {
        property_name::PROGRESS
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Call | EventSource::Owner | EventSource::Tenure | EventSource::World)
    }

    #[inline]
    fn observe(&mut self, _: &Event, state: &LockState, findings: &mut Findings) {
        if let Some(tail) = state.calm_tail_start() {
            self.observe_in_tail(tail, state, findings);
        }
    }

    fn finish(&mut self, end: &RunEnd, state: &LockState, findings: &mut Findings) {
        for lock in state.locks() {
            self.end_wait(lock, state, findings);
            for id in state.on_some_node(lock) {
                if let Some((tail, since)) =
                    state.calm_tail_start().zip(state.tenure(*id).and_then(|it| it.kept_since))
                {
                    self.check_kept(*id, since, tail, state, findings);
                }
            }
        }
        if end.how == EndOfRun::OutOfBudget {
            findings.unclear(UnclearReason::TailCutShort);
        } else if !self.was_asked {
            findings.unclear(UnclearReason::NobodyAsked);
        }
    }
}

impl Progress {
    #[inline(never)]
    fn observe_in_tail(&mut self, tail: Instant, state: &LockState, findings: &mut Findings) {
        let changes = state.changes();
        for begun in [changes.grant, changes.belief] {
            if let Some((tenure, Boundary::Start)) = begun {
                self.end_wait_at_grant(tenure, state, findings);
            }
        }
        for ended in [changes.grant, changes.present] {
            if let Some((id, Boundary::End)) = ended {
                self.last_grants.extend(state.tenure(id).map(|it| (it.lock, (id, state.now()))));
            }
        }
        if let Some((tenure, Boundary::End, since)) = changes.kept {
            self.check_kept(tenure, since, tail, state, findings);
        }
        match changes.touched {
            ChangedLocks::Nothing => {}
            ChangedLocks::One(lock) => self.update_wait(lock, state, findings),
            ChangedLocks::All => state.locks().for_each(|lock| self.update_wait(lock, state, findings)),
        }
    }

    /// Reports a tenure that the service kept too long after its owner died or gave it up. `appeared` is when the
    /// service stored it, and `tail` is when all faults ended.
    fn check_kept(
        &self,
        id: TenureId,
        appeared: Instant,
        tail: Instant,
        state: &LockState,
        findings: &mut Findings,
    ) {
        let Some(tenure) = state.tenure(id) else { return };
        let (lock, owner) = (tenure.lock, tenure.owner());
        let bounds = state.rules().bounds_in_force();
        let died = state.death_of(tenure.attempt);
        let Some(began) = died.or_else(|| unwanted_since(tenure, state)) else { return };
        let since = appeared.max(began).max(tail).max(state.reach().drained);
        let since = self.outvoted_until(id, lock, state).map_or(since, |until| until.max(since));
        let bound = if died.is_some() { bounds.dead_holder } else { bounds.orphan };
        // In some stores a lease that has run out stays until a contender replaces it, so only its wait counts.
        let has_lapsed_in_time =
            tenure.promises.nodes_promising() == 0 && tenure.lapsed.is_some_and(|at| at <= since + bound);
        let since = if has_lapsed_in_time {
            self.asked.get(&lock).map_or(state.now(), |asked| since.max(*asked))
        } else {
            since
        };
        if state.now().since(since) > bound {
            let evidence = match died {
                Some(_) => Evidence::DeadHolder { lock, tenure: id, owner, since, bound },
                None => Evidence::Orphan { lock, tenure: id, owner, since, bound },
            };
            findings.violated(state, evidence, &[id]);
        }
    }

    /// The last time at which a quorum granted or stored another tenure, so that this one was in nobody's way.
    fn outvoted_until(&self, id: TenureId, lock: LockId, state: &LockState) -> Option<Instant> {
        let current =
            state.granted(lock).iter().chain(state.on_enough_nodes(lock)).map(|other| (*other, state.now()));
        let mut all = current.chain(self.last_grants.get(&lock).copied());
        all.find(|(other, _)| *other != id && state.rules().quorum > 1).map(|(_, at)| at)
    }

    fn end_wait_at_grant(&mut self, tenure: TenureId, state: &LockState, findings: &mut Findings) {
        if let Some(tenure) = state.tenure(tenure) {
            self.end_wait(tenure.lock, state, findings);
        }
    }

    fn update_wait(&mut self, lock: LockId, state: &LockState, findings: &mut Findings) {
        if !state.is_asked(lock) {
            self.asked.remove(&lock);
            self.end_wait(lock, state, findings);
            return;
        }
        self.was_asked = true;
        self.asked.entry(lock).or_insert(state.now());
        let mut stored = state.on_some_node(lock).iter().filter_map(|id| state.tenure(*id));
        if state.is_free(lock) {
            self.wait_of(lock).get_or_insert(state.now());
        } else if stored.any(|it| was_a_lease_late(it, state)) {
            self.end_wait(lock, state, findings);
        }
    }

    /// Ends the wait for a lock, and reports it if it was too long.
    fn end_wait(&mut self, lock: LockId, state: &LockState, findings: &mut Findings) {
        let Some(since) = self.wait_of(lock).take() else { return };
        let (since, bound) = (since.max(state.reach().drained), state.rules().bounds_in_force().hand_over);
        if state.now().since(since) > bound {
            // A real lock is not known to be free.
            let evidence = match state.rules().is_real || state.rules().is_store_hidden {
                true => Evidence::Blocked { lock, kept_for: None, since, bound },
                false => Evidence::NoHandOver { lock, since, bound },
            };
            findings.violated(state, evidence, &[]);
        }
    }

    fn wait_of(&mut self, lock: LockId) -> &mut Option<Instant> {
        if self.waits.len() <= lock.index() {
            self.waits.resize(lock.index() + 1, None);
        }
        &mut self.waits[lock.index()]
    }
}

fn was_a_lease_late(tenure: &Tenure, state: &LockState) -> bool {
    let level = state.rules().features.service_level.filter(|level| level.has_lease());
    tenure.slowest_vote.zip(level).is_some_and(|((delay, _), level)| delay >= level.lease)
}

/// The time since which a live owner has not wanted this lock. `None` if the owner thinks it holds the lock,
/// has a pending call for it, or stopped using it without a release.
fn unwanted_since(tenure: &Tenure, state: &LockState) -> Option<Instant> {
    let was_released = tenure.belief.end_reason == Some(BeliefEnd::Released);
    let never_learned_of_grant = tenure.belief.since.is_none();
    if was_released || never_learned_of_grant { state.idle_since(tenure.attempt) } else { None }
}
