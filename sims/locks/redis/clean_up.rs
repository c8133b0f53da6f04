//! Deletes the key of an acquire or a release that was cancelled or got no answer.

use super::defective::altered;
use super::{RedisLock, RedisProof};
use crate::stores::kv::{CleanUp, Entry, KeyValue, Pace, RetryLimit};
use fencepost_lock::Env;
use fencepost_model::{Mono, Span};
use std::cell::Cell;

/// A guard for a command in flight. If dropped before the outcome is known, it deletes the lock's key in the
/// background. It is cheaper than a [`CleanUp`], which it creates only in that rare case.
pub(super) struct Unsettled<'a, E: Env, P: KeyValue> {
    lock: &'a RedisLock<E, P>,
    entry: &'a Entry,
    /// When the acquire command was last sent. Until it is answered, it may still set the lock's key.
    sent_at: Mono,
    /// The port's count of commands before the acquire; `None` if the key is known to be set.
    sent_before: Option<u64>,
    /// Receives `sent_at` in place of a clean-up, if further attempts will write the same value.
    deferred: Option<&'a Cell<Option<Mono>>>,
    /// Whether the command is the owner's release.
    is_release: bool,
}

impl<'a, E: Env, P: KeyValue> Unsettled<'a, E, P> {
    pub fn of_acquire(
        lock: &'a RedisLock<E, P>,
        entry: &'a Entry,
        sent_at: Mono,
        deferred: Option<&'a Cell<Option<Mono>>>,
    ) -> Self {
        Unsettled {
            lock,
            entry,
            sent_at,
            sent_before: lock.store.commands_sent(),
            deferred,
            is_release: false,
        }
    }

    pub fn of_release(lock: &'a RedisLock<E, P>, proof: &'a RedisProof<E>) -> Self {
        let sent_at = proof.last_unanswered.unwrap_or(lock.env.mono());
        Unsettled {
            lock,
            entry: &proof.held.entry,
            sent_at,
            sent_before: None,
            deferred: None,
            is_release: true,
        }
    }

    /// The guard of a key whose acquire has certainly been sent.
    pub fn of_key(lock: &'a RedisLock<E, P>, entry: &'a Entry, sent_at: Mono) -> Self {
        Unsettled { lock, entry, sent_at, sent_before: None, deferred: None, is_release: false }
    }

    pub fn sent_again(&mut self) {
        self.sent_at = self.lock.env.mono();
    }

    /// Cancels the clean-up, because the outcome is known.
    pub fn settled(self) {
        std::mem::forget(self);
    }

    /// Cancels the clean-up and any deferred one. Returns the `sent_at` of the latter, which the release takes over.
    pub fn granted(self) -> Option<Mono> {
        let deferred = self.deferred.and_then(Cell::take);
        self.settled();
        deferred
    }
}

impl<E: Env, P: KeyValue> Drop for Unsettled<'_, E, P> {
    #[cold]
    fn drop(&mut self) {
        if let Some(deferred) = self.deferred {
            return deferred.set(Some(self.sent_at));
        }
        let RedisLock { env, store, settings, .. } = self.lock;
        let timeout = settings.command_timeout;
        // Scale the retry interval with the lease, so that a day-long lease is not retried twice a second.
        let slowest = timeout.max(Span(settings.ttl.0 / 1_000));
        let pace = Pace { timeout, slowest, lease: settings.ttl };
        let release = altered(self.entry.release(settings), settings);
        let limit = RetryLimit::of(settings.release_tries, settings.retry_min);
        let mut clean_up =
            CleanUp::of(env, store, release, self.sent_at, pace).only_if_sent(self.sent_before).within(limit);
        if self.is_release {
            clean_up.count_own_release();
        }
        drop(if settings.sets_expiry() { clean_up } else { clean_up.without_expiry() });
    }
}
