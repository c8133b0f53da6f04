//! The habits of client libraries, where they depart from the algorithm. Settings switch them on.
//!
//! Waiting for a release message is in `waiting.rs`, and background renewal in `watchdog.rs`.

use super::clean_up::Unsettled;
use super::defective::altered;
use super::{RedisDefect, RedisLock, RedisProof, RedisSettings, WaitBy};
use crate::stores::Purpose;
use crate::stores::kv::{Command, Entry, KeyValue, PubSub};
use fencepost_lock::{AcquireRequest, Acquired, Env, Reply};
use fencepost_model::{Mono, Refusal, StoreValue};
use std::cell::Cell;
use std::sync::Arc;

/// Each of these habits can also be planted as a bug.
impl RedisSettings {
    /// Whether an acquire does anything but poll with fresh values, in the caller's task.
    #[inline]
    pub(super) fn acquires_like_a_library(&self) -> bool {
        self.wait_by == WaitBy::Notice || self.reuse_value || self.has(RedisDefect::WatchdogOutlivesUnlock)
    }

    /// Whether a grant that arrives after its deadline counts as a time-out. Most libraries pass it on.
    #[inline]
    pub(super) fn refuses_late_grants(&self) -> bool {
        self.expiry && !self.late_grant && !self.has(RedisDefect::ExpiredOnArrival)
    }

    /// Whether an unanswered acquire gets a clean-up. Otherwise its key stays until it expires.
    pub(super) fn undoes_unanswered_acquires(&self) -> bool {
        self.clean_up && !self.has(RedisDefect::AmbiguousAcquireAbandoned)
    }
}

impl<E: Env, P: PubSub> RedisLock<E, P> {
    pub(super) async fn acquire_like_a_library(&self, ask: AcquireRequest) -> Acquired<RedisProof<E>> {
        #[cfg(feature = "simulator")]
        if self.settings.has(RedisDefect::WatchdogOutlivesUnlock) {
            return self.acquire_detached(ask).await;
        }
        self.wait_like_a_library(&ask).await
    }

    /// Makes attempts until the lock is granted or the caller's time is up.
    pub(super) async fn wait_like_a_library(&self, ask: &AcquireRequest) -> Acquired<RedisProof<E>> {
        if self.settings.wait_by == WaitBy::Notice {
            return self.await_notices(ask).await;
        }
        let mut refusal = Some(Refusal::Held);
        let reused = self.reused_value(&ask.name);
        loop {
            refusal = match self.try_acquire(&ask.name, reused.as_ref()).await {
                Ok(grant) => return Acquired::Granted(grant),
                Err(denied) => denied.after(refusal),
            };
            if let Some(reused) = &reused {
                reused.release(ask).await;
            }
            if self.env.mono() >= ask.wait_until {
                return refusal.map_or(Acquired::Unknown, Acquired::Refused);
            }
            self.pause(ask).await;
        }
    }
}

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// With `reuse-value`, draws the value for all attempts of an acquire; `None` if each has its own.
    pub(super) fn reused_value(&self, key: &Arc<str>) -> Option<ReusedValue<'_, E, P>> {
        self.settings.reuse_value.then(|| {
            let entry = Entry { key: key.clone(), value: self.fresh_value() };
            ReusedValue { lock: self, entry, unsettled: Cell::new(None) }
        })
    }

    /// With `loads-script`, whether the script for renewals has yet to be loaded.
    pub(super) fn lacks_script(&self) -> bool {
        self.settings.loads_script && self.settings.renew.is_some() && !self.has_script.get()
    }

    /// Sends the requests that load the script, and returns whether all were answered.
    pub(super) async fn load_script(&self, entry: &Entry) -> bool {
        let retries = self.settings.command_retries;
        for _ in 0..self.settings.script_requests() {
            // A read stands in for each of these requests, which change no key either.
            let load = |_| Command::Get { key: entry.key.clone() };
            let loaded = self.send_with_retry(Purpose::Extend, entry, retries, load, || ()).await;
            if !matches!(loaded.reply, Reply::Done(_)) {
                return false;
            }
        }
        self.has_script.set(true);
        true
    }

    /// Opens the `spare-connections`, once. Reads that are sent at the same time each need a connection.
    pub(super) fn open_spares(&self, entry: &Entry) {
        if self.settings.spare_connections == 0 || self.has_spares.replace(true) {
            return;
        }
        for _ in 0..=self.settings.spare_connections {
            let (reader, key) = (self.clone(), entry.key.clone());
            self.env.spawn(async move {
                reader.send(Purpose::Status, Command::Get { key }).await;
            });
        }
    }
}

impl Entry {
    /// The owner's release. Without `owner-check`, it is a plain `DEL`. A re-entrant lock gives back `holds`.
    pub(super) fn give_back(&self, holds: u32, settings: &RedisSettings) -> Command {
        if !settings.checks_owner() {
            Command::Delete { key: self.key.clone() }
        } else if settings.reentrant {
            self.leave(holds, settings)
        } else {
            self.release(settings)
        }
    }
}

/// The value that all attempts of an acquire share with `reuse-value`. Their background clean-up waits until this
/// is dropped.
pub(super) struct ReusedValue<'a, E: Env, P: KeyValue> {
    lock: &'a RedisLock<E, P>,
    entry: Entry,
    unsettled: Cell<Option<Mono>>,
}

impl<E: Env, P: KeyValue> ReusedValue<'_, E, P> {
    pub fn value(&self) -> StoreValue {
        self.entry.value
    }

    /// When the last failed attempt that may have set the key was sent.
    pub fn unsettled(&self) -> &Cell<Option<Mono>> {
        &self.unsettled
    }

    /// Releases a failed attempt once, unless the caller's time is up. After a time-out, the release may still arrive.
    pub async fn release(&self, ask: &AcquireRequest) {
        if self.lock.env.mono() < ask.wait_until {
            let release = altered(self.entry.release(&self.lock.settings), &self.lock.settings);
            self.lock.send(Purpose::Release, release).await;
        }
    }
}

impl<E: Env, P: KeyValue> Drop for ReusedValue<'_, E, P> {
    fn drop(&mut self) {
        if let Some(sent_at) = self.unsettled.get() {
            drop(Unsettled::of_key(self.lock, &self.entry, sent_at));
        }
    }
}
