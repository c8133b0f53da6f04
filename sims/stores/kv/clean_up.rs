//! Removes what an unanswered command may have set, even after the call that sent it has ended.

use super::{Command, KeyValue};
use crate::stores::Purpose;
use fencepost_lock::{Env, Reply};
use fencepost_model::{Mono, Span};

/// Removes a possibly orphaned value from a server in the background when dropped, unless
/// [settled](CleanUp::settled) was called. This covers unknown outcomes and cancelled calls.
pub struct CleanUp<E: Env, P: KeyValue> {
    /// The removal that is still to be done; `None` if there is nothing to remove.
    undo: Option<Undo<E, P>>,
}

struct Undo<E, P> {
    env: E,
    server: P,
    removal: Command,
    /// When the command that may set the value was last sent; `None` if it has been answered.
    sent_at: Option<Mono>,
    pace: Pace,
}

/// The timing of a clean-up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    /// Longest wait for the answer to a removal, and the time between the first two removals.
    pub timeout: Span,
    /// Longest time between two removals. The time doubles after each removal until it reaches
    /// this.
    pub slowest: Span,
    /// The TTL that the unanswered command requested. The clean-up keeps retrying for this long, in case that
    /// command arrives late.
    pub lease: Span,
}

impl<E: Env, P: KeyValue> CleanUp<E, P> {
    /// Creates the clean-up for a command sent to `server` at `sent_at`. `removal` undoes that command.
    pub fn of(env: &E, server: &P, removal: Command, sent_at: Mono, pace: Pace) -> Self {
        let (env, server) = (env.clone(), server.clone());
        CleanUp { undo: Some(Undo { env, server, removal, sent_at: Some(sent_at), pace }) }
    }

    /// Records that the command was answered. It has taken effect, so one answered removal is
    /// enough.
    pub fn answered(&mut self) {
        if let Some(undo) = &mut self.undo {
            undo.sent_at = None;
        }
    }

    /// Cancels the clean-up, because the command had no effect and never will.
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
        if let Some(undo) = self.undo.take() {
            let env = undo.env.clone();
            env.spawn(undo.run());
        }
    }
}

impl<E: Env, P: KeyValue> Undo<E, P> {
    /// Repeats the removal until the server has answered one and a whole lease has passed since the
    /// command was sent. Until then, the command may still arrive after its own removal.
    async fn run(self) {
        let mut gap = self.pace.timeout;
        loop {
            let began = self.env.mono();
            let until = self.env.mono() + self.pace.timeout;
            let reply = self.server.run(Purpose::Release, self.removal.clone(), until).await;
            if matches!(reply, Reply::Done(_)) && self.is_over() {
                return;
            }
            self.env.sleep_until(began + gap).await;
            gap = gap.saturating_mul(2).min(self.pace.slowest);
        }
    }

    fn is_over(&self) -> bool {
        self.sent_at.is_none_or(|sent_at| self.env.mono() >= sent_at + self.pace.lease)
    }
}
