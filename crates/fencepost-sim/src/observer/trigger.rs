//! Recognises the events on which a fault can fire.

use super::{Tenures, Triggered};
use fencepost_model::{Call, ClientEvent, EventKind, Outcome, StoreEvent, TenureEvent, TriggerEvent};

/// Maps an event to the fault trigger that it matches and the owner involved; `None` if it matches no
/// trigger.
pub(super) fn trigger_of(kind: &EventKind, tenures: &Tenures) -> Option<Triggered> {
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
