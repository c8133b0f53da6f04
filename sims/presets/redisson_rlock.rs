//! `RLock` of Redisson, as `RedissonClient.getLock` gives it.

use super::deployment::{PERSISTENCE, PROMOTION, REPLICAS, deployed};
use super::option::{FLAG, NO_TIMEOUT, TIME, as_timeout, time_if_set, version};
use super::without_clean_up;
use crate::data_sheet::declare::number;
use fencepost_model::{
    MakeValue, MappedSettings, OlderDefaults, OptionConflict, Preset, PresetOption, Settings, Span, VERSION,
};

pub(super) const PRESET: Preset = Preset {
    name: "redisson-rlock",
    about: "`RLock` of Redisson; by default a lease of 30 s that a watchdog renews every 10 s",
    follows: "Redisson 3.17.7 to 3.52.0: RedissonBaseLock and, since 3.44, RenewalTask and LockTask; RedisExecutor, \
              CommandAsyncService and the defaults of BaseConfig and Config (github.com/redisson/redisson)",
    options: options! {
        /// length of the lease without `leaseTime`, in milliseconds; the watchdog renews it after a third of
        /// that
        "lockWatchdogTimeout" = Span::from_secs(30), TIME
            => "ttl = lockWatchdogTimeout, renew = lockWatchdogTimeout / 3, loss-notice = false";
        /// length of the lease as an argument of `lock` or `tryLock`, which turns the watchdog off; `0s` for
        /// none, the default
        "leaseTime" = Span::ZERO, TIME => "ttl = leaseTime, renew = 0s";
        /// how long `tryLock` waits while somebody else holds the lock
        "waitTime" = Span::ZERO, TIME => "nothing: the scenario says how long clients wait";
        LIBRARY_VERSION;
        /// time-out of a command, in milliseconds
        "timeout" = Span::from_secs(3), TIME => "command-timeout = timeout";
        /// number of retries of a command
        "retryAttempts" = 4, number(0, 100) => "command-retries = retryAttempts, of extensions and releases; as many spare-connections";
        /// pause between retries; in the library a strategy, by default `EqualJitterDelay` from 1 s to 2 s
        "retryDelay" = Span::from_secs(1), TIME
            => "command-retry-interval = retryDelay; for 1 s, renew / retryAttempts if that is from 1 s to 2 s";
        /// pause between retries in versions before 3.48, in milliseconds; `0s` for none
        "retryInterval" = Span::ZERO, TIME
            => "command-retry-interval = retryInterval, instead of `retryDelay`";
        /// whether an acquire or a renewal fails if no replica confirms it
        "checkLockSyncedSlaves" = true, FLAG => "wait = 1 while a replica is connected; false: wait = 0";
        /// how long an acquire or a renewal waits for the replicas, in milliseconds
        "slavesSyncTimeout" = Span::from_secs(1), TIME => "wait-timeout = slavesSyncTimeout";
        REPLICAS;
        PROMOTION;
        PERSISTENCE;
    },
    older_defaults: &[
        OlderDefaults { version: "3.44", defaults: RETRIES_BEFORE_3_48 },
        OlderDefaults { version: "3.0", defaults: RETRIES_BEFORE_3_48 },
    ],
    convert,
    warnings,
    not_modelled: &[
        "when the last replica has gone, the library needs about 3 s to stop waiting for it; the model stops at once",
        "a retried unlock counts only once in the library; in the model a release without an answer releases all \
         nested holds",
        "the watchdog runs until `unlock` has timed out, so the key of a lost `unlock` can be renewed once more",
        "one watchdog renews all locks of a client together, so the first renewal may come sooner",
        "the watchdog's timer is up to 100 ms late; in the model it is always that late",
        "with replicas, the library waits for all of them up to `slavesSyncTimeout`, but one is enough; the model \
         waits for one",
        "after a restart of the server, the library may need seconds to reconnect; the model does so at once",
        Preset::MAY_HIDE_HARM,
        "the next `lock` of a thread can be freed by its late `unlock`, or count twice after a lost one",
        "the pauses between retries are random and grow, so the last retry in time may come sooner",
    ],
};

const LIBRARY_VERSION: PresetOption = version(
    &[
        ("3.48", "3.48 and later: up to 4 retries of a command"),
        ("3.44", "3.44 to 3.47: up to 3 retries of a command, after 1.5 s each"),
        ("3.0", "before 3.44: the same, and the watchdog stops after its first failed renewal"),
    ],
    || "3.48".into(),
    "the defaults of `retryAttempts` and `retryInterval`; before 3.44 failed-renewal = \"stop\"",
);

fn warnings(options: &Settings) -> Vec<String> {
    let ends = "before 3.44 the watchdog stops after its first failed renewal, without an error: use a newer version";
    let is_watched = time_if_set(options, "leaseTime").is_none();
    let counts_twice = "before 3.37, and with replicas, the library retries an acquire that got no answer. That can count \
                        twice, so that the key outlasts `unlock` and blocks everybody; the model never retries one";
    let is_old = options.word(VERSION) == "3.0";
    let warnings = [(is_watched && is_old, ends), (is_old || options.number("replicas") > 0, counts_twice)];
    warnings.iter().filter(|(applies, _)| *applies).map(|(_, text)| (*text).to_owned()).collect()
}

/// The watchdog's timer fires at the next tick of a wheel. `ServiceManager.initTimer` chooses a tick of at most this length.
const LONGEST_TICK: Span = Span::from_millis(100);

const USUAL_DELAYS: std::ops::RangeInclusive<Span> = Span::from_secs(1)..=Span::from_secs(2);

const RETRIES_BEFORE_3_48: &[(&str, MakeValue)] =
    &[("retryAttempts", || 3.into()), ("retryInterval", || Span::from_millis(1_500).into())];

/// The default pauses are random. The shortest are the worst, unless longer ones let the retries of a renewal take a whole
/// interval: the next renewal then comes after the lease has ended.
fn worst_retry_delay(options: &Settings, renew: Span) -> Span {
    let delay = options.span("retryDelay");
    let filling = Span(renew.0 / options.number("retryAttempts").max(1));
    if delay == *USUAL_DELAYS.start() && USUAL_DELAYS.contains(&filling) { filling } else { delay }
}

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let (ttl, renew) = match time_if_set(options, "leaseTime") {
        Some(lease) => (lease, Span::ZERO),
        None => {
            let watchdog = options.span("lockWatchdogTimeout");
            (watchdog, Span(watchdog.0 / 3))
        }
    };
    let least = Span::from_millis(1);
    let again = time_if_set(options, "retryInterval").unwrap_or_else(|| worst_retry_delay(options, renew));
    let mut settings = vec![
        ("ttl", ttl.max(least).into()),
        ("renew", renew.into()),
        ("loss-notice", false.into()),
        ("wait-by", "notify".into()),
        ("reentrant", true.into()),
        ("command-retries", options.number("retryAttempts").into()),
        ("command-retry-interval", again.min(NO_TIMEOUT).into()),
        ("failed-renewal", if options.word(VERSION) == "3.0" { "stop" } else { "next" }.into()),
        // Seen in 4.8.0: an `unlock` that was sent counts as not idempotent, and ends with its time-out.
        ("release-again", (options.word(VERSION) == "3.0").into()),
        ("deadline", false.into()),
        ("late-grant", true.into()),
        ("drift-allowance", 0.into()),
        ("command-timeout", as_timeout(options.span("timeout"))),
    ];
    settings.extend(without_clean_up());
    if renew > Span::ZERO {
        // Seen in 4.8.0: the first renewal gets `NOSCRIPT`, and loads its script.
        settings.push(("loads-script", true.into()));
        // The library keeps a pool of idle connections, so no retry of a renewal has to open one.
        settings.push(("spare-connections", options.number("retryAttempts").into()));
        settings.push(("timer-lag", LONGEST_TICK.into()));
    }
    if options.number("replicas") > 0 {
        let confirmed = u64::from(options.flag("checkLockSyncedSlaves"));
        settings.push(("wait", confirmed.into()));
        settings.push(("wait-if-alone", false.into()));
        settings.push(("wait-timeout", as_timeout(options.span("slavesSyncTimeout"))));
    }
    Ok(deployed(options, settings))
}
