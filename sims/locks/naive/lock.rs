//! Acquire, release and status of the naive majority lock.

use super::vote::Answers;
use super::{NaiveSettings, VoteMethod};
use crate::shared::polling::{UndoOnDrop, pause_before_retry};
use crate::stores::Purpose;
use crate::stores::kv::{Answer, Command, Entry, KeyValue, Script};
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Status};
use fencepost_model::{Refusal, StoreValue};
use std::rc::Rc;
use std::sync::Arc;

/// A lock that a client holds while a majority of the nodes store its name.
///
/// This is the lock that follows from one rule alone: two majorities have a node in common. A
/// client puts its name on the nodes. If more than half of them have it, the client has the
/// lock. A release removes the name.
#[derive(Clone)]
pub struct NaiveLock<E, P> {
    pub(super) env: E,
    pub(super) nodes: Rc<[P]>,
    pub(super) settings: Rc<NaiveSettings>,
}

impl<E: Env, P: KeyValue> NaiveLock<E, P> {
    pub fn new(env: E, nodes: Vec<P>, settings: NaiveSettings) -> NaiveLock<E, P> {
        NaiveLock { env, nodes: nodes.into(), settings: Rc::new(settings) }
    }

    /// Writes the client's name to every node that stores none. Fails unless a majority then stores it.
    async fn set_where_absent(&self, name: &Entry) -> Result<(), Refusal> {
        let Entry { key, value } = name.clone();
        let set = Script::SetIfAbsentOrEqual { key, value, lives: None, counter: None };
        let answers = self.ask_all(Purpose::Acquire, Command::Eval(set)).await;
        if answers.count(Answer::Ok) >= self.settings.majority() { Ok(()) } else { Err(refusal_of(&answers)) }
    }

    /// Checks whether any client has a majority. If not, writes this client's name to all nodes and reads it
    /// back. The flaw is that other clients can act between these steps.
    async fn write_and_read_back(&self, name: &Entry) -> Result<(), Refusal> {
        let majority = self.settings.majority();
        let before = self.ask_all(Purpose::Acquire, Command::Get { key: name.key.clone() }).await;
        if before.answer_count() < majority {
            return Err(Refusal::NoMajority);
        }
        if before.majority_value(majority).is_some_and(|majority_value| majority_value != name.value) {
            return Err(Refusal::Held);
        }
        let overwrite = Command::Set { key: name.key.clone(), value: name.value, lives: None };
        self.ask_all(Purpose::Acquire, overwrite).await;
        let after = self.ask_all(Purpose::Acquire, Command::Get { key: name.key.clone() }).await;
        if after.majority_value(majority) == Some(name.value) { Ok(()) } else { Err(refusal_of(&after)) }
    }

    async fn vote(&self, name: &Entry) -> Result<(), Refusal> {
        match self.settings.write {
            VoteMethod::IfAbsent => self.set_where_absent(name).await,
            VoteMethod::ReadBack => self.write_and_read_back(name).await,
        }
    }
}

/// The refusal to report when an acquire got too few votes. It is never `Held`: nodes that voted for other
/// clients do not prove that any one client has a majority.
fn refusal_of(answers: &Answers) -> Refusal {
    if answers.are_all_refused() { Refusal::Unreachable } else { Refusal::NoMajority }
}

impl<E: Env, P: KeyValue> Lock for NaiveLock<E, P> {
    type Proof = Entry;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Entry> {
        let fresh = || Entry { key: ask.name.clone(), value: StoreValue::Opaque(self.env.random()) };
        let mut name = fresh();
        loop {
            let votes = self.remove_on_drop(&name);
            let refusal = match self.vote(&name).await {
                Ok(()) => {
                    votes.into_iter().for_each(UndoOnDrop::settled);
                    let lease = Lease::until(None);
                    return Acquired::Granted(Grant::new(name, lease, None));
                }
                Err(refusal) => refusal,
            };
            if self.settings.undo {
                self.remove(&name).await;
            }
            votes.into_iter().for_each(UndoOnDrop::settled);
            let pause = (self.settings.retry_min, self.settings.retry_max);
            if !pause_before_retry(&self.env, pause, ask.wait_until).await {
                return Acquired::Refused(refusal);
            }
            if self.settings.fresh_name {
                name = fresh();
            }
        }
    }

    async fn extend(&self, _proof: &Entry) -> Extended {
        Extended::Until(None)
    }

    async fn release(&self, proof: &Entry) -> Released {
        let majority = self.settings.majority();
        let answers = self.remove(proof).await;
        match (answers.count(Answer::Integer(1)), answers.count(Answer::Integer(0))) {
            (removed, _) if removed >= majority => Released::Released,
            (_, absent) if absent >= majority => Released::NotHeld,
            _ if answers.are_all_refused() => Released::Unreachable,
            _ => Released::Unknown,
        }
    }

    async fn status(&self, name: Arc<str>, proof: Option<&Entry>) -> Status {
        let majority = self.settings.majority();
        let answers = self.ask_all(Purpose::Status, Command::Get { key: name }).await;
        match answers.majority_value(majority) {
            Some(value) => Status::Held { by_me: proof.is_some_and(|proof| proof.value == value) },
            None if answers.count(Answer::Nil) >= majority => Status::Free,
            None => Status::Unknown,
        }
    }
}
