//! `exclusive-belief`, which is mutual exclusion: no two owners think at the same time that they hold the lock.
//!
//! An owner thinks so from its grant until it releases the lock, learns of its loss, sees its deadline pass, or dies.
//! The simulator reports both moments, by the owner's own clock. A paused owner sees no deadline, so it keeps
//! thinking that it holds the lock until it wakes.
//!
//! Whenever an owner starts, `overlap.rs` compares it with all others that have not stopped. Two of them are a
//! violation unless their modes are compatible, as those of two readers are.
//!
//! `exclusive_grant.rs` applies the same rule to the service's grants, and `exclusive_effect.rs` checks the data.

use super::{EventSource, Property, overlap};
use crate::{Findings, LockState, Rules};
use fencepost_model::{Event, Roster, TenureId, property_name};

/// Checks that no two owners think at the same time that they hold a lock in conflicting modes.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExclusiveBelief;

impl Property for ExclusiveBelief {
    fn name(&self) -> &'static str {
        property_name::EXCLUSIVE_BELIEF
    }

    /// Does not apply to optimistic locks, or to semaphores, which the `capacity` property covers.
    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.features.permits.is_none() && !rules.features.optimistic
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Owner
    }

    fn observe(&mut self, _: &Event, state: &LockState, findings: &mut Findings) {
        overlap::check_overlaps(state.changes().belief, believed, state, findings);
    }
}

/// The tenures whose owners now think that they hold the same lock as this one.
fn believed(state: &LockState, tenure: TenureId) -> &[TenureId] {
    state.tenure(tenure).map_or(&[], |tenure| state.believed(tenure.lock))
}

#[cfg(test)]
mod tests {
    use crate::history_builder::{HistoryBuilder, instant};
    use fencepost_model::{BeliefEnd, Evidence, Mode, property_name::EXCLUSIVE_BELIEF};

    #[test]
    fn two_believers_are_a_violation() {
        let judged = HistoryBuilder::new()
            .at("1s")
            .believes("a1")
            .at("2s")
            .believes("b1")
            .at("3s")
            .stops_believing("b1", BeliefEnd::Released)
            .judged();
        let violation = judged.violation(EXCLUSIVE_BELIEF);
        let Evidence::Overlap { first, second, from, until, .. } = violation.evidence else {
            panic!("{violation:?}");
        };
        assert_eq!((judged.name(first), judged.name(second)), ("a1", "b1"));
        assert_eq!((from, until), (instant("2s"), Some(instant("3s"))));
    }

    #[test]
    fn any_end_of_a_belief_admits_the_next_holder() {
        for why in [
            BeliefEnd::Released,
            BeliefEnd::Lost,
            BeliefEnd::DeadlinePassed,
            BeliefEnd::Died,
            BeliefEnd::TaskEnded,
        ] {
            let held = || HistoryBuilder::new().at("1s").believes("a1").at("2s");
            held().stops_believing("a1", why).believes("b1").judged().holds(EXCLUSIVE_BELIEF);
            let broken = held().believes("b1").stops_believing("a1", why).judged();
            assert_eq!(broken.violations(EXCLUSIVE_BELIEF).len(), 1, "{why:?}");
        }
    }

    #[test]
    fn a_paused_owner_believes_until_it_wakes() {
        let judged = HistoryBuilder::new()
            .at("1s")
            .believes("a1")
            .paused("a")
            .at("5s")
            .deadline_reached("a1")
            .at("6s")
            .believes("b1")
            .at("9s")
            .resumed("a")
            .stops_believing("a1", BeliefEnd::DeadlinePassed)
            .judged();
        let violation = judged.violation(EXCLUSIVE_BELIEF);
        assert!(
            matches!(violation.evidence, Evidence::Overlap { until: Some(at), .. } if at == instant("9s")),
            "{violation:?}"
        );
    }

    #[test]
    fn readers_believe_together() {
        let history = HistoryBuilder::new().mode(Mode::Shared).at("1s").believes("a1").believes("b1");
        history.judged().holds(EXCLUSIVE_BELIEF);
    }
}
