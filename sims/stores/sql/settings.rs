//! The settings of the server, and the part of a data sheet that all locks on it share.

use super::SqlRules;
use crate::data_sheet::declare::{LEASE, PART_OF_LEASE, TIMEOUT, number};
use crate::data_sheet::unused::Unused;
use fencepost_model::property_name::is_operation_property;
use fencepost_model::{Claim, Descriptor, MachineSpec, Settings, Span};

words! {
    /// The product whose behaviour the server has.
    pub enum Dialect {
        /// PostgreSQL
        Postgres = "postgres",
        /// MySQL or MariaDB, with InnoDB
        Mysql = "mysql",
    }
}

words! {
    /// The isolation level of all transactions.
    pub enum Isolation {
        /// each statement sees what was committed before it; the default of PostgreSQL
        ReadCommitted = "read-committed",
        /// a transaction reads from one snapshot; the default of MySQL
        RepeatableRead = "repeatable-read",
        /// PostgreSQL fails transactions that may fit no serial order; MySQL locks each row that they read
        Serializable = "serializable",
    }
}

words! {
    /// Whether there is a standby, and whether commits wait for it.
    pub enum StandbyMode {
        /// there is one server
        None = "none",
        /// a standby takes over, and may lack the last commits
        Async = "async",
        /// a standby takes over, and every commit waits until the standby has it
        Sync = "sync",
    }
}

words! {
    /// How a pooler assigns the server's sessions to clients.
    pub enum PoolMode {
        /// clients connect to the server itself
        None = "none",
        /// a client keeps its session, which is reset when the client disconnects
        Session = "session",
        /// a client gets any idle session for each transaction
        Transaction = "transaction",
    }
}

words! {
    /// The place of the data that the lock protects.
    pub enum DataPlace {
        /// elsewhere in a scenario file; `compare` puts it here for failovers, restores and empty disks
        Unstated = "unstated",
        /// in this database, so it is lost with the database's commits
        Here = "here",
        /// in another store, which loses nothing
        Elsewhere = "elsewhere",
    }
}

settings! {
    /// The settings of the server. Each lock offers those that matter to it.
    pub struct SqlSettings {
        /// the product that the server is
        dialect: Dialect = Dialect::Postgres;
        /// isolation level of all transactions
        isolation: Isolation = Isolation::ReadCommitted;
        /// whether a standby takes over when the server fails
        replication: StandbyMode = StandbyMode::None;
        /// time without a sign of the primary after which the standby takes over
        detect: Span = Span::from_secs(2), TIMEOUT;
        /// where the protected data is kept
        data: DataPlace = DataPlace::Unstated;
        /// mode of a connection pooler such as PgBouncer
        pooler: PoolMode = PoolMode::None;
        /// time after which the server ends an idle session (`idle_session_timeout`,
        /// `idle_in_transaction_session_timeout`, `wait_timeout`); `0s` for never
        idle_timeout: Option<Span> = None, PART_OF_LEASE;
        /// silence after which the server's machine sends a TCP keepalive
        keepalive_idle: Span = Span::from_secs(7200), LEASE;
        /// interval between keepalives that get no answer
        keepalive_interval: Span = Span::from_secs(75), TIMEOUT;
        /// number of unanswered keepalives after which the connection is closed
        keepalive_count: u64 = 9, number(1, 127);
        /// whether `GET_LOCK` releases the lock that the session has, as before MySQL 5.7.5
        one_lock_per_session: bool = false;
    }
}

impl SqlSettings {
    pub(super) fn rules(&self) -> SqlRules {
        let SqlSettings { dialect, isolation, idle_timeout, one_lock_per_session, .. } = *self;
        SqlRules { dialect, isolation, idle_timeout, one_lock_per_session }
    }

    /// Adds the settings that the server ignores.
    pub(crate) fn add_unused(&self, unused: Unused) -> Unused {
        unused.idle(!self.has_standby(), &["detect"], "there is no `replication`")
    }

    pub(crate) fn has_standby(&self) -> bool {
        self.replication != StandbyMode::None
    }

    pub(crate) fn keeps_data(&self) -> bool {
        self.data == DataPlace::Here
    }

    /// Removes the claims about the data if a failover can lose it. No lock and no check prevents that.
    pub(crate) fn limit_claims(&self, claims: &mut Vec<Claim>) {
        if self.keeps_data() && self.replication == StandbyMode::Async {
            claims.retain(|claim| !is_operation_property(claim.property));
        }
    }

    /// The silence after which TCP keepalives close a connection.
    pub(crate) fn keepalive_timeout(&self) -> Span {
        self.keepalive_idle + self.keepalive_interval.saturating_mul(self.keepalive_count)
    }

    /// The longest time that the session of a client survives after its machine has vanished.
    pub(crate) fn longest_silence(&self) -> Span {
        let keepalive = self.keepalive_timeout();
        self.idle_timeout.map_or(keepalive, |idle| idle.min(keepalive))
    }

    /// The longest time until the servers agree on a primary once all faults are over.
    pub(crate) fn longest_failover(&self) -> Span {
        if self.has_standby() { self.detect.saturating_mul(2) } else { Span::ZERO }
    }
}

/// The part of the data sheet that all SQL locks share: the primary and standby servers and their machines.
pub(crate) const SQL_DESCRIPTOR: Descriptor = Descriptor {
    roles: &[("store", "the database server that is the primary at first"), ("replica", "its standby")],
    machines,
    ..Descriptor::EMPTY
};

fn machines(settings: &Settings) -> Vec<MachineSpec> {
    let mut machines = vec![MachineSpec { name: "database".to_owned(), role: "store" }];
    if settings.word("replication") != "none" {
        machines.push(MachineSpec { name: "standby".to_owned(), role: "replica" });
    }
    machines
}
