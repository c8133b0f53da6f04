//! The holder's local view of the lock's DynamoDB item, and the heartbeats that update it.

use crate::stores::Purpose;
use crate::stores::items::{Expected, Items, Swap};
use fencepost_lock::{Env, Extended, Lease, Notify, Reply};
use fencepost_model::Span;
use fencepost_sim::SimEnv;
use std::cell::Cell;
use std::sync::Arc;

/// The holder's handle to the lock's DynamoDB item. Every write is conditional on the last known version.
pub(super) struct LockItem {
    pub env: SimEnv,
    pub items: Items,
    pub key: Arc<str>,
    pub validity: Span,
    pub version: Cell<u64>,
    /// Whether `version` may be out of date, because one of the holder's writes got no answer.
    pub is_in_doubt: Cell<bool>,
    pub is_busy: Cell<bool>,
    /// Whether a call waits for its turn.
    pub has_waiter: Cell<bool>,
    pub idle: Notify,
}

/// A guard that serialises requests for the lock's item. A concurrent request would carry a stale version.
pub(super) struct Permit<'a>(&'a LockItem);

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        self.0.is_busy.set(false);
        self.0.idle.notify_all();
    }
}

/// Draws a record version number. It is never 0, which stands for a row without a holder.
pub(super) fn new_version(env: &SimEnv) -> u64 {
    env.random() | 1
}

impl LockItem {
    pub async fn turn(&self) -> Permit<'_> {
        while self.is_busy.replace(true) {
            self.has_waiter.set(true);
            self.idle.notified().await;
        }
        self.has_waiter.set(false);
        Permit(self)
    }

    /// Writes `value` as the item's new version, or deletes the item if it is `None`. Returns whether the
    /// item still had the holder's version.
    pub async fn replace(&self, _turn: Permit<'_>, purpose: Purpose, value: Option<u64>) -> Reply<bool> {
        let swap = Swap { expected: Expected::Value(self.version.get()), value, lives: None };
        let was_in_doubt = self.is_in_doubt.replace(true);
        match self.items.swap(purpose, &self.key, swap).await {
            Reply::Done(Some(_)) => {
                self.version.set(value.unwrap_or_default());
                self.is_in_doubt.set(false);
                Reply::Done(true)
            }
            Reply::Done(None) if was_in_doubt => Reply::Unknown,
            reply => {
                self.is_in_doubt.set(was_in_doubt || reply == Reply::Unknown);
                reply.map(|_| false)
            }
        }
    }

    pub async fn heartbeat(&self) -> Extended {
        let turn = self.turn().await;
        let deadline = self.env.mono() + self.validity;
        match self.replace(turn, Purpose::Extend, Some(new_version(&self.env))).await {
            Reply::Done(true) => Extended::Until(Some(deadline)),
            Reply::Done(false) => Extended::NotHeld,
            Reply::Refused => Extended::Unreachable,
            Reply::Unknown => Extended::Unknown,
        }
    }

    /// Renews the lease every `period` until it expires or the lock is lost. Does not notify the owner of a
    /// loss.
    pub async fn send_heartbeats(&self, period: Span, lease: &Lease) {
        let mut last = self.env.mono();
        loop {
            self.env.sleep_until(last + period).await;
            // The library's thread yields between two heartbeats, even if the next one is overdue.
            if self.has_waiter.get() {
                self.env.sleep(Span::from_micros(1)).await;
            }
            last = self.env.mono();
            if Some(last) >= lease.deadline() {
                return;
            }
            match self.heartbeat().await {
                // Accept a renewal only before the deadline. After that, the owner already considers the lock
                // lost.
                Extended::Until(deadline) if Some(self.env.mono()) < lease.deadline() => {
                    lease.renew(deadline)
                }
                Extended::Until(_) | Extended::NotHeld => return,
                Extended::Unreachable | Extended::Unknown => {}
            }
        }
    }
}
