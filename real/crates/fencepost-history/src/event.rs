//! The events of a recorded history, independent of the file format.

use super::names::{HistoryOwnerId, ObjectId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stamp {
    /// The event's position in the history, from 0. This is the true order unless there is a clock error.
    pub n: u64,
    /// Line in the file, from 1.
    pub line: u64,
    /// The timestamp in nanoseconds; `None` if the record has none.
    pub at: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Invoke,
    Ok,
    /// The call had no effect, and never will.
    Fail,
    /// The call may take effect at any time after it began, or never.
    Info,
}

/// A client's call, or something that the service, resource or provider observed. Observations are
/// [`Phase::Ok`], except for refused operations, which are [`Phase::Fail`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    Acquire,
    AcquireShared,
    Release,
    Extend,
    /// The owner learned that it lost the lock.
    Lost,
    /// The service granted the lock.
    Granted,
    GrantedShared,
    /// The service's grant ended, by a release or by time.
    Ended,
    /// A read under the lock reached the resource.
    GuardedRead,
    /// A write under the lock reached the resource.
    GuardedWrite,
    /// An outside provider was asked to do a job under the lock.
    Charge,
    /// Read a register or a set.
    Read,
    Write,
    /// Compare and set.
    Cas,
    Add,
}

/// A value in a register or a set. Values are only ever compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Atom {
    #[default]
    Nil,
    Int(i64),
    /// A value that is neither nil nor an integer, stored as the id of its interned text.
    Word(u32),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum CallValue {
    #[default]
    None,
    One(Atom),
    /// The expected and the new value of a compare-and-set.
    Pair(Atom, Atom),
    /// The elements of a set.
    Many(Box<[Atom]>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryEvent {
    pub stamp: Stamp,
    /// For an event that completes a call: when that call began. `None` if this event is the start of a call,
    /// or if the start was not recorded.
    pub invoked: Option<Stamp>,
    /// The lock, register or set that the event is about.
    pub key: ObjectId,
    pub who: HistoryOwnerId,
    pub action: Action,
    pub phase: Phase,
    /// The fencing token. Some services write 0 for no token; that is `None` here.
    pub token: Option<u64>,
    pub tenure: Option<u64>,
    /// For a write under the lock, the version that the resource has compared with its own.
    pub value: CallValue,
}

impl Action {
    /// The name used in reports.
    pub const fn word(self) -> &'static str {
        match self {
            Action::Acquire => "acquire",
            Action::AcquireShared => "acquire shared",
            Action::Release => "release",
            Action::Extend => "extend",
            Action::Lost => "lost",
            Action::Granted => "granted",
            Action::GrantedShared => "granted shared",
            Action::Ended => "ended",
            Action::GuardedRead | Action::Read => "read",
            Action::GuardedWrite | Action::Write => "write",
            Action::Charge => "charge",
            Action::Cas => "cas",
            Action::Add => "add",
        }
    }

    /// Whether the action was logged by the lock service, the resource or the provider, instead of a client.
    pub const fn is_observation(self) -> bool {
        matches!(
            self,
            Action::Granted
                | Action::GrantedShared
                | Action::Ended
                | Action::GuardedRead
                | Action::GuardedWrite
                | Action::Charge
        )
    }

    pub const fn is_acquire(self) -> bool {
        matches!(self, Action::Acquire | Action::AcquireShared)
    }
}
