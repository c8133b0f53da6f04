//! `reentrant`: an owner keeps the lock until it has released it as often as it acquired it.
//!
//! An owner that has the lock may take it again under the same tenure, and must release it as many
//! times. It is a violation if the service ends the tenure as released before the last release, or
//! keeps it after that. While a call is open or its outcome is unknown, the count is uncertain and
//! nothing is judged.

use super::{EventSource, Property};
use crate::state::Boundary;
use crate::{Findings, LockState, Rules};
use fencepost_model::{
    Call, ClientEvent, EndReason, Event, EventKind, Evidence, OpTag, Outcome, Roster, TenureEvent, TenureId,
    property_name,
};
use std::collections::BTreeMap;

/// Checks that the owner and the service agree on a re-entrant lock's hold count.
#[derive(Clone, Debug, Default)]
pub struct Reentrant {
    /// The hold count as the owner sees it, keyed by the outermost acquire. Removed after the last release,
    /// or if the acquire fails.
    holds: BTreeMap<OpTag, Holds>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Holds {
    count: u32,
    /// Number of calls that are open or have an unknown outcome.
    in_doubt: u32,
}

impl Property for Reentrant {
    fn name(&self) -> &'static str {
        property_name::REENTRANT
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.features.reentrant
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Call | EventSource::Owner | EventSource::Tenure)
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        match event.kind {
            EventKind::Client(ClientEvent::Invoked { tag, call, .. }) if changes_count(call) => {
                self.holds.entry(tag.of_attempt()).or_default().in_doubt += 1;
            }
            EventKind::Client(ClientEvent::Returned { tag, call, outcome, .. }) => {
                self.returned(tag, call, outcome, state, findings);
            }
            EventKind::Tenure(TenureEvent::Gone { tenure, reason: EndReason::Released, .. })
                if state.changes().present.is_some_and(|(_, edge)| edge == Boundary::End) =>
            {
                self.ended(tenure, state, findings);
            }
            _ => {}
        }
    }
}

/// Whether a late request has made this tenure, after its acquire had won another. It has no holds.
fn is_stray(id: TenureId, state: &LockState) -> bool {
    state.tenure(id).and_then(|it| state.tenure_of_guard(it.attempt)).is_some_and(|own| own != id)
}

/// Whether a call can change the number of holds.
const fn changes_count(call: Call) -> bool {
    !matches!(call, Call::Extend | Call::Status)
}

impl Reentrant {
    fn returned(
        &mut self,
        tag: OpTag,
        call: Call,
        outcome: Outcome,
        state: &LockState,
        findings: &mut Findings,
    ) {
        let attempt = tag.of_attempt();
        let Some(holds) = self.holds.get_mut(&attempt) else { return };
        match (call, outcome) {
            (Call::Extend | Call::Status, _) => return,
            // Stop tracking a failed acquire, because no re-entry or release will follow it.
            (Call::Acquire, Outcome::Unknown | Outcome::Refused { .. }) => {
                self.holds.remove(&attempt);
                return;
            }
            // A release gives up all holds even if it fails, so a later clean-up may end the tenure.
            (Call::Release, Outcome::Refused { .. } | Outcome::NotHeld) => {
                self.holds.remove(&attempt);
                return;
            }
            // After a call with an unknown outcome, the hold count stays uncertain for good.
            (_, Outcome::Unknown) => return,
            (_, Outcome::Refused { .. }) => {
                holds.in_doubt -= 1;
                return;
            }
            (Call::Acquire, Outcome::Granted { .. })
            | (Call::Enter, Outcome::Counted { .. } | Outcome::CountedWithToken { .. }) => holds.count += 1,
            (Call::Leave, Outcome::Counted { .. }) => holds.count = holds.count.saturating_sub(1),
            (Call::Release, Outcome::Released) => holds.count = 0,
            _ => {}
        }
        holds.in_doubt -= 1;
        if let Outcome::Counted { holds: reported } | Outcome::CountedWithToken { holds: reported, .. } =
            outcome
            && holds.in_doubt == 0
            && reported != holds.count
        {
            let (owner, count) = (tag.owner, holds.count);
            if let Some(tenure) = state.tenure_of_guard(tag) {
                let evidence = Evidence::Unbalanced { tenure, owner, holds: count };
                findings.violated(state, evidence, &[tenure]);
            }
        }
        if holds.count > 0 || holds.in_doubt > 0 {
            return;
        }
        self.holds.remove(&attempt);
        let mut own = state.tenures_of(tag).filter(|id| !is_stray(*id, state));
        let kept = own.find(|id| state.tenure(*id).is_some_and(|it| it.presence.is_there()));
        if let (Call::Release, Some(tenure)) = (call, kept) {
            let evidence = Evidence::Unbalanced { tenure, owner: tag.owner, holds: 0 };
            findings.violated(state, evidence, &[tenure]);
        }
    }

    fn ended(&mut self, id: TenureId, state: &LockState, findings: &mut Findings) {
        let Some(tenure) = state.tenure(id).filter(|_| !is_stray(id, state)) else { return };
        let holds = self.holds.get(&tenure.attempt).copied().unwrap_or_default();
        if holds.count > 0 && holds.in_doubt == 0 {
            let evidence = Evidence::Unbalanced { tenure: id, owner: tenure.owner(), holds: holds.count };
            findings.violated(state, evidence, &[id]);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::{
        Call, EndReason::Released, Evidence, Outcome, Refusal, Verdict, property_name::REENTRANT,
    };

    fn taken() -> HistoryBuilder {
        let history = HistoryBuilder::new().rules(|rules| rules.features.reentrant = true);
        history.at("1s").invokes("a1", Call::Acquire).granted("a1").acquired("a1")
    }

    fn given_back() -> HistoryBuilder {
        taken().at("2s").invokes("a1", Call::Release)
    }

    /// Checks that the hold counts disagree, and that the owner's own count is `expected`.
    fn assert_unbalanced(history: HistoryBuilder, expected: u32) {
        let evidence = history.judged().violation(REENTRANT).evidence.clone();
        assert!(matches!(evidence, Evidence::Unbalanced { holds, .. } if holds == expected), "{evidence:?}");
    }

    #[test]
    fn a_tenure_may_not_survive_its_last_release() {
        assert_unbalanced(given_back().returns("a1", Call::Release, Outcome::Released), 0);
        let twin = given_back().gone("a1", Released).returns("a1", Call::Release, Outcome::Released);
        twin.judged().holds(REENTRANT);
    }

    #[test]
    fn a_tenure_may_not_end_before_its_last_release() {
        assert_unbalanced(taken().at("2s").gone("a1", Released), 1);
        taken().at("2s").gone("a1", fencepost_model::EndReason::Expired).judged().holds(REENTRANT);
    }

    #[test]
    fn the_service_counts_as_the_owner_does() {
        let again = || taken().believes("a1").at("2s").invokes("a1", Call::Enter);
        assert_unbalanced(again().returns("a1", Call::Enter, Outcome::Counted { holds: 3 }), 2);
        let twin =
            again().returns("a1", Call::Enter, Outcome::Counted { holds: 2 }).invokes("a1", Call::Leave);
        twin.returns("a1", Call::Leave, Outcome::Counted { holds: 1 }).judged().holds(REENTRANT);
    }

    #[test]
    fn a_pending_or_unknown_release_is_not_judged() {
        given_back().gone("a1", Released).judged().holds(REENTRANT);
        given_back().returns("a1", Call::Release, Outcome::Unknown).judged().holds(REENTRANT);
    }

    #[test]
    fn a_clean_up_may_finish_a_release_that_was_not_sent() {
        let unsent = Outcome::Refused { reason: Refusal::Unreachable };
        let history = given_back().returns("a1", Call::Release, unsent);
        history.at("3s").gone("a1", Released).judged().holds(REENTRANT);
    }

    #[test]
    fn a_refused_call_changes_no_count() {
        let refused = Outcome::Refused { reason: Refusal::TimedOut };
        let again = || taken().believes("a1").at("2s").invokes("a1", Call::Enter);
        let again = || again().returns("a1", Call::Enter, refused).at("3s");
        assert_unbalanced(again().gone("a1", Released), 1);
        let twin = again().invokes("a1", Call::Release).gone("a1", Released);
        twin.returns("a1", Call::Release, Outcome::Released).judged().holds(REENTRANT);
    }

    #[test]
    fn after_a_release_of_unknown_outcome_either_count_is_right() {
        let twice = || taken().believes("a1").at("2s").invokes("a1", Call::Enter);
        let twice = || twice().returns("a1", Call::Enter, Outcome::Counted { holds: 2 });
        let unknown =
            || twice().at("3s").invokes("a1", Call::Leave).returns("a1", Call::Leave, Outcome::Unknown);
        for holds in [2, 3] {
            let again = unknown().at("4s").invokes("a1", Call::Enter);
            again.returns("a1", Call::Enter, Outcome::Counted { holds }).judged().holds(REENTRANT);
        }
        unknown().gone("a1", Released).judged().holds(REENTRANT);
    }

    #[test]
    fn a_lock_that_is_taken_once_has_no_counts() {
        let judged = HistoryBuilder::new().granted("a1").gone("a1", Released).judged();
        assert_eq!(judged.verdict(REENTRANT), &Verdict::NotOffered);
    }
}
