//! Helpers for acquiring a lock: retrying after a pause, and cleaning up after an abandoned attempt.

use fencepost_lock::{AcquireRequest, Acquired, AnyProof, Env};
use fencepost_model::{Mode, Mono, Refusal, Span};
use std::sync::Arc;

/// An acquire whose requests end with the caller's patience. Those of a try-lock get a time-out of their own.
pub(crate) struct TimedAcquire {
    pub name: Arc<str>,
    pub mode: Mode,
    pub held: Option<AnyProof>,
    /// The end of waiting for a holder.
    pub wait_until: Mono,
    /// The end of waiting for the servers.
    pub answer_by: Mono,
    /// Whether the caller waits for a holder at all.
    pub waits: bool,
}

impl TimedAcquire {
    pub fn begin(env: &impl Env, ask: AcquireRequest, call_timeout: Span) -> TimedAcquire {
        let AcquireRequest { name, mode, wait_until, held } = ask;
        let now = env.mono();
        let waits = now < wait_until;
        let answer_by = if waits { wait_until } else { now + call_timeout };
        TimedAcquire { name, mode, held, wait_until, answer_by, waits }
    }
}

/// Sleeps for a random time before a retry. Returns `false` immediately if the retry would miss the deadline
/// `until`.
pub(crate) async fn pause_before_retry(env: &impl Env, (least, most): (Span, Span), until: Mono) -> bool {
    let next = env.mono() + env.random_span(least, most);
    if next < until {
        env.sleep_until_retry(next).await;
    }
    next < until
}

/// Sleeps between two attempts of a background task. Under a long lease, an idle period can lengthen this pause.
#[cfg(feature = "simulator")]
pub(crate) async fn pause_in_background(env: &impl Env, pause: Span) {
    if env.skips_long_waits() {
        env.sleep_until_retry(env.mono() + pause).await;
    } else {
        env.sleep(pause).await;
    }
}

/// Repeats an attempt to acquire a lock until it returns `Ok`, or until the next one would begin after `until`.
pub(crate) async fn repeat_attempts<T>(
    env: &impl Env,
    pause: impl Fn() -> Span,
    until: Mono,
    attempt: impl AsyncFn() -> Result<Acquired<T>, Refusal>,
) -> Acquired<T> {
    loop {
        let refusal = match attempt().await {
            Ok(acquired) => return acquired,
            Err(refusal) => refusal,
        };
        let next = env.mono() + pause();
        if next >= until {
            return Acquired::Refused(refusal);
        }
        env.sleep_until_retry(next).await;
    }
}

/// A guard that starts a clean-up when dropped, unless [settled](UndoOnDrop::settled) was called. It undoes
/// an acquire that was cancelled or got no answer, and so may have taken the lock.
pub(crate) struct UndoOnDrop(Option<Box<dyn FnOnce()>>);

impl UndoOnDrop {
    pub fn new(undo: impl FnOnce() + 'static) -> UndoOnDrop {
        UndoOnDrop(Some(Box::new(undo)))
    }

    /// A guard that runs `undo` as a background task.
    pub fn spawning(env: &impl Env, undo: impl Future<Output = ()> + 'static) -> UndoOnDrop {
        let env = env.clone();
        UndoOnDrop::new(move || drop(env.spawn(undo)))
    }

    /// Cancels the clean-up, because the outcome is known.
    pub fn settled(mut self) {
        self.0 = None;
    }
}

impl Drop for UndoOnDrop {
    fn drop(&mut self) {
        if let Some(undo) = self.0.take() {
            undo();
        }
    }
}
