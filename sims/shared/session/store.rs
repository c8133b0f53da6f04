//! What a store has to offer so that its clients can have sessions.

use crate::stores::log::StateMachine;

pub(crate) type SessionId = u64;

/// A state machine that supports sessions or their equivalent, such as etcd's leases.
pub(crate) trait SessionStore: StateMachine {
    /// The id of the newly opened session; `None` for any other kind of answer.
    fn opened(answer: &Self::Answer) -> Option<SessionId>;

    fn keep_alive(session: SessionId) -> Self::Query;

    /// Whether the answer to [`keep_alive`](SessionStore::keep_alive) says that the session lives.
    fn is_alive(view: &Self::View) -> bool;

    /// Ends a session, and deletes what belongs to it.
    fn close(session: SessionId) -> Self::Command;
}
