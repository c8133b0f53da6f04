//! `Mutex` of redsync.

use super::DATA_CUT_OFF;
use super::deployment::{PERSISTENCE, PROMOTION, REPLICAS, SERVERS, deployed, on_independent_servers};
use super::option::{FACTOR, FLAG, NO_TIMEOUT, TIME, as_timeout, conflict, time_if_set};
use crate::data_sheet::declare::number;
use fencepost_model::{MappedSettings, OptionConflict, Preset, Settings, Span};

pub(super) const PRESET: Preset = Preset {
    name: "redsync",
    about: "`Mutex` of redsync for Go; by default a lease of 8 s that is not renewed",
    follows: "redsync v4, mutex.go and redsync.go (github.com/go-redsync/redsync, as of `WithSetNXOnExtend`, pull \
              request 149); options.go and redis.go of go-redis 9.24 (github.com/redis/go-redis)",
    options: options! {
        /// length of the lease
        "WithExpiry" = Span::from_secs(8), TIME => "ttl = WithExpiry";
        /// number of attempts of `Lock`; 1 if you call it in a loop of your own
        "WithTries" = 32, number(1, 1_000_000)
            => "above 1: reuse-value = true; the scenario says how long clients go on trying";
        /// pause between two attempts; `0s` for the default: random, 50 ms to 250 ms
        "WithRetryDelay" = Span::ZERO, TIME
            => "retry-min = retry-max = WithRetryDelay; 0s: retry-min = 50ms, retry-max = 250ms";
        /// allowed clock drift as a share of the expiry
        "WithDriftFactor" = 10_000, FACTOR => "drift-allowance = WithDriftFactor";
        /// time-out of a server as a share of the expiry
        "WithTimeoutFactor" = 50_000, FACTOR
            => "with `ContextTimeoutEnabled`, node-timeout is at most WithExpiry × WithTimeoutFactor";
        /// of go-redis: whether it obeys the time-out from `WithTimeoutFactor` while it waits for an answer
        "ContextTimeoutEnabled" = false, FLAG => "see `WithTimeoutFactor`";
        /// of go-redis: how long it waits for an answer, 3 s by default in version 9.14; `0s` for `-1`: no time-out
        "ReadTimeout" = Span::from_secs(5), TIME
            => "node-timeout = ReadTimeout, extend-timeout = 4 × ReadTimeout; on one server command-timeout; 0s: an hour";
        /// not an option of the library: the interval at which your program calls `Extend`; `0s` for never
        "extend-every" = Span::ZERO, TIME => "renew = extend-every; your program stops when `Until()` has passed";
        SERVERS;
        REPLICAS;
        PROMOTION;
        PERSISTENCE;
    },
    older_defaults: &[],
    convert,
    warnings,
    not_modelled: &[
        "`Until()` is a deadline; clients check it only if the file says `obeys-deadline = true`",
        "`Unlock`, and on one server `Extend`, have no time-out unless their context has one",
        "after a failed attempt, the library waits until each server has released; the model does not",
        "`WithFailFast`, `WithShufflePools` and `WithSetNXOnExtend`",
        Preset::MAY_HIDE_HARM,
        DATA_CUT_OFF,
    ],
};

/// Without a deadline, as in `Extend` and `Unlock`, go-redis sends a command this often before it gives up.
const READ_ATTEMPTS: u64 = 4;

/// The time for which go-redis waits for a server that does not answer.
fn silent_for(options: &Settings) -> Span {
    let read = time_if_set(options, "ReadTimeout").unwrap_or(NO_TIMEOUT);
    if options.flag("ContextTimeoutEnabled") { read.min(context_timeout(options)) } else { read }
}

fn context_timeout(options: &Settings) -> Span {
    options.span("WithExpiry").millionths(options.number("WithTimeoutFactor"))
}

fn warnings(options: &Settings) -> Vec<String> {
    let (waits, meant, lease) = (silent_for(options), context_timeout(options), options.span("WithExpiry"));
    let ignored = format!(
        "go-redis ignores redsync's time-out of {meant}, so a silent server delays `Lock` by up to {waits} while the \
         lease of {lease} is already running: set `ContextTimeoutEnabled: true` in `redis.Options`"
    );
    let late_release = format!(
        "{}all attempts of one `Lock` write the same value, and each failed one is released. A release that takes \
         over {waits} can delete the key of a later attempt, so two clients hold the lock. Pass \
         `redsync.WithTries(1)`, and retry in a loop of your own",
        Preset::KNOWN_BUG
    );
    (waits > meant)
        .then_some(ignored)
        .into_iter()
        .chain(reuses_value(options).then_some(late_release))
        .collect()
}

/// `lockContext` draws its value before the first attempt.
fn reuses_value(options: &Settings) -> bool {
    options.number("WithTries") > 1
}

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let expiry = options.span("WithExpiry");
    let timeout = context_timeout(options);
    if timeout < Span::from_millis(1) {
        let why = format!("it leaves servers {timeout} to answer");
        return Err(conflict("WithTimeoutFactor", why, "choose a longer expiry, or a larger factor"));
    }
    let (least, most) = match time_if_set(options, "WithRetryDelay") {
        Some(delay) => (delay, delay),
        None => (Span::from_millis(50), Span::from_millis(250)),
    };
    let mut settings = vec![
        ("ttl", expiry.into()),
        ("drift-allowance", options.number("WithDriftFactor").into()),
        ("retry-min", as_timeout(least)),
        ("retry-max", as_timeout(most)),
        ("reuse-value", reuses_value(options).into()),
        ("release-tries", READ_ATTEMPTS.into()),
        ("renew", options.span("extend-every").into()),
    ];
    let timeout = as_timeout(silent_for(options));
    if options.number("servers") == 1 {
        settings.extend([
            ("command-timeout", timeout),
            ("acquire-again", false.into()),
            ("deadline", true.into()),
        ]);
        return Ok(deployed(options, settings));
    }
    let read = time_if_set(options, "ReadTimeout").unwrap_or(NO_TIMEOUT);
    settings.push(("node-timeout", timeout));
    settings.extend(time_if_set(options, "extend-every").map(|_| ("extensions", 1_000_000.into())));
    settings.push(("extend-timeout", as_timeout(read.saturating_mul(READ_ATTEMPTS))));
    Ok(on_independent_servers(options, settings))
}
