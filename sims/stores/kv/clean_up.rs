//! Deletes, in the background, a lock key that an unanswered or abandoned acquire may have left on a server.

use super::{Command, KeyValue};
use crate::stores::Purpose;
use fencepost_lock::{Env, Reply};
use fencepost_model::{Mono, Span};

/// A guard that deletes a lock's key in the background when dropped, unless [settled](CleanUp::settled) was
/// called. It undoes an acquire that was cancelled or got no answer, and so may have set the key.
pub struct CleanUp<E: Env, P: KeyValue> {
    /// The background delete to start when this guard is dropped; `None` if the clean-up was cancelled.
    undo: Option<Undo<E, P>>,
}

struct Undo<E, P> {
    env: E,
    server: P,
    removal: Command,
    /// When the acquire to undo was last sent. `None` once it was answered, because it can then no longer
    /// arrive after the delete.
    sent_at: Option<Mono>,
    pace: Pace,
    /// The port's count of commands before the acquire; `None` if the clean-up does not depend on it.
    sent_before: Option<u64>,
    key_expires: bool,
    /// `None` if the delete is repeated until it is known to have worked.
    limit: Option<RetryLimit>,
}

/// The number of times that a library sends a release before it gives up, and the pause in between.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RetryLimit {
    tries: u64,
    pause: Span,
}

impl RetryLimit {
    /// `None` for 0 tries, which is the setting for no limit.
    pub fn of(tries: u64, pause: Span) -> Option<RetryLimit> {
        (tries > 0).then_some(RetryLimit { tries, pause })
    }
}

/// The time-outs and retry intervals for deleting a key that an abandoned acquire may have set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    /// The time-out of one attempt to delete the key. It is also the first retry interval.
    pub timeout: Span,
    /// The upper limit of the retry interval, which doubles after each attempt to delete the key.
    pub slowest: Span,
    /// The TTL that the unanswered command requested. The clean-up keeps retrying for this long, in case that
    /// command arrives late. Without an answer, it gives up after twice this time, when the key has expired.
    pub lease: Span,
}

impl<E: Env, P: KeyValue> CleanUp<E, P> {
    /// Creates the clean-up for a command sent to `server` at `sent_at`. `removal` undoes that command.
    pub fn of(env: &E, server: &P, removal: Command, sent_at: Mono, pace: Pace) -> Self {
        let (env, server) = (env.clone(), server.clone());
        let sent_at = Some(sent_at);
        CleanUp {
            undo: Some(Undo {
                env,
                server,
                removal,
                sent_at,
                pace,
                sent_before: None,
                key_expires: true,
                limit: None,
            }),
        }
    }

    /// Skips the clean-up if the acquire is never sent. `sent_before` is [`KeyValue::commands_sent`] from before
    /// the acquire.
    pub fn only_if_sent(mut self, sent_before: Option<u64>) -> Self {
        self.undo.iter_mut().for_each(|undo| undo.sent_before = sent_before);
        self
    }

    /// Says that the key has no expiry, so that the clean-up never gives up.
    pub fn without_expiry(mut self) -> Self {
        self.undo.iter_mut().for_each(|undo| undo.key_expires = false);
        self
    }

    /// Makes the clean-up give up as a library does. It then also ends at its first answer.
    pub(crate) fn within(mut self, limit: Option<RetryLimit>) -> Self {
        self.undo.iter_mut().for_each(|undo| undo.limit = limit);
        self
    }

    /// Records that the owner sends a release itself, which counts as the first try.
    pub(crate) fn count_own_release(&mut self) {
        let limits = self.undo.iter_mut().filter_map(|undo| undo.limit.as_mut());
        limits.for_each(|limit| limit.tries -= 1);
    }

    /// Records that the acquire was answered. It can no longer arrive late, so the clean-up may stop after
    /// the first delete that the server answers.
    pub fn answered(&mut self) {
        if let Some(undo) = &mut self.undo {
            undo.sent_at = None;
        }
    }

    /// Records that the acquire was sent again just now, so the clean-up has to outlast that attempt too.
    pub fn sent_again(&mut self) {
        if let Some(undo) = &mut self.undo {
            undo.sent_at = Some(undo.env.mono());
        }
    }

    /// Cancels the clean-up. Call this if the acquire has not set the key and never will.
    pub fn forget(&mut self) {
        self.undo = None;
    }

    /// Cancels the clean-up, because the outcome is known.
    pub fn settled(mut self) {
        self.forget();
    }
}

impl<E: Env, P: KeyValue> Drop for CleanUp<E, P> {
    fn drop(&mut self) {
        if let Some(undo) = self.undo.take()
            && (undo.sent_before.is_none() || undo.sent_before != undo.server.commands_sent())
        {
            let env = undo.env.clone();
            match undo.limit {
                None => env.spawn(undo.run()),
                Some(limit) => env.spawn(undo.run_within(limit)),
            };
        }
    }
}

impl<E: Env, P: KeyValue> Undo<E, P> {
    /// Deletes the key, and retries until the server answers or the key has expired. If the acquire was never
    /// answered, keeps deleting until one lease after it was sent, because a delayed acquire could still set the key.
    async fn run(self) {
        let mut gap = self.pace.timeout;
        let expired_at = self.env.mono() + self.pace.timeout + self.pace.lease.saturating_mul(2);
        loop {
            let began = self.env.mono();
            let until = self.env.mono() + self.pace.timeout;
            let reply = self.server.run(Purpose::Release, self.removal.clone(), until).await;
            if matches!(reply, Reply::Done(_)) && self.is_over(began)
                || self.key_expires && began >= expired_at
            {
                return;
            }
            self.env.sleep_until_retry(began + gap).await;
            gap = match reply {
                // The key is gone, so further attempts are only a precaution.
                Reply::Done(_) if self.env.skips_long_waits() => gap.saturating_mul(4).min(self.pace.lease),
                _ => gap.saturating_mul(2).min(self.pace.slowest),
            };
        }
    }

    async fn run_within(self, limit: RetryLimit) {
        for _ in 0..limit.tries {
            let until = self.env.mono() + self.pace.timeout;
            if let Reply::Done(_) = self.server.run(Purpose::Release, self.removal.clone(), until).await {
                return;
            }
            self.env.sleep(limit.pause).await;
        }
    }

    /// Whether a delete that began at this time comes after the acquire, which may have waited for its connection.
    fn is_over(&self, began: Mono) -> bool {
        self.sent_at.is_none_or(|sent_at| began >= sent_at + self.pace.timeout + self.pace.lease)
    }
}
