//! `ownership`: nobody ends or extends a tenure of somebody else.
//!
//! Only the holder may release or extend a lock. The acquire that obtained it may also undo a grant that came
//! too late. Any other operation is a violation, even one from the same client's earlier tenure. Expiry,
//! forced release by an administrator and session keep-alives are not checked.

use super::{EventSource, Property};
use crate::{Findings, LockState};
use fencepost_model::{
    EndReason, Event, EventKind, Evidence, NodeId, Roster, TenureEvent, TenureId, property_name,
};

/// Checks that nobody releases or extends a lock that somebody else holds.
#[derive(Clone, Copy, Debug, Default)]
pub struct Ownership;

impl Property for Ownership {
    fn name(&self) -> &'static str {
        property_name::OWNERSHIP
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Tenure
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        match event.kind {
            EventKind::Tenure(TenureEvent::Extended { tenure, node, .. }) => {
                judge(tenure, node, false, state, findings);
            }
            EventKind::Tenure(TenureEvent::Gone { tenure, node, reason }) if is_caused_by_client(reason) => {
                judge(tenure, node, true, state, findings);
            }
            _ => {}
        }
    }
}

/// Whether this reason means that a client's operation ended the tenure. Expiry does not, even if the store
/// notices it during an operation.
fn is_caused_by_client(reason: EndReason) -> bool {
    matches!(
        reason,
        EndReason::Released | EndReason::Deleted | EndReason::RemovedByOther | EndReason::Overwritten
    )
}

/// Reports a violation if tenure `id` was ended or extended by an operation of another tenure. Only the
/// operation's sender matters, not the reason that the server gives.
fn judge(id: TenureId, node: NodeId, ended: bool, state: &LockState, findings: &mut Findings) {
    let (Some(tenure), Some(by)) = (state.tenure(id), state.operation_behind(node)) else { return };
    if by.of_attempt() != tenure.attempt {
        let (lock, owner) = (tenure.lock, tenure.owner());
        let involved = state.tenures_of(by).chain([id]);
        let evidence = Evidence::Foreign { lock, tenure: id, owner, by, ended };
        findings.violated(state, evidence, &involved.collect::<Vec<_>>());
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, JudgedHistory, span};
    use fencepost_model::{
        Assumption::BoundedPause, EndReason, Evidence, Mode, Quantity, Standing, property_name::OWNERSHIP,
    };

    /// A history in which `a` gets the lock, and at 2 s the server processes a request from the tenure named
    /// `attempt`.
    fn request_from(attempt: &str) -> HistoryBuilder {
        HistoryBuilder::new().at("1s").granted("a1").at("2s").processed(attempt, "n1", "2s")
    }

    fn is_foreign(judged: &JudgedHistory, ended: bool) -> bool {
        matches!(judged.violation(OWNERSHIP).evidence, Evidence::Foreign { ended: reported, .. } if reported == ended)
    }

    #[test]
    fn a_stranger_may_not_end_a_tenure() {
        let judged = request_from("b1").gone("a1", EndReason::RemovedByOther).judged();
        let Evidence::Foreign { tenure, owner, by, ended, .. } = judged.violation(OWNERSHIP).evidence else {
            panic!("{judged:?}");
        };
        assert_eq!((judged.name(tenure), owner.index(), by.owner.index(), ended), ("a1", 0, 1, true));
        request_from("a1").gone("a1", EndReason::Released).judged().holds(OWNERSHIP);
    }

    #[test]
    fn a_stranger_may_not_write_over_a_tenure() {
        let judged = request_from("b1").gone("a1", EndReason::Overwritten).granted("b1").judged();
        assert!(is_foreign(&judged, true));
    }

    #[test]
    fn a_stranger_may_not_extend_a_tenure() {
        assert!(is_foreign(&request_from("b1").extended("a1").judged(), false));
        request_from("a1").extended("a1").judged().holds(OWNERSHIP);
    }

    /// A late release that removes a newer grant is a violation, even if both belong to the same client.
    #[test]
    fn an_older_guard_of_the_same_client_is_a_stranger() {
        let again = |by| {
            let first = HistoryBuilder::new().at("1s").granted("a1").at("5s").gone("a1", EndReason::Expired);
            first.at("6s").granted("a2").at("7s").processed(by, "n1", "7s").gone("a2", EndReason::Released)
        };
        assert!(is_foreign(&again("a1").judged(), true), "even if the reason says released");
        again("a2").judged().holds(OWNERSHIP);
    }

    #[test]
    fn an_earlier_life_of_the_same_owner_is_a_stranger() {
        let history = HistoryBuilder::new().incarnation(1).at("1s").granted("a1").at("2s").incarnation(0);
        assert!(is_foreign(&history.processed("a1", "n1", "2s").extended("a1").judged(), false));
    }

    /// An operation is not blamed for an expiry or a loss that the store merely notices while handling it.
    #[test]
    fn an_operation_is_not_blamed_for_a_loss_that_it_reveals() {
        for reason in [
            EndReason::Expired,
            EndReason::SessionEnded,
            EndReason::Evicted,
            EndReason::LostInRestart,
            EndReason::ReleasedElsewhere,
        ] {
            request_from("b1").gone("a1", reason).judged().holds(OWNERSHIP);
        }
    }

    #[test]
    fn a_forced_release_is_excepted() {
        request_from("b1").gone("a1", EndReason::Forced).judged().holds(OWNERSHIP);
    }

    #[test]
    fn only_the_latest_request_at_the_node_is_the_cause() {
        let elsewhere = HistoryBuilder::new().at("1s").granted("a1").at("2s").processed("b1", "n2", "2s");
        elsewhere.gone("a1", EndReason::Released).judged().holds(OWNERSHIP);
        request_from("b1").at("3s").gone("a1", EndReason::Released).judged().holds(OWNERSHIP);
        request_from("b1").processed("a1", "n1", "2s").extended("a1").judged().holds(OWNERSHIP);
        request_from("b1").changes_row_by_itself("n1").extended("a1").judged().holds(OWNERSHIP);
    }

    #[test]
    fn readers_own_their_tenures_too() {
        let history = HistoryBuilder::new().mode(Mode::Shared).at("1s").granted("a1").granted("b1");
        let judged = history.at("2s").processed("b1", "n1", "2s").gone("a1", EndReason::Released).judged();
        assert!(is_foreign(&judged, true));
    }

    /// Releasing another owner's lock is excused if the releaser was paused for longer than the lock's claim
    /// allows.
    #[test]
    fn the_pause_of_the_stranger_excuses_it() {
        let late_release = |limit| {
            HistoryBuilder::new()
                .claim(OWNERSHIP, &[&[(BoundedPause, Quantity::Span(span(limit)))]])
                .at("1s")
                .granted("a1")
                .believes("a1")
                .paused("a")
                .at("2s")
                .deadline_reached("a1")
                .gone("a1", EndReason::Expired)
                .at("3s")
                .granted("b1")
                .at("5s")
                .resumed("a")
                .processed("a1", "n1", "5s")
                .gone("b1", EndReason::RemovedByOther)
                .judged()
        };
        assert!(matches!(late_release("1s").standing(OWNERSHIP), Standing::Outside(_)));
        assert_eq!(late_release("4s").standing(OWNERSHIP), &Standing::Inside);
    }
}
