//! `bounded-hold`: the lock of a hung worker becomes free, like that of a dead one.
//!
//! Renewal in the background shows that a process lives, but not that its work goes on.

use super::{EventSource, Property, RunEnd};
use crate::{Findings, LockState};
use fencepost_model::{Cast, Event, Evidence, Instant, LeaseFlaw, TenureId, property_name};

/// No grant outlasts its owner's work by more than the longest hold and the limit for dead holders.
#[derive(Default)]
pub struct BoundedHold {
    /// The grants of hung owners before the current event: since when the owner hangs, and when
    /// the grant has to be over.
    watched: Vec<(TenureId, Instant, Instant)>,
    applied: bool,
}

impl Property for BoundedHold {
    fn name(&self) -> &'static str {
        property_name::BOUNDED_HOLD
    }

    fn applied(&self) -> bool {
        self.applied
    }

    fn subscribes_to(&self, source: EventSource, _: &Cast) -> bool {
        matches!(source, EventSource::Tenure | EventSource::World)
    }

    fn observe(&mut self, _: &Event, state: &LockState, findings: &mut Findings) {
        while let Some((id, since, due)) = self.watched.pop() {
            if let Some(tenure) = state.tenure(id).filter(|_| state.now() > due) {
                let (lock, owner, flaw) = (tenure.lock, tenure.owner(), LeaseFlaw::OutlivedWork);
                findings.violated(state, Evidence::Lease { lock, tenure: id, owner, flaw, since }, &[id]);
                self.applied = true;
            }
        }
        let (health, rules) = (state.health(), state.rules());
        for (owner, since) in &health.hung {
            let max_hold = rules.features.service_level.and_then(|level| level.max_hold).unwrap_or_default();
            let expiry = rules.healthy_bounds().unwrap_or(rules.bounds_in_force()).dead_holder;
            // Faults do not restart `max-hold`, unless the holder's clock may have stood still.
            let from = if health.clock_changed.is_some() { health.since().max(*since) } else { *since };
            let due = health.since().max(from + max_hold) + expiry + health.clock_error(max_hold + expiry);
            let is_theirs = |id: &&TenureId| state.tenure(**id).is_some_and(|it| it.owner() == *owner);
            let grants = state.locks().flat_map(|lock| state.granted(lock)).filter(is_theirs);
            self.watched.extend(grants.map(|id| (*id, *since, due)));
        }
    }

    /// A lock that renews without a limit does not pass just because nobody hung for long enough.
    fn finish(&mut self, _: &RunEnd, state: &LockState, _: &mut Findings) {
        self.applied |= state.rules().claim(property_name::BOUNDED_HOLD).is_some();
    }
}
