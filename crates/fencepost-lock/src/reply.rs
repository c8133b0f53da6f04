//! The outcome of a request that crosses a network.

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

    /// The answer; `None` if there was none.
    pub fn done(self) -> Option<T> {
        match self {
            Reply::Done(answer) => Some(answer),
            Reply::Refused | Reply::Unknown => None,
        }
    }
}
