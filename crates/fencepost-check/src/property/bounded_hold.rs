//! `bounded-hold`: the lock of a hung worker becomes free, like that of a dead one.
//!
//! Background renewal only proves that a process is alive, not that its work is progressing.

use super::{EventSource, Property, RunEnd};
use crate::{Findings, LockState};
use fencepost_model::{Event, Evidence, Instant, LeaseFlaw, Roster, TenureId, property_name};

/// Checks that a hung worker's lock is freed within the maximum hold time plus the time allowed for a dead
/// holder.
#[derive(Default)]
pub struct BoundedHold {
    /// The locks held by hung owners as of the previous event: the tenure, when the hang began, and when the
    /// lock must be free.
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

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Tenure | EventSource::World)
    }

    #[inline]
    fn observe(&mut self, _: &Event, state: &LockState, findings: &mut Findings) {
        if !self.watched.is_empty() || !state.health().hung.is_empty() {
            self.watch_hung_owners(state, findings);
        }
    }

    /// Lets the property pass only if the lock claims it. Otherwise a lock that renews for ever would pass
    /// whenever no worker hung for long enough.
    fn finish(&mut self, _: &RunEnd, state: &LockState, _: &mut Findings) {
        self.applied |= state.rules().claim(property_name::BOUNDED_HOLD).is_some();
    }
}

impl BoundedHold {
    #[cold]
    fn watch_hung_owners(&mut self, state: &LockState, findings: &mut Findings) {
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
            // The `max-hold` limit counts from the start of the hang. If a clock jumped or a machine was
            // suspended, it counts from the end of the last fault instead, if that is later.
            let from = if health.clock_changed.is_some() { health.since().max(*since) } else { *since };
            let due = health.since().max(from + max_hold) + expiry + health.clock_error(max_hold + expiry);
            let is_theirs = |id: &&TenureId| state.tenure(**id).is_some_and(|it| it.owner() == *owner);
            let grants = state.locks().flat_map(|lock| state.granted(lock)).filter(is_theirs);
            self.watched.extend(grants.map(|id| (*id, *since, due)));
        }
    }
}
