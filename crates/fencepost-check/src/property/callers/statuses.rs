//! Finds the status calls which tell an owner that it holds a lock, although it does not.

use super::limits::CallerLimits;
use fencepost_model::{
    Call, CallerFlaw, ClientEvent, Event, EventKind, Evidence, Instant, LockId, Outcome, OwnerId, Refusal,
};
use std::collections::BTreeMap;

/// The time in which a holder has to learn of a loss: one lease to connect again, and one for its next renewal.
const LEASES_TO_LEARN: u64 = 2;

#[derive(Default)]
pub(super) struct Statuses {
    /// The start of each owner's latest status call.
    asked: BTreeMap<OwnerId, Instant>,
    /// The state of each owner's latest acquire. It is missing after a call whose outcome is unknown.
    states: BTreeMap<(OwnerId, LockId), Possession>,
}

#[derive(Clone, Copy, PartialEq)]
enum Possession {
    /// The lock was refused or released.
    Lacks,
    Granted,
    /// Another owner got the lock at this time.
    Replaced(Instant),
}

impl Statuses {
    /// `healed` is the end of the last fault; `None` before the first.
    pub fn observe(
        &mut self,
        event: &Event,
        limits: &CallerLimits,
        healed: Option<Instant>,
    ) -> Option<Evidence> {
        match event.kind {
            EventKind::Client(ClientEvent::Invoked { tag, call: Call::Status, .. }) => {
                self.asked.insert(tag.owner, event.at);
                None
            }
            EventKind::Client(ClientEvent::Returned {
                tag,
                call: Call::Acquire | Call::Release,
                lock,
                outcome,
            }) => {
                self.note_outcome((tag.owner, lock), outcome, event.at);
                None
            }
            EventKind::Client(ClientEvent::Returned {
                tag,
                call,
                lock,
                outcome: Outcome::Held { by_me: true },
            }) => {
                let (owner, since) = (tag.owner, self.asked[&tag.owner]);
                let flaw = match (*self.states.get(&(owner, lock))?, healed) {
                    (Possession::Lacks, None) => CallerFlaw::FalseStatus,
                    (Possession::Replaced(at), _)
                        if since.since(at.max(healed.unwrap_or(at)))
                            > limits.lease.saturating_mul(LEASES_TO_LEARN) =>
                    {
                        CallerFlaw::StaleStatus
                    }
                    _ => return None,
                };
                Some(Evidence::Caller {
                    flaw,
                    lock,
                    owner,
                    call,
                    since,
                    bound: limits.lease.saturating_mul(LEASES_TO_LEARN),
                })
            }
            _ => None,
        }
    }

    fn note_outcome(&mut self, key: (OwnerId, LockId), outcome: Outcome, now: Instant) {
        match outcome {
            Outcome::Granted { .. } => {
                let holders = self
                    .states
                    .iter_mut()
                    .filter(|((_, lock), state)| *lock == key.1 && **state == Possession::Granted);
                holders.for_each(|(_, state)| *state = Possession::Replaced(now));
                self.states.insert(key, Possession::Granted)
            }
            Outcome::Released | Outcome::Refused { reason: Refusal::TimedOut } => {
                self.states.insert(key, Possession::Lacks)
            }
            _ => self.states.remove(&key),
        };
    }
}
