//! Tells which call of a client a command belongs to. Libraries write from tasks of their own, so the command's key decides:
//! it belongs to the latest call for that lock in its process.

use super::super::client::{Remote, Ticket};
use fencepost_lock::{AcquireRequest, Acquired, Extended, Grant, Lock, Released};
use fencepost_model::{OpTag, ProcessId, UnclearReason};
use fencepost_sim::SimEnv;
use std::cell::{Cell, RefCell};
use std::rc::Rc;

const SEVERAL_OWNERS: &str = "the Redis commands of several owners in one process cannot be told apart; use more clients \
                              in place of `owners-per-client`";

/// The calls of all clients in one run, in order.
pub(super) struct CallLog {
    key_of_lock: fn(&str) -> String,
    calls: RefCell<Vec<LoggedCall>>,
    has_shared_process: Cell<bool>,
}

struct LoggedCall {
    process: ProcessId,
    key: Rc<str>,
    tag: OpTag,
}

impl CallLog {
    pub fn new(key_of_lock: fn(&str) -> String) -> CallLog {
        CallLog { key_of_lock, calls: RefCell::default(), has_shared_process: Cell::new(false) }
    }

    pub fn count(&self) -> usize {
        self.calls.borrow().len()
    }

    /// The call of a command that a process has sent after this many calls. `None` if it names no lock.
    pub fn call_of(&self, process: ProcessId, calls_before: usize, words: &[Vec<u8>]) -> Option<OpTag> {
        let is_named = |call: &LoggedCall| words.iter().any(|word| word == call.key.as_bytes());
        let calls = self.calls.borrow();
        calls[..calls_before]
            .iter()
            .rfind(|call| call.process == process && is_named(call))
            .map(|call| call.tag)
    }

    pub fn doubt(&self) -> Option<UnclearReason> {
        self.has_shared_process.get().then(|| UnclearReason::NotSimulated(SEVERAL_OWNERS.to_owned()))
    }

    fn add(&self, env: &SimEnv, key: &Rc<str>) {
        let (Some(tag), process) = (env.running_call(), env.process()) else { return };
        let mut calls = self.calls.borrow_mut();
        let earlier = calls.iter().rfind(|call| call.process == process && call.key == *key);
        if earlier.is_some_and(|call| call.tag.owner != tag.owner) {
            self.has_shared_process.set(true);
        }
        calls.push(LoggedCall { process, key: key.clone(), tag });
    }
}

/// A lock whose calls are added to the log.
pub(super) struct LoggedLock {
    pub lock: Remote,
    pub env: SimEnv,
    pub calls: Rc<CallLog>,
}

pub(super) struct Holding {
    ticket: Ticket,
    key: Rc<str>,
}

impl Lock for LoggedLock {
    type Proof = Holding;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Holding> {
        let key = Rc::from((self.calls.key_of_lock)(&ask.name));
        self.calls.add(&self.env, &key);
        match self.lock.acquire(ask).await {
            Acquired::Granted(Grant { proof, lease, token, slot }) => {
                Acquired::Granted(Grant { proof: Holding { ticket: proof, key }, lease, token, slot })
            }
            Acquired::Refused(reason) => Acquired::Refused(reason),
            Acquired::Unknown => Acquired::Unknown,
        }
    }

    async fn extend(&self, holding: &Holding) -> Extended {
        self.calls.add(&self.env, &holding.key);
        self.lock.extend(&holding.ticket).await
    }

    async fn release(&self, holding: &Holding) -> Released {
        self.calls.add(&self.env, &holding.key);
        self.lock.release(&holding.ticket).await
    }
}
