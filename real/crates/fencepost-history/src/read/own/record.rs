//! An event between the reading of its line and its pairing with other events.

use super::Op;
use crate::{HistoryOwnerId, ObjectId};
use std::num::NonZero;

/// The key of a sentence that names no lock.
pub(super) const UNNAMED: ObjectId = ObjectId(u32::MAX);

/// It is small, because sorting keeps all of them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Record {
    pub line: u64,
    /// The time; it counts only with [`Traits::TIMED`].
    pub at: i64,
    /// The owner's name, or else the process.
    pub who: HistoryOwnerId,
    pub key: ObjectId,
    /// The number of the process in which a named owner wrote the line.
    pub process: u32,
    /// Its position among the records to sort.
    pub index: u32,
    /// The number of the stretch of lines, in order of their times, that it belongs to.
    pub run: u32,
    /// A hash that tells the threads of a process apart.
    pub thread: u16,
    pub op: Op,
    pub traits: Traits,
}

bitflags::bitflags! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(super) struct Traits: u8 {
        const TIMED = 1;
        const SHARED = 1 << 1;
        /// The resource refused the operation, or a field says that the call failed.
        const FAILED = 1 << 2;
        /// It comes from a message. Messages repeat each other, and leave out what seemed obvious.
        const INFORMAL = 1 << 3;
        /// It is about leadership, which cannot be taken twice.
        const LEADERSHIP = 1 << 4;
    }
}

impl Record {
    pub fn time(&self) -> Option<i64> {
        self.traits.contains(Traits::TIMED).then_some(self.at)
    }

    pub fn is_informal(&self) -> bool {
        self.traits.contains(Traits::INFORMAL)
    }
}

/// The parts of an event that few events have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Numbers {
    pub token: Option<NonZero<u64>>,
    pub tenure: Option<u64>,
    /// A hash of the version that a write was checked against.
    pub if_version: Option<NonZero<u64>>,
    /// The nanoseconds after its line at which a release takes effect.
    pub delay: i64,
}

/// What a file logs, as its first events show.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Style {
    /// Whether it was not written for fencepost, and so may begin while a lock is held.
    pub is_foreign: bool,
    pub has_messages: bool,
    pub has_processes: bool,
    pub logs_attempts: bool,
    /// Whether it has `releasing`, but never says how a release ended.
    pub ends_at_releasing: bool,
}

impl Style {
    /// Whether its records have to be matched with the holdings that they belong to.
    pub fn needs_holders(&self) -> bool {
        self.is_foreign || self.has_messages || self.has_processes || self.ends_at_releasing
    }
}
