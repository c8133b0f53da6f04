//! The outcome of a request that crosses a network.

use crate::Released;

/// The outcome of an operation that crosses a network. After a time-out or a broken connection it
/// is *unknown*: the operation may have happened, may still happen, or may never happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reply<T> {
    Done(T),
    /// The operation did not happen and never will, because nothing was sent.
    Refused,
    Unknown,
}

impl<T> Reply<T> {
    pub fn map<U>(self, change: impl FnOnce(T) -> U) -> Reply<U> {
        match self {
            Reply::Done(answer) => Reply::Done(change(answer)),
            Reply::Refused => Reply::Refused,
            Reply::Unknown => Reply::Unknown,
        }
    }

    /// Converts the store's reply to a release request into a `Released`. `was_held` inspects the reply, and
    /// returns whether the caller still held the lock.
    pub fn released_if(self, was_held: impl FnOnce(T) -> bool) -> Released {
        match self.map(was_held) {
            Reply::Done(true) => Released::Released,
            Reply::Done(false) => Released::NotHeld,
            Reply::Refused => Released::Unreachable,
            Reply::Unknown => Released::Unknown,
        }
    }

    /// The answer; `None` if there was none.
    pub fn done(self) -> Option<T> {
        match self {
            Reply::Done(answer) => Some(answer),
            Reply::Refused | Reply::Unknown => None,
        }
    }
}
