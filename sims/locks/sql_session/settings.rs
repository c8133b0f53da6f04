//! The settings of the locks that belong to a session.

use super::defects::SqlSessionDefect;
use crate::data_sheet::declare::{DRIFT, PART_OF_LEASE, PAUSE, TIMEOUT};
use crate::data_sheet::unused::Unused;
use crate::shared::owner_claims::StopsInTime;
use crate::stores::sql::{Dialect, LockScope, PoolMode, SqlSettings};
use fencepost_model::{Settings, Span, UnusedValue};

settings! {
    /// The settings of the client.
    pub struct SqlSessionSettings with SqlSessionDefect {
        /// how long the server keeps the lock
        scope: LockScope = LockScope::Session;
        /// whether an owner takes all its locks of the scope `session` on one connection, so that the server sees deadlocks
        one_connection: bool = false;
        /// interval at which the holder sends `SELECT 1` on the lock's connection; `0s` for never
        renew: Option<Span> = None, PART_OF_LEASE;
        /// whether the owner is told when the periodic `SELECT 1` on the lock's connection fails
        loss_notice: bool = true;
        /// time that a new holder waits before it works, so that the last one can notice a loss
        lock_delay: Span = Span::ZERO, PAUSE;
        /// clock drift that `lock-delay` allows for, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// time-out of a statement, not counting its wait for the lock; after it, the connection is closed
        command_timeout: Span = Span::from_millis(500), TIMEOUT;
        /// longest wait in the server's queue, after which the client asks again on a new connection
        lock_timeout: Span = Span::from_secs(30), TIMEOUT;
        /// pause before the next attempt after a connection has failed
        reconnect_pause: Span = Span::from_millis(50), TIMEOUT;
    }
}

impl SqlSessionSettings {
    pub(super) fn uses_one_connection(&self) -> bool {
        self.one_connection && self.scope == LockScope::Session
    }
}

/// All settings of a SQL session lock: those of its clients and those of the database server.
#[derive(Clone)]
pub(super) struct Setup {
    pub client: SqlSessionSettings,
    pub server: SqlSettings,
}

impl Setup {
    pub fn of(settings: &Settings) -> Setup {
        settings.parse_cached(|settings| {
            let mut client = SqlSessionSettings::of(settings);
            let mut server = SqlSettings::of(settings);
            // Infer the kind of lock: only `GET_LOCK` has `one-lock-per-session`, and only `FOR UPDATE` has
            // `dialect`.
            if settings.get("one-lock-per-session").is_some() {
                server.dialect = Dialect::Mysql;
            } else if settings.get("dialect").is_some() {
                client.scope = LockScope::Transaction;
            }
            Setup { client, server }
        })
    }

    /// Whether a pooler gives the session that holds the lock to other clients.
    pub fn shares_sessions(&self) -> bool {
        self.server.pooler == PoolMode::Transaction && self.client.scope == LockScope::Session
    }

    /// Whether the session of a vanished client always times out before keepalives close its connection.
    fn idle_timeout_comes_first(&self) -> bool {
        let Setup { client, server } = self;
        // A pooler's connection outlives the session, and a commit can wait for a standby without end.
        if server.pooler == PoolMode::Transaction || server.has_standby() {
            return false;
        }
        server.idle_timeout.is_some_and(|idle| client.lock_timeout + idle < server.keepalive_timeout())
    }

    /// The longest time from the end of a session until its owner is told; `None` if it is not told.
    pub fn longest_unnoticed(&self) -> Option<Span> {
        Some(self.client.renew.filter(|_| self.client.loss_notice)? + self.client.command_timeout)
    }

    /// The assumptions under which a holder notices its lost session before the next holder starts work.
    /// `None` if the settings cannot ensure this.
    pub fn stops_in_time(&self) -> Option<StopsInTime> {
        StopsInTime::by_silence(
            self.client.lock_delay,
            self.longest_unnoticed()?,
            self.client.drift_allowance,
        )
    }
}

/// The settings that the lock ignores or replaces.
pub(super) fn unused(settings: &Settings) -> Vec<UnusedValue> {
    let setup = Setup::of(settings);
    let Setup { client, server } = &setup;
    server
        .add_unused(Unused::of(settings))
        .idle(
            setup.idle_timeout_comes_first(),
            &["keepalive-idle", "keepalive-interval", "keepalive-count"],
            "the idle time-out ends a silent session sooner",
        )
        .idle_without_renewal(settings, &["loss-notice"])
        .idle(client.scope != LockScope::Session, &["one-connection"], "the lock belongs to a transaction")
        .idle(true, &["isolation"], "the locked row never changes")
        .idle(client.lock_delay == Span::ZERO, &["drift-allowance"], "there is no `lock-delay`")
        .idle(
            client.renew.is_none() || !client.loss_notice,
            &["drift-allowance"],
            "the owner is not told of a loss",
        )
        .idle(
            !client.one_connection,
            &["one-lock-per-session"],
            "without `one-connection`, each lock has its own session",
        )
        .list()
}
