//! Closes a session in the background after the call that used it has ended.

use super::{Session, SessionStore};
use crate::stores::log::Members;
use fencepost_lock::Env;
use std::rc::Rc;

/// Closes a session in the background when dropped, unless [settled](CleanUp::settled) was called. This
/// removes keys left by unknown outcomes and cancelled calls.
pub(crate) struct CleanUp<E: Env, P: Members<M>, M: SessionStore> {
    env: E,
    session: Option<Rc<Session<E, P, M>>>,
}

impl<E: Env, P: Members<M>, M: SessionStore> CleanUp<E, P, M> {
    pub fn of(env: &E, session: &Rc<Session<E, P, M>>) -> Self {
        CleanUp { env: env.clone(), session: Some(session.clone()) }
    }

    /// Cancels the clean-up and leaves the session open, because the call's outcome is known.
    pub fn settled(mut self) {
        self.session = None;
    }
}

impl<E: Env, P: Members<M>, M: SessionStore> Drop for CleanUp<E, P, M> {
    fn drop(&mut self) {
        if let Some(session) = self.session.take() {
            session.rest();
            self.env.spawn(async move { session.close().await });
        }
    }
}
