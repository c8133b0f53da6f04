//! The planted bugs.

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// The log acknowledges entries without a sync.
    NoSync,
    /// An extension does not restart the servers' timers.
    KeepsOldTimer,
    /// The client counts its lease from the answer, and not from the request.
    CountsFromAnswer,
}
