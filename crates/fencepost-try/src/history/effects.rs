//! Converts reads, writes, statements and printed lines into events of the protected resource.

use super::{Datum, ObservedWrite, Sending, Writer};
use crate::log::{CommandId, LoggedKeyChange};
use fencepost_model::{Access, EventKind, Instant, ResourceEvent};
use std::collections::BTreeMap;

/// The first version number for database changes. Versions of Redis keys are always smaller.
const DATABASE: u64 = 1 << 60;
/// The first version number for printed lines that report finished work.
const LINES: u64 = 1 << 61;

impl Writer<'_> {
    /// Records that a copy of the program has printed that its work is done. Nobody knows which state the
    /// work was based on, so it can be too late, but it never counts as a lost update.
    pub(super) fn says_it_is_done(&mut self, copy: usize, line: Option<&str>, at: Instant) {
        let Some(held) = self.held_by(copy).map(|index| &self.tenures[index]) else { return };
        let (tenure, lock, by) = (held.id, held.lock, held.by);
        let number = self.events.len() as u64;
        self.lines.extend(line.map(|line| (number, line.to_owned())));
        let version = LINES + number;
        let decided = ResourceEvent::Decided {
            tag: Self::tag(copy, by, by),
            tenure,
            lock,
            access: Access::Write { parent: version, version: version + 1 },
            token: None,
            sequence: number as u32,
            accepted: true,
            sent: at,
        };
        self.tell(at, EventKind::Resource(decided));
    }

    /// Records that a copy of the program changed rows of a database. It is unknown which version of the rows
    /// the copy had read. So the change can be too late, but it never counts as a lost update.
    pub(super) fn database_changes(&mut self, copy: usize, command: CommandId, statement: &str, at: Instant) {
        let sending = self.sent.get(&command).copied().unwrap_or(Sending { at, under: None });
        let Some(held) = sending.under.map(|index| &self.tenures[index]) else { return };
        // Ignore changes outside the critical section: if the lock is a table row, they may be its release.
        if self.locks.is_by_lines() && !held.is_believed {
            return;
        }
        let version = DATABASE + self.events.len() as u64;
        let decided = ResourceEvent::Decided {
            tag: Self::tag(copy, held.by, command),
            tenure: held.id,
            lock: held.lock,
            access: Access::Write { parent: version, version: version + 1 },
            token: None,
            sequence: command as u32,
            accepted: true,
            sent: sending.at,
        };
        self.statements.insert(self.events.len() as u64, statement.to_owned());
        self.tell(at, EventKind::Resource(decided));
    }

    pub(super) fn data_are_used(
        &mut self,
        copy: usize,
        command: CommandId,
        change: &LoggedKeyChange,
        at: Instant,
    ) {
        let by_program = change.is_from_program;
        let has_read = self.data.values().any(|datum| datum.known.contains_key(&copy));
        let sending = self.sent.get(&command).copied().unwrap_or(Sending { at, under: None });
        let held = sending.under.map(|index| &self.tenures[index]);
        let held = held.map(|tenure| (tenure.id, tenure.lock, tenure.by, tenure.held_from));
        let number = self.data.len() as u64;
        let datum = self.data.entry(change.key.clone()).or_insert_with(|| Datum::new(number));
        let parent = match datum.known.get(&copy) {
            _ if !by_program => datum.version,
            Some(known) => *known,
            // The program writes without reading first, so assume the version that existed when it got the
            // lock.
            None => held.map_or(datum.version, |(.., from)| datum.version_at(from)),
        };
        if change.is_written {
            datum.change(at);
        }
        let version = datum.version;
        datum.known.insert(copy, version);
        // Ignore writes whose value the store computes, such as `INCR`, because they overwrite nobody's
        // change. The exception is an unconditional write after a read, which may have been stale.
        let matters = by_program || !change.is_written || has_read && !change.is_checked;
        let Some((tenure, lock, attempt, _)) = held.filter(|_| matters) else {
            return;
        };
        let access =
            if change.is_written { Access::Write { parent, version } } else { Access::Read { version } };
        if change.is_written {
            let write = ObservedWrite { key: change.key.clone(), is_checked: change.is_checked };
            self.writes.insert(self.events.len() as u64, write);
        }
        let decided = ResourceEvent::Decided {
            tag: Self::tag(copy, attempt, command),
            tenure,
            lock,
            access,
            token: None,
            sequence: command as u32,
            accepted: true,
            sent: sending.at,
        };
        self.tell(at, EventKind::Resource(decided));
    }
}

impl Datum {
    /// Starts tracking the `number`th data key. Each key gets its own range of version numbers.
    fn new(number: u64) -> Datum {
        Datum { version: number << 32, changes: Vec::new(), known: BTreeMap::new() }
    }

    fn change(&mut self, at: Instant) {
        self.changes.push((at, self.version));
        self.version += 1;
    }

    fn version_at(&self, at: Instant) -> u64 {
        self.changes.iter().find(|(changed, _)| *changed > at).map_or(self.version, |(_, before)| *before)
    }
}
