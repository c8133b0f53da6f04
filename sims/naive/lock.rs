//! Acquire, release and status of the naive majority lock.

use super::vote::{Answers, Name, Votes};
use super::{NaiveSettings, VoteMethod};
use crate::stores::Purpose;
use crate::stores::kv::{Answer, KeyValue};
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Status};
use fencepost_model::{Refusal, Slot, Span, StoreValue};
use std::rc::Rc;
use std::sync::Arc;

/// A lock that a client holds while a majority of the nodes store its name.
///
/// This is the lock that follows from one rule alone: two majorities have a node in common. A
/// client puts its name on the nodes. If more than half of them have it, the client has the
/// lock. A release removes the name.
pub struct NaiveLock<E, P> {
    pub(super) env: E,
    pub(super) nodes: Rc<[P]>,
    pub(super) settings: Rc<NaiveSettings>,
}

impl<E: Clone, P> Clone for NaiveLock<E, P> {
    fn clone(&self) -> Self {
        let (nodes, settings) = (self.nodes.clone(), self.settings.clone());
        NaiveLock { env: self.env.clone(), nodes, settings }
    }
}

/// The data that a client needs to release a tenure.
pub struct NaiveProof {
    name: Name,
}

impl<E: Env, P: KeyValue> NaiveLock<E, P> {
    pub fn new(env: E, nodes: Vec<P>, settings: NaiveSettings) -> NaiveLock<E, P> {
        NaiveLock { env, nodes: nodes.into(), settings: Rc::new(settings) }
    }

    /// Writes the client's name to every node that stores none. Fails unless a majority then stores it.
    async fn set_where_absent(&self, name: &Name) -> Result<(), Refusal> {
        let answers = self.ask_all(Purpose::Acquire, name.set_if_absent()).await;
        if answers.count(Answer::Ok) >= self.settings.majority() { Ok(()) } else { Err(too_few(&answers)) }
    }

    /// Checks whether any client has a majority. If not, writes this client's name to all nodes and reads it
    /// back. The flaw is that other clients can act between these steps.
    async fn write_and_read_back(&self, name: &Name) -> Result<(), Refusal> {
        let majority = self.settings.majority();
        let before = self.ask_all(Purpose::Acquire, name.read()).await;
        if before.heard() < majority {
            return Err(Refusal::NoMajority);
        }
        if before.elected(majority).is_some_and(|elected| elected != name.value) {
            return Err(Refusal::Held);
        }
        self.ask_all(Purpose::Acquire, name.write_over()).await;
        let after = self.ask_all(Purpose::Acquire, name.read()).await;
        if after.elected(majority) == Some(name.value) { Ok(()) } else { Err(too_few(&after)) }
    }

    async fn vote(&self, name: &Name) -> Result<(), Refusal> {
        match self.settings.write {
            VoteMethod::IfAbsent => self.set_where_absent(name).await,
            VoteMethod::ReadBack => self.write_and_read_back(name).await,
        }
    }

    /// Draws a random pause between two attempts, so that contenders do not retry in lockstep.
    fn pause(&self) -> Span {
        self.env.random_span(self.settings.retry_min, self.settings.retry_max)
    }
}

/// The reason for a refusal after too few votes. It is never `Held`, because the votes of others do
/// not prove that one of them has a majority.
fn too_few(answers: &Answers) -> Refusal {
    if answers.are_all_refused() { Refusal::Unreachable } else { Refusal::NoMajority }
}

impl<E: Env, P: KeyValue> Lock for NaiveLock<E, P> {
    type Proof = NaiveProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<NaiveProof> {
        let fresh = || Name { key: ask.name.clone(), value: StoreValue::Opaque(self.env.random()) };
        let mut name = fresh();
        loop {
            let votes = Votes::of(self, &name);
            let refusal = match self.vote(&name).await {
                Ok(()) => {
                    votes.settled();
                    let lease = Lease::until(None);
                    return Acquired::Granted(Grant {
                        proof: NaiveProof { name },
                        lease,
                        token: None,
                        slot: Slot(0),
                    });
                }
                Err(refusal) => refusal,
            };
            if self.settings.undo {
                self.remove(&name).await;
            }
            votes.settled();
            let next = self.env.mono() + self.pause();
            if next >= ask.wait_until {
                return Acquired::Refused(refusal);
            }
            self.env.sleep_until(next).await;
            if self.settings.fresh_name {
                name = fresh();
            }
        }
    }

    async fn extend(&self, _proof: &NaiveProof) -> Extended {
        Extended::Until(None)
    }

    async fn release(&self, proof: &NaiveProof) -> Released {
        let majority = self.settings.majority();
        let answers = self.remove(&proof.name).await;
        match (answers.count(Answer::Integer(1)), answers.count(Answer::Integer(0))) {
            (removed, _) if removed >= majority => Released::Released,
            (_, absent) if absent >= majority => Released::NotHeld,
            _ if answers.are_all_refused() => Released::Unreachable,
            _ => Released::Unknown,
        }
    }

    async fn status(&self, name: Arc<str>, proof: Option<&NaiveProof>) -> Status {
        let majority = self.settings.majority();
        let asked = Name { key: name, value: StoreValue::Opaque(0) };
        let answers = self.ask_all(Purpose::Status, asked.read()).await;
        match answers.elected(majority) {
            Some(elected) => Status::Held { by_me: proof.is_some_and(|proof| proof.name.value == elected) },
            None if answers.count(Answer::Nil) >= majority => Status::Free,
            None => Status::Unknown,
        }
    }
}
