//! Helpers for locks that poll a single server.

use fencepost_lock::{Env, LocalBoxFuture};
use fencepost_model::{Mono, Span};
use fencepost_sim::SimEnv;

/// Sleeps for a random time before a retry. Returns `false` immediately if the retry would miss the deadline
/// `until`.
pub(crate) async fn pause_before_retry(env: &SimEnv, (least, most): (Span, Span), until: Mono) -> bool {
    let next = env.mono() + env.random_span(least, most);
    if next < until {
        env.sleep_until(next).await;
    }
    next < until
}

/// Spawns a clean-up task when dropped, unless [settled](UndoOnDrop::settled) was called. This covers unknown
/// outcomes and cancelled calls.
pub(crate) struct UndoOnDrop<'a>(&'a SimEnv, Option<LocalBoxFuture<()>>);

impl<'a> UndoOnDrop<'a> {
    pub fn new(env: &'a SimEnv, undo: LocalBoxFuture<()>) -> UndoOnDrop<'a> {
        UndoOnDrop(env, Some(undo))
    }

    pub fn settled(mut self) {
        self.1 = None;
    }
}

impl Drop for UndoOnDrop<'_> {
    fn drop(&mut self) {
        if let Some(undo) = self.1.take() {
            self.0.spawn(undo);
        }
    }
}
