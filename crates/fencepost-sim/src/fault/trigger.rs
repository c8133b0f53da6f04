//! Faults that wait for an event.

use super::Faults;
use crate::exchange::MessageCause;
use crate::observer::{Tenures, Triggered};
use crate::world::WorldState;
use fencepost_model::{
    Call, ClientEvent, EventKind, Outcome, Placement, Plan, ProcessId, ProcessRole, Roster, Span, StoreEvent,
    TenureEvent, TriggerEvent,
};

/// Maps an event to the fault trigger that it matches and the owner involved; `None` if it matches no
/// trigger.
pub(crate) fn trigger_of(kind: &EventKind, tenures: &Tenures) -> Option<Triggered> {
    match kind {
        EventKind::Tenure(TenureEvent::Granted { tag, .. }) => Some((TriggerEvent::Granted, Some(tag.owner))),
        // A lock that expires in the store also triggers `expired`. The observer handles that case when the
        // store reports the removal.
        EventKind::Tenure(TenureEvent::PromiseEnded { tenure, .. }) => {
            Some((TriggerEvent::Expired, Some(tenures.owner_of(*tenure))))
        }
        EventKind::Client(ClientEvent::Invoked { tag, call: Call::Release, .. }) => {
            Some((TriggerEvent::Released, Some(tag.owner)))
        }
        EventKind::Client(ClientEvent::Returned { tag, outcome: Outcome::Granted { .. }, .. }) => {
            Some((TriggerEvent::Acquired, Some(tag.owner)))
        }
        EventKind::Store(StoreEvent::Promoted { .. }) => Some((TriggerEvent::Failover, None)),
        _ => None,
    }
}

impl WorldState {
    /// Triggers the faults that wait for an acquire or a write to be sent. Called when a request has
    /// left its machine, which is later than the call if a connection had to be opened first.
    pub fn request_left(&mut self, target: ProcessId, label: &str, cause: MessageCause) {
        let Some(tag) = cause.tag.filter(|_| cause.n == 1) else { return };
        if tag.is_acquire() {
            self.trigger_faults((TriggerEvent::AcquireSent, Some(tag.owner)));
        } else if label == "write" && self.machines[target].role == ProcessRole::Resource {
            self.trigger_faults((TriggerEvent::WriteSent, Some(tag.owner)));
        }
    }
}

impl Faults {
    #[inline]
    pub fn wait_for_events(&self) -> bool {
        !self.triggered.is_empty()
    }

    /// Counts an event towards each fault that waits for it. Returns the faults that are now triggered, each
    /// with its delay before firing.
    pub fn count_event(
        &mut self,
        (event, owner): Triggered,
        plan: &Plan,
        roster: &Roster,
    ) -> Vec<(u32, Span)> {
        let mut due = Vec::new();
        self.triggered.retain_mut(|(fault, left)| {
            let Placement::On(trigger) = &plan.faults[*fault as usize].place else { return false };
            let is_match = trigger.owner.as_ref().is_none_or(|name| {
                owner.is_some_and(|owner| {
                    roster.owner(owner) == name || roster.process(roster.process_of(owner)) == name
                })
            });
            if trigger.event == event && is_match {
                *left -= 1;
                if *left == 0 {
                    due.push((*fault, trigger.after));
                }
            }
            *left > 0
        });
        due
    }
}
