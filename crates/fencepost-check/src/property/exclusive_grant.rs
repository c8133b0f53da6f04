//! `exclusive-grant`: the service does not grant a lock to two owners at once.
//!
//! A grant is valid while enough nodes promise it. Losing data does not end a promise. So a service that
//! loses its data and grants the lock again is caught here, although the second grant looks right to the
//! service itself.

use super::{EventSource, Property, overlap};
use crate::{Findings, LockState, Rules};
use fencepost_model::{Event, Roster, TenureId, property_name};

/// Checks that no two conflicting grants are valid at the same time.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExclusiveGrant;

impl Property for ExclusiveGrant {
    fn name(&self) -> &'static str {
        property_name::EXCLUSIVE_GRANT
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        !rules.features.optimistic
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Tenure
    }

    fn observe(&mut self, _: &Event, state: &LockState, findings: &mut Findings) {
        overlap::check_overlaps(state.changes().grant, granted, state, findings);
    }
}

/// The tenures that now have a valid grant of the same lock as this one.
fn granted(state: &LockState, tenure: TenureId) -> &[TenureId] {
    state.tenure(tenure).map_or(&[], |tenure| state.granted(tenure.lock))
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, instant};
    use fencepost_model::{EndReason, Evidence, Mode, property_name::EXCLUSIVE_GRANT};

    /// An empty history in which a session ending or a forced release legitimately ends a grant.
    fn store() -> HistoryBuilder {
        HistoryBuilder::new().rules(|rules| {
            rules.rightful_ends = &[EndReason::Released, EndReason::SessionEnded, EndReason::Forced];
        })
    }

    #[test]
    fn a_second_grant_beside_the_first_is_a_violation() {
        let judged = store()
            .at("1s")
            .granted("a1")
            .at("3s")
            .granted("b1")
            .at("5s")
            .gone("a1", EndReason::Released)
            .at("6s")
            .gone("b1", EndReason::Released)
            .judged();
        let violation = judged.violation(EXCLUSIVE_GRANT);
        let Evidence::Overlap { first, second, from, until, .. } = violation.evidence else {
            panic!("{violation:?}");
        };
        assert_eq!((judged.name(first), judged.name(second)), ("a1", "b1"));
        assert_eq!((from, until), (instant("3s"), Some(instant("5s"))), "it lasts until the first end");
        assert_eq!((violation.at, violation.event), (instant("3s"), 1));
    }

    #[test]
    fn an_overlap_that_outlasts_the_run_has_no_end() {
        let judged = store().at("1s").granted("a1").at("3s").granted("b1").judged();
        let violation = judged.violation(EXCLUSIVE_GRANT);
        assert!(matches!(violation.evidence, Evidence::Overlap { until: None, .. }), "{violation:?}");
    }

    #[test]
    fn state_that_is_lost_ends_no_promise() {
        for reason in [
            EndReason::RemovedByOther,
            EndReason::Overwritten,
            EndReason::Evicted,
            EndReason::LostInRestart,
            EndReason::LostInFailover,
            EndReason::RolledBack,
            EndReason::Expired,
        ] {
            let history = || store().at("1s").granted("a1").at("2s").gone("a1", reason);
            let broken = history().at("3s").granted("b1").at("5s").promise_ends("a1").judged();
            assert_eq!(broken.violations(EXCLUSIVE_GRANT).len(), 1, "{reason:?}");
            history().at("5s").promise_ends("a1").at("6s").granted("b1").judged().holds(EXCLUSIVE_GRANT);
        }
    }

    #[test]
    fn a_rightful_end_of_state_ends_the_promise() {
        let rightful =
            [EndReason::Released, EndReason::SessionEnded, EndReason::Forced, EndReason::NeverPromised];
        for reason in rightful {
            let judged = store().at("1s").granted("a1").at("2s").gone("a1", reason).at("3s").granted("b1");
            judged.judged().holds(EXCLUSIVE_GRANT);
        }
    }

    #[test]
    fn only_ends_that_the_lock_declares_are_rightful() {
        for reason in [EndReason::SessionEnded, EndReason::Forced] {
            let ended = HistoryBuilder::new().at("1s").granted("a1").at("2s").gone("a1", reason);
            let judged = ended.at("3s").granted("b1").judged();
            assert_eq!(judged.violations(EXCLUSIVE_GRANT).len(), 1, "{reason:?}");
        }
    }

    /// A grant may start at the very instant at which the previous one ends.
    #[test]
    fn an_end_and_a_start_at_one_instant_do_not_overlap() {
        let judged = store().at("1s").granted("a1").at("2s").promise_ends("a1").granted("b1").judged();
        judged.holds(EXCLUSIVE_GRANT);
        let judged = store().at("1s").granted("a1").at("2s").granted("b1").promise_ends("a1").judged();
        let violation = judged.violation(EXCLUSIVE_GRANT);
        assert!(
            matches!(violation.evidence, Evidence::Overlap { from, until, .. } if until == Some(from)),
            "the order of events decides within an instant: {violation:?}"
        );
    }

    #[test]
    fn only_conflicting_modes_are_compared() {
        store().mode(Mode::Shared).at("1s").granted("a1").granted("b1").judged().holds(EXCLUSIVE_GRANT);
        let mixed = store().mode(Mode::Shared).at("1s").granted("a1").mode(Mode::Exclusive).granted("b1");
        assert_eq!(mixed.judged().violations(EXCLUSIVE_GRANT).len(), 1);
        let mixed = store().at("1s").granted("a1").mode(Mode::Shared).granted("b1");
        assert_eq!(mixed.judged().violations(EXCLUSIVE_GRANT).len(), 1, "whichever was first");
        let permits = || store().mode(Mode::Permit).slot(1).at("1s").granted("a1");
        permits().slot(2).granted("b1").judged().holds(EXCLUSIVE_GRANT);
        assert_eq!(permits().granted("b1").judged().violations(EXCLUSIVE_GRANT).len(), 1);
    }

    /// A store may still have a lock after its lease has ended, for example if its clock was set back.
    /// Extending that lock makes the grant valid again.
    #[test]
    fn an_extension_of_present_state_promises_again() {
        let history = || store().at("1s").granted("a1").at("5s").promise_ends("a1").at("6s").extended("a1");
        assert_eq!(history().at("7s").granted("b1").judged().violations(EXCLUSIVE_GRANT).len(), 1);
        history().at("9s").promise_ends("a1").at("10s").granted("b1").judged().holds(EXCLUSIVE_GRANT);
    }

    #[test]
    fn an_extension_of_absent_state_promises_nothing() {
        let history = store().at("1s").granted("a1").gone("a1", EndReason::Evicted);
        let history = history.at("5s").promise_ends("a1").at("6s").extended("a1").at("7s").granted("b1");
        history.judged().holds(EXCLUSIVE_GRANT);
    }

    /// A release processed by the promoted replica also ends the old primary's grant.
    #[test]
    fn a_release_processed_after_a_failover_ends_the_promise() {
        let history = || store().at("1s").granted("a1").at("2s").promoted("n2");
        let released = history().at("3s").gone_from("a1", "n2", EndReason::Released);
        released.at("4s").granted_on("b1", "n2", None).judged().holds(EXCLUSIVE_GRANT);
        let lost = history().at("3s").gone_from("a1", "n2", EndReason::LostInFailover);
        let lost = lost.at("4s").granted_on("b1", "n2", None).judged();
        assert_eq!(lost.violations(EXCLUSIVE_GRANT).len(), 1);
    }

    /// A release processed by the old primary does not end the grant on the new one.
    #[test]
    fn a_primary_that_was_replaced_ends_only_its_own_promise() {
        let history = || store().at("1s").granted("a1").at("2s").promoted("n2").extended_on("a1", "n2");
        let history = || history().at("3s").gone_from("a1", "n1", EndReason::Released);
        let broken = history().at("4s").granted_on("b1", "n2", None).judged();
        assert_eq!(broken.violations(EXCLUSIVE_GRANT).len(), 1);
        let ended = history().at("4s").promise_ends_on("a1", "n2");
        ended.at("5s").granted_on("b1", "n2", None).judged().holds(EXCLUSIVE_GRANT);
    }

    #[test]
    fn a_primary_that_was_replaced_still_promises() {
        let history = store().at("1s").promoted("n2").at("2s").granted_on("a1", "n2", None);
        let history =
            history.at("3s").granted_on("b1", "n1", None).gone_from("b1", "n1", EndReason::RolledBack);
        assert_eq!(history.judged().violations(EXCLUSIVE_GRANT).len(), 1);
    }

    #[test]
    fn a_promoted_replica_takes_the_promise_over() {
        let history = || store().at("1s").granted("a1").at("2s").extended_on("a1", "n2");
        let history = || history().at("5s").promise_ends_on("a1", "n1");
        assert_eq!(history().at("6s").granted("b1").judged().violations(EXCLUSIVE_GRANT).len(), 1);
        history().promise_ends_on("a1", "n2").at("6s").granted("b1").judged().holds(EXCLUSIVE_GRANT);
    }

    mod quorum {
        use super::*;

        fn majority() -> HistoryBuilder {
            store().rules(|rules| rules.quorum = 2).at("1s")
        }

        #[test]
        fn a_minority_grants_nothing() {
            let history = majority().granted_on("a1", "n1", None).granted_on("a1", "n2", None);
            history.granted_on("b1", "n3", None).judged().holds(EXCLUSIVE_GRANT);
        }

        /// A node that forgets its vote in a restart and votes again gives two owners a majority, which is a
        /// violation.
        #[test]
        fn a_node_that_forgets_and_votes_again_breaks_it() {
            let history = || {
                let both = majority().granted_on("a1", "n1", None).granted_on("a1", "n2", None);
                both.at("2s").gone_from("a1", "n2", EndReason::LostInRestart)
            };
            let broken = history().granted_on("b1", "n2", None).granted_on("b1", "n3", None).judged();
            assert_eq!(broken.violations(EXCLUSIVE_GRANT).len(), 1);
            let twin = history().at("3s").promise_ends_on("a1", "n2");
            twin.granted_on("b1", "n2", None).granted_on("b1", "n3", None).judged().holds(EXCLUSIVE_GRANT);
        }

        /// In a replicated register, a node may miss a release and only see the next owner's version. That
        /// ends its grant too. Otherwise an owner that dies during a release would appear to keep the lock.
        #[test]
        fn a_version_written_after_the_release_ends_the_promise() {
            let three = || {
                let history = store().rules(|rules| {
                    rules.quorum = 2;
                    rules.rightful_ends = &[EndReason::Released, EndReason::ReleasedElsewhere];
                });
                let two = history.at("1s").granted_on("a1", "n1", None).granted_on("a1", "n2", None);
                let three = two.granted_on("a1", "n3", None);
                three.at("2s").gone_from("a1", "n1", EndReason::Released).granted_on("b1", "n1", None)
            };
            let follows = |reason| three().gone_from("a1", "n2", reason).granted_on("b1", "n2", None);
            follows(EndReason::ReleasedElsewhere).judged().holds(EXCLUSIVE_GRANT);
            assert_eq!(follows(EndReason::Overwritten).judged().violations(EXCLUSIVE_GRANT).len(), 1);
        }

        #[test]
        fn each_node_is_released_by_itself() {
            let three = || {
                let two = majority().granted_on("a1", "n1", None).granted_on("a1", "n2", None);
                two.granted_on("a1", "n3", None).gone_from("a1", "n1", EndReason::Released)
            };
            let votes =
                |history: HistoryBuilder| history.granted_on("b1", "n1", None).granted_on("b1", "n2", None);
            let overwritten = three().gone_from("a1", "n2", EndReason::Overwritten);
            assert_eq!(votes(overwritten).judged().violations(EXCLUSIVE_GRANT).len(), 1);
            let released = three().gone_from("a1", "n2", EndReason::Released);
            votes(released).judged().holds(EXCLUSIVE_GRANT);
        }
    }
}
