//! Libraries whose lock belongs to a session or a transaction of the database.

use super::database::{POOLER, REPLICATION, on_database};
use super::option::{FLAG, TIME};
use crate::data_sheet::declare::{LEASE, TIMEOUT};
use fencepost_model::{MappedSettings, Preset, PresetOption, SettingValue, Settings, Span};

const IDLE_IN_TRANSACTION: PresetOption = option! {
    /// setting of PostgreSQL: time after which it ends a session that is idle in a transaction, in
    /// milliseconds; `0s` for never
    "idle_in_transaction_session_timeout" = Span::ZERO, TIME
        => "idle-timeout, if the lock belongs to a transaction"
};

const KEEPALIVES_IDLE: PresetOption = option! {
    /// setting of PostgreSQL: silence after which it probes a client's machine, in seconds
    "tcp_keepalives_idle" = Span::from_secs(7200), LEASE => "keepalive-idle"
};

const KEEPALIVES_INTERVAL: PresetOption = option! {
    /// setting of PostgreSQL: time between two of the nine probes, in seconds
    "tcp_keepalives_interval" = Span::from_secs(75), TIMEOUT => "keepalive-interval"
};

fn on_postgres(
    lock: &'static str,
    options: &Settings,
    mut settings: Vec<(&'static str, SettingValue)>,
) -> MappedSettings {
    settings.push(("keepalive-idle", options.span(KEEPALIVES_IDLE.spec.name).into()));
    settings.push(("keepalive-interval", options.span(KEEPALIVES_INTERVAL.spec.name).into()));
    on_database(lock, options, settings)
}

pub(super) const ADVISORY: Preset = Preset {
    name: "pg-advisory-lock",
    about: "PostgreSQL's `pg_advisory_lock`, called directly or through a library such as PALs",
    follows: "PostgreSQL 15, chapter 13.3.5; PALs 0.4: pals/core.py (github.com/level12/pals). A maintainer of PgBouncer \
              agrees that locks of the session do not work in transaction mode (pgbouncer/pgbouncer#617). The \
              maintainer of Wolverine confirms two leaders after a session had ended (JasperFx/wolverine#2607)",
    options: options! {
        POOLER;
        /// whether the lock is taken with `pg_advisory_xact_lock`
        "xact" = false, FLAG => "scope = transaction, or else session";
        /// setting of PostgreSQL: time after which it ends an idle session, in milliseconds; `0s` for never
        "idle_session_timeout" = Span::ZERO, TIME => "idle-timeout, if the lock belongs to the session";
        IDLE_IN_TRANSACTION;
        /// not an option of the library: interval at which your code sends a query on the lock's connection;
        /// `0s` for never
        "keep-alive" = Span::ZERO, TIME => "renew = keep-alive";
        KEEPALIVES_IDLE;
        KEEPALIVES_INTERVAL;
        REPLICATION;
    },
    older_defaults: &[],
    convert: |options| {
        let (scope, timeout) = match options.flag("xact") {
            true => ("transaction", IDLE_IN_TRANSACTION.spec.name),
            false => ("session", "idle_session_timeout"),
        };
        let settings = vec![
            ("scope", scope.into()),
            ("idle-timeout", options.span(timeout).into()),
            ("renew", options.span("keep-alive").into()),
        ];
        Ok(on_postgres("postgres-advisory", options, settings))
    },
    warnings: |options| {
        let mut all = warnings(options);
        if options.word("pooler") == "transaction" && !options.flag("xact") {
            let cure = "take the lock with `pg_advisory_xact_lock` in a transaction that stays open (`xact = true`), or \
                        on a connection that bypasses the pooler";
            all.insert(0, cure.to_owned());
        }
        all
    },
    not_modelled: &[
        "the package `advisory-lock` for Node ends the process when its connection breaks; in the model, the work goes on",
    ],
};

pub(super) const PYMYSQLLOCK: Preset = Preset {
    name: "pymysqllock",
    about: "MySQL's `GET_LOCK` as PyMySQLLock calls it; by default with a ping every 10 s",
    follows: "PyMySQLLock 0.2: lock.py (github.com/sanketplus/PyMySQLLock); the defaults of MariaDB 10.11",
    options: options! {
        /// interval between pings on the lock's connection, in seconds; `0s` for code that sends none
        "refresh_interval_secs" = Span::from_secs(10), TIME => "renew = refresh_interval_secs";
        /// setting of MySQL: time after which it ends an idle session, in seconds
        "wait_timeout" = Span::from_secs(8 * 3600), TIME => "idle-timeout = wait_timeout";
        REPLICATION;
    },
    older_defaults: &[],
    convert: |options| {
        let settings = vec![
            ("renew", options.span("refresh_interval_secs").into()),
            ("idle-timeout", options.span("wait_timeout").into()),
        ];
        Ok(on_database("mysql-get-lock", options, settings))
    },
    warnings,
    not_modelled: &["a ping and the release may use the connection at the same time, and then fail"],
};

pub(super) const QUARTZ: Preset = Preset {
    name: "quartz",
    about: "the row lock of Quartz's JDBC job store: `SELECT … FOR UPDATE` on a row of `QRTZ_LOCKS`",
    follows: "Quartz 2: StdRowLockSemaphore.java (github.com/quartz-scheduler/quartz)",
    options: &[IDLE_IN_TRANSACTION, KEEPALIVES_IDLE, KEEPALIVES_INTERVAL, POOLER, REPLICATION],
    older_defaults: &[],
    convert: |options| {
        let timeout = options.span(IDLE_IN_TRANSACTION.spec.name);
        Ok(on_postgres("sql-for-update", options, vec![("idle-timeout", timeout.into())]))
    },
    warnings: |options| {
        let scope = "Quartz holds this lock only while it updates its own tables, not while your job runs";
        [vec![scope.to_owned()], warnings(options)].concat()
    },
    not_modelled: &[
        Preset::MAY_HIDE_HARM,
        "Quartz declares a node dead if it misses its check-ins, and may run its jobs again",
    ],
};

fn warnings(_: &Settings) -> Vec<String> {
    vec![
        "the lock does not protect work outside the lock's own connection. Statements on that connection fail when the \
         session ends, so write through it if you can: `gate = \"same-transaction\"`"
            .to_owned(),
        "if the holder's whole machine vanishes, the lock stays until TCP keepalives or an idle time-out end the \
         session: over 2 hours by default"
            .to_owned(),
    ]
}
