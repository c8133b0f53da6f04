//! Parts of locks that ask one server again and again.

use fencepost_lock::{Env, LocalBoxFuture};
use fencepost_model::{Mono, Span};
use fencepost_sim::SimEnv;

/// Sleeps for a random time before the next attempt. Returns `false` at once if that would begin too late.
pub(crate) async fn pause_before_retry(env: &SimEnv, (least, most): (Span, Span), until: Mono) -> bool {
    let next = env.mono() + env.random_span(least, most);
    if next < until {
        env.sleep_until(next).await;
    }
    next < until
}

/// Starts a task when it is dropped, unless it is [settled](UndoOnDrop::settled). That covers unknown
/// outcomes, and callers that drop a call at any await.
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
