//! The lock tables of ShedLock and of Spring Integration.

use super::database::{REPLICATION, on_database};
use super::option::{FLAG, TIME, conflict, polls_every};
use fencepost_model::{MappedSettings, OptionConflict, Preset, SettingValue, Settings, Span};

pub(super) const SHEDLOCK: Preset = Preset {
    name: "shedlock",
    about: "ShedLock with a JDBC provider; by default a lease that is not renewed, by the clocks of the clients",
    follows: "ShedLock 7.10: SqlStatementsSource.java, StorageBasedLockProvider.java and KeepAliveLockProvider.java \
              (github.com/lukas-krecan/ShedLock). Its README says that a task which outlasts `lockAtMostFor` shares the \
              lock, and its maintainer recommends `KeepAliveLockProvider` for that (lukas-krecan/ShedLock#1596). \
              The maintainer confirms that a client whose clock is ahead takes a held lock (#231), and that \
              `usingDbTime` prevents it (#263)",
    options: options! {
        /// length of the lease, in milliseconds if it has no unit; the library has no default, and this is the example in its README
        "lockAtMostFor" = Span::from_secs(600), TIME => "ttl = lockAtMostFor";
        /// shortest time for which the lock is kept, in milliseconds if it has no unit
        "lockAtLeastFor" = Span::ZERO, TIME => "min-hold = lockAtLeastFor";
        /// whether the database's clock decides the expiry
        "usingDbTime" = false, FLAG => "clock = server, or else client and release-writes-time";
        /// whether this wrapper renews the lease
        "KeepAliveLockProvider" = false, FLAG
            => "renew = lockAtMostFor / 2, renew-checks-clock; the first error ends the renewal";
        REPLICATION;
    },
    older_defaults: &[],
    convert: shedlock,
    warnings: shedlock_warnings,
    not_modelled: &[
        "the library skips a task whose lock is taken; in the model, others ask a hundred times during a lease",
        "a connection pool may wait for the database, so that a renewal gets over a short restart",
        Preset::MAY_HIDE_HARM,
        "the library never renews an expired row",
        "the row names only the host, so a late release can free the lock of another task there",
    ],
};

pub(super) const SPRING: Preset = Preset {
    name: "spring-jdbc",
    about: "`JdbcLockRegistry` of Spring Integration; by default a lease of 10 s that is not renewed, by the clocks of \
            the clients",
    follows: "Spring Integration 7: JdbcLockRegistry.java and DefaultLockRepository.java \
              (github.com/spring-projects/spring-integration)",
    options: options! {
        /// length of the lease, in milliseconds
        "timeToLive" = Span::from_secs(10), TIME => "ttl = timeToLive";
        /// pause between two attempts to get the lock
        "idleBetweenTries" = Span::from_millis(100), TIME => "retry-min and retry-max";
        /// interval at which your own code calls this method; `0s` if it does not
        "renewLock" = Span::ZERO, TIME => "renew = renewLock; the first error ends the renewal";
        REPLICATION;
    },
    older_defaults: &[],
    convert: |options| {
        let settings = vec![
            ("clock", "client".into()),
            ("delete-row", true.into()),
            ("renew", options.span("renewLock").into()),
        ];
        lease(options, "timeToLive", options.span("idleBetweenTries"), settings)
    },
    warnings: |_| vec![CLIENT_CLOCKS.to_owned()],
    not_modelled: &[
        "the library sends its `UPDATE` and `INSERT` in one transaction, so a client that is paused before the commit \
         keeps others waiting",
        "`renewLock` throws if the lock is lost; the model assumes that your work goes on",
        Preset::MAY_HIDE_HARM,
        "a process has one id for all acquires, so a late release can free its next lock",
    ],
};

const CLIENT_CLOCKS: &str = "each client compares the expiry with its own clock, so count the difference between their \
                             clocks as part of `clock.step`";

const RENEWAL_BY_CLIENT_CLOCK: &str = "`KeepAliveLockProvider` stops renewing if the client's clock jumps ahead by half \
                                       of `lockAtMostFor`, even with `usingDbTime()`: count that clock in `clock.step`";

const TICK_BY_DATABASE_CLOCK: &str = "with `usingDbTime()`, a machine with a slow clock runs a short tick again, unless \
                                      `lockAtLeastFor` is longer than the difference between the clocks";

fn shedlock_warnings(options: &Settings) -> Vec<String> {
    if !options.flag("usingDbTime") {
        return vec![format!(
            "{CLIENT_CLOCKS}; `usingDbTime()` avoids that, but a tick then needs `lockAtLeastFor`"
        )];
    }
    let warnings = [
        (options.flag("KeepAliveLockProvider"), RENEWAL_BY_CLIENT_CLOCK),
        (options.span("lockAtLeastFor") == Span::ZERO, TICK_BY_DATABASE_CLOCK),
    ];
    warnings.into_iter().filter(|(applies, _)| *applies).map(|(_, warning)| warning.to_owned()).collect()
}

fn shedlock(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let (ttl, renews) = (options.span("lockAtMostFor"), options.flag("KeepAliveLockProvider"));
    if options.span("lockAtLeastFor") > ttl {
        let why = "it is longer than `lockAtMostFor`";
        return Err(conflict("lockAtLeastFor", why, "lower it, or raise `lockAtMostFor`"));
    }
    if renews && ttl < Span::from_secs(30) {
        return Err(conflict("lockAtMostFor", "`KeepAliveLockProvider` demands at least 30 s", "raise it"));
    }
    let settings = vec![
        ("clock", if options.flag("usingDbTime") { "server" } else { "client" }.into()),
        ("release-writes-time", (!options.flag("usingDbTime")).into()),
        ("renew", if renews { Span(ttl.0 / 2) } else { Span::ZERO }.into()),
        ("renew-checks-clock", renews.into()),
        ("min-hold", options.span("lockAtLeastFor").into()),
    ];
    lease(options, "lockAtMostFor", Span(ttl.0 / 100), settings)
}

/// Builds the lease settings for ShedLock and Spring Integration. Neither gives the owner a deadline, or
/// frees the lock's row after an error.
fn lease(
    options: &Settings,
    ttl: &'static str,
    retry: Span,
    mut settings: Vec<(&'static str, SettingValue)>,
) -> Result<MappedSettings, OptionConflict> {
    if options.span(ttl) < Span::from_millis(1) {
        return Err(conflict(ttl, "it must be greater than zero", "write a time such as \"30s\""));
    }
    settings.push(("ttl", options.span(ttl).into()));
    settings.extend(polls_every(retry));
    settings.extend(["deadline", "clean-up", "renew-after-error"].map(|name| (name, false.into())));
    Ok(on_database("sql-lease", options, settings))
}
