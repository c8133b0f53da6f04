//! Asks Redis what each command has done to its keys.

use super::Testbed;
use super::connection::OpenStep;
use crate::library;
use crate::record::{Condition, KeyUse, KeyValue};
use crate::store::value::differs;
use crate::store::value::{LoggedKeyChange, LoggedValue, StoreKey};
use crate::store::{AtomicStep, KeyReader, ServerKind, cluster_answer};
use crate::words::shorten;
use fencepost_findings::troubles::{Problem, Trouble};
use fencepost_wire::redis::KeyAccess;
use fencepost_wire::{Fact, Handling, Output, Request, StatementKind};
use std::io;

/// The most characters of a value that a record keeps.
const MAX_VALUE_CHARS: usize = 200;
/// Workers poll, and reading keys costs far more than a poll. So after this many repeats of a command, its keys are read
/// only if it has changed something, and only if it has few.
const INSPECTED_POLLS: u32 = 2;
const MAX_POLLED_KEYS: usize = 4;

impl Testbed {
    /// Executes a Redis command, and adds the values of its keys to the step with this number.
    pub(super) fn forward_to_redis(
        &mut self,
        id: usize,
        number: usize,
        request: Request,
        handling: Handling,
    ) -> io::Result<()> {
        let connection = self.connections.get_mut(&id).expect("the caller has just seen it");
        let access = *request.access.clone().unwrap_or_default();
        if let Some(answer) = cluster_answer(&access.words, connection.port) {
            return self.apply(id, Output { to_program: answer, ..Output::default() });
        }
        if let Some(dump) = connection.server().and_then(|server| self.servers[server].dump.as_mut()) {
            dump.note(&access.words);
        }
        if access.words.first().is_some_and(|it| it.eq_ignore_ascii_case(b"SENTINEL"))
            && self.subject.setup.replication.is_none()
        {
            let role = connection.role;
            self.record.troubles.push(Trouble::Of(role.actor(), Problem::NeedsSentinel));
        }
        self.library = self.library.or_else(|| library::sender_of(&access.words));
        let (condition, sets_scores) = (condition(&access), access.sets_scores());
        let key = |name: &[u8]| StoreKey { database: access.database, name: name.to_vec() };
        let keys: Vec<StoreKey> = access.keys().into_iter().map(key).collect();
        let step =
            AtomicStep { commands: access.commands, keys: keys.clone(), is_checked: access.is_checked };
        let is_idle = connection.is_polling || self.polls.is_watching() || !self.is_saved;
        let open = connection.unanswered.get(&number).filter(|it| it.owner.is_some() || !is_idle);
        let (kind, count) = (open.map(|it| it.step.statement.kind), open.map_or(0, |it| it.step.count));
        let watched = connection.server().zip(kind).filter(|_| handling == Handling::Normal);
        let mut output = self.session(id).forward(number, request, handling);
        let Some((server, kind)) = watched else { return self.apply(id, output) };

        let is_write = kind != StatementKind::Read;
        if self.has_workers && count > INSPECTED_POLLS {
            self.send_upstream(id, &std::mem::take(&mut output.to_server))?;
            if is_write && !self.changed_objects(server)?.is_empty() {
                self.inspect_poll(id, number, server, step, condition)?;
            }
            return self.apply(id, output);
        }
        let only_keys = || AtomicStep { keys: keys.clone(), ..AtomicStep::default() };
        let before = self.with_keys(server, |reader| reader.read_changes(only_keys()))?;
        if step.is_checked {
            self.with_keys(server, |reader| reader.watch(&keys))?;
        }
        self.send_upstream(id, &std::mem::take(&mut output.to_server))?;
        let after =
            if is_write { self.with_keys(server, |reader| reader.read_changes(step))? } else { Vec::new() };
        let mut uses: Vec<KeyUse> = before
            .iter()
            .enumerate()
            .map(|(index, before)| self.key_use(before, after.get(index), condition))
            .collect();
        if let [only] = &mut uses[..] {
            // Setting a score that is there already is how a lost update looks.
            only.is_written |= sets_scores && condition == Condition::None;
        }
        let is_refused = condition == Condition::IfMissing && !uses.iter().any(|key| key.is_written);
        let is_hidden = is_write
            && !is_refused
            && !self.changed_objects(server)?.is_empty()
            && !uses.iter().any(may_explain_a_write);
        self.add_keys(id, number, uses, is_hidden);
        self.apply(id, output)
    }

    /// Reads the keys of a repeated command that has changed something, and compares them with their last readings.
    fn inspect_poll(
        &mut self,
        id: usize,
        number: usize,
        server: usize,
        step: AtomicStep,
        condition: Condition,
    ) -> io::Result<()> {
        let is_small = step.keys.len() <= MAX_POLLED_KEYS;
        let changes =
            if is_small { self.with_keys(server, |reader| reader.read_changes(step))? } else { Vec::new() };
        let key_use = |change: &LoggedKeyChange| {
            let before = LoggedKeyChange { after: change.before.clone(), ..change.clone() };
            self.key_use(&before, Some(change), condition)
        };
        let uses: Vec<KeyUse> = changes.iter().map(key_use).collect();
        let is_hidden = !uses.iter().any(|key| key.is_written);
        self.add_keys(id, number, uses, is_hidden);
        Ok(())
    }

    /// Adds its keys to a step. `is_hidden` says that it has written other keys than these.
    fn add_keys(&mut self, id: usize, number: usize, uses: Vec<KeyUse>, is_hidden: bool) {
        if let Some(OpenStep { step, .. }) =
            self.connections.get_mut(&id).and_then(|it| it.unanswered.get_mut(&number))
        {
            step.keys = uses;
            if is_hidden {
                step.facts = vec![Fact::Wrote { object: "other keys".to_owned(), rows: 0 }, Fact::Committed];
            }
        }
    }

    fn with_keys<T>(
        &mut self,
        server: usize,
        read: impl FnOnce(&mut KeyReader<'_>) -> io::Result<T>,
    ) -> io::Result<T> {
        let server = &mut self.servers[server];
        let (store, watch) = (&mut *server.process, &mut server.keys);
        let mut reader = KeyReader { store, host: &mut *self.host, watch, others: Vec::new() };
        let result = read(&mut reader);
        server.unread.extend(reader.others);
        result
    }

    /// Describes a key from a reading before a command and, if the command can write, one after it.
    fn key_use(
        &self,
        before: &LoggedKeyChange,
        after: Option<&LoggedKeyChange>,
        condition: Condition,
    ) -> KeyUse {
        let value = |value: &Option<LoggedValue>| {
            value.as_ref().map(|value| KeyValue {
                text: shorten(&value.text(), MAX_VALUE_CHARS),
                expires: value.expires.map(|at| self.in_run(at)),
            })
        };
        KeyUse {
            name: self.subject.key_names.of(before.key.text(), before.key.database),
            database: before.key.database,
            before: value(&before.after),
            after: value(&after.unwrap_or(before).after),
            is_written: after
                .is_some_and(|it| it.is_written || differs(before.after.as_ref(), it.after.as_ref())),
            condition,
        }
    }

    /// Deletes the Redis keys with these names, as if their leases had ended.
    pub fn expire_keys(&mut self, names: &[String]) -> io::Result<()> {
        let key_names = self.subject.key_names.clone();
        for server in 0..self.servers.len() {
            if self.servers[server].kind == ServerKind::Redis {
                let is_named = |key: &StoreKey| names.contains(&key_names.of(key.text(), key.database));
                self.with_keys(server, |reader| reader.delete_known(is_named))?;
                self.changed_objects(server)?;
            }
        }
        Ok(())
    }
}

/// Whether the server's count of writes may have grown because of this key.
fn may_explain_a_write(key: &KeyUse) -> bool {
    key.is_written || key.after.as_ref().is_some_and(|value| value.expires.is_some())
}

fn condition(access: &KeyAccess) -> Condition {
    match access.is_if_missing() {
        true => Condition::IfMissing,
        false if access.is_checked => Condition::Unknown,
        false => Condition::None,
    }
}
