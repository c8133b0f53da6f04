//! The SQL statements that acquire, extend and release a lock stored as a table row.

use super::defects::SqlTableDefect;
use super::settings::{ExpiryClock, Setup};
use crate::stores::Purpose;
use crate::stores::sql::{
    RowCondition, RowStatement, RowValues, SqlAnswer, SqlDriver, SqlError, SqlTime, Statement,
};
use fencepost_lock::{Env, Reply};
use fencepost_model::{Span, Wall};
use std::cell::RefCell;
use std::sync::Arc;

/// The lock table, as one client process uses it.
pub(super) struct LockRows {
    pub driver: SqlDriver,
    pub setup: Setup,
    /// The names of lock rows that are known to exist, so that no `INSERT` is tried for them. Empty if
    /// releases delete rows.
    existing: RefCell<Vec<Arc<str>>>,
}

impl LockRows {
    pub fn new(driver: SqlDriver, setup: Setup) -> LockRows {
        LockRows { driver, setup, existing: RefCell::default() }
    }

    pub async fn run(&self, purpose: Purpose, name: &Arc<str>, statement: RowStatement) -> Reply<SqlAnswer> {
        let timeout = self.setup.client.command_timeout;
        let until = self.driver.env.mono() + timeout;
        self.driver.run_pooled(purpose, Statement::Row(name.clone(), statement), timeout, until).await
    }

    /// Returns the current time, and the column values for a lease that starts now.
    fn lease(&self, owner: u64, increment: u64) -> (SqlTime, RowValues) {
        let ttl = self.setup.client.ttl;
        let (now, until) = match self.setup.client.clock {
            ExpiryClock::Server => (SqlTime::FromNow(Span::ZERO), SqlTime::FromNow(ttl)),
            ExpiryClock::Client => {
                let now = self.driver.env.wall();
                (SqlTime::At(now), SqlTime::At(Wall(now.0 + ttl.0 as i64)))
            }
        };
        (now, RowValues { owner, until, increment })
    }

    /// Takes an expired row over, or inserts a missing one.
    pub async fn take(&self, name: &Arc<str>, owner: u64) -> Reply<SqlAnswer> {
        let Setup { client, server, lease } = &self.setup;
        let (now, values) = self.lease(owner, client.fencing.into());
        if lease.expiry {
            let updated = match client.has(SqlTableDefect::SelectThenUpdate) {
                true => Box::pin(self.select_then_update(name, values)).await,
                false => {
                    self.run(Purpose::Acquire, name, RowStatement::Update(RowCondition::Expired(now), values))
                        .await
                }
            };
            if updated != Reply::Done(SqlAnswer::Nothing) || self.existing.borrow().contains(name) {
                return updated;
            }
        }
        let (_, values) = self.lease(owner, values.increment);
        let inserted = self.run(Purpose::Acquire, name, RowStatement::Insert(values)).await;
        let row_stays = !client.delete_row && !server.has_standby();
        if row_stays && inserted == Reply::Done(SqlAnswer::Failed(SqlError::DuplicateKey)) {
            self.existing.borrow_mut().push(name.clone());
        }
        inserted
    }

    async fn select_then_update(&self, name: &Arc<str>, values: RowValues) -> Reply<SqlAnswer> {
        let (driver, timeout) = (&self.driver, self.setup.client.command_timeout);
        let (connection, until) = (driver.connection(), driver.env.mono() + timeout);
        let run = |statement| driver.run(&connection, Purpose::Acquire, statement, timeout, until);
        run(Statement::Begin).await;
        let updated = match run(Statement::Row(name.clone(), RowStatement::Select)).await {
            Reply::Done(SqlAnswer::Row(row)) if row.until <= driver.env.wall() => {
                run(Statement::Row(name.clone(), RowStatement::Update(RowCondition::Always, values))).await
            }
            other => other.map(|_| SqlAnswer::Nothing),
        };
        let Reply::Done(_) = run(Statement::Commit).await else { return Reply::Unknown };
        driver.put_back(connection);
        updated
    }

    pub async fn extend(&self, name: &Arc<str>, owner: u64) -> Reply<SqlAnswer> {
        let is_blind = self.setup.client.has(SqlTableDefect::RenewAsUpsert);
        let condition = if is_blind { RowCondition::Always } else { RowCondition::Owner(owner) };
        let (_, mut values) = self.lease(owner, 0);
        // An extension that arrives after a later one must not take back the time that the owner was promised.
        if let SqlTime::At(until) = values.until
            && (self.setup.client.deadline || self.setup.client.renew_after_error)
        {
            values.until = SqlTime::AtLeast(until);
        }
        self.run(Purpose::Extend, name, RowStatement::Update(condition, values)).await
    }

    pub async fn clear_row(&self, name: &Arc<str>, condition: RowCondition) -> Reply<SqlAnswer> {
        let client = &self.setup.client;
        let statement = match client.delete_row {
            true => RowStatement::Delete(condition),
            false if client.release_writes_time => {
                let until = SqlTime::At(self.driver.env.wall());
                RowStatement::Update(condition, RowValues { until, ..RowValues::EMPTY })
            }
            false => RowStatement::Update(condition, RowValues::EMPTY),
        };
        self.run(Purpose::Release, name, statement).await
    }
}
