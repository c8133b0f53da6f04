//! Converts reads, writes, statements and printed lines into events of the protected resource.

use super::{Converter, DataKey, ObservedWrite};
use crate::lock_search::log::CommandIndex;
use crate::store::value::LoggedKeyChange;
use fencepost_model::{Access, EventKind, Instant, ResourceEvent};
use std::collections::BTreeMap;

/// Changes to a database are recorded as writes with version numbers from this value up. Versions of Redis
/// keys are always smaller.
const FIRST_DATABASE_VERSION: u64 = 1 << 60;
/// Printed lines that report finished work are recorded as writes with version numbers from this value up.
const FIRST_LINE_VERSION: u64 = 1 << 61;

impl Converter<'_> {
    /// Records a printed line that reports finished work as a write to the protected resource. The write may
    /// be judged too late, but never a lost update, because it is unknown what the program had read.
    pub(super) fn work_reported(&mut self, copy: usize, line: Option<&str>, at: Instant) {
        let Some(held) = self.held_by(copy) else { return };
        let number = self.history.events.len() as u64;
        self.history.lines.extend(line.map(|line| (number, line.to_owned())));
        self.accepted(held, None, unique_write(FIRST_LINE_VERSION + number), at);
    }

    /// Records that a copy of the program changed rows of a database. It is unknown which version of the rows
    /// the copy had read. So the change can be too late, but it never counts as a lost update.
    pub(super) fn rows_changed(&mut self, command: CommandIndex, statement: &str, at: Instant) {
        let Some(held) = self.sent_under(command) else { return };
        // Ignore changes outside the critical section: if the lock is a table row, they may be its release.
        if self.locks.is_by_lines() && !self.tenures[held].is_believed {
            return;
        }
        let number = self.history.events.len() as u64;
        self.history.statements.insert(number, statement.to_owned());
        self.accepted(held, Some(command), unique_write(FIRST_DATABASE_VERSION + number), at);
    }

    pub(super) fn data_key_used(
        &mut self,
        copy: usize,
        command: CommandIndex,
        change: &LoggedKeyChange,
        at: Instant,
    ) {
        let by_program = change.is_from_program;
        let has_read = self.data.values().any(|key_state| key_state.known.contains_key(&copy));
        let held = self.sent_under(command);
        let number = self.data.len() as u64;
        let key_state = self.data.entry(change.key.clone()).or_insert_with(|| DataKey::new(number));
        let parent = match key_state.known.get(&copy) {
            _ if !by_program => key_state.version,
            Some(known) => *known,
            // The program writes without reading first, so assume the version that existed when it got the
            // lock.
            None => held.map_or(key_state.version, |held| key_state.version_at(self.tenures[held].held_from)),
        };
        if change.is_written {
            key_state.change(at);
        }
        let version = key_state.version;
        key_state.known.insert(copy, version);
        // Ignore writes whose value the store computes, such as `INCR`, because they overwrite nobody's
        // change. The exception is an unconditional write after a read, which may have been stale.
        let matters = by_program || !change.is_written || has_read && !change.is_checked;
        let Some(held) = held.filter(|_| matters) else { return };
        let access =
            if change.is_written { Access::Write { parent, version } } else { Access::Read { version } };
        if change.is_written {
            let write = ObservedWrite { key: change.key.clone(), is_checked: change.is_checked };
            self.history.writes.insert(self.history.events.len() as u64, write);
        }
        self.accepted(held, Some(command), access, at);
    }

    /// The index of the tenure under which a command was sent.
    fn sent_under(&self, command: CommandIndex) -> Option<usize> {
        self.sent.get(&command)?.tenure
    }

    /// Emits the event that the protected resource accepted a read or write. `held` is the index of the
    /// tenure that made the access. `command` is `None` if the access is known only from a printed line.
    fn accepted(&mut self, held: usize, command: Option<CommandIndex>, access: Access, at: Instant) {
        let held = &self.tenures[held];
        let decided = ResourceEvent::Decided {
            tag: Self::tag(held.copy, held.acquired_by, command.unwrap_or(held.acquired_by)),
            tenure: held.id,
            lock: held.lock,
            access,
            token: None,
            sequence: command.unwrap_or(self.history.events.len()) as u32,
            accepted: true,
            sent: command.map_or(at, |command| self.sent[&command].at),
        };
        self.emit(at, EventKind::Resource(decided));
    }
}

fn unique_write(parent: u64) -> Access {
    Access::Write { parent, version: parent + 1 }
}

impl DataKey {
    /// Starts tracking the `number`th data key. Each key gets its own range of version numbers.
    fn new(number: u64) -> DataKey {
        DataKey { version: number << 32, changes: Vec::new(), known: BTreeMap::new() }
    }

    fn change(&mut self, at: Instant) {
        self.changes.push((at, self.version));
        self.version += 1;
    }

    fn version_at(&self, at: Instant) -> u64 {
        self.changes.iter().find(|(changed, _)| *changed > at).map_or(self.version, |(_, before)| *before)
    }
}
