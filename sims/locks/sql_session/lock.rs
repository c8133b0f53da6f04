//! Acquire, check and release of a lock that lives as long as its connection.

use super::SqlSessionLock;
use super::defects::SqlSessionDefect;
use super::settings::SqlSessionSettings;
use crate::shared::background_renewal::OwnedTask;
use crate::stores::Purpose;
use crate::stores::sql::{
    LockScope, NamedLock, RowStatement, RowValues, SqlAnswer, SqlConnection, SqlDriver, Statement,
};
use fencepost_lock::{
    AcquireRequest, Acquired, DataAccess, Env, Extended, Grant, Lease, Lock, ReentryResult, Released, Reply,
    ResourceRequest,
};
use fencepost_model::{Digest, Mode, Mono, Refusal, Site, Span};
use fencepost_sim::SimTask;
use std::cell::Cell;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

const DONE: Reply<SqlAnswer> = Reply::Done(SqlAnswer::Done);

/// A lock that is held by a database connection. After any failure the connection is closed, which releases
/// whatever the server may have granted.
#[derive(Clone)]
pub(super) struct SessionLock {
    kind: SqlSessionLock,
    driver: Rc<SqlDriver>,
    settings: Rc<SqlSessionSettings>,
    data: DataPath,
}

/// The way to the protected data.
#[derive(Clone, Copy)]
pub(super) enum DataPath {
    OtherStore,
    OtherConnection,
    LocksConnection,
}

pub(super) struct SessionProof {
    lock: NamedLock,
    connection: Rc<SqlConnection>,
    /// A reference count of the locks held on this connection. The last release returns the connection to the
    /// pool.
    users: Rc<()>,
    holds: Cell<u32>,
    monitor: Option<OwnedTask<SimTask>>,
    /// Tells the task that pings the connection to stop. Cancelling it in mid-statement would close the
    /// connection.
    is_released: Rc<Cell<bool>>,
}

impl SessionLock {
    pub fn new(
        kind: SqlSessionLock,
        driver: SqlDriver,
        mut settings: SqlSessionSettings,
        data: DataPath,
    ) -> SessionLock {
        if settings.has(SqlSessionDefect::PoolerAdvisory) {
            settings.scope = LockScope::Session;
        }
        if settings.has(SqlSessionDefect::SessionLostUnnoticed) {
            settings.renew = None;
        }
        SessionLock { kind, driver: Rc::new(driver), settings: Rc::new(settings), data }
    }

    fn named(&self, AcquireRequest { name, mode, .. }: &AcquireRequest) -> NamedLock {
        let key = if self.settings.has(SqlSessionDefect::NameHashCollision) {
            // Hash the lock's name to 32 bits as Java's `String.hashCode` does, so that two names can
            // collide.
            name.bytes().fold(0_u32, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.into())).into()
        } else {
            let mut digest = Digest::default();
            name.hash(&mut digest);
            digest.finish()
        };
        let mode = if self.kind == SqlSessionLock::Advisory { *mode } else { Mode::Exclusive };
        NamedLock { key, mode, name: name.clone() }
    }

    async fn run(
        &self,
        on: &SqlConnection,
        purpose: Purpose,
        statement: Statement,
        wait: Span,
    ) -> Reply<SqlAnswer> {
        let until = self.driver.env.mono() + wait + self.settings.command_timeout;
        self.driver.run(on, purpose, statement, wait, until).await
    }

    /// Sends the statement that takes the lock, which blocks while another session holds it. Returns whether
    /// this connection got the lock.
    async fn take(&self, on: &SqlConnection, ask: &AcquireRequest) -> bool {
        let scope = self.settings.scope;
        if scope == LockScope::Transaction
            && self.run(on, Purpose::Acquire, Statement::Begin, Span::ZERO).await != DONE
        {
            return false;
        }
        let wait = ask.wait_until.since(self.driver.env.mono()).min(self.settings.lock_timeout);
        if self.kind != SqlSessionLock::ForUpdate {
            return self.run(on, Purpose::Acquire, Statement::Lock(self.named(ask), scope), wait).await
                == DONE;
        }
        let on_row = |statement| Statement::Row(ask.name.clone(), statement);
        let select = if ask.mode == Mode::Shared {
            RowStatement::SelectForShare
        } else {
            RowStatement::SelectForUpdate
        };
        let found = self.run(on, Purpose::Acquire, on_row(select), wait).await;
        if found == Reply::Done(SqlAnswer::Nothing) {
            // The row to lock does not exist yet. Insert it for the next attempt.
            for statement in [Statement::Rollback, on_row(RowStatement::Insert(RowValues::EMPTY))] {
                self.run(on, Purpose::Acquire, statement, Span::ZERO).await;
            }
        }
        matches!(found, Reply::Done(SqlAnswer::Row(_)))
    }

    /// Changes the re-entrant hold count by `by`, after a ping has shown that the session is alive. Only the
    /// client keeps the count: re-entry never blocks, and a lost reply ends the session anyway.
    async fn count(&self, proof: &SessionProof, by: i32) -> ReentryResult {
        if !self.settings.uses_one_connection() {
            return ReentryResult::Unreachable;
        }
        if self.extend(proof).await == Extended::Unknown {
            return ReentryResult::Unknown;
        }
        proof.holds.set(proof.holds.get().saturating_add_signed(by));
        ReentryResult::Holds(proof.holds.get())
    }

    /// Waits for `lock-delay`, so that the previous holder can notice its loss. Returns when our session was
    /// last known to be alive; `None` if it has ended.
    async fn wait_for_last_holder(&self, on: &SqlConnection) -> Option<Mono> {
        let mut now = self.driver.env.mono();
        let end = now + self.settings.lock_delay;
        while now < end {
            self.driver.env.sleep_until(self.settings.renew.map_or(end, |every| end.min(now + every))).await;
            now = self.driver.env.mono();
            let answer = self.run(on, Purpose::Acquire, Statement::Ping, Span::ZERO).await;
            if answer != DONE || self.driver.env.mono() > now + self.settings.command_timeout {
                return None;
            }
        }
        Some(now)
    }

    /// Starts a task that pings the session to prevent an idle time-out and to detect its loss.
    fn monitor(&self, proof: &SessionProof, lease: Lease, mut confirmed: Mono) -> Option<OwnedTask<SimTask>> {
        let every = self.settings.renew?;
        let SessionLock { driver, settings, .. } = self.clone();
        let (on, is_released) = (proof.connection.clone(), proof.is_released.clone());
        Some(OwnedTask(self.driver.env.spawn(async move {
            loop {
                let due = confirmed + every;
                driver.env.sleep_until(due).await;
                confirmed = driver.env.mono();
                // Count the ping's time-out from when it was due, so that a process pause cannot delay
                // telling the owner of a loss. If the owner is never told, wait forever: a time-out would
                // only close the connection and drop the lock.
                let until = due + if settings.loss_notice { settings.command_timeout } else { Span::LONGEST };
                if is_released.get()
                    || driver.run(&on, Purpose::Extend, Statement::Ping, Span::ZERO, until).await != DONE
                {
                    break;
                }
            }
            if settings.loss_notice {
                lease.lose();
            }
        })))
    }
}

impl Lock for SessionLock {
    type Proof = SessionProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<SessionProof> {
        let env = &self.driver.env;
        let held = ask.held.as_ref().and_then(|proof| proof.downcast_ref::<SessionProof>());
        let held = held.filter(|_| self.settings.uses_one_connection());
        loop {
            let connection = held.map_or_else(|| self.driver.connection(), |held| held.connection.clone());
            if self.take(&connection, &ask).await
                && let Some(confirmed) = self.wait_for_last_holder(&connection).await
            {
                if self.settings.has(SqlSessionDefect::ImplicitRelease) {
                    self.driver.put_back(connection.clone());
                }
                let lease = Lease::until(None);
                let mut proof = SessionProof {
                    lock: self.named(&ask),
                    connection,
                    holds: Cell::new(1),
                    users: held.map(|held| held.users.clone()).unwrap_or_default(),
                    monitor: None,
                    is_released: Rc::default(),
                };
                proof.monitor = self.monitor(&proof, lease.clone(), confirmed);
                return Acquired::Granted(Grant::new(proof, lease, None));
            }
            // The old session may still get a shared lock, and a retry would then hold it twice.
            if ask.mode == Mode::Shared && connection.is_broken() {
                return Acquired::Unknown;
            }
            drop(connection);
            // Give up if the acquire's time-out is near. Also give up if the owner holds other locks on this
            // connection: the attempt may have failed in a deadlock, and then the owner must release them.
            if held.is_some() || env.mono() + self.settings.reconnect_pause >= ask.wait_until {
                return Acquired::Refused(Refusal::TimedOut);
            }
            env.sleep_until_retry(env.mono() + self.settings.reconnect_pause).await;
        }
    }

    async fn extend(&self, proof: &SessionProof) -> Extended {
        match self.run(&proof.connection, Purpose::Extend, Statement::Ping, Span::ZERO).await {
            DONE => Extended::Until(None),
            _ => Extended::Unknown,
        }
    }

    fn access_data(
        &self,
        proof: &SessionProof,
        request: ResourceRequest,
        deadline: Mono,
    ) -> Option<DataAccess> {
        let (driver, on) = (self.driver.clone(), proof.connection.clone());
        match self.data {
            _ if request.operation.site() != Site::Resource => None,
            DataPath::OtherStore => None,
            DataPath::OtherConnection => {
                Some(Box::pin(async move { driver.access_data_pooled(request, deadline).await }))
            }
            DataPath::LocksConnection => {
                Some(Box::pin(async move { driver.access_data(&on, request, deadline).await }))
            }
        }
    }

    async fn enter(&self, proof: &SessionProof) -> ReentryResult {
        self.count(proof, 1).await
    }

    async fn leave(&self, proof: &SessionProof) -> ReentryResult {
        self.count(proof, -1).await
    }

    async fn release(&self, proof: &SessionProof) -> Released {
        proof.is_released.set(true);
        let statement = match self.settings.scope {
            LockScope::Transaction => Statement::Commit,
            // The defect `mysql-lock-outlives-rollback`: in one release out of four, act as if the work had
            // failed, and send `ROLLBACK` without unlocking.
            _ if self.settings.has(SqlSessionDefect::LockOutlivesRollback)
                && self.driver.env.random().is_multiple_of(4) =>
            {
                Statement::Rollback
            }
            LockScope::Session => Statement::Unlock(proof.lock.clone()),
        };
        let Reply::Done(answer) = self.run(&proof.connection, Purpose::Release, statement, Span::ZERO).await
        else {
            return Released::Unknown;
        };
        if !self.settings.has(SqlSessionDefect::ImplicitRelease) && Rc::strong_count(&proof.users) == 1 {
            self.driver.put_back(proof.connection.clone());
        }
        if answer == SqlAnswer::Done { Released::Released } else { Released::NotHeld }
    }
}
