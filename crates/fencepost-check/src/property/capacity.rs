//! `capacity`: no more owners think that they hold a permit than the semaphore has.
//!
//! This is `exclusive-belief` for semaphores. Too many grants violate `exclusive-grant`, and a permit
//! that never comes back violates `progress`.

use super::{EventSource, ExclusiveBelief, Property};
use crate::{Findings, LockState, Rules};
use fencepost_model::{Event, Roster, property_name};

/// Checks that no more owners think they hold a permit than the semaphore has permits.
#[derive(Clone, Copy, Debug, Default)]
pub struct Capacity;

impl Property for Capacity {
    fn name(&self) -> &'static str {
        property_name::CAPACITY
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.features.permits.is_some()
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Owner
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        ExclusiveBelief.observe(event, state, findings);
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::property_name::{CAPACITY, EXCLUSIVE_GRANT};
    use fencepost_model::{BeliefEnd, EndReason};

    fn two_permits() -> HistoryBuilder {
        HistoryBuilder::new().rules(|rules| rules.features.permits = Some(2))
    }

    #[test]
    fn a_third_holder_needs_a_permit_that_was_given_back() {
        let full = || two_permits().believes("a1").believes("b1");
        assert!(full().believes("c1").judged().verdict(CAPACITY).is_violated());
        full().stops_believing("a1", BeliefEnd::Released).believes("c1").judged().holds(CAPACITY);
    }

    #[test]
    fn a_permit_that_the_store_forgot_is_still_promised() {
        let after =
            |reason| two_permits().granted("a1").granted("b1").gone("a1", reason).granted("c1").judged();
        assert!(after(EndReason::Evicted).verdict(EXCLUSIVE_GRANT).is_violated());
        after(EndReason::Released).holds(EXCLUSIVE_GRANT);
    }
}
