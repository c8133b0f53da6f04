//! Libraries whose lock belongs to a session or a transaction of the database.

use super::database::{POOLER, REPLICATION, on_database};
use super::option::{FLAG, TIME, millis, seconds};
use fencepost_model::{Preset, PresetOption, Settings, Span};

const IDLE_IN_TRANSACTION: PresetOption = option! {
    /// setting of PostgreSQL: time after which it ends a session that is idle in a transaction, in
    /// milliseconds; `0s` for never
    "idle_in_transaction_session_timeout" = Span::ZERO, TIME
        => "idle-timeout, if the lock belongs to a transaction"
};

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
        Ok(on_database("postgres-advisory", options, settings))
    },
    code,
    for_long_work: NO_LEASE,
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
        SAME_CONNECTION,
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
    code,
    for_long_work: NO_LEASE,
    warnings,
    not_modelled: &[
        SAME_CONNECTION,
        "a ping and the release may use the connection at the same time, and then fail",
    ],
};

pub(super) const QUARTZ: Preset = Preset {
    name: "quartz",
    about: "the row lock of Quartz's JDBC job store: `SELECT … FOR UPDATE` on a row of `QRTZ_LOCKS`",
    follows: "Quartz 2: StdRowLockSemaphore.java (github.com/quartz-scheduler/quartz)",
    options: &[IDLE_IN_TRANSACTION, POOLER, REPLICATION],
    older_defaults: &[],
    convert: |options| {
        let timeout = options.span(IDLE_IN_TRANSACTION.spec.name);
        Ok(on_database("sql-for-update", options, vec![("idle-timeout", timeout.into())]))
    },
    code,
    for_long_work: NO_LEASE,
    warnings: |options| {
        let scope = "Quartz holds this lock only while it updates its own tables, not while your job runs";
        [vec![scope.to_owned()], warnings(options)].concat()
    },
    not_modelled: &[
        SAME_CONNECTION,
        "the check-ins by which Quartz declares a node dead, and runs its jobs again",
    ],
};

const NO_LEASE: &str = "the lock has no lease, but its connection must not be idle for too long. A longer idle time-out \
                        helps too, but only if the server and every proxy before it are yours to configure";
const SAME_CONNECTION: &str = "work on the lock's own connection, which fails when the lock is lost";

fn warnings(_: &Settings) -> Vec<String> {
    vec![
        "this answer is about work outside the lock's own connection. Statements on that connection fail when the \
         session ends, so write through it if you can"
            .to_owned(),
        "if the holder's whole machine vanishes, the lock stays until TCP keepalives or an idle time-out end the \
         session: over 2 hours by default"
            .to_owned(),
    ]
}

fn code(options: &Settings, option: &str) -> Option<String> {
    Some(match option {
        "xact" if options.flag(option) => "BEGIN; SELECT pg_advisory_xact_lock(42);".to_owned(),
        "xact" => "SELECT pg_advisory_lock(42);".to_owned(),
        "refresh_interval_secs" => format!("lock.acquire({option}={})", seconds(options.span(option))),
        "keep-alive" => {
            let every = options.span(option);
            format!("SELECT 1;  -- on the lock's connection, every {every}: keep-alive = \"{every}\"")
        }
        "wait_timeout" => format!("SET {option} = {};", millis(options.span(option)).div_ceil(1_000)),
        _ if option.starts_with("idle_") => format!("SET {option} = {};", millis(options.span(option))),
        _ => return None,
    })
}
