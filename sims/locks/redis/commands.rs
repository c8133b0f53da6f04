//! The commands that the lock sends to the store, and the meaning of their answers.

use super::{Keys, RedisDefect, RedisSettings, WaitBy};
use crate::stores::kv::{Answer, Command, Entry, Script};
use fencepost_model::{Span, Token};
use std::sync::Arc;

impl Entry {
    /// Sets the key if it does not exist.
    #[inline(always)]
    pub(super) fn acquire(&self, settings: &RedisSettings) -> Command {
        let lives = sets_expiry(settings).then(|| sent_ttl(settings));
        if settings.wait_by == WaitBy::Notice && !omits_expiry(settings) {
            // A client that waits for release messages needs to know when the holder's key expires. Only the
            // script for retries returns that TTL, so use it for the first try too; it then acts like
            // `SET NX`.
            return self.acquire_retry(settings);
        }
        match self.counter(settings) {
            Some(counter) => Command::Eval(Script::SetIfAbsentAndCount {
                key: self.key.clone(),
                value: self.value,
                lives,
                counter,
            }),
            None => self.set(lives),
        }
    }

    /// Sets the key if it does not exist. Also succeeds if an earlier try of this command set it.
    pub(super) fn acquire_retry(&self, settings: &RedisSettings) -> Command {
        let (key, value, lives) = (self.key.clone(), self.value, settings.expiry.then(|| sent_ttl(settings)));
        let counter = self.counter(settings);
        Command::Eval(match settings.wait_by {
            WaitBy::Polling => Script::SetIfAbsentOrEqual { key, value, lives, counter },
            WaitBy::Notice => Script::SetOrReturnTtl { key, value, lives, counter },
        })
    }

    /// The key of the counter for fencing tokens; `None` if there are no tokens.
    #[inline]
    pub(super) fn counter(&self, settings: &RedisSettings) -> Option<Arc<str>> {
        settings.fencing.then(|| Keys::SHIPPED.counter_of(&self.key))
    }

    /// Extends the key by a full lease if it still has our value.
    pub(super) fn extend(&self, settings: &RedisSettings) -> Command {
        let (key, value, lives) = (self.key.clone(), self.value, sent_ttl(settings));
        if settings.has(RedisDefect::RenewAsUpsert) {
            return Command::Set { key, value, lives: Some(lives) };
        }
        if settings.has(RedisDefect::ExtendRecreatesExpired) {
            return Command::Eval(Script::ExpireIfEqualOrSet { key, value, lives });
        }
        self.keep(lives)
    }

    /// Deletes the key if it still has our value.
    pub(super) fn release(&self, settings: &RedisSettings) -> Command {
        if settings.has(RedisDefect::ReleaseNoOwnerCheck) {
            return Command::Delete { key: self.key.clone() };
        }
        match settings.wait_by {
            WaitBy::Polling => self.remove(),
            WaitBy::Notice => self.remove_and_publish(channel_of(&self.key)),
        }
    }
}

/// Commands of a reentrant lock.
impl Entry {
    /// Increments the hold count and renews the lease, if the key still has our value.
    pub(super) fn enter(&self, settings: &RedisSettings) -> Command {
        let (key, value, lives) = (self.key.clone(), self.value, settings.expiry.then(|| sent_ttl(settings)));
        Command::Eval(Script::IncrementHolds { key, value, lives })
    }

    /// The owner's release. It decreases the hold count by `holds`, if the key still has our value. Without
    /// `owner-check`, it deletes the key whatever its value is.
    pub(super) fn give_back(&self, holds: u32, settings: &RedisSettings) -> Command {
        if !settings.checks_owner() {
            return Command::Delete { key: self.key.clone() };
        }
        if !settings.reentrant {
            return self.release(settings);
        }
        let (key, value, lives) = (self.key.clone(), self.value, settings.expiry.then(|| sent_ttl(settings)));
        let channel = (settings.wait_by == WaitBy::Notice).then(|| channel_of(&self.key));
        Command::Eval(Script::DecrementHolds { key, value, holds, lives, channel })
    }
}

/// Whether an acquire gives its key an expiry.
pub(super) fn sets_expiry(settings: &RedisSettings) -> bool {
    settings.expiry && !omits_expiry(settings)
}

fn omits_expiry(settings: &RedisSettings) -> bool {
    settings.has(RedisDefect::SetnxThenExpire) || settings.has(RedisDefect::WallClockExpiry)
}

/// The lease that commands ask for. It differs from `ttl` only with the defect `ttl-rounded-down`.
#[inline]
fn sent_ttl(settings: &RedisSettings) -> Span {
    match settings.has(RedisDefect::TtlRoundedDown) {
        true => Span::from_secs((settings.ttl.as_millis() / 1_000).max(1)),
        false => settings.ttl,
    }
}

pub(super) fn was_released(answer: &Answer, settings: &RedisSettings) -> bool {
    match answer {
        Answer::Integer(count) => *count == 1 || settings.reentrant,
        _ => false,
    }
}

/// The channel on which the lock's releases are published.
pub(super) fn channel_of(lock: &str) -> Arc<str> {
    format!("released:{lock}").into()
}

pub(super) fn was_extended(answer: &Answer, settings: &RedisSettings) -> bool {
    if settings.has(RedisDefect::ExtendFalseSuccess) {
        return true;
    }
    matches!(answer, Answer::Integer(1) | Answer::Ok)
}

pub(super) fn token(answer: &Answer, settings: &RedisSettings) -> Option<Token> {
    match answer {
        Answer::Integer(count) if settings.fencing => Some(Token(*count as u64)),
        _ => None,
    }
}
