//! `deadlock-free`: owners do not wait for each other in a cycle for too long.
//!
//! An owner with a pending acquire waits for the lock's holders. A cycle of such waits is a violation if it
//! outlasts the time limit for freeing a dead holder's lock. By then, an expiring lease should have broken
//! the cycle. A time-out or a release also breaks it.
//!
//! - An acquire that was granted no longer waits, even if its reply is still on the way.
//! - An owner waits for itself only if it asks for a lock that it thinks it holds. State that an earlier
//!   attempt left behind is an orphan, which `progress` judges. Dead owners do not wait.
//! - Only the cycle that closes with the newest edge is followed. If two conflicting grants exist
//!   at once, there may be another cycle through the same edge; it is found with its next edge.
//!
//! With a single lock nothing is tracked, unless owners ask for it while they hold it.

use super::{EventSource, Property, RunEnd};
use crate::state::Boundary;
use crate::{Findings, LockState};
use fencepost_model::{
    Call, ClientEvent, Event, EventKind, Evidence, Instant, LockId, OpTag, OwnerId, Roster, Span, TenureId,
    UseCase, property_name,
};

/// Checks that no cycle in the wait-for graph outlasts the time limit.
#[derive(Clone, Debug, Default)]
pub struct DeadlockFree {
    /// The acquires that may be waiting, indexed by [`OwnerId`]: each owner's latest acquire, and any earlier
    /// ones that were still pending when it began.
    acquires: Vec<Vec<PendingAcquire>>,
    cycles: Vec<WaitCycle>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct PendingAcquire {
    tag: OpTag,
    lock: LockId,
}

#[derive(Clone, Debug)]
struct WaitCycle {
    /// The acquires that form the cycle. Each waits for a lock held by the owner of the next, and the last
    /// waits for the owner of the first.
    links: Vec<PendingAcquire>,
    since: Instant,
    reported: bool,
}

impl Property for DeadlockFree {
    fn name(&self) -> &'static str {
        property_name::DEADLOCK_FREE
    }

    /// Subscribes to all events if a deadlock is possible: there are several locks, or owners ask for a lock
    /// that they hold. Any event may be the first to show that a deadlock has lasted too long.
    fn subscribes_to(&self, _: EventSource, roster: &Roster) -> bool {
        roster.locks.len() >= 2 || roster.use_case.is_some_and(UseCase::asks_again)
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if !self.cycles.is_empty() {
            self.judge_cycles(state, findings);
            self.cycles.retain(|cycle| cycle.still_exists(state));
        }
        if let EventKind::Client(ClientEvent::Invoked { tag, call: Call::Acquire, lock }) = event.kind {
            self.note(PendingAcquire { tag, lock }, state);
            self.find_cycles_through(tag.owner, state);
        }
        if let Some((tenure, Boundary::Start)) = state.changes().grant
            && let Some(tenure) = state.tenure(tenure)
        {
            self.find_cycles_through(tenure.owner(), state);
        }
    }

    fn finish(&mut self, _: &RunEnd, state: &LockState, findings: &mut Findings) {
        self.judge_cycles(state, findings);
    }
}

impl DeadlockFree {
    fn note(&mut self, acquire: PendingAcquire, state: &LockState) {
        let owner = acquire.tag.owner.index();
        if self.acquires.len() <= owner {
            self.acquires.resize_with(owner + 1, Vec::new);
        }
        self.acquires[owner].retain(|acquire| acquire.is_open(state));
        self.acquires[owner].push(acquire);
    }

    fn judge_cycles(&mut self, state: &LockState, findings: &mut Findings) {
        let bound = state.rules().bounds_in_force().dead_holder;
        for cycle in &mut self.cycles {
            if !cycle.reported && state.now().since(cycle.since) > bound {
                cycle.reported = true;
                cycle.report(bound, state, findings);
            }
        }
    }

    /// Looks for a new cycle through this owner, after an edge to or from it was added.
    fn find_cycles_through(&mut self, owner: OwnerId, state: &LockState) {
        let Some(acquires) = self.acquires.get(owner.index()) else { return };
        for acquire in acquires.clone() {
            let mut links = vec![acquire];
            if self.search(&mut links, &mut vec![owner], state) {
                self.add(WaitCycle { links, since: state.now(), reported: false });
            }
        }
    }

    /// Searches the wait-for graph for a path that extends the chain of waiting acquires in `links` to a
    /// cycle. Returns whether there is one.
    fn search(&self, links: &mut Vec<PendingAcquire>, seen: &mut Vec<OwnerId>, state: &LockState) -> bool {
        let (first, last) = (links[0], links[links.len() - 1]);
        if last.waits_for(first, state) {
            return true;
        }
        for holder in last.holders(state) {
            if seen.contains(&holder.owner) {
                continue;
            }
            seen.push(holder.owner);
            let acquires = self.acquires.get(holder.owner.index()).map_or(&[][..], |acquires| acquires);
            for next in acquires.iter().filter(|next| last.waits_for(**next, state)) {
                links.push(*next);
                if self.search(links, seen, state) {
                    return true;
                }
                links.pop();
            }
        }
        false
    }

    /// Records a cycle, unless the same cycle was already found from another starting owner.
    fn add(&mut self, mut cycle: WaitCycle) {
        let first = (0..cycle.links.len()).min_by_key(|index| cycle.links[*index].tag).unwrap_or(0);
        cycle.links.rotate_left(first);
        if self.cycles.iter().all(|known| known.links != cycle.links) {
            self.cycles.push(cycle);
        }
    }
}

impl PendingAcquire {
    /// Whether the acquire has not returned and its owner is alive.
    fn is_open(self, state: &LockState) -> bool {
        state.attempt(self.tag).is_some_and(|attempt| attempt.open)
    }

    /// The holders that this acquire waits for, each identified by the acquire that got it the lock. Empty
    /// once this acquire has been granted or has returned.
    fn holders(self, state: &LockState) -> impl Iterator<Item = OpTag> {
        let granted = if self.is_open(state) { state.granted(self.lock) } else { &[] };
        let tenures = || granted.iter().filter_map(|id| state.tenure(*id));
        let is_mine = tenures().any(|tenure| tenure.attempt == self.tag);
        tenures()
            .filter(move |tenure| !is_mine && (tenure.owner() != self.tag.owner || tenure.belief.is_open()))
            .map(|tenure| tenure.attempt)
    }

    fn waits_for(self, other: PendingAcquire, state: &LockState) -> bool {
        let is_theirs =
            |holder: OpTag| (holder.owner, holder.incarnation) == (other.tag.owner, other.tag.incarnation);
        other.is_open(state) && self.holders(state).any(is_theirs)
    }
}

impl WaitCycle {
    fn still_exists(&self, state: &LockState) -> bool {
        let next = self.links.iter().cycle().skip(1);
        self.links.iter().zip(next).all(|(acquire, next)| acquire.waits_for(*next, state))
    }

    fn report(&self, bound: Span, state: &LockState, findings: &mut Findings) {
        let owners = self.links.iter().map(|acquire| acquire.tag.owner).collect();
        let held = self.links.iter().flat_map(|acquire| state.granted(acquire.lock)).copied();
        let tenures: Vec<TenureId> = held.collect();
        findings.violated(state, Evidence::Cycle { owners, since: self.since, bound }, &tenures);
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, JudgedHistory, instant, span};
    use fencepost_model::{
        Bounds, Call, EndReason, Evidence, Outcome, Refusal, property_name::DEADLOCK_FREE,
    };

    fn history() -> HistoryBuilder {
        let bounds = Bounds { hand_over: span("2s"), dead_holder: span("5s"), orphan: span("1s") };
        HistoryBuilder::new().rules(|rules| rules.bounds = Some(bounds))
    }

    /// Gives this lock to the owner of a tenure, at 1 s.
    fn has(history: HistoryBuilder, lock: u16, tenure: &str) -> HistoryBuilder {
        let history = history.at("1s").lock(lock).asks(tenure).granted(tenure).believes(tenure);
        history.acquired(tenure)
    }

    /// `a` has lock 0, `b` has lock 1, and at 2 s and 3 s each asks for the other's.
    fn crossed() -> HistoryBuilder {
        let both = has(has(history(), 0, "a1"), 1, "b1");
        both.at("2s").lock(1).asks("a2").at("3s").lock(0).asks("b2")
    }

    fn cycle(judged: &JudgedHistory) -> (Vec<u32>, u64) {
        match &judged.violation(DEADLOCK_FREE).evidence {
            Evidence::Cycle { owners, since, .. } => (owners.iter().map(|owner| owner.0).collect(), since.0),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn a_cycle_that_lasts_is_a_violation() {
        let judged = crossed().at("8001ms").asks("c9").judged();
        assert_eq!(cycle(&judged), (vec![0, 1], instant("3s").0));
        assert_eq!(judged.violation(DEADLOCK_FREE).at, instant("8001ms"), "it is reported at the next event");
        crossed().at("8s").asks("c9").judged().holds(DEADLOCK_FREE);
    }

    #[test]
    fn a_cycle_that_outlasts_the_run_is_a_violation_at_its_end() {
        assert_eq!(cycle(&crossed().at("20s").judged()).1, instant("3s").0);
        crossed().at("7s").judged().holds(DEADLOCK_FREE);
    }

    #[test]
    fn a_cycle_that_is_broken_in_time_is_none() {
        let timed_out = Outcome::Refused { reason: Refusal::TimedOut };
        let broken = || crossed().at("7s");
        let impatient = broken().returns("a2", Call::Acquire, timed_out);
        impatient.at("20s").judged().holds(DEADLOCK_FREE);
        broken().promise_ends("b1").at("20s").judged().holds(DEADLOCK_FREE);
        broken().gone("b1", EndReason::Released).at("20s").judged().holds(DEADLOCK_FREE);
        broken().killed("b").at("20s").judged().holds(DEADLOCK_FREE);
        broken().finishes("b").at("20s").judged().holds(DEADLOCK_FREE);
    }

    #[test]
    fn a_cycle_that_is_broken_late_is_a_violation() {
        let judged = crossed().at("9s").gone("b1", EndReason::Released).at("20s").judged();
        assert_eq!(cycle(&judged).1, instant("3s").0);
    }

    #[test]
    fn each_cycle_counts_from_its_own_beginning() {
        let again = crossed().at("7s").refused("b2").lock(0).asks("b3");
        again.at("12s").judged().holds(DEADLOCK_FREE);
        let again = crossed().at("7s").refused("b2").lock(0).asks("b3").at("13s");
        assert_eq!(cycle(&again.judged()).1, instant("7s").0);
    }

    #[test]
    fn three_may_wait_in_a_cycle_too() {
        let all = has(has(has(history(), 0, "a1"), 1, "b1"), 2, "c1").at("2s");
        let line = || all.clone().lock(1).asks("a2").lock(2).asks("b2");
        let judged = line().lock(0).asks("c2").at("20s").judged();
        assert_eq!(cycle(&judged).0, [0, 1, 2]);
        line().at("20s").judged().holds(DEADLOCK_FREE);
    }

    /// A deadlock is also detected if a grant completes the cycle: `a` is already waiting for lock 1 when `b`
    /// gets it.
    #[test]
    fn a_grant_may_close_a_cycle() {
        let asked = has(history(), 0, "a1").lock(1).asks("a2").asks("b1");
        let granted = asked.at("2s").granted("b1").lock(0).asks("b2");
        assert_eq!(cycle(&granted.at("20s").judged()).1, instant("2s").0);
        let asked = has(history(), 0, "a1").lock(1).asks("a2").asks("b1").lock(0).asks("b2");
        assert_eq!(cycle(&asked.at("2s").lock(1).granted("b1").at("20s").judged()).1, instant("2s").0);
    }

    /// An owner does not deadlock on a lock left by its own earlier attempt, or on one that it was just
    /// granted.
    #[test]
    fn nobody_waits_for_itself() {
        let left = has(history(), 0, "a1").at("2s").lock(0).asks("a2");
        left.at("20s").judged().holds(DEADLOCK_FREE);
        let granted = has(history(), 0, "a1").lock(1).asks("a2").granted("a2").at("20s");
        granted.judged().holds(DEADLOCK_FREE);
    }

    /// `a` restarts and waits for `b`, which waits for a lock that `a` held before the crash. That is not a
    /// deadlock.
    #[test]
    fn no_cycle_runs_through_a_dead_owner() {
        let died = has(has(history(), 0, "a1"), 1, "b1").at("2s").killed("a").started("a", 1);
        let waits = died.lock(0).asks("b2").incarnation(1).lock(1).asks("a1");
        waits.at("20s").judged().holds(DEADLOCK_FREE);
    }

    #[test]
    fn waiting_for_a_deadlocked_owner_is_not_part_of_the_cycle() {
        let judged = crossed().lock(0).asks("c2").at("20s").judged();
        assert_eq!(cycle(&judged).0, [0, 1]);
    }

    #[test]
    fn one_lock_is_not_enough() {
        let one = history().at("1s").asks("a1").granted("a1").asks("b1").granted("b1");
        one.asks("a2").asks("b2").at("60s").judged().holds(DEADLOCK_FREE);
    }

    #[test]
    fn an_owner_waits_for_itself_only_while_it_thinks_that_it_holds_the_lock() {
        let again = |history: HistoryBuilder| history.at("2s").asks("a2").at("20s").judged();
        assert_eq!(cycle(&again(has(history(), 1, "a1"))).0, [0]);
        again(has(history(), 1, "a1").releases("a1")).holds(DEADLOCK_FREE);
    }
}
