//! The SQL engine: runs each session's statements and transactions, including lock waits and time-outs.

use super::lock_table::{Hold, LockTable, Lockable};
use super::rows::{RowVersion, RowWrites};
use super::serializable::{SerialOrder, SerialStep};
use super::{Dialect, Isolation, LockScope, NamedLock, RowStatement, SqlAnswer, SqlError, Statement};
use crate::stores::holder_keys::holder_row;
use fencepost_model::{EndReason, Mono, Span, Wall};
use std::collections::VecDeque;
use std::sync::Arc;

/// The time that a PostgreSQL session waits for a lock before its one deadlock check (`deadlock_timeout`).
/// Also the interval at which MySQL's `GET_LOCK` checks that its client is still connected.
const CHECK_AFTER: Span = Span::from_secs(1);

/// A session's id. Ids are never reused.
pub type SqlSessionId = usize;

/// The answer of a statement, or the lock that it has to wait for.
pub(super) type Progress = Result<SqlAnswer, Lockable>;

/// The subset of [`SqlSettings`](super::SqlSettings) that the engine needs to execute statements, such as the
/// dialect and the isolation level.
#[derive(Clone, Copy, Debug)]
pub struct SqlRules {
    pub dialect: Dialect,
    pub isolation: Isolation,
    pub idle_timeout: Option<Span>,
    pub one_lock_per_session: bool,
}

/// An event in a session that the engine's caller has to handle.
pub enum SessionEffect {
    Answered(SqlAnswer),
    /// The session got a named lock, or locked a row with `SELECT … FOR UPDATE` or `FOR SHARE`.
    Locked(Arc<str>),
    Unlocked(Arc<str>, EndReason),
    /// The session is committing these writes. Once they are durable, call [`SqlEngine::apply`] and
    /// [`SqlEngine::committed`].
    Commits(RowWrites),
    Ended,
}

#[derive(Default)]
pub(super) struct Transaction {
    /// When the client sent `BEGIN`; `None` for the implicit transaction of an autocommit statement.
    began: Option<Wall>,
    has_failed: bool,
    pub snapshot: Option<RowWrites>,
    pub writes: RowWrites,
}

pub(super) struct Running {
    pub session: SqlSessionId,
    statement: Statement,
    /// The value of `now()`.
    pub now: Wall,
    /// The version of the statement's target row that was visible when the statement began; `None` if there
    /// was no such row.
    pub seen: Option<RowVersion>,
    pub waits_for: Option<Lockable>,
    times_out_at: Mono,
    next_check: Option<Mono>,
}

enum Activity {
    IdleSince(Mono),
    Waiting(Box<Running>),
    Committing(SqlAnswer),
    Ended,
}

pub(super) struct Session {
    activity: Activity,
    pub transaction: Transaction,
    /// Whether the client has gone. A session notices that only when its statement is over.
    is_abandoned: bool,
}

/// The state of one database, without network or disk. Callers collect the results of each call from
/// [`SqlEngine::next_effect`].
pub struct SqlEngine {
    pub(super) rules: SqlRules,
    pub(super) sessions: Vec<Session>,
    pub(super) locks: LockTable,
    pub(super) table: RowWrites,
    pub(super) order: SerialOrder,
    /// The sequence number of the latest row write.
    pub(super) writes: u64,
    pub(super) effects: VecDeque<(SqlSessionId, SessionEffect)>,
    mono: Mono,
    wall: Wall,
}

impl SqlEngine {
    /// Creates a database with an empty table.
    pub fn new(rules: SqlRules) -> SqlEngine {
        let (sessions, locks, table, order, effects) = Default::default();
        SqlEngine { rules, sessions, locks, table, order, writes: 0, effects, mono: Mono(0), wall: Wall(0) }
    }

    /// Sets the clocks for the calls that follow.
    pub fn set_time(&mut self, mono: Mono, wall: Wall) {
        (self.mono, self.wall) = (mono, wall);
    }

    pub(super) fn now(&self) -> Mono {
        self.mono
    }

    /// Opens a session.
    pub fn connect(&mut self) -> SqlSessionId {
        let activity = Activity::IdleSince(self.mono);
        self.sessions.push(Session { activity, transaction: Transaction::default(), is_abandoned: false });
        self.sessions.len() - 1
    }

    /// Ends a session as soon as its statement is over.
    pub fn disconnect(&mut self, id: SqlSessionId) {
        match self.sessions[id].activity {
            Activity::IdleSince(_) => self.end(id),
            _ => self.sessions[id].is_abandoned = true,
        }
    }

    /// Ends all sessions at once. Committed rows stay.
    pub fn shut_down(&mut self) {
        (0..self.sessions.len()).for_each(|id| self.end(id));
    }

    /// Whether the session is between `BEGIN` and the end of that transaction.
    pub fn is_in_transaction(&self, id: SqlSessionId) -> bool {
        self.sessions[id].transaction.began.is_some()
    }

    /// Returns the next pending session event, and resumes statements whose lock has become free.
    pub fn next_effect(&mut self) -> Option<(SqlSessionId, SessionEffect)> {
        while let Some(id) = self.locks.hand_over() {
            if let Activity::Waiting(running) = self.set_idle(id) {
                self.run(*running);
            }
        }
        self.effects.pop_front()
    }

    /// Starts a statement in an idle session. It waits for a lock for at most `wait`; zero stands for
    /// `NOWAIT` and `pg_try_advisory_lock`.
    pub fn execute(&mut self, id: SqlSessionId, statement: Statement, wait: Span) {
        let is_postgres = self.rules.dialect == Dialect::Postgres;
        let transaction = &mut self.sessions[id].transaction;
        let takes_snapshot = match statement {
            Statement::Begin | Statement::Commit | Statement::Rollback => false,
            Statement::Row(_, RowStatement::Select) => true,
            _ => is_postgres,
        };
        if takes_snapshot
            && self.rules.isolation != Isolation::ReadCommitted
            && transaction.snapshot.is_none()
        {
            transaction.snapshot = Some(self.table.clone());
            if is_postgres && self.rules.isolation == Isolation::Serializable {
                self.order.begin(id);
            }
        }
        // In PostgreSQL, `now()` stands still during a transaction.
        let now = transaction.began.filter(|_| is_postgres).unwrap_or(self.wall);
        let seen = if let Statement::Row(key, _) = &statement { self.visible(id, key) } else { None };
        let (times_out_at, next_check) = (self.mono + wait, Some(self.mono + CHECK_AFTER));
        self.run(Running { session: id, statement, now, seen, waits_for: None, times_out_at, next_check });
    }

    fn run(&mut self, running: Running) {
        let id = running.session;
        let transaction = &mut self.sessions[id].transaction;
        let progress = match &running.statement {
            Statement::Commit => {
                transaction.began = None;
                Ok(SqlAnswer::Done)
            }
            Statement::Rollback => {
                *transaction = Transaction::default();
                self.order.end(id);
                Ok(SqlAnswer::Done)
            }
            _ if transaction.has_failed => Ok(SqlAnswer::Failed(SqlError::TransactionAborted)),
            Statement::Begin => {
                transaction.began.get_or_insert(self.wall);
                Ok(SqlAnswer::Done)
            }
            Statement::Ping => Ok(SqlAnswer::Done),
            Statement::Lock(lock, scope) => self.lock(id, lock, *scope),
            Statement::Unlock(lock) => {
                let of = Lockable::named(lock.key, lock.mode);
                let was_held = self.unlock(id, LockScope::Session, Some(&of), EndReason::Deleted);
                Ok(if was_held { SqlAnswer::Done } else { SqlAnswer::Nothing })
            }
            Statement::Row(key, statement) => self.run_on_row(&running, key, *statement),
        };
        match progress {
            Ok(answer) => self.finish(id, answer),
            Err(lockable) => self.wait(running, lockable),
        }
    }

    fn lock(&mut self, id: SqlSessionId, lock: &NamedLock, scope: LockScope) -> Progress {
        if self.rules.one_lock_per_session {
            self.unlock(id, scope, None, EndReason::Deleted);
        }
        let lockable = Lockable::named(lock.key, lock.mode);
        if self.locks.blocker(&lockable, id).is_some() {
            return Err(lockable);
        }
        let name = holder_row(&lock.name, lock.mode, id as u64);
        self.locks.take(lockable, id, Hold { scope, name: Some(name.clone()) });
        self.effects.push_back((id, SessionEffect::Locked(name)));
        Ok(SqlAnswer::Done)
    }

    /// Releases one acquisition of the lock `of` by this session, or of any of its locks in `scope` if `of`
    /// is `None`. Returns `false` if there was nothing to release.
    fn unlock(&mut self, id: SqlSessionId, scope: LockScope, of: Option<&Lockable>, why: EndReason) -> bool {
        let Some(hold) = self.locks.release(id, scope, of) else { return false };
        if let Some(name) = hold.name {
            self.effects.push_back((id, SessionEffect::Unlocked(name, why)));
        }
        true
    }

    fn wait(&mut self, mut running: Running, lockable: Lockable) {
        let (id, is_named) = (running.session, !lockable.is_row());
        if running.times_out_at <= self.mono {
            let timeout = SqlAnswer::Failed(SqlError::LockTimeout);
            return self.finish(id, if is_named { SqlAnswer::Nothing } else { timeout });
        }
        if self.rules.dialect == Dialect::Mysql && self.is_deadlocked(id, &lockable) {
            if !is_named {
                self.end_transaction(id, EndReason::Deleted);
            }
            return self.finish(id, SqlAnswer::Failed(SqlError::Deadlock));
        }
        self.locks.enqueue(&lockable, id);
        running.waits_for = Some(lockable);
        self.sessions[id].activity = Activity::Waiting(Box::new(running));
    }

    /// Whether waiting for `wanted` deadlocks this session: the holder waits for it, directly or through
    /// others.
    ///
    /// MySQL checks named locks and row locks separately, so it misses a cycle that has both. PostgreSQL also
    /// fails a session that is merely queued ahead of a member of the cycle.
    fn is_deadlocked(&self, id: SqlSessionId, wanted: &Lockable) -> bool {
        let is_seen = |lockable: &&Lockable| {
            self.rules.dialect == Dialect::Postgres || lockable.is_row() == wanted.is_row()
        };
        let (mut open, mut visited) = (self.locks.blockers(wanted, id), Vec::new());
        while let Some(session) = open.pop() {
            if session == id || self.locks.waits_behind(wanted, session, id) {
                return true;
            }
            if let Activity::Waiting(running) = &self.sessions[session].activity
                && let Some(lockable) = running.waits_for.as_ref().filter(is_seen)
                && !visited.contains(&session)
            {
                visited.push(session);
                open.extend(self.locks.blockers(lockable, session));
            }
        }
        false
    }

    /// Completes a statement with this answer. If no explicit transaction is open, also commits its writes.
    fn finish(&mut self, id: SqlSessionId, mut answer: SqlAnswer) {
        let commits = !self.is_in_transaction(id) && !matches!(answer, SqlAnswer::Failed(_));
        if commits && !self.order.allows(id, SerialStep::Commit) {
            self.sessions[id].transaction = Transaction::default();
            answer = SqlAnswer::Failed(SqlError::Serialization);
        }
        let Session { transaction, activity, .. } = &mut self.sessions[id];
        let began = transaction.began;
        if began.is_none() && !transaction.writes.is_empty() {
            *activity = Activity::Committing(answer);
            return self.effects.push_back((id, SessionEffect::Commits(transaction.writes.clone())));
        }
        if began.is_none() {
            self.end_transaction(id, EndReason::Deleted);
        } else if matches!(answer, SqlAnswer::Failed(_)) && self.rules.dialect == Dialect::Postgres {
            // After an error, PostgreSQL releases the transaction's locks immediately, but rejects further
            // statements until the client ends the transaction.
            self.end_transaction(id, EndReason::Deleted);
            self.sessions[id].transaction = Transaction { began, has_failed: true, ..Transaction::default() };
        }
        if self.sessions[id].is_abandoned {
            return self.end(id);
        }
        self.set_idle(id);
        self.effects.push_back((id, SessionEffect::Answered(answer)));
    }

    /// Completes a session's commit after its writes have been applied.
    pub fn committed(&mut self, id: SqlSessionId) {
        if let Activity::Committing(answer) = self.sessions[id].activity {
            self.sessions[id].transaction = Transaction::default();
            self.finish(id, answer);
        }
    }

    fn end_transaction(&mut self, id: SqlSessionId, why: EndReason) {
        self.sessions[id].transaction = Transaction::default();
        self.order.end(id);
        while self.unlock(id, LockScope::Transaction, None, why) {}
    }

    /// Marks the session as idle and removes it from any lock's wait queue. Returns its previous activity.
    fn set_idle(&mut self, id: SqlSessionId) -> Activity {
        let before = std::mem::replace(&mut self.sessions[id].activity, Activity::IdleSince(self.mono));
        if let Activity::Waiting(running) = &before
            && let Some(lockable) = &running.waits_for
        {
            self.locks.dequeue(lockable, id);
        }
        before
    }

    fn end(&mut self, id: SqlSessionId) {
        if !matches!(self.set_idle(id), Activity::Ended) {
            self.end_transaction(id, EndReason::SessionEnded);
            while self.unlock(id, LockScope::Session, None, EndReason::SessionEnded) {}
            self.effects.push_back((id, SessionEffect::Ended));
        }
        self.sessions[id].activity = Activity::Ended;
    }

    /// When the session's next time-out or check is due. Call [`SqlEngine::expire`] then.
    pub fn deadline(&self, id: SqlSessionId) -> Option<Mono> {
        match &self.sessions[id].activity {
            Activity::IdleSince(since) => Some(*since + self.rules.idle_timeout?),
            Activity::Waiting(running) => {
                Some(running.next_check.unwrap_or(running.times_out_at).min(running.times_out_at))
            }
            Activity::Committing(_) | Activity::Ended => None,
        }
    }

    /// Handles the session's time-out, if one is due.
    pub fn expire(&mut self, id: SqlSessionId) {
        if self.deadline(id).is_none_or(|deadline| deadline > self.mono) {
            return;
        }
        let Session { activity: Activity::Waiting(running), is_abandoned, .. } = &mut self.sessions[id]
        else {
            return self.end(id);
        };
        let is_postgres = self.rules.dialect == Dialect::Postgres;
        let wanted = running.waits_for.clone().expect("a waiter has a lock to wait for");
        let is_get_lock = !is_postgres && wanted.is_exclusive_named();
        running.next_check = is_get_lock.then(|| self.mono + CHECK_AFTER);
        let is_over = running.times_out_at <= self.mono;
        if is_get_lock && (is_over || *is_abandoned) {
            self.finish(id, SqlAnswer::Nothing);
        } else if is_over {
            self.finish(id, SqlAnswer::Failed(SqlError::LockTimeout));
        } else if is_postgres && self.is_deadlocked(id, &wanted) {
            self.finish(id, SqlAnswer::Failed(SqlError::Deadlock));
        }
    }
}
