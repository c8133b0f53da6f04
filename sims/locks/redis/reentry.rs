//! Re-entrancy: nested acquires and releases of a lock that the owner already holds.

use super::lock::TenureState;
use super::waiting::channel_of;
use super::{RedisDefect, RedisLock, RedisSettings, WaitBy};
use crate::stores::Purpose;
use crate::stores::kv::{Answer, Command, Entry, KeyValue, Script};
use fencepost_lock::{Env, ReentryResult, Reply};

/// Placeholder for an unknown hold count. It is mid-range, so that it can still be incremented and
/// decremented.
const IN_DOUBT: u32 = u32::MAX / 2;

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Changes the hold count by `by`, which is 1 or -1. The command is not retried, because it is not
    /// idempotent.
    pub(super) async fn count(&self, held: &TenureState, by: i32) -> ReentryResult {
        if !self.settings.reentrant {
            return ReentryResult::Unreachable;
        }
        let retries = match self.settings.has(RedisDefect::ReentryDoubleCount) {
            true => self.settings.command_retries.max(1),
            false => 0,
        };
        let command = |_| match by {
            1 => held.entry.enter(&self.settings),
            _ => held.entry.leave(1, &self.settings),
        };
        match self.send_with_retry(Purpose::Extend, &held.entry, retries, command, || ()).await.reply {
            Reply::Done(Answer::Integer(holds)) => {
                held.holds.set(held.holds.get().saturating_add_signed(by));
                ReentryResult::Holds(holds as u32)
            }
            // The hold count may have changed, or a failover may undo the change.
            Reply::Done(Answer::TooFewCopies) | Reply::Unknown => {
                held.holds.set(IN_DOUBT);
                ReentryResult::Unknown
            }
            Reply::Done(_) => ReentryResult::NotHeld,
            Reply::Refused => ReentryResult::Unreachable,
        }
    }
}

impl Entry {
    /// Increments the hold count and renews the lease, if the key still has our value.
    fn enter(&self, settings: &RedisSettings) -> Command {
        let lives = settings.expiry.then(|| settings.sent_ttl());
        Command::Eval(Script::IncrementHolds { key: self.key.clone(), value: self.value, lives })
    }

    /// Decreases the hold count by `holds`, if the key still has our value. The last hold deletes the key.
    pub(super) fn leave(&self, holds: u32, settings: &RedisSettings) -> Command {
        let lives = settings.expiry.then(|| settings.sent_ttl());
        let channel = (settings.wait_by == WaitBy::Notice).then(|| channel_of(&self.key));
        Command::Eval(Script::DecrementHolds {
            key: self.key.clone(),
            value: self.value,
            holds,
            lives,
            channel,
        })
    }
}
