//! Summarises a run without its timestamps. A search for failures uses the summary to tell whether a run did
//! something new, and how close it came to a violation.

use fencepost_check::LockState;
use fencepost_model::{
    Access, ClientEvent, Digest, EventKind, Instant, LockId, Outcome, ResourceEvent, Span, TenureEvent,
    WorldEvent,
};
use std::hash::Hash;
use std::mem::discriminant;

/// A hash of a run's main events, in order but without timestamps. It covers the results of calls, the start
/// and end of grants, the operations that the resource accepted, and the deaths of processes.
#[derive(Default)]
pub(crate) struct Behaviour {
    fingerprint: Digest,
    /// For each lock, when an owner last stopped thinking that it held it.
    ended: Vec<(LockId, Instant)>,
    nearest: Option<Span>,
}

impl Behaviour {
    /// Adds an event. `state` is the state of the locks after it.
    #[inline]
    pub fn observe(&mut self, kind: &EventKind, state: &LockState) {
        match kind {
            EventKind::Client(event) => self.client(event, state),
            EventKind::Tenure(event) => self.tenure(event),
            EventKind::Resource(ResourceEvent::Decided { tenure, access: Access::Commit { .. }, .. }) => {
                self.fold(6, u64::from(tenure.0));
            }
            EventKind::Resource(ResourceEvent::Decided { tenure, access, accepted, .. }) => {
                let is_write = u64::from(access.is_write());
                self.fold(3, u64::from(tenure.0) << 2 | is_write << 1 | u64::from(*accepted));
            }
            EventKind::World(
                event @ (WorldEvent::Killed { .. }
                | WorldEvent::PowerLost { .. }
                | WorldEvent::Started { .. }),
            ) => discriminant(event).hash(&mut self.fingerprint),
            EventKind::World(_) | EventKind::Store(_) | EventKind::Trace(_) => {}
        }
    }

    /// Returns the hash of the run's behaviour, and the shortest gap between two successive holders of a
    /// lock, as the owners saw it. The gap shows how close the run came to two holders at once. It is `None`
    /// if no lock had two holders in succession.
    pub fn into_parts(self) -> (u64, Option<Span>) {
        (self.fingerprint.value(), self.nearest)
    }

    fn fold(&mut self, what: u64, word: u64) {
        self.fingerprint.fold(what << 56 ^ word);
    }

    #[inline(never)]
    fn client(&mut self, event: &ClientEvent, state: &LockState) {
        match event {
            ClientEvent::Returned { tag, call, outcome, .. } => {
                self.fold(1, u64::from(tag.owner.0));
                (discriminant(call), discriminant(outcome)).hash(&mut self.fingerprint);
                if let Outcome::Refused { reason } = outcome {
                    discriminant(reason).hash(&mut self.fingerprint);
                }
            }
            ClientEvent::BeliefStarted { lock, .. } if state.believed(*lock).len() == 1 => {
                if let Some((_, ended)) = self.ended.iter().find(|(other, _)| other == lock) {
                    let gap = state.now().since(*ended);
                    self.nearest = Some(self.nearest.map_or(gap, |nearest| nearest.min(gap)));
                }
            }
            ClientEvent::BeliefEnded { tenure, why } => {
                self.fold(2, u64::from(tenure.0));
                discriminant(why).hash(&mut self.fingerprint);
                let Some(lock) = state.tenure(*tenure).map(|tenure| tenure.lock) else { return };
                match self.ended.iter_mut().find(|(other, _)| *other == lock) {
                    Some((_, ended)) => *ended = state.now(),
                    None => self.ended.push((lock, state.now())),
                }
            }
            ClientEvent::Misbehaved { .. } => self.fold(4, 0),
            _ => {}
        }
    }

    #[inline(never)]
    fn tenure(&mut self, event: &TenureEvent) {
        self.fold(
            5,
            event.promise().map_or(0, |(tenure, node)| u64::from(tenure.0) << 16 | u64::from(node.0)),
        );
        discriminant(event).hash(&mut self.fingerprint);
        if let TenureEvent::Gone { reason, .. } = event {
            discriminant(reason).hash(&mut self.fingerprint);
        }
    }
}
