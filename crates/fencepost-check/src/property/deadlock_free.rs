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
    Call, Cast, ClientEvent, Event, EventKind, Evidence, Instant, LockId, OpTag, OwnerId, Span, TenureId,
    UseCase, property_name,
};

/// Checks that no cycle in the wait-for graph outlasts the time limit.
#[derive(Clone, Debug, Default)]
pub struct DeadlockFree {
    /// For each [`OwnerId`], its latest acquire, plus any earlier ones that were still pending when that one
    /// began.
    asks: Vec<Vec<PendingAcquire>>,
    circles: Vec<WaitCycle>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct PendingAcquire {
    tag: OpTag,
    lock: LockId,
}

#[derive(Clone, Debug)]
struct WaitCycle {
    /// Each acquire waits for the owner of the next one, and the last for the owner of the first.
    links: Vec<PendingAcquire>,
    since: Instant,
    reported: bool,
}

impl Property for DeadlockFree {
    fn name(&self) -> &'static str {
        property_name::DEADLOCK_FREE
    }

    /// With two or more locks, subscribes to all events, because any of them may be the first after a cycle's
    /// time limit.
    fn subscribes_to(&self, _: EventSource, cast: &Cast) -> bool {
        cast.locks.len() >= 2 || cast.use_case.is_some_and(UseCase::asks_again)
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if !self.circles.is_empty() {
            self.judge_circles(state, findings);
            self.circles.retain(|circle| circle.stands(state));
        }
        if let EventKind::Client(ClientEvent::Invoked { tag, call: Call::Acquire, lock }) = event.kind {
            self.note(PendingAcquire { tag, lock }, state);
            self.look_from(tag.owner, state);
        }
        if let Some((tenure, Boundary::Start)) = state.changes().grant
            && let Some(tenure) = state.tenure(tenure)
        {
            self.look_from(tenure.owner(), state);
        }
    }

    fn finish(&mut self, _: &RunEnd, state: &LockState, findings: &mut Findings) {
        self.judge_circles(state, findings);
    }
}

impl DeadlockFree {
    fn note(&mut self, ask: PendingAcquire, state: &LockState) {
        let owner = ask.tag.owner.index();
        if self.asks.len() <= owner {
            self.asks.resize_with(owner + 1, Vec::new);
        }
        self.asks[owner].retain(|ask| ask.is_open(state));
        self.asks[owner].push(ask);
    }

    fn judge_circles(&mut self, state: &LockState, findings: &mut Findings) {
        let bound = state.rules().bounds_in_force().dead_holder;
        for circle in &mut self.circles {
            if !circle.reported && state.now().since(circle.since) > bound {
                circle.reported = true;
                circle.report(bound, state, findings);
            }
        }
    }

    /// Looks for a new cycle through this owner, after an edge to or from it was added.
    fn look_from(&mut self, owner: OwnerId, state: &LockState) {
        let Some(asks) = self.asks.get(owner.index()) else { return };
        for ask in asks.clone() {
            let mut links = vec![ask];
            if self.closes(&mut links, &mut vec![owner], state) {
                self.add(WaitCycle { links, since: state.now(), reported: false });
            }
        }
    }

    /// Searches the wait-for graph for a path that extends `links` to a cycle. Returns whether there is one.
    fn closes(&self, links: &mut Vec<PendingAcquire>, seen: &mut Vec<OwnerId>, state: &LockState) -> bool {
        let (first, last) = (links[0], links[links.len() - 1]);
        if last.waits_for(first, state) {
            return true;
        }
        for holder in last.holders(state) {
            if seen.contains(&holder.owner) {
                continue;
            }
            seen.push(holder.owner);
            let asks = self.asks.get(holder.owner.index()).map_or(&[][..], |asks| asks);
            for next in asks.iter().filter(|next| last.waits_for(**next, state)) {
                links.push(*next);
                if self.closes(links, seen, state) {
                    return true;
                }
                links.pop();
            }
        }
        false
    }

    /// Records a cycle, unless the same cycle was already found from another starting owner.
    fn add(&mut self, mut circle: WaitCycle) {
        let first = (0..circle.links.len()).min_by_key(|index| circle.links[*index].tag).unwrap_or(0);
        circle.links.rotate_left(first);
        if self.circles.iter().all(|known| known.links != circle.links) {
            self.circles.push(circle);
        }
    }
}

impl PendingAcquire {
    /// Whether the acquire has not returned and its owner is alive.
    fn is_open(self, state: &LockState) -> bool {
        state.attempt(self.tag).is_some_and(|attempt| attempt.open)
    }

    /// The acquires of other owners that hold the lock which this acquire waits for. Empty once it has been
    /// granted or has returned.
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
    fn stands(&self, state: &LockState) -> bool {
        let next = self.links.iter().cycle().skip(1);
        self.links.iter().zip(next).all(|(ask, next)| ask.waits_for(*next, state))
    }

    fn report(&self, bound: Span, state: &LockState, findings: &mut Findings) {
        let owners = self.links.iter().map(|ask| ask.tag.owner).collect();
        let held = self.links.iter().flat_map(|ask| state.granted(ask.lock)).copied();
        let tenures: Vec<TenureId> = held.collect();
        findings.violated(state, Evidence::Circle { owners, since: self.since, bound }, &tenures);
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, JudgedHistory, instant, span};
    use fencepost_model::{
        Bounds, Call, EndReason, Evidence, Outcome, Refusal, property_name::DEADLOCK_FREE,
    };

    fn story() -> HistoryBuilder {
        let bounds = Bounds { hand_over: span("2s"), dead_holder: span("5s"), orphan: span("1s") };
        HistoryBuilder::new().rules(|rules| rules.bounds = Some(bounds))
    }

    /// Gives this lock to the owner of a tenure, at 1 s.
    fn has(story: HistoryBuilder, lock: u16, tenure: &str) -> HistoryBuilder {
        let story = story.at("1s").lock(lock).asks(tenure).granted(tenure).believes(tenure);
        story.returns(tenure, Call::Acquire, Outcome::Granted { deadline: None, token: None })
    }

    /// `a` has lock 0, `b` has lock 1, and at 2 s and 3 s each asks for the other's.
    fn crossed() -> HistoryBuilder {
        let both = has(has(story(), 0, "a1"), 1, "b1");
        both.at("2s").lock(1).asks("a2").at("3s").lock(0).asks("b2")
    }

    fn circle(judged: &JudgedHistory) -> (Vec<u32>, u64) {
        match &judged.violation(DEADLOCK_FREE).evidence {
            Evidence::Circle { owners, since, .. } => (owners.iter().map(|owner| owner.0).collect(), since.0),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn a_circle_that_lasts_is_a_violation() {
        let judged = crossed().at("8001ms").asks("c9").judged();
        assert_eq!(circle(&judged), (vec![0, 1], instant("3s").0));
        assert_eq!(judged.violation(DEADLOCK_FREE).at, instant("8001ms"), "it is told as soon as it is seen");
        crossed().at("8s").asks("c9").judged().holds(DEADLOCK_FREE);
    }

    #[test]
    fn a_circle_that_outlasts_the_run_is_a_violation_at_its_end() {
        assert_eq!(circle(&crossed().at("20s").judged()).1, instant("3s").0);
        crossed().at("7s").judged().holds(DEADLOCK_FREE);
    }

    #[test]
    fn a_circle_that_is_broken_in_time_is_none() {
        let turned_away = Outcome::Refused { reason: Refusal::TimedOut };
        let broken = || crossed().at("7s");
        let impatient = broken().returns("a2", Call::Acquire, turned_away);
        impatient.at("20s").judged().holds(DEADLOCK_FREE);
        broken().promise_ends("b1").at("20s").judged().holds(DEADLOCK_FREE);
        broken().gone("b1", EndReason::Released).at("20s").judged().holds(DEADLOCK_FREE);
        broken().killed("b").at("20s").judged().holds(DEADLOCK_FREE);
        broken().finishes("b").at("20s").judged().holds(DEADLOCK_FREE);
    }

    #[test]
    fn a_circle_that_is_broken_late_is_a_violation() {
        let judged = crossed().at("9s").gone("b1", EndReason::Released).at("20s").judged();
        assert_eq!(circle(&judged).1, instant("3s").0);
    }

    #[test]
    fn each_circle_counts_from_its_own_beginning() {
        let again = crossed().at("7s").turned_away("b2").lock(0).asks("b3");
        again.at("12s").judged().holds(DEADLOCK_FREE);
        let again = crossed().at("7s").turned_away("b2").lock(0).asks("b3").at("13s");
        assert_eq!(circle(&again.judged()).1, instant("7s").0);
    }

    #[test]
    fn three_may_wait_in_a_circle_too() {
        let all = has(has(has(story(), 0, "a1"), 1, "b1"), 2, "c1").at("2s");
        let line = || all.clone().lock(1).asks("a2").lock(2).asks("b2");
        let judged = line().lock(0).asks("c2").at("20s").judged();
        assert_eq!(circle(&judged).0, [0, 1, 2]);
        line().at("20s").judged().holds(DEADLOCK_FREE);
    }

    /// A deadlock is also detected if a grant completes the cycle: `a` is already waiting for lock 1 when `b`
    /// gets it.
    #[test]
    fn a_grant_may_close_a_circle() {
        let asked = has(story(), 0, "a1").lock(1).asks("a2").asks("b1");
        let granted = asked.at("2s").granted("b1").lock(0).asks("b2");
        assert_eq!(circle(&granted.at("20s").judged()).1, instant("2s").0);
        let asked = has(story(), 0, "a1").lock(1).asks("a2").asks("b1").lock(0).asks("b2");
        assert_eq!(circle(&asked.at("2s").lock(1).granted("b1").at("20s").judged()).1, instant("2s").0);
    }

    /// An owner does not deadlock on a lock left by its own earlier attempt, or on one that it was just
    /// granted.
    #[test]
    fn nobody_waits_for_itself() {
        let left = has(story(), 0, "a1").at("2s").lock(0).asks("a2");
        left.at("20s").judged().holds(DEADLOCK_FREE);
        let granted = has(story(), 0, "a1").lock(1).asks("a2").granted("a2").at("20s");
        granted.judged().holds(DEADLOCK_FREE);
    }

    /// `a` restarts and waits for `b`, which waits for a lock that `a` held before the crash. That is not a
    /// deadlock.
    #[test]
    fn nobody_waits_in_a_circle_through_the_dead() {
        let died = has(has(story(), 0, "a1"), 1, "b1").at("2s").killed("a").started("a", 1);
        let waits = died.lock(0).asks("b2").incarnation(1).lock(1).asks("a1");
        waits.at("20s").judged().holds(DEADLOCK_FREE);
    }

    #[test]
    fn who_waits_for_a_waiter_is_in_no_circle() {
        let judged = crossed().lock(0).asks("c2").at("20s").judged();
        assert_eq!(circle(&judged).0, [0, 1]);
    }

    #[test]
    fn one_lock_is_not_enough() {
        let one = story().at("1s").asks("a1").granted("a1").asks("b1").granted("b1");
        one.asks("a2").asks("b2").at("60s").judged().holds(DEADLOCK_FREE);
    }
}
