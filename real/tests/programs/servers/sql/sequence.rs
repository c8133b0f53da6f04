//! Generates the steps of three sessions that compete for three rows and two named locks.

use super::pair::{Pair, Stop};
use super::text::WAIT;
use crate::sequences::Choices;
use fencepost_catalogue::stores::sql::{
    Dialect, Isolation, LockScope, NamedLock, RowCondition, RowStatement, RowValues, SqlAnswer, SqlSessionId,
    SqlTime, Statement,
};
use fencepost_model::{Mode, Span, Wall};
use fencepost_try::store::StoreLink;
use std::sync::Arc;

const STEPS: u64 = 20;
const LOCKING_READS: [RowStatement; 2] = [RowStatement::SelectForUpdate, RowStatement::SelectForShare];

pub struct SqlSequence<'a> {
    pub pair: Pair<'a>,
    pub number: u64,
    pub choices: Choices,
}

impl SqlSequence<'_> {
    pub fn run(&mut self, used: &mut Vec<StoreLink>) -> Result<(), Stop> {
        let mut sessions = [0; 3];
        for session in &mut sessions {
            *session = self.pair.connect(used.pop())?;
        }
        for row in 0..2 {
            self.pair.execute(
                0,
                Statement::Row(self.row(row), RowStatement::Insert(RowValues::EMPTY)),
                WAIT,
            )?;
        }
        if self.number.is_multiple_of(4) {
            self.approach_deadlock()?;
        }
        // Often use only row locks or only named locks, because that causes more conflicts.
        let share_of_named = self.choices.one_of(&[0, 0, 4, 10]);
        for _ in 0..STEPS {
            let session = &mut sessions[self.choices.below(3) as usize];
            self.step(session, share_of_named)?;
            self.roll_back_gap_locks()?;
        }
        if self.number % 200 == 7 {
            self.pair.restart()?;
        }
        self.compare_final_state(used.pop())
    }

    /// Sets up all but the last step of a deadlock: two sessions take one lock each, and the first then
    /// requests the second's.
    fn approach_deadlock(&mut self) -> Result<(), Stop> {
        let locks = [0, 1].map(|nth| {
            let select =
                if nth == 0 { self.choices.one_of(&LOCKING_READS) } else { RowStatement::SelectForUpdate };
            let row = Statement::Row(self.row(nth), select);
            self.choices.one_of(&[row, Statement::Lock(self.named(nth), LockScope::Session)])
        });
        for (session, lock) in locks.iter().enumerate() {
            self.pair.execute(session, Statement::Begin, WAIT)?;
            self.pair.execute(session, lock.clone(), WAIT)?;
        }
        self.pair.execute(0, locks[1].clone(), WAIT)
    }

    fn step(&mut self, session: &mut SqlSessionId, share_of_named: u64) -> Result<(), Stop> {
        if self.pair.twins[*session].link.is_none() {
            *session = self.pair.connect(None)?;
        }
        let (waits, is_open) =
            (self.pair.twins[*session].running.is_some(), self.pair.model.is_in_transaction(*session));
        let statement = match self.choices.below(50) {
            0 => return self.pair.disconnect(*session),
            1..4 => return self.pair.pass(Span::from_secs(1 + self.choices.below(2))),
            4..14 if waits => return self.pair.pass(Span::from_secs(1)),
            _ if waits => return Ok(()),
            4..24 if !is_open => Statement::Begin,
            4..10 => Statement::Commit,
            10..12 => Statement::Rollback,
            24 => Statement::Ping,
            _ if self.choices.below(10) < share_of_named => self.on_named_lock(),
            _ => return self.on_row(*session),
        };
        let wait = self.wait(matches!(statement, Statement::Lock(..)));
        self.pair.execute(*session, statement, wait)
    }

    fn wait(&mut self, can_try: bool) -> Span {
        if can_try && self.choices.below(4) == 0 { Span::ZERO } else { WAIT }
    }

    /// The primary key of one of this sequence's three table rows. Rows 0 and 1 always exist; row 2 may not.
    fn row(&self, row: u64) -> Arc<str> {
        format!("{:06}-{row}", self.number).into()
    }

    fn named(&self, lock: u64) -> NamedLock {
        NamedLock { mode: Mode::Exclusive, key: self.number * 10 + lock, name: "".into() }
    }

    fn on_named_lock(&mut self) -> Statement {
        let lock = self.choices.below(2);
        match self.choices.below(3) {
            0 => Statement::Unlock(self.named(lock)),
            1 if self.pair.rules.dialect == Dialect::Postgres => {
                Statement::Lock(self.named(lock), LockScope::Transaction)
            }
            _ => Statement::Lock(self.named(lock), LockScope::Session),
        }
    }

    fn on_row(&mut self, session: SqlSessionId) -> Result<(), Stop> {
        let (row, now) = (self.choices.below(3), self.pair.wall());
        let mut time = |seconds| {
            let span = Span::from_secs(seconds);
            self.choices.one_of(&[SqlTime::FromNow(span), SqlTime::At(Wall(now.0 + span.0 as i64))])
        };
        let (expired, until) = (RowCondition::Expired(time(0)), time(2));
        let values = RowValues { owner: self.choices.below(2), until, increment: 1 };
        let condition =
            self.choices.one_of(&[RowCondition::Always, RowCondition::Owner(0), expired, expired]);
        let statement = match (row, self.choices.below(12)) {
            (_, 0..2) => RowStatement::Select,
            (_, 2..4) => RowStatement::SelectForUpdate,
            (_, 10..) => RowStatement::SelectForShare,
            (2, 4..7) | (_, 4) => RowStatement::Insert(values),
            (2, 7 | 8) => RowStatement::Delete(condition),
            _ => RowStatement::Update(condition, values),
        };
        let key = self.row(row);
        let wait =
            self.wait(matches!(statement, RowStatement::SelectForUpdate | RowStatement::SelectForShare));
        let (statement, wait) =
            self.substitute(session, &key, statement).map_or((statement, wait), |other| (other, Span::ZERO));
        self.pair.execute(session, Statement::Row(key, statement), wait)
    }

    /// Returns a harmless statement to send instead, with `NOWAIT`, if `statement` could trigger behaviour
    /// that the model leaves out, such as several waiters for one row. `None` if it can be sent as it is.
    fn substitute(
        &self,
        session: SqlSessionId,
        key: &Arc<str>,
        statement: RowStatement,
    ) -> Option<RowStatement> {
        let Pair { model, rules, twins, transcript, .. } = &self.pair;
        let has_waiter =
            twins.iter().any(|twin| matches!(&twin.running, Some(Statement::Row(of, _)) if of == key));
        let is_postgres = rules.dialect == Dialect::Postgres;
        let in_postgres_transaction = is_postgres && model.is_in_transaction(session);
        if has_waiter {
            return Some(if in_postgres_transaction {
                RowStatement::Select
            } else {
                RowStatement::SelectForShare
            });
        }

        let may_see_two_rows = in_postgres_transaction
            && rules.isolation != Isolation::ReadCommitted
            && matches!(statement, RowStatement::Insert(_))
            && transcript.iter().any(|line| line.contains("DELETE"));
        (model.has_several_readers(session, key) || may_see_two_rows).then_some(RowStatement::SelectForUpdate)
    }

    /// Rolls back every MySQL transaction that has just looked for a missing row. InnoDB takes a gap lock in
    /// that case, which the model leaves out.
    fn roll_back_gap_locks(&mut self) -> Result<(), Stop> {
        let missing = self.row(2);
        let has_one = |pair: &Pair<'_>, session: SqlSessionId| {
            let twin = &pair.twins[session];
            let may_have = match &twin.last {
                Some((Statement::Row(_, RowStatement::Select), _))
                    if pair.rules.isolation != Isolation::Serializable =>
                {
                    false
                }
                Some((Statement::Row(key, _), SqlAnswer::Nothing)) => *key == missing,
                _ => false,
            };
            may_have && pair.rules.dialect == Dialect::Mysql && pair.model.is_in_transaction(session)
        };
        while let Some(session) = (0..self.pair.twins.len()).find(|session| has_one(&self.pair, *session)) {
            self.pair.execute(session, Statement::Rollback, WAIT)?;
        }
        Ok(())
    }

    /// Checks that the model and the real server end in the same state, by reading every row and trying the
    /// locks from a new session.
    fn compare_final_state(&mut self, used: Option<StoreLink>) -> Result<(), Stop> {
        let session = self.pair.connect(used)?;
        for row in 0..3 {
            self.pair.execute(session, Statement::Row(self.row(row), RowStatement::Select), WAIT)?;
        }
        for nth in 0..2 {
            self.pair.execute(
                session,
                Statement::Row(self.row(nth), RowStatement::SelectForUpdate),
                Span::ZERO,
            )?;
            self.pair.execute(session, Statement::Lock(self.named(nth), LockScope::Session), Span::ZERO)?;
        }
        Ok(())
    }
}
