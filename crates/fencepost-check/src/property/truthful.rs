//! `truthful`: every definite reply was true at some instant of its call.
//!
//! A definite reply claims something about the store. It is false if that was true at no instant
//! between the call and its return. *Unknown* claims nothing, and of the refusals only *held* does.
//!
//! | reply | true if, at some instant of the call, the store |
//! |---|---|
//! | granted | promised this attempt's tenure, or had it |
//! | extended; counted | had this tenure |
//! | released | had this tenure, and then no longer had it |
//! | not-held | did not have this tenure |
//! | refused: held | had another attempt's tenure |
//! | held by another | had a tenure other than this one |
//! | held by me | had this tenure |
//! | free | had no tenure of the lock |
//!
//! *This tenure* is the one that the guard was opened with. The store *has* a tenure while as many
//! nodes as a grant needs keep its state: from the grant until the state is gone, for whatever
//! reason. A promise counts only for *granted*: a node that voted, and lost its vote before the
//! last one voted, still counts. After a status call without a guard, *held* may mean any owner.
//!
//! A quorum's nodes answer at different instants. So for another attempt's tenure, it is enough that each node of
//! a quorum had it at some instant of the call.

use super::{EventSource, Property};
use crate::state::{Boundary, Presence};
use crate::{Findings, LockState, Rules};
use fencepost_model::{
    ClientEvent, Event, EventKind, Evidence, Instant, LockId, OpTag, Outcome, OwnerId, ProcessRole, Refusal,
    Roster, TenureId, property_name,
};

/// Checks that every reply, such as "granted" or "held", was true at some instant during its call.
///
/// Handling a store change takes the same time however many calls are pending. Each call only records its
/// first event number, which is compared with the latest changes when it returns.
#[derive(Clone, Debug, Default)]
pub struct Truthful {
    /// The open calls, indexed by [`OwnerId`].
    calls: Vec<Vec<OpenCall>>,
    /// When each lock was held, indexed by [`LockId`].
    locks: Vec<RecentHolders>,
}

#[derive(Clone, Copy, Debug)]
struct OpenCall {
    tag: OpTag,
    since: Instant,
    event: u64,
    /// The caller's own tenure. For an acquire, this is the last tenure that the call created; for other
    /// calls, the tenure that the caller held at the start.
    own: Option<TenureId>,
}

/// The recent holders of one lock, as the store saw them.
#[derive(Clone, Copy, Debug, Default)]
struct RecentHolders {
    by_anybody: Presence,
    /// The last two tenures that ended, newest first. They come from different acquires, so that a caller's
    /// own tenures cannot hide the fact that somebody else held the lock.
    gone: [Option<EndedTenure>; 2],
}

#[derive(Clone, Copy, Debug)]
struct EndedTenure {
    attempt: OpTag,
    tenure: TenureId,
    event: u64,
}

impl Property for Truthful {
    fn name(&self) -> &'static str {
        property_name::TRUTHFUL
    }

    /// Without a service, there is no state that a reply could be about.
    fn offered(&self, _: &Rules, roster: &Roster) -> bool {
        roster.processes.iter().any(|process| process.role == ProcessRole::Server)
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Call | EventSource::Tenure)
    }

    #[inline(always)]
    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if let Some((tenure, edge)) = state.changes().present {
            self.state_changed(tenure, edge, state);
        }
        if let Some((tenure, Boundary::Start)) = state.changes().grant {
            self.made_by_acquire(tenure, state);
        }
        match event.kind {
            EventKind::Client(ClientEvent::Invoked { tag, .. }) => self.invoked(tag, state),
            EventKind::Client(ClientEvent::Returned { tag, call, lock, outcome }) => {
                let Some(open) = self.take(tag) else { return };
                if !self.is_true(open, lock, outcome, state) {
                    let since = open.since;
                    let evidence = Evidence::FalseReply { lock, tag, call, outcome, since };
                    findings.violated(state, evidence, &self.tenures_involved(open, lock, state));
                }
            }
            _ => {}
        }
    }
}

impl Truthful {
    fn invoked(&mut self, tag: OpTag, state: &LockState) {
        let own = state.tenure_of_guard(tag);
        let call = OpenCall { tag, since: state.now(), event: state.event(), own };
        let calls = self.calls_of(tag.owner);
        // Forget the owner's pending calls from before a restart, because they never return.
        calls.retain(|call| call.tag.incarnation == tag.incarnation);
        calls.push(call);
    }

    fn take(&mut self, tag: OpTag) -> Option<OpenCall> {
        let calls = self.calls_of(tag.owner);
        let index = calls.iter().position(|call| call.tag == tag)?;
        Some(calls.swap_remove(index))
    }

    fn state_changed(&mut self, id: TenureId, edge: Boundary, state: &LockState) {
        let Some(tenure) = state.tenure(id) else { return };
        let (attempt, event) = (tenure.attempt, state.event());
        let is_taken = !state.on_enough_nodes(tenure.lock).is_empty();
        let held = self.held_mut(tenure.lock);
        held.by_anybody.set(is_taken, event);
        match edge {
            Boundary::End => held.note_gone(EndedTenure { attempt, tenure: id, event }),
            Boundary::Start => self.made_by_acquire(id, state),
        }
    }

    /// Links a new tenure to the acquire call that created it, so that the call's reply can be checked
    /// against it. Does nothing if the call has already returned.
    fn made_by_acquire(&mut self, id: TenureId, state: &LockState) {
        let Some(attempt) = state.tenure(id).map(|tenure| tenure.attempt) else { return };
        let acquire = self.calls_of(attempt.owner).iter_mut().find(|call| call.tag == attempt);
        acquire.into_iter().for_each(|call| call.own = Some(id));
    }

    fn is_true(&self, open: OpenCall, lock: LockId, outcome: Outcome, state: &LockState) -> bool {
        let own = open.own.and_then(|id| state.tenure(id)).map(|tenure| tenure.presence).unwrap_or_default();
        let had_own = own.was_there(open.event);
        match outcome {
            // A "granted" reply is true only if the store granted the lock during this acquire.
            Outcome::Granted { .. } => open.own.is_some(),
            Outcome::Extended { .. }
            | Outcome::Counted { .. }
            | Outcome::CountedWithToken { .. }
            | Outcome::Held { by_me: true } => had_own,
            Outcome::Released => had_own && (!own.is_there() || self.has_ended_since(open, lock)),
            Outcome::NotHeld => own.was_absent(open.event),
            Outcome::Free => self.held(lock).by_anybody.was_absent(open.event),
            Outcome::Held { by_me: false } | Outcome::Refused { reason: Refusal::Held } => {
                self.had_another(open, lock, state)
            }
            Outcome::Refused { .. } | Outcome::Unknown => true,
        }
    }

    /// Whether the caller's tenure ended during the call. A restart may have brought it back since.
    fn has_ended_since(&self, open: OpenCall, lock: LockId) -> bool {
        let mut gone = self.held(lock).gone.into_iter().flatten();
        gone.any(|gone| Some(gone.tenure) == open.own && gone.event > open.event)
    }

    fn had_another(&self, open: OpenCall, lock: LockId, state: &LockState) -> bool {
        // A late request of the guard's own acquire can make a second tenure, which is not the guard's.
        let is_another = |id: TenureId, attempt: OpTag| {
            attempt != open.tag.of_attempt() || !open.tag.is_acquire() && open.own != Some(id)
        };
        let mut present = state.on_enough_nodes(lock).iter().filter_map(|id| Some((*id, state.tenure(*id)?)));
        let mut gone = self.held(lock).gone.into_iter().flatten();
        present.any(|(id, tenure)| is_another(id, tenure.attempt))
            || gone.any(|gone| is_another(gone.tenure, gone.attempt) && gone.event > open.event)
            || state.rules().quorum > 1
                && state.tenures().any(|(id, it)| {
                    let votes =
                        it.promises.votes(state.roles, |node| node.kept || node.details.dropped > open.event);
                    it.lock == lock && is_another(id, it.attempt) && votes >= state.rules().quorum
                })
    }

    /// The tenures that a reply may refer to. Only faults that affected them can excuse a false reply.
    fn tenures_involved(&self, open: OpenCall, lock: LockId, state: &LockState) -> Vec<TenureId> {
        // An acquire may have got votes that never made a grant.
        let own = open.own.or_else(|| state.tenures_of(open.tag).last());
        let gone = self.held(lock).gone.into_iter().flatten();
        own.into_iter().chain(gone.map(|gone| gone.tenure)).collect()
    }

    fn calls_of(&mut self, owner: OwnerId) -> &mut Vec<OpenCall> {
        if self.calls.len() <= owner.index() {
            self.calls.resize_with(owner.index() + 1, Vec::new);
        }
        &mut self.calls[owner.index()]
    }

    fn held(&self, lock: LockId) -> RecentHolders {
        self.locks.get(lock.index()).copied().unwrap_or_default()
    }

    fn held_mut(&mut self, lock: LockId) -> &mut RecentHolders {
        if self.locks.len() <= lock.index() {
            self.locks.resize(lock.index() + 1, RecentHolders::default());
        }
        &mut self.locks[lock.index()]
    }
}

impl RecentHolders {
    fn note_gone(&mut self, latest: EndedTenure) {
        if self.gone[0].is_none_or(|gone| gone.attempt != latest.attempt) {
            self.gone[1] = self.gone[0];
        }
        self.gone[0] = Some(latest);
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, JudgedHistory, instant};
    use fencepost_model::{
        Assumption::DurableNodes,
        Call, EndReason, Evidence, Mono, Outcome, Quantity, Refusal, Standing, Verdict,
        property_name::{EXCLUSIVE_GRANT, TRUTHFUL},
    };

    const GRANTED: Outcome = Outcome::Granted { deadline: None, token: None };
    const EXTENDED: Outcome = Outcome::Extended { deadline: Some(Mono(9)) };
    const HELD: Outcome = Outcome::Refused { reason: Refusal::Held };
    const BY_ME: Outcome = Outcome::Held { by_me: true };
    const BY_ANOTHER: Outcome = Outcome::Held { by_me: false };

    fn assert_false(judged: &JudgedHistory, expected: Outcome) {
        let violation = judged.violation(TRUTHFUL);
        let Evidence::FalseReply { outcome, .. } = violation.evidence else { panic!("{violation:?}") };
        assert_eq!(outcome, expected);
    }

    /// `a` gets the lock at 1 s.
    fn a_has_it() -> HistoryBuilder {
        HistoryBuilder::new().at("1s").asks("a1").granted("a1").acquired("a1").believes("a1")
    }

    /// A history in which the store loses `a`'s lock at 2 s.
    fn a_lost_it() -> HistoryBuilder {
        a_has_it().at("2s").gone("a1", EndReason::Evicted)
    }

    #[test]
    fn a_grant_that_the_store_did_not_make_is_false() {
        let asks = || HistoryBuilder::new().at("1s").asks("a1").at("2s");
        let judged = asks().acquired("a1").judged();
        assert_false(&judged, GRANTED);
        let Evidence::FalseReply { call, since, .. } = judged.violation(TRUTHFUL).evidence else {
            panic!("{judged:?}");
        };
        assert_eq!((call, since), (Call::Acquire, instant("1s")));
        asks().granted("a1").acquired("a1").judged().holds(TRUTHFUL);
    }

    #[test]
    fn a_grant_that_was_lost_before_its_return_is_true() {
        let lost =
            HistoryBuilder::new().at("1s").asks("a1").granted("a1").gone("a1", EndReason::LostInRestart);
        lost.at("2s").acquired("a1").judged().holds(TRUTHFUL);
    }

    #[test]
    fn a_release_is_true_even_if_a_restart_undoes_it_before_the_reply() {
        let called = || a_has_it().at("2s").invokes("a1", Call::Release);
        let reply =
            |history: HistoryBuilder| history.returns("a1", Call::Release, Outcome::Released).judged();
        reply(called().gone("a1", EndReason::Released).granted("a1")).holds(TRUTHFUL);
        assert_false(&reply(called()), Outcome::Released);
    }

    #[test]
    fn a_false_reply_of_a_replaced_primary_is_blamed_on_the_failover() {
        let standing = |promoted| {
            let replicated = (fencepost_model::Assumption::SynchronousReplication, Quantity::Times(0));
            let held = a_has_it().claim(TRUTHFUL, &[&[replicated]]).promoted(promoted).at("2s");
            let answered = held.invokes("a1", Call::Release).processed("a1", "n1", "2s");
            answered.returns("a1", Call::Release, Outcome::NotHeld).judged().standing(TRUTHFUL).clone()
        };
        assert!(matches!(standing("n2"), Standing::Outside(_)));
        assert_eq!(standing("n1"), Standing::Inside);
    }

    #[test]
    fn a_grant_to_another_makes_no_grant_true() {
        let both = HistoryBuilder::new().at("1s").asks("a1").asks("b1").granted("b1");
        assert_false(&both.at("2s").acquired("a1").judged(), GRANTED);
    }

    #[test]
    fn a_grant_by_a_minority_is_none() {
        let voted = || HistoryBuilder::new().rules(|rules| rules.quorum = 2).at("1s").asks("a1");
        let minority = voted().granted_on("a1", "n1", None);
        assert_false(&minority.acquired("a1").judged(), GRANTED);
        let majority = voted().granted_on("a1", "n1", None).granted_on("a1", "n3", None);
        majority.acquired("a1").judged().holds(TRUTHFUL);
    }

    /// "Granted" is true if a majority's votes were valid at the same time, even if one node had already lost
    /// its vote in a restart.
    #[test]
    fn a_grant_is_true_where_the_promises_of_a_majority_stood() {
        let first = || {
            let asks = HistoryBuilder::new().rules(|rules| rules.quorum = 2).at("1s").asks("a1");
            asks.granted_on("a1", "n1", None).at("2s").gone_from("a1", "n1", EndReason::LostInRestart)
        };
        let second = |history: HistoryBuilder| history.at("3s").granted_on("a1", "n2", None);
        second(first()).acquired("a1").judged().holds(TRUTHFUL);
        let ran_out = second(first().promise_ends_on("a1", "n1"));
        assert_false(&ran_out.acquired("a1").judged(), GRANTED);
    }

    #[test]
    fn held_needs_each_node_of_a_quorum_during_the_call() {
        let held = Outcome::Refused { reason: fencepost_model::Refusal::Held };
        let first = || {
            HistoryBuilder::new()
                .rules(|rules| rules.quorum = 2)
                .at("1s")
                .asks("a1")
                .granted_on("a1", "n1", None)
        };
        let dropped = |history: HistoryBuilder| history.gone_from("a1", "n1", EndReason::Released);
        let refused = |history: HistoryBuilder| {
            history.granted_on("a1", "n2", None).returns("b1", Call::Acquire, held).judged()
        };
        refused(dropped(first().asks("b1"))).holds(TRUTHFUL);
        assert_false(&refused(dropped(first()).asks("b1")), held);
        assert_false(&refused(dropped(dropped(first()).asks("b1"))), held);
    }

    #[test]
    fn an_extension_needs_state_and_no_promise() {
        let extend = |history: HistoryBuilder| history.at("3s").invokes("a1", Call::Extend).at("4s");
        let replied = |history: HistoryBuilder| extend(history).returns("a1", Call::Extend, EXTENDED);
        assert_false(&replied(a_lost_it()).judged(), EXTENDED);
        replied(a_has_it()).judged().holds(TRUTHFUL);
        replied(a_has_it().promise_ends("a1")).judged().holds(TRUTHFUL);
        let lost_meanwhile = extend(a_has_it()).gone("a1", EndReason::Evicted);
        lost_meanwhile.returns("a1", Call::Extend, EXTENDED).judged().holds(TRUTHFUL);
    }

    /// "Extended" is false if the lock had been lost and the call merely recreated it.
    #[test]
    fn an_extension_that_creates_the_state_again_is_false() {
        let extend = a_lost_it().at("3s").invokes("a1", Call::Extend);
        let again = extend.granted("a1'").returns("a1", Call::Extend, EXTENDED).judged();
        assert_false(&again, EXTENDED);
    }

    #[test]
    fn a_release_needs_state_before_and_none_after() {
        let release = |history: HistoryBuilder| history.at("3s").invokes("a1", Call::Release).at("4s");
        let replied = |history: HistoryBuilder| {
            history.at("5s").returns("a1", Call::Release, Outcome::Released).judged()
        };
        replied(release(a_has_it()).gone("a1", EndReason::Released)).holds(TRUTHFUL);
        assert_false(&replied(release(a_lost_it())), Outcome::Released);
        assert_false(&replied(release(a_has_it())), Outcome::Released);
    }

    #[test]
    fn not_held_needs_an_instant_without_state() {
        let release = |history: HistoryBuilder| history.at("3s").invokes("a1", Call::Release).at("4s");
        let replied =
            |history: HistoryBuilder| history.returns("a1", Call::Release, Outcome::NotHeld).judged();
        assert_false(&replied(release(a_has_it())), Outcome::NotHeld);
        replied(release(a_lost_it())).holds(TRUTHFUL);
        replied(release(a_lost_it()).granted("b1")).holds(TRUTHFUL);
        // "Not held" is also true if the lock went away during the call, as when a release is processed
        // twice.
        replied(release(a_has_it()).gone("a1", EndReason::Released)).holds(TRUTHFUL);
        let extend = a_has_it().at("3s").invokes("a1", Call::Extend);
        assert_false(&extend.returns("a1", Call::Extend, Outcome::NotHeld).judged(), Outcome::NotHeld);
    }

    #[test]
    fn held_needs_another_holder() {
        let replied = |history: HistoryBuilder| history.at("9s").returns("b1", Call::Acquire, HELD).judged();
        assert_false(&replied(HistoryBuilder::new().at("3s").asks("b1")), HELD);
        assert_false(&replied(a_lost_it().at("3s").asks("b1")), HELD);
        replied(a_has_it().at("3s").asks("b1")).holds(TRUTHFUL);
        replied(a_has_it().at("3s").asks("b1").gone("a1", EndReason::Released)).holds(TRUTHFUL);
        replied(HistoryBuilder::new().at("3s").asks("b1").granted("a1")).holds(TRUTHFUL);
    }

    /// "Held by somebody else" is false if a retry merely finds the key that its own first try set.
    #[test]
    fn held_is_false_if_the_caller_is_the_holder() {
        let own = || HistoryBuilder::new().at("3s").asks("b1").granted("b1");
        assert_false(&own().returns("b1", Call::Acquire, HELD).judged(), HELD);
        // "Held" is true if another owner had the lock earlier during the call.
        let other = a_has_it().at("3s").asks("b1").gone("a1", EndReason::Released);
        let own = other.granted("b1").gone("b1", EndReason::Released);
        own.returns("b1", Call::Acquire, HELD).judged().holds(TRUTHFUL);
    }

    /// "Held" is true if the lock was left by the same owner's earlier acquire, whose outcome it never
    /// learned.
    #[test]
    fn an_earlier_acquire_of_the_caller_counts_as_another_holder() {
        let granted = HistoryBuilder::new().at("1s").asks("a1").granted("a1");
        let left = granted.returns("a1", Call::Acquire, Outcome::Unknown);
        left.at("2s").asks("a2").returns("a2", Call::Acquire, HELD).judged().holds(TRUTHFUL);
    }

    #[test]
    fn other_refusals_and_the_unknown_claim_nothing() {
        let silent = [
            Refusal::TimedOut,
            Refusal::NoMajority,
            Refusal::LockDelay,
            Refusal::Cancelled,
            Refusal::Unreachable,
        ];
        let outcomes = silent.map(|reason| Outcome::Refused { reason });
        for outcome in outcomes.into_iter().chain([Outcome::Unknown]) {
            let history =
                HistoryBuilder::new().at("1s").asks("a1").at("2s").returns("a1", Call::Acquire, outcome);
            history.judged().holds(TRUTHFUL);
        }
    }

    #[test]
    fn a_status_must_be_true_at_some_instant() {
        let asks = |history: HistoryBuilder| history.at("3s").invokes("a1", Call::Status).at("4s");
        let replied =
            |history: HistoryBuilder, outcome| history.returns("a1", Call::Status, outcome).judged();
        replied(asks(a_has_it()), BY_ME).holds(TRUTHFUL);
        assert_false(&replied(asks(a_has_it()), Outcome::Free), Outcome::Free);
        assert_false(&replied(asks(a_has_it()), BY_ANOTHER), BY_ANOTHER);
        replied(asks(a_lost_it()), Outcome::Free).holds(TRUTHFUL);
        assert_false(&replied(asks(a_lost_it()), BY_ME), BY_ME);
        replied(asks(a_lost_it().granted("b1")), BY_ANOTHER).holds(TRUTHFUL);
        assert_false(&replied(asks(a_lost_it().granted("b1")), Outcome::Free), Outcome::Free);
        // During the status call the lock is held by the caller, then free, then held by `b`. So all three
        // replies are true.
        for outcome in [BY_ME, Outcome::Free, BY_ANOTHER] {
            let changing = asks(a_has_it()).gone("a1", EndReason::Evicted).at("5s").granted("b1");
            replied(changing, outcome).holds(TRUTHFUL);
        }
    }

    #[test]
    fn a_status_without_a_guard_is_about_anybody() {
        let replied = |history: HistoryBuilder, outcome| {
            history.at("3s").asks_status("a7").at("4s").status_returns("a7", outcome).judged()
        };
        replied(a_has_it(), BY_ANOTHER).holds(TRUTHFUL);
        assert_false(&replied(a_lost_it(), BY_ANOTHER), BY_ANOTHER);
        replied(a_lost_it(), Outcome::Free).holds(TRUTHFUL);
    }

    #[test]
    fn locks_are_told_apart() {
        let history = a_has_it().lock(1).at("3s").asks("b1").returns("b1", Call::Acquire, HELD);
        assert_false(&history.judged(), HELD);
    }

    #[test]
    fn calls_from_before_a_restart_are_forgotten() {
        let died = HistoryBuilder::new().at("1s").asks("a1").granted("a1").killed("a").started("a", 1);
        let again = died.at("2s").gone("a1", EndReason::LostInRestart).incarnation(1).asks("a1");
        assert_false(&again.at("3s").acquired("a1").judged(), GRANTED);
    }

    /// A false "extended" is excused if the store lost the lock in a restart and the claim assumes durable
    /// nodes.
    #[test]
    fn lost_data_can_excuse_a_false_reply() {
        let extended = |history: HistoryBuilder| {
            let history = history.at("3s").invokes("a1", Call::Extend);
            history.returns("a1", Call::Extend, EXTENDED).judged()
        };
        let claim =
            |history: HistoryBuilder| history.claim(TRUTHFUL, &[&[(DurableNodes, Quantity::Times(0))]]);
        let restarted = a_has_it().at("2s").gone("a1", EndReason::LostInRestart).restarts_without_rows("n1");
        assert!(matches!(extended(claim(restarted)).standing(TRUTHFUL), Standing::Outside(_)));
        assert_eq!(extended(claim(a_lost_it())).standing(TRUTHFUL), &Standing::Inside);
    }

    #[test]
    fn a_lock_without_servers_does_not_offer_it() {
        let judged = HistoryBuilder::without_servers().at("1s").believes("a1").judged();
        assert_eq!(judged.verdict(TRUTHFUL), &Verdict::NotOffered);
        judged.holds(EXCLUSIVE_GRANT);
    }

    /// The reply "held by somebody else" to `b` is true if `a` had the lock during the call, even though `b`
    /// itself was then granted the lock and lost it twice.
    #[test]
    fn the_callers_own_tenures_do_not_hide_an_earlier_holder() {
        let lost = |history: HistoryBuilder| history.granted("b1").gone("b1", EndReason::Evicted);
        let history = a_has_it().at("2s").asks("b1").at("3s").gone("a1", EndReason::Released);
        let reported = lost(lost(history)).returns("b1", Call::Acquire, HELD).judged();
        reported.holds(TRUTHFUL);
        let alone = HistoryBuilder::new().at("2s").asks("b1");
        assert_false(&lost(lost(alone)).returns("b1", Call::Acquire, HELD).judged(), HELD);
    }
}
