//! Acquire, extend, release and status of the lock on a coordinator.

use super::{CoordinatorDefect, CoordinatorSettings};
use crate::shared::polling::{UndoOnDrop, pause_before_retry};
use crate::stores::Purpose;
use crate::stores::items::{Expected, Items, Swap};
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lock, Released, Reply, Status};
use fencepost_model::{Refusal, Token};
use fencepost_sim::{ClientContext, SimEnv};
use std::sync::Arc;

/// A lock stored as one item on the coordinator, with a random value that identifies the owner. Every change
/// is a compare-and-swap.
pub(super) struct CoordinatorLock {
    env: SimEnv,
    items: Items,
    pub settings: CoordinatorSettings,
}

const fn deletion(value: u64) -> Swap {
    Swap { expected: Expected::Value(value), value: None, lives: None }
}

impl CoordinatorLock {
    pub fn new(client: &ClientContext) -> CoordinatorLock {
        let settings = CoordinatorSettings::of_plan(&client.plan);
        let items = Items::new(client, settings.command_timeout);
        CoordinatorLock { env: client.env.clone(), items, settings }
    }

    fn lease(&self, expected: Expected, value: u64) -> Swap {
        Swap { expected, value: Some(value), lives: Some(self.settings.ttl) }
    }

    /// Tries to take the lock by creating its item on the coordinator. Returns the item's revision, or `None`
    /// if the item already exists.
    async fn create(&self, key: &Arc<str>, value: u64) -> Reply<Option<u64>> {
        let mut expected = Expected::Absent;
        if self.settings.has(CoordinatorDefect::ReadThenWrite) {
            match self.items.read(Purpose::Acquire, key).await {
                Reply::Done(None) => expected = Expected::Anything,
                other => return other.map(|_| None),
            }
        }
        self.items.swap(Purpose::Acquire, key, self.lease(expected, value)).await
    }

    /// Returns a guard that, when dropped, tries once to delete the lock's item. If that fails, the item is
    /// left to expire.
    fn undo(&self, key: &Arc<str>, value: u64) -> UndoOnDrop {
        let (items, key) = (self.items.clone(), key.clone());
        let delete = async move {
            items.swap(Purpose::Release, &key, deletion(value)).await;
        };
        UndoOnDrop::spawning(&self.env, delete)
    }
}

impl Lock for CoordinatorLock {
    /// The lock's key, and the random value that identifies the owner.
    type Proof = (Arc<str>, u64);

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Self::Proof> {
        let value = self.env.holder_id();
        let undo = self.undo(&ask.name, value);
        let acquired = loop {
            let deadline = self.env.mono() + self.settings.validity();
            let refusal = match self.create(&ask.name, value).await {
                Reply::Done(Some(revision)) if self.env.mono() < deadline => {
                    let token =
                        if self.settings.has(CoordinatorDefect::FenceNotOrdered) { value } else { revision };
                    let grant = Grant::until(deadline, (ask.name, value));
                    break Acquired::Granted(Grant { token: Some(Token(token)), ..grant });
                }
                Reply::Done(Some(_)) | Reply::Unknown => return Acquired::Unknown,
                Reply::Done(None) => Refusal::Held,
                Reply::Refused => Refusal::Unreachable,
            };
            if !pause_before_retry(&self.env, self.settings.poll(), ask.wait_until).await {
                break Acquired::Refused(refusal);
            }
        };
        undo.settled();
        acquired
    }

    async fn extend(&self, (key, value): &Self::Proof) -> Extended {
        let deadline = self.env.mono() + self.settings.validity();
        match self.items.swap(Purpose::Extend, key, self.lease(Expected::Value(*value), *value)).await {
            Reply::Done(Some(_)) => Extended::Until(Some(deadline)),
            Reply::Done(None) => Extended::NotHeld,
            Reply::Refused => Extended::Unreachable,
            Reply::Unknown => Extended::Unknown,
        }
    }

    async fn release(&self, (key, value): &Self::Proof) -> Released {
        let reply = self.items.swap(Purpose::Release, key, deletion(*value)).await;
        reply.released_if(|revision| revision.is_some())
    }

    async fn status(&self, name: Arc<str>, proof: Option<&Self::Proof>) -> Status {
        match self.items.read(Purpose::Status, &name).await {
            Reply::Done(Some(found)) => Status::Held { by_me: proof.is_some_and(|(_, own)| *own == found) },
            Reply::Done(None) => Status::Free,
            Reply::Refused | Reply::Unknown => Status::Unknown,
        }
    }
}
