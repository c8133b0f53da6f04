//! `redis.lock.Lock` of redis-py.

use super::deployment::{PERSISTENCE, PROMOTION, REPLICAS, deployed};
use super::option::{FLAG, NO_TIMEOUT, TIME, conflict, polls_every, time_if_set, version};
use super::{DATA_CUT_OFF, OWN_KEY, without_clean_up};
use crate::data_sheet::declare::number;
use fencepost_model::{
    MakeValue, MappedSettings, OlderDefaults, OptionConflict, Preset, PresetOption, SettingValue, Settings,
    Span, VERSION,
};

pub(super) const PRESET: Preset = Preset {
    name: "redis-py",
    about: "`redis.lock.Lock`, which `Redis.lock()` returns; by default a key that never expires",
    follows: "redis-py 5.0.8, 6.4.0, 7.1.0, 7.4.0 and 8.0.0: redis/lock.py, redis/retry.py, redis/backoff.py and \
              the defaults \
              of redis/client.py and redis/_defaults.py (github.com/redis/redis-py)",
    options: options! {
        /// length of the lease in seconds; `0s` for `None`, the default: the lock never expires
        "timeout" = Span::ZERO, TIME => "ttl = timeout, late-grant = true; 0s: expiry = false";
        /// pause between two attempts, in seconds
        "sleep" = Span::from_millis(100), TIME => "retry-min = retry-max = sleep";
        /// whether an acquire waits while somebody else holds the lock
        "blocking" = true, FLAG => "nothing: the scenario says how long clients wait";
        /// how long an acquire waits, in seconds; `0s` for `None`, the default: for ever
        "blocking_timeout" = Span::ZERO, TIME => "nothing: the scenario says how long clients wait";
        /// whether only the thread that took the lock can release it
        "thread_local" = true, FLAG
            => "nothing: clients in the model never release each other's locks by mistake";
        CLIENT_VERSION;
        SOCKET_TIMEOUT;
        RETRIES;
        BASE;
        CAP;
        REPLICAS;
        PROMOTION;
        PERSISTENCE;
    },
    older_defaults: OLDER_CLIENTS,
    convert,
    warnings: |options| expiry_warning(options, "timeout", "client.lock(\"orders\", timeout=60)"),
    not_modelled: &[
        OWN_KEY,
        PAUSES_GROW,
        "`extend` adds to the time that is left, unless told otherwise; in the model it starts a new lease",
        Preset::MAY_HIDE_HARM,
        DATA_CUT_OFF,
    ],
};

pub(super) const CLIENT_VERSION: PresetOption = version(
    &[
        ("8", "8 and later: commands time out after 5 s"),
        ("7.2", "7.2 to 7.4: commands have no time-out"),
        ("6", "6 to 7.1: the same, but no retry if a connection is refused"),
        ("5", "5: commands have no time-out"),
    ],
    || "8".into(),
    "the defaults of `socket_timeout`, `base` and `cap`",
);

pub(super) const OLDER_CLIENTS: &[OlderDefaults] = &[
    OlderDefaults { version: "7.2", defaults: BEFORE_8 },
    OlderDefaults { version: "6", defaults: BEFORE_8 },
    OlderDefaults { version: "5", defaults: &[("socket_timeout", || Span::ZERO.into())] },
];

const BEFORE_8: &[(&str, MakeValue)] = &[
    ("socket_timeout", || Span::ZERO.into()),
    ("base", || Span::from_secs(1).into()),
    ("cap", || Span::from_secs(10).into()),
];

pub(super) const SOCKET_TIMEOUT: PresetOption = option! {
    /// time-out of a command in the client, in seconds; `0s` for `None`: no time-out
    "socket_timeout" = Span::from_secs(5), TIME => "command-timeout = socket_timeout; 0s: an hour"
};

/// The number in the client's `Retry(…, retries)`.
pub(super) const RETRIES: PresetOption = option! {
    /// number of retries in the client's `Retry`. A client from `from_url` or with a `ConnectionPool` has none.
    /// Only `Redis(host=…)` has some by default: 10 since redis-py 8, and 3 in 6 and 7
    "retries" = 0, number(0, 100) => "command-retries = retries"
};

/// The first argument of `ExponentialWithJitterBackoff(base, cap)` in the client's `Retry`.
pub(super) const BASE: PresetOption = option! {
    /// backoff of the client's `Retry`: half of the longest first pause, in seconds
    "base" = Span::from_millis(10), TIME => "command-retry-first = base / 2"
};

/// The second argument of `ExponentialWithJitterBackoff(base, cap)` in the client's `Retry`.
pub(super) const CAP: PresetOption = option! {
    /// backoff of the client's `Retry`: the longest pause, in seconds
    "cap" = Span::from_secs(1), TIME => "command-retry-interval = cap / 4"
};

/// A caveat shown to users, about how the model approximates redis-py's retry back-off.
pub(super) const PAUSES_GROW: &str = "the client's pauses between retries are random, up to a limit that doubles; \
                                      the model takes a quarter of each limit, to be on the safe side. With \
                                      redis-py 8.0.0, 10 retries and a lease of 12 s, the real client survived an outage \
                                      of 2.5 s but not of 4 s; the model promises 1.3 s";

/// Maps the redis-py client's options to lock settings. Shared by all presets that use this client.
pub(super) fn client(options: &Settings) -> Vec<(&'static str, SettingValue)> {
    let quarter = |span: Span| Span(span.0 / 4);
    // redis-py's back-off limit is already `2 × base` for the first retry. The model pauses for a quarter of
    // the limit.
    let first = quarter(options.span("base").saturating_mul(2));
    let connects_again = matches!(options.word(VERSION), "8" | "7.2");
    let timeout = time_if_set(options, "socket_timeout").unwrap_or(NO_TIMEOUT);
    let mut settings = vec![
        ("command-timeout", timeout.min(NO_TIMEOUT).into()),
        ("command-retries", options.number("retries").into()),
        ("command-retry-first", first.min(NO_TIMEOUT).into()),
        ("command-retry-interval", quarter(options.span("cap")).min(NO_TIMEOUT).into()),
        ("refused-again", connects_again.into()),
        ("acquire-again", false.into()),
        ("deadline", false.into()),
        ("drift-allowance", 0.into()),
    ];
    settings.extend(without_clean_up());
    settings
}

/// Says how to count the retries that only `Redis(host=…)` has. `None` if the options have retries, or the version
/// has none by default.
pub(super) fn retries_hint(options: &Settings) -> Option<String> {
    let retries = match options.word(VERSION) {
        _ if options.number("retries") > 0 => return None,
        "5" => return None,
        "8" => 10,
        _ => 3,
    };
    Some(format!(
        "this answer is for a client without retries, as from `redis.from_url()` or with a `ConnectionPool`. If yours \
         is a plain `redis.Redis(host=…)`, write `retries = {retries}` beside the preset"
    ))
}

/// Returns a warning if the expiry option `option` is not set, so that the lock never expires. `code` is the
/// fix to suggest.
pub(super) fn expiry_warning(options: &Settings, option: &str, code: &str) -> Vec<String> {
    let why = format!(
        "without `{option}` a dead holder keeps the lock for ever: write `{code}`, and choose a longer time than \
         the work takes"
    );
    if time_if_set(options, option).is_none() { vec![why] } else { Vec::new() }
}

/// The settings for a library lock that expires after `ttl`. Its acquire does not look at the clock.
pub(super) fn with_expiry(ttl: Span) -> [(&'static str, SettingValue); 2] {
    [("ttl", ttl.into()), ("late-grant", true.into())]
}

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let mut settings = client(options);
    settings.extend(polls_every(options.span("sleep")));
    match time_if_set(options, "timeout") {
        Some(timeout) if timeout < Span::from_millis(1) => {
            return Err(conflict("timeout", "it is cut to whole milliseconds", "write at least \"1ms\""));
        }
        Some(timeout) => settings.extend(with_expiry(timeout)),
        None => settings.push(("expiry", false.into())),
    }
    Ok(deployed(options, settings))
}
