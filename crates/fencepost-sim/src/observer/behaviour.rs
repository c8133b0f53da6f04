//! A summary of a run without its times. It shows a search whether a run did something new, and how
//! close the run came to a violation.

use fencepost_model::{
    Access, ClientEvent, Digest, EventKind, Instant, LockId, Outcome, ResourceEvent, Span, TenureEvent,
    TenureId, WorldEvent,
};
use std::hash::Hash;
use std::mem::discriminant;

/// The behaviour of a run, in order but without times: what owners were told, what was granted, why
/// it ended, what the resource accepted, and which processes died.
#[derive(Default)]
pub(crate) struct Behaviour {
    fingerprint: Digest,
    /// The tenures whose owners currently think that they hold the lock.
    standing: Vec<(TenureId, LockId)>,
    /// For each lock, when an owner last stopped thinking that it held it.
    ended: Vec<(LockId, Instant)>,
    nearest: Option<Span>,
}

impl Behaviour {
    #[inline]
    pub fn observe(&mut self, at: Instant, kind: &EventKind) {
        match kind {
            EventKind::Client(event) => self.client(at, event),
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

    /// Returns the fingerprint, and the shortest gap between two successive holders of a lock, as the owners
    /// saw it. The gap shows how close the run came to two holders at once. It is `None` if no lock had two
    /// holders in succession.
    pub fn into_parts(self) -> (u64, Option<Span>) {
        (self.fingerprint.value(), self.nearest)
    }

    fn fold(&mut self, what: u64, word: u64) {
        self.fingerprint.fold(what << 56 ^ word);
    }

    fn client(&mut self, at: Instant, event: &ClientEvent) {
        match event {
            ClientEvent::Returned { tag, call, outcome, .. } => {
                self.fold(1, u64::from(tag.owner.0));
                (discriminant(call), discriminant(outcome)).hash(&mut self.fingerprint);
                if let Outcome::Refused { reason } = outcome {
                    discriminant(reason).hash(&mut self.fingerprint);
                }
            }
            ClientEvent::BeliefStarted { tenure, lock, .. } => {
                let others = self.standing.iter().any(|(_, other)| other == lock);
                let before = self.ended.iter().find(|(other, _)| other == lock);
                if let (false, Some((_, ended))) = (others, before) {
                    let gap = at.since(*ended);
                    self.nearest = Some(self.nearest.map_or(gap, |nearest| nearest.min(gap)));
                }
                self.standing.push((*tenure, *lock));
            }
            ClientEvent::BeliefEnded { tenure, why } => {
                self.fold(2, u64::from(tenure.0));
                discriminant(why).hash(&mut self.fingerprint);
                let Some(place) = self.standing.iter().position(|(other, _)| other == tenure) else { return };
                let (_, lock) = self.standing.swap_remove(place);
                match self.ended.iter_mut().find(|(other, _)| *other == lock) {
                    Some((_, ended)) => *ended = at,
                    None => self.ended.push((lock, at)),
                }
            }
            ClientEvent::Misbehaved { .. } => self.fold(4, 0),
            _ => {}
        }
    }

    fn tenure(&mut self, event: &TenureEvent) {
        let tenure = match event {
            TenureEvent::Granted { tenure, node, .. }
            | TenureEvent::Extended { tenure, node, .. }
            | TenureEvent::Gone { tenure, node, .. }
            | TenureEvent::PromiseEnded { tenure, node } => u64::from(tenure.0) << 16 | u64::from(node.0),
            TenureEvent::Waits { .. } | TenureEvent::WaitsNoMore { .. } => 0,
        };
        self.fold(5, tenure);
        discriminant(event).hash(&mut self.fingerprint);
        if let TenureEvent::Gone { reason, .. } = event {
            discriminant(reason).hash(&mut self.fingerprint);
        }
    }
}
