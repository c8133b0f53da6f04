//! Moves a release that its line announces for a later time to that time.

use super::Op;
use super::record::{Numbers, Record};
use crate::read::calendar::SECOND;
use crate::{HistoryOwnerId, ObjectId};
use std::collections::{BTreeMap, VecDeque};

#[derive(Default)]
pub(super) struct Postponed {
    /// The releases by their time and their line.
    waiting: BTreeMap<(i64, u64), Record>,
    /// The latest of them for each owner and lock.
    latest: BTreeMap<(HistoryOwnerId, ObjectId), (i64, u64)>,
    /// The records whose turn has come.
    pub due: VecDeque<(Record, Numbers)>,
}

impl Postponed {
    /// Takes the next record. Returns it if no release comes before it, and it need not wait itself.
    pub fn take(&mut self, record: Record, numbers: Numbers) -> Option<(Record, Numbers)> {
        if self.waiting.is_empty() && numbers.delay == 0 {
            return Some((record, numbers));
        }
        self.release_until(record.at);
        // The server ends the lock by its own clock, so an owner may get it again a moment earlier.
        let own = self.latest.get(&(record.who, record.key));
        let own = own.filter(|it| record.op == Op::Acquired && it.0 <= record.at.saturating_add(SECOND));
        if let Some(release) = own.and_then(|it| self.waiting.remove(it)) {
            self.due.push_back((Record { at: record.at, ..release }, Numbers::default()));
        }
        if numbers.delay == 0 {
            self.due.push_back((record, numbers));
        } else {
            let at = record.at.saturating_add(numbers.delay);
            self.waiting.insert((at, record.line), Record { at, ..record });
            self.latest.insert((record.who, record.key), (at, record.line));
        }
        None
    }

    pub fn release_until(&mut self, now: i64) {
        while let Some(first) = self.waiting.first_entry().filter(|it| it.key().0 <= now) {
            self.due.push_back((first.remove(), Numbers::default()));
        }
    }
}
