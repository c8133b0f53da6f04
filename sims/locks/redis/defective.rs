//! The steps that planted bugs change. Without a bug, each step does what its comment says.
//!
//! Where a bug has code of its own, that is in `replacements.rs`.

use super::{RedisDefect, RedisLock, RedisSettings, WaitBy};
use crate::stores::Purpose;
use crate::stores::kv::{Command, Entry, KeyValue, Script};
use fencepost_lock::Env;
use fencepost_model::{Mono, Span, StoreValue};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Returns a unique value for the lock's key.
    #[inline(always)]
    pub(super) fn fresh_value(&self) -> StoreValue {
        if self.settings.has(RedisDefect::ConstantOwnerToken) {
            return StoreValue::Opaque(1);
        }
        #[cfg(feature = "simulator")]
        if self.settings.has(RedisDefect::WallClockExpiry) {
            return self.end_by_wall_clock();
        }
        StoreValue::Opaque(self.env.holder_id())
    }

    /// The time from which a lease counts: when its command was sent.
    #[inline(always)]
    pub(super) fn lease_start(&self, sent_at: Mono) -> Mono {
        if self.settings.has(RedisDefect::TtlFromResponse) { self.env.mono() } else { sent_at }
    }
}

impl RedisSettings {
    /// The lease that commands ask for: `ttl`.
    #[inline]
    pub(super) fn sent_ttl(&self) -> Span {
        match self.has(RedisDefect::TtlRoundedDown) {
            true => Span::from_secs((self.ttl.as_millis() / 1_000).max(1)),
            false => self.ttl,
        }
    }

    /// Whether the key has an expiry that can be extended.
    pub(super) fn expires_at_server(&self) -> bool {
        self.expiry && !self.has(RedisDefect::WallClockExpiry)
    }

    /// Whether the command that sets the key also gives it an expiry.
    #[inline]
    pub(super) fn sets_expiry(&self) -> bool {
        self.expiry && !self.splits_command(Purpose::Acquire)
    }

    /// Whether even the first try of an acquire uses the script for retries. Only that script tells a client that
    /// waits for release messages when the holder's key expires.
    #[inline]
    pub(super) fn asks_for_remaining_ttl(&self) -> bool {
        self.wait_by == WaitBy::Notice && !self.splits_command(Purpose::Acquire)
    }

    /// Whether a bug replaces the command for this purpose by several.
    #[inline]
    pub(super) fn splits_command(&self, purpose: Purpose) -> bool {
        match purpose {
            Purpose::Acquire => {
                self.has(RedisDefect::SetnxThenExpire) || self.has(RedisDefect::WallClockExpiry)
            }
            Purpose::Release => self.has(RedisDefect::GetThenDelRelease),
            _ => false,
        }
    }
}

/// Returns the command, unless a bug weakens its check of the owner.
pub(super) fn altered(command: Command, settings: &RedisSettings) -> Command {
    let Command::Eval(script) = command else { return command };
    match script {
        Script::ExpireIfEqual { key, value, lives } if settings.has(RedisDefect::RenewAsUpsert) => {
            Command::Set { key, value, lives: Some(lives) }
        }
        Script::ExpireIfEqual { key, value, lives } if settings.has(RedisDefect::ExtendRecreatesExpired) => {
            Command::Eval(Script::ExpireIfEqualOrSet { key, value, lives })
        }
        Script::DeleteIfEqual { key, .. } | Script::DeleteIfEqualAndPublish { key, .. }
            if settings.has(RedisDefect::ReleaseNoOwnerCheck) =>
        {
            Command::Delete { key }
        }
        script => Command::Eval(script),
    }
}

/// The hook that rewrites each command; `None` unless a bug needs one.
#[cfg_attr(not(feature = "simulator"), expect(unused_variables, reason = "no bug can be planted"))]
pub(super) fn rewrite(env: &impl Env, settings: &RedisSettings) -> Option<Rc<dyn Fn(Command) -> Command>> {
    #[cfg(feature = "simulator")]
    if settings.has(RedisDefect::IdentityByThreadId) {
        return Some(super::replacements::as_current_thread(env.clone()));
    }
    None
}

/// State that a defective client wrongly keeps after a failure.
#[derive(Default)]
pub(super) struct Leftovers {
    /// Replies that have arrived on the connection and were not read.
    #[cfg(feature = "simulator")]
    pub replies: RefCell<std::collections::VecDeque<crate::stores::kv::Answer>>,
    /// The locks for which a renewal has failed.
    watchdogs: RefCell<BTreeSet<Arc<str>>>,
}

impl Leftovers {
    /// `None` unless a bug needs this state.
    pub fn of(settings: &RedisSettings) -> Option<Rc<Leftovers>> {
        let is_needed =
            settings.has(RedisDefect::LateReplyMisread) || settings.has(RedisDefect::StaleWatchdogEntry);
        is_needed.then(Rc::default)
    }
}

/// Implements the defect `stale-watchdog-entry`.
impl<E: Env, P: KeyValue> RedisLock<E, P> {
    pub(super) fn note_failed_renewal(&self, entry: &Entry) {
        if let Some(leftovers) = &self.leftovers
            && self.settings.has(RedisDefect::StaleWatchdogEntry)
        {
            leftovers.watchdogs.borrow_mut().insert(entry.key.clone());
        }
    }

    /// Whether this process wrongly assumes that it already renews the lock.
    pub(super) fn has_stale_watchdog(&self, entry: &Entry) -> bool {
        self.leftovers.as_ref().is_some_and(|it| it.watchdogs.borrow().contains(&entry.key))
    }
}
