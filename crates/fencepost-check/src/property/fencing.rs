//! `fencing`: each tenure of a lock has a larger token than all tenures that were granted before it.
//!
//! After the tokens 9, 4 and 6, both 4 and 6 are violations. A tenure also keeps its token: the service's grant, the
//! reply to the owner and a nested acquire all have to report the same one.
//!
//! The rule has three exceptions:
//!
//! - An attempt that never won its quorum is no grant, so its token does not count.
//! - An owner may learn its token late. Tokens are compared in the order of the grants, and not of their reports.
//! - A token may be issued again if its grant was lost before the reply was sent, because nobody received it.

use super::{EventSource, Property};
use crate::{Findings, LockState, Rules, Tenure};
use fencepost_model::{
    ClientEvent, EndReason, Event, EventKind, Evidence, LockId, Outcome, Roster, Slot, TenureEvent, TenureId,
    Token, property_name,
};
use std::cmp::Ordering;

/// Checks that the tokens of successive tenures strictly increase.
#[derive(Clone, Debug, Default)]
pub struct Fencing {
    marks: Vec<((LockId, Slot), HighWaterMark)>,
}

impl Property for Fencing {
    fn name(&self) -> &'static str {
        property_name::FENCING
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.features.tokens
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Call | EventSource::Owner | EventSource::Tenure)
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        let reported = reported_token(event, state);
        if let Some((id, Some(token))) = reported {
            check_token_is_unchanged(id, token, state, findings);
        }
        if let EventKind::Tenure(TenureEvent::Gone { tenure, reason: EndReason::NeverPromised, .. }) =
            event.kind
        {
            self.forget(tenure);
        }
        // A token can be checked once its tenure has both a token and a rank, in whichever order they come.
        let newly_ranked = state.changes().ranked.map(|(id, _)| id);
        for id in reported.map(|(id, _)| id).into_iter().chain(newly_ranked) {
            if let Some((tenure, new)) = ranked(id, state) {
                self.check_token_rises(tenure, new, state, findings);
            }
        }
    }
}

impl Fencing {
    /// The rule: the token of the newest grant has to exceed the largest one so far.
    fn check_token_rises(
        &mut self,
        tenure: &Tenure,
        new: RankedToken,
        state: &LockState,
        findings: &mut Findings,
    ) {
        let place = (tenure.lock, tenure.slot);
        // Ranks follow the order of the grants only if all grants are seen.
        if state.rules().has_unseen_grants() {
            return check_against_all(place, new, state, findings);
        }
        let Some((_, mark)) = self.marks.iter_mut().find(|(marked, _)| *marked == place) else {
            self.marks.push((place, HighWaterMark { newest_rank: new.rank, largest: new, second: None }));
            return;
        };
        match new.rank.cmp(&mark.newest_rank) {
            Ordering::Greater => {
                mark.newest_rank = new.rank;
                if new.token > mark.largest.token {
                    mark.second = Some(mark.largest);
                    mark.largest = new;
                } else {
                    report(new, mark.largest, state, findings);
                }
            }
            // The newest token is reported again, and has been checked.
            Ordering::Equal => {}
            Ordering::Less => check_against_all(place, new, state, findings),
        }
    }

    /// Forgets the token of a tenure whose grant was lost before the reply was sent.
    fn forget(&mut self, tenure: TenureId) {
        self.marks.retain_mut(|(_, mark)| {
            if mark.largest.tenure == tenure {
                let Some(second) = mark.second.take() else { return false };
                mark.largest = second;
            }
            true
        });
    }
}

fn check_token_is_unchanged(id: TenureId, token: Token, state: &LockState, findings: &mut Findings) {
    let Some(tenure) = state.tenure(id) else { return };
    if let Some(before_token) = tenure.token.filter(|before| *before != token) {
        let (lock, owner) = (tenure.lock, tenure.owner());
        let evidence = Evidence::Token { lock, tenure: id, owner, token, before: id, before_token };
        findings.violated(state, evidence, &[id]);
    }
}

/// Checks a token that was reported out of grant order against all other tokens of the lock. This is slow,
/// but rare.
fn check_against_all(place: (LockId, Slot), late: RankedToken, state: &LockState, findings: &mut Findings) {
    for (id, tenure) in state.tenures() {
        // A grant whose reply was under way when the store was hidden comes again as a new tenure.
        let is_unused = state.rules().is_store_hidden && tenure.belief.since.is_none();
        if (tenure.lock, tenure.slot) != place || id == late.tenure || is_unused {
            continue;
        }
        let Some((_, other)) = ranked(id, state) else { continue };
        let (older, newer) = if state.is_newer(id, late.tenure) { (late, other) } else { (other, late) };
        if newer.token <= older.token {
            report(newer, older, state, findings);
            return;
        }
    }
}

/// The tenure of a grant, of a reply to the owner or of a nested acquire, with the token that it reports.
#[inline]
fn reported_token(event: &Event, state: &LockState) -> Option<(TenureId, Option<Token>)> {
    match event.kind {
        EventKind::Tenure(TenureEvent::Granted { tenure, token, .. })
        | EventKind::Client(ClientEvent::BeliefStarted { tenure, token, .. }) => Some((tenure, token)),
        EventKind::Client(ClientEvent::Returned {
            tag,
            outcome: Outcome::CountedWithToken { token, .. },
            ..
        }) => state.tenure_of_guard(tag).map(|tenure| (tenure, Some(token))),
        _ => None,
    }
}

/// `None` until the tenure has won its quorum, and its token is known.
fn ranked(id: TenureId, state: &LockState) -> Option<(&Tenure, RankedToken)> {
    let tenure = state.tenure(id)?;
    Some((tenure, RankedToken { rank: tenure.rank?, tenure: id, token: tenure.token? }))
}

fn report(new: RankedToken, before: RankedToken, state: &LockState, findings: &mut Findings) {
    let Some(tenure) = state.tenure(new.tenure) else { return };
    let evidence = Evidence::Token {
        lock: tenure.lock,
        tenure: new.tenure,
        owner: tenure.owner(),
        token: new.token,
        before: before.tenure,
        before_token: before.token,
    };
    findings.violated(state, evidence, &[before.tenure, new.tenure]);
}

/// The largest tokens so far of one lock or permit.
#[derive(Clone, Copy, Debug)]
struct HighWaterMark {
    newest_rank: u32,
    largest: RankedToken,
    /// The second-largest token. It replaces `largest` if it turns out that no owner received that token.
    second: Option<RankedToken>,
}

/// A tenure's token, with the tenure's position in the order of grants.
#[derive(Clone, Copy, Debug)]
struct RankedToken {
    rank: u32,
    tenure: TenureId,
    token: Token,
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, JudgedHistory};
    use fencepost_model::{
        Assumption, EndReason, Evidence, Quantity, Standing, Token, Verdict, property_name::FENCING,
    };

    fn with_tokens() -> HistoryBuilder {
        HistoryBuilder::new().rules(|rules| rules.features.tokens = true).at("1s")
    }

    fn handed_out(tokens: [u64; 2]) -> JudgedHistory {
        let [first, second] = tokens.map(Some);
        let history = with_tokens().granted_on("a1", "n1", first).gone("a1", EndReason::Released);
        history.at("2s").granted_on("b1", "n1", second).judged()
    }

    #[test]
    fn tokens_must_rise() {
        handed_out([1, 2]).holds(FENCING);
        handed_out([1, 90]).holds(FENCING);
        assert_eq!(handed_out([5, 5]).violations(FENCING).len(), 1);
        let judged = handed_out([7, 3]);
        let violation = judged.violation(FENCING);
        let Evidence::Token { tenure, token, before, before_token, .. } = violation.evidence else {
            panic!("{violation:?}");
        };
        assert_eq!((judged.name(tenure), token.0), ("b1", 3));
        assert_eq!((judged.name(before), before_token.0), ("a1", 7));
    }

    /// With tokens issued in the order 9, 4, 6, both 4 and 6 are violations, because each must exceed 9. An
    /// eviction excuses only token 4, so token 6 is reported separately.
    #[test]
    fn a_token_must_exceed_all_before_not_only_the_last() {
        let history = with_tokens().claim(FENCING, &[&[(Assumption::NoEviction, Quantity::Times(0))]]);
        let history = history.granted_on("a1", "n1", Some(9)).granted("b1").gone("b1", EndReason::Evicted);
        let judged = history.believes_with("b1", Some(4)).granted_on("c1", "n1", Some(6)).judged();
        let [inside, outside] = judged.violations(FENCING) else { panic!("{:?}", judged.judgement) };
        assert_eq!(inside.standing, Standing::Inside);
        assert!(matches!(inside.evidence, Evidence::Token { token: Token(6), before_token: Token(9), .. }));
        assert!(matches!(outside.evidence, Evidence::Token { token: Token(4), .. }));
    }

    #[test]
    fn a_real_owner_may_learn_of_its_grant_late() {
        let real = || with_tokens().rules(|rules| rules.is_real = true);
        let overtaken =
            |history: HistoryBuilder| history.at("2s").asks("b1").believes_with("b1", Some(2)).at("3s");
        overtaken(real().asks("a1")).believes_with("a1", Some(1)).judged().holds(FENCING);
        let twice = overtaken(real().asks("a1")).believes_with("a1", Some(2));
        let asked_later = overtaken(real()).asks("a1").believes_with("a1", Some(1));
        for history in [twice, asked_later] {
            assert_eq!(history.judged().violations(FENCING).len(), 1);
        }
    }

    #[test]
    fn a_tenure_keeps_its_token() {
        let granted = || with_tokens().granted_on("a1", "n1", Some(1));
        granted().believes_with("a1", Some(1)).judged().holds(FENCING);
        let judged = granted().believes_with("a1", Some(2)).judged();
        let violation = judged.violation(FENCING);
        assert!(
            matches!(violation.evidence, Evidence::Token { tenure, before, .. } if tenure == before),
            "{violation:?}"
        );
    }

    /// Tokens are compared in the order of the grants, not in the order in which owners learn them.
    #[test]
    fn tokens_are_compared_in_the_order_of_grants() {
        let reported = |older: u64, newer: u64| {
            let history = with_tokens().granted("a1").at("2s").granted("b1");
            history.believes_with("b1", Some(newer)).believes_with("a1", Some(older)).judged()
        };
        reported(1, 2).holds(FENCING);
        let judged = reported(2, 1);
        let violation = judged.violation(FENCING);
        assert!(
            matches!(violation.evidence, Evidence::Token { tenure, .. } if judged.name(tenure) == "b1"),
            "{violation:?}"
        );
    }

    #[test]
    fn a_tenure_without_its_quorum_does_not_count() {
        let history = || with_tokens().rules(|rules| rules.quorum = 2).granted_on("a1", "n1", Some(9));
        let others =
            |history: HistoryBuilder| history.granted_on("b1", "n2", Some(3)).granted_on("b1", "n3", Some(3));
        others(history()).judged().holds(FENCING);
        let counted = others(history().granted_on("a1", "n2", Some(9))).judged();
        assert_eq!(counted.violations(FENCING).len(), 1);
    }

    /// The store may issue a token again if it lost the grant before replying to the client. It may not
    /// reissue an earlier token that a client did receive.
    #[test]
    fn a_token_that_nobody_received_may_be_reissued() {
        let next = |lost, token| {
            let history = with_tokens().granted_on("a1", "n1", Some(1)).gone("a1", EndReason::Released);
            let history = history.granted_on("b1", "n1", Some(2)).gone("b1", lost);
            history.granted_on("c1", "n1", Some(token)).judged()
        };
        next(EndReason::NeverPromised, 2).holds(FENCING);
        assert_eq!(next(EndReason::NeverPromised, 1).violations(FENCING).len(), 1);
        assert_eq!(next(EndReason::LostInRestart, 2).violations(FENCING).len(), 1);
    }

    #[test]
    fn a_lock_without_tokens_does_not_offer_it() {
        let judged = HistoryBuilder::new().at("1s").granted("a1").judged();
        assert_eq!(judged.verdict(FENCING), &Verdict::NotOffered);
    }
}
