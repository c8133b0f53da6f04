//! Turns the answers to statements into facts, and remembers what the end of a transaction releases.

use super::locks::{LockCall, LockVerb};
use super::tables::add;
use super::text::shorten;
use super::writes::cells;
use super::{Action, Analysis, Dialect};
use crate::{Fact, Failure, StatementKind};

/// The answer to a statement that succeeded.
#[derive(Debug, Default)]
pub(crate) struct Outcome {
    /// The number of rows that were returned or written.
    pub rows: u64,
    /// The names and values of the first row.
    pub first_row: Vec<(String, String)>,
}

impl Outcome {
    fn summary(&self) -> String {
        let pair = |(name, value): &(String, String)| match name.as_str() {
            "" | "?column?" => value.clone(),
            _ => format!("{name} = {value}"),
        };
        match self.rows {
            0 => "no rows".into(),
            1 if self.first_row.is_empty() => "1 row".into(),
            1 => shorten(self.first_row.iter().map(pair).collect::<Vec<_>>().join(", "), 120),
            rows => format!("{rows} rows"),
        }
    }

    fn confirms(&self, call: &LockCall) -> bool {
        let value = call.column.and_then(|column| self.first_row.get(column));
        let is_false =
            value.is_some_and(|(_, value)| ["false", "'f'", "0", "NULL"].contains(&value.as_str()));
        !call.has_result || self.rows > 0 && !is_false
    }
}

/// The transaction of one connection, as the server's answers show it.
#[derive(Debug)]
pub(crate) struct Transaction {
    dialect: Dialect,
    /// Whether statements run in a transaction block, and do not commit by themselves.
    pub is_open: bool,
    /// Whether the default isolation level reads from one snapshot.
    pub snapshots_by_default: bool,
    /// The same for this transaction; `None` if it has the default level.
    snapshots: Option<bool>,
    has_snapshot: bool,
    has_run: bool,
    has_written: bool,
    /// The messages that go out with the commit.
    published: Vec<Fact>,
    /// The savepoints, each with the number of messages before it.
    savepoints: Vec<(String, usize)>,
    locks: Vec<String>,
    /// The named locks that outlive the transaction, once for each time that they were taken.
    connection_locks: Vec<String>,
    /// The tables of MariaDB's `LOCK TABLES`, which also outlive the transaction.
    table_locks: Vec<String>,
}

impl Transaction {
    pub fn new(dialect: Dialect) -> Self {
        Self {
            dialect,
            is_open: false,
            snapshots_by_default: dialect == Dialect::Mysql,
            snapshots: None,
            has_snapshot: false,
            has_run: false,
            has_written: false,
            published: Vec::new(),
            savepoints: Vec::new(),
            locks: Vec::new(),
            connection_locks: Vec::new(),
            table_locks: Vec::new(),
        }
    }

    pub fn has_run(&self) -> bool {
        self.has_run
    }

    /// Adds the facts of a statement that succeeded. The caller reports the end of the transaction.
    pub fn succeed(&mut self, analysis: &Analysis, outcome: &Outcome, facts: &mut Vec<Fact>) {
        match analysis.isolation {
            Some(level) if level.is_default => self.snapshots_by_default = level.has_snapshot,
            Some(level) => self.snapshots = Some(level.has_snapshot),
            None => {}
        }
        let (action, access) = (&analysis.action, &analysis.access);
        let is_mysql = self.dialect == Dialect::Mysql;
        if is_mysql && matches!(action, Action::Begin | Action::LockTables | Action::UnlockTables) {
            release(&mut self.table_locks, facts);
        }
        match action {
            Action::Begin => self.is_open = true,
            Action::Savepoint(name) => self.savepoints.push((name.clone(), self.published.len())),
            Action::RollbackToSavepoint(name) => {
                let savepoint = self.savepoints.iter().rfind(|(known, _)| known == name);
                self.published.truncate(savepoint.map_or(usize::MAX, |(_, count)| *count));
            }
            _ => {}
        }
        if analysis.kind.is_none()
            || analysis.ends_transaction()
            || analysis.kind == Some(StatementKind::Commit)
        {
            return;
        }
        self.start(analysis, facts);
        if outcome.rows > 0 || *action != Action::Rows {
            for table in &access.locked {
                let outlives = is_mysql && *action == Action::LockTables;
                add(if outlives { &mut self.table_locks } else { &mut self.locks }, table);
                facts.push(Fact::Granted { lock: table.clone(), is_row: true });
            }
            // PostgreSQL delivers equal messages of one transaction once.
            for message in &access.published {
                if !self.published.contains(message) {
                    self.published.push(message.clone());
                }
            }
        }
        access.calls.iter().for_each(|call| self.follow_call(call, outcome, facts));
        for object in access.reads.iter().filter(|_| access.writes.is_empty()).cloned() {
            let result = if *action == Action::DeclareCursor { "a cursor".into() } else { outcome.summary() };
            facts.push(Fact::Read { object, result, cells: cells(&outcome.first_row) });
        }
        // Without a row, only the server knows whether a `WITH` clause has written. A queue's poll looks like that.
        let is_unknown = access.hides_count && outcome.rows == 0 && !is_mysql && !self.is_open
            || access.writes_join && outcome.rows > 0;
        for object in access.writes.iter().filter(|_| !is_unknown).cloned() {
            let rows = if *action == Action::Define { 0 } else { outcome.rows };
            let wrote = rows > 0 || *action == Action::Define || access.hides_count;
            self.has_written |= wrote;
            facts.push(if wrote { Fact::Wrote { object, rows } } else { Fact::Unmatched { object } });
        }
        if access.is_opaque || is_unknown {
            self.has_written = true;
            facts.push(Fact::Opaque);
        }
    }

    fn start(&mut self, analysis: &Analysis, facts: &mut Vec<Fact>) {
        let takes_snapshot = match self.dialect {
            Dialect::Postgres => {
                !matches!(analysis.action, Action::LockTables | Action::RollbackToSavepoint(_))
            }
            Dialect::Mysql => analysis.kind == Some(StatementKind::Read),
        };
        let snapshots = self.is_open && self.snapshots.unwrap_or(self.snapshots_by_default);
        if takes_snapshot && snapshots && !std::mem::replace(&mut self.has_snapshot, true) {
            facts.push(Fact::TookSnapshot);
        }
        self.has_run |= self.dialect == Dialect::Postgres
            || !matches!(analysis.action, Action::LockTables | Action::UnlockTables);
    }

    fn follow_call(&mut self, call: &LockCall, outcome: &Outcome, facts: &mut Vec<Fact>) {
        let lock = call.lock.clone();
        match (call.verb, outcome.confirms(call)) {
            (LockVerb::ReleaseAll, _) => release(&mut self.connection_locks, facts),
            // `DO` gives no result, but a connection that holds a lock always succeeds in releasing it.
            (LockVerb::Release, false) if !self.connection_locks.contains(&lock) => {}
            (LockVerb::Release, _) => {
                if let Some(index) = self.connection_locks.iter().position(|held| *held == lock) {
                    self.connection_locks.remove(index);
                }
                facts.push(Fact::Released { lock });
            }
            (_, false) => facts.push(Fact::Refused { lock }),
            (verb, true) => {
                match verb {
                    LockVerb::Take => self.connection_locks.push(lock.clone()),
                    _ => add(&mut self.locks, &lock),
                }
                facts.push(Fact::Granted { lock, is_row: false });
            }
        }
    }

    /// Adds the facts of an error. `kind` is `None` if the statement could not get a lock in time.
    pub fn fail(
        &mut self,
        analysis: Option<&Analysis>,
        (kind, code, message): (Option<Failure>, String, String),
        facts: &mut Vec<Fact>,
    ) {
        self.has_run |= analysis.is_some_and(|analysis| analysis.kind.is_some());
        let wanted = analysis.filter(|_| kind.is_none()).and_then(|analysis| {
            analysis.named_locks().chain(&analysis.access.locked).chain(&analysis.access.writes).next()
        });
        facts.push(match wanted {
            Some(lock) => Fact::Refused { lock: lock.clone() },
            None => Fact::Failed { kind: kind.unwrap_or(Failure::Other), code, message },
        });
    }

    /// Ends the transaction. Outside a transaction block, that is a fact only after a write or lock.
    pub fn end(&mut self, commits: bool, facts: &mut Vec<Fact>) {
        facts.extend(self.published.drain(..).filter(|_| commits));
        self.savepoints.clear();
        if self.is_open && self.has_run || self.has_written || !self.locks.is_empty() {
            facts.push(if commits { Fact::Committed } else { Fact::RolledBack });
        }
        release(&mut self.locks, facts);
        if self.has_run || self.dialect == Dialect::Postgres {
            self.snapshots = None;
        }
        (self.is_open, self.has_snapshot, self.has_run, self.has_written) = (false, false, false, false);
    }
}

fn release(locks: &mut Vec<String>, facts: &mut Vec<Fact>) {
    facts.extend(locks.drain(..).map(|lock| Fact::Released { lock }));
}
