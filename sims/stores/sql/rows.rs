//! Statements about rows: which version they see, when they wait, and what they write.

use super::engine::{Progress, Running, SessionEffect, SqlEngine, SqlSessionId};
use super::lock_table::{Hold, Lockable};
use super::serializable::SerialStep;
use super::{Dialect, Isolation, LockScope, RowCondition, RowStatement, RowValues};
use super::{SqlAnswer, SqlError, SqlRow, SqlTime};
use crate::stores::holder_keys::holder_row;
use fencepost_model::{Mode, Wall};
use std::sync::Arc;

const NOT_SERIALIZABLE: SqlAnswer = SqlAnswer::Failed(SqlError::Serialization);

#[derive(Clone, Copy, PartialEq)]
pub(super) struct RowVersion {
    row: SqlRow,
    /// The sequence number of the write that first inserted the row. Unlike `written`, it stays the same when
    /// the row is updated.
    inserted: u64,
    written: u64,
}

/// Maps row keys to their latest version or deletion. Used for tables, snapshots and a transaction's changes.
#[derive(Clone, Default)]
pub struct RowWrites(Vec<(Arc<str>, Option<RowVersion>)>);

impl RowWrites {
    /// Each key with its row; `None` if the row was deleted.
    pub(super) fn rows(&self) -> impl Iterator<Item = (&Arc<str>, Option<SqlRow>)> {
        self.0.iter().map(|(key, version)| (key, version.map(|version| version.row)))
    }

    /// The writes that delete all these rows.
    pub(super) fn deletion(&self) -> RowWrites {
        RowWrites(self.0.iter().map(|(key, _)| (key.clone(), None)).collect())
    }

    /// Adds to the column `version` in the rows that use it.
    pub(super) fn raise_versions(&mut self, by: u64) {
        let rows = self.0.iter_mut().filter_map(|(_, version)| version.as_mut());
        rows.filter(|it| it.row.version > 0).for_each(|it| it.row.version += by);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Looks up a row. Returns `None` if it was never written, and `Some(None)` if it was deleted.
    fn get(&self, key: &str) -> Option<Option<RowVersion>> {
        self.0.iter().find(|(known, _)| **known == *key).map(|(_, version)| *version)
    }

    fn set(&mut self, key: &Arc<str>, version: Option<RowVersion>) {
        match self.0.iter_mut().find(|(known, _)| known == key) {
            Some((_, known)) => *known = version,
            None => self.0.push((key.clone(), version)),
        }
    }
}

impl SqlTime {
    fn at(self, now: Wall, expiry: Wall) -> Wall {
        match self {
            SqlTime::At(time) => time,
            SqlTime::AtLeast(time) => time.max(expiry),
            SqlTime::FromNow(span) => Wall(now.0 + span.0 as i64),
        }
    }
}

impl RowStatement {
    fn matches(self, row: SqlRow, now: Wall) -> bool {
        let (RowStatement::Update(condition, _) | RowStatement::Delete(condition)) = self else {
            return true;
        };
        match condition {
            RowCondition::Always => true,
            RowCondition::Owner(owner) => row.owner == owner,
            RowCondition::Expired(time) => row.until <= time.at(now, row.until),
        }
    }
}

impl SqlEngine {
    /// Makes committed writes visible.
    pub fn apply(&mut self, writes: &RowWrites) {
        for (key, version) in &writes.0 {
            self.table.set(key, *version);
            self.writes = self.writes.max(version.map_or(0, |version| version.written));
        }
    }

    /// Whether more than one other session holds a shared lock on the row, and so would block a write by this
    /// session.
    pub fn has_several_readers(&self, id: SqlSessionId, key: &Arc<str>) -> bool {
        self.locks
            .blockers(&Lockable::row(key, Mode::Exclusive), id)
            .windows(2)
            .any(|pair| pair[0] != pair[1])
    }

    /// The version that a plain `SELECT` of this session returns.
    pub(super) fn visible(&self, id: SqlSessionId, key: &str) -> Option<RowVersion> {
        let transaction = &self.sessions[id].transaction;
        transaction
            .writes
            .get(key)
            .or_else(|| transaction.snapshot.as_ref().unwrap_or(&self.table).get(key))?
    }

    /// Runs a statement on the row `key`, or resumes it after a lock wait. Returns its answer, or the row
    /// lock that it must wait for.
    pub(super) fn run_on_row(
        &mut self,
        running: &Running,
        key: &Arc<str>,
        statement: RowStatement,
    ) -> Progress {
        let id = running.session;
        let is_allowed = match statement {
            // For serializability, an `INSERT` counts as a write even if it fails: PostgreSQL stores the row
            // before it checks for a duplicate key.
            RowStatement::Insert(_) => self.order.allows(id, SerialStep::Write),
            _ => running.waits_for.is_some() || self.order.allows(id, SerialStep::Read),
        };
        if !is_allowed {
            return Ok(NOT_SERIALIZABLE);
        }
        let latest = self.sessions[id].transaction.writes.get(key).or_else(|| self.table.get(key)).flatten();
        let Some(mode) = self.lock_mode(id, statement, latest.is_some()) else {
            return Ok(running.seen.map_or(SqlAnswer::Nothing, |seen| SqlAnswer::Row(seen.row)));
        };
        let lockable = Lockable::row(key, mode);
        let mut blocker = self.locks.blocker(&lockable, id);
        if self.rules.dialect == Dialect::Postgres {
            // PostgreSQL grants a shared row lock unless the row is locked exclusively, even if a writer is
            // waiting.
            blocker = blocker.filter(|_| mode != Mode::Shared || self.locks.has_exclusive_holder(&lockable));
            let is_written =
                blocker.is_some_and(|it| self.sessions[it].transaction.writes.get(key).is_some());
            if let Some(answer) = self.answer_without_lock(running, statement, latest, is_written) {
                return Ok(answer);
            }
        }
        if blocker.is_some() {
            return Err(lockable);
        }
        let answer = self.change(running, key, statement, latest);
        // A row that does not match the `WHERE` clause stays locked too. The exception is read committed,
        // where InnoDB unlocks it unless the statement had to wait for the lock.
        let keeps_lock = running.waits_for.is_some() || self.rules.isolation != Isolation::ReadCommitted;
        if answer != SqlAnswer::Nothing || latest.is_some() && keeps_lock {
            let is_explicit =
                matches!(statement, RowStatement::SelectForUpdate | RowStatement::SelectForShare);
            let name = is_explicit.then(|| holder_row(key, mode, id as u64));
            self.effects.extend(name.clone().map(|name| (id, SessionEffect::Locked(name))));
            self.locks.take(lockable, id, Hold { scope: LockScope::Transaction, name });
        }
        Ok(answer)
    }

    /// The mode in which a statement locks its row; `None` if it reads without a lock.
    fn lock_mode(&self, id: SqlSessionId, statement: RowStatement, row_exists: bool) -> Option<Mode> {
        let is_innodb = self.rules.dialect == Dialect::Mysql;
        let locks_reads = is_innodb && self.rules.isolation == Isolation::Serializable;
        match statement {
            RowStatement::Select => (locks_reads && self.is_in_transaction(id)).then_some(Mode::Shared),
            RowStatement::SelectForShare => Some(Mode::Shared),
            RowStatement::Insert(_) if is_innodb && row_exists => Some(Mode::Shared),
            _ => Some(Mode::Exclusive),
        }
    }

    /// Returns the statement's result if it needs no row lock. PostgreSQL locks only rows that match in its
    /// snapshot, whereas InnoDB locks first. `is_written` means that another transaction has an uncommitted
    /// write to the row.
    fn answer_without_lock(
        &self,
        running: &Running,
        statement: RowStatement,
        latest: Option<RowVersion>,
        is_written: bool,
    ) -> Option<SqlAnswer> {
        if matches!(statement, RowStatement::Insert(_)) {
            return (latest.is_some() && !is_written).then_some(SqlAnswer::Failed(SqlError::DuplicateKey));
        }
        let Some(seen) = running.seen.filter(|seen| statement.matches(seen.row, running.now)) else {
            return Some(SqlAnswer::Nothing);
        };
        if self.rules.isolation != Isolation::ReadCommitted && latest != Some(seen) {
            return Some(NOT_SERIALIZABLE);
        }
        latest.is_none_or(|latest| latest.inserted != seen.inserted).then_some(SqlAnswer::Nothing)
    }

    fn change(
        &mut self,
        running: &Running,
        key: &Arc<str>,
        statement: RowStatement,
        latest: Option<RowVersion>,
    ) -> SqlAnswer {
        let writes = &mut self.sessions[running.session].transaction.writes;
        match (statement, latest.filter(|latest| statement.matches(latest.row, running.now))) {
            (RowStatement::Insert(_), Some(_)) => SqlAnswer::Failed(SqlError::DuplicateKey),
            (RowStatement::Update(..) | RowStatement::Delete(_), Some(_))
                if !self.order.allows(running.session, SerialStep::Write) =>
            {
                NOT_SERIALIZABLE
            }
            (RowStatement::Insert(values), None) | (RowStatement::Update(_, values), Some(_)) => {
                self.writes += 1;
                let RowValues { owner, until, increment } = values;
                let (version, inserted) = latest.map_or((0, self.writes), |it| (it.row.version, it.inserted));
                let expiry = latest.map_or(Wall(0), |it| it.row.until);
                let row =
                    SqlRow { owner, until: until.at(running.now, expiry), version: version + increment };
                writes.set(key, Some(RowVersion { row, inserted, written: self.writes }));
                SqlAnswer::Row(row)
            }
            (RowStatement::Delete(_), Some(found)) => {
                writes.set(key, None);
                SqlAnswer::Row(found.row)
            }
            (_, Some(found)) => SqlAnswer::Row(found.row),
            (_, None) => SqlAnswer::Nothing,
        }
    }
}
