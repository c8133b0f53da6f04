//! `Redlock` of node-redlock, the package `redlock`.

use super::DATA_CUT_OFF;
use super::deployment::{PERSISTENCE, PROMOTION, REPLICAS, SERVERS, deployed, on_independent_servers};
use super::option::{FACTOR, FLAG, NO_TIMEOUT, TIME, as_timeout, conflict, time_if_set, version};
use crate::data_sheet::declare::number;
use fencepost_model::{MappedSettings, OptionConflict, Preset, PresetOption, Settings, Span, VERSION};

pub(super) const PRESET: Preset = Preset {
    name: "node-redlock",
    about: "the package `redlock` for Node",
    follows: "redlock 5.0.0-beta.2, src/index.ts, and 4.2.0, redlock.js (github.com/mike-marcacci/node-redlock)",
    options: options! {
        /// length of the lease in milliseconds, an argument of `acquire`, `extend` and `using`; the library
        /// has no default, its example uses 5000
        "duration" = Span::from_secs(5), TIME => "ttl = duration";
        /// whether the work runs in `using`, which keeps extending the lock, and aborts a signal if that
        /// fails
        "using" = false, FLAG
            => "renew = duration − drift − 2ms − automaticExtensionThreshold, failed-renewal = \"repeat\": \
                no timer aborts the signal, only an extension that fails; on several servers timer = false";
        /// how long before the end of the lease `using` extends it, in milliseconds
        "automaticExtensionThreshold" = Span::from_millis(500), TIME => "see `using`";
        /// allowed clock drift as a share of the duration; the library adds 2 ms
        "driftFactor" = 10_000, FACTOR => "drift-allowance = driftFactor, reserve = 2ms";
        /// number of retries of an acquire, an extension or a release
        "retryCount" = 10, number(0, 100)
            => "on one server command-retries = retryCount, for what was not answered; how long owners wait \
                for a lock that is held is the scenario's";
        /// pause between two attempts, in milliseconds
        "retryDelay" = Span::from_millis(200), TIME
            => "retry-min = retryDelay − retryJitter, retry-max = retryDelay + retryJitter; on one server \
                command-retry-interval = retryDelay";
        /// largest random difference from `retryDelay`, in milliseconds
        "retryJitter" = Span::from_millis(100), TIME => "see `retryDelay`";
        /// time-out of a command in the client ioredis, in milliseconds; `0s`, the default, for none
        "commandTimeout" = Span::ZERO, TIME
            => "node-timeout = commandTimeout, on one server command-timeout; 0s: an hour";
        LIBRARY_VERSION;
        SERVERS;
        REPLICAS;
        PROMOTION;
        PERSISTENCE;
    },
    older_defaults: &[],
    convert,
    warnings,
    not_modelled: &[
        "version 5 goes on as soon as a majority has answered; the model gives the others a hundredth of `duration`",
        "if connections are refused, ioredis reconnects after 50 ms, 100 ms, 150 ms and so on; the model retries \
         after `retryDelay`. With `using` and a duration of 8 s, the real library survived an outage of 500 ms, but \
         not one of 560 ms",
        "an extension writes the key again (`SET`); the model only changes its expiry",
        "on several servers, the library retries a call of `extend` that failed on a majority",
        "all attempts of an acquire write one value. Version 5 releases only after the last, and version 4 after each",
        "locking several resources at once",
        Preset::MAY_HIDE_HARM,
        DATA_CUT_OFF,
        "in version 4, a release that arrives after a reconnect can delete the key of a later attempt",
    ],
};

const LIBRARY_VERSION: PresetOption = version(
    &[("5", "5"), ("4", "4: without `using`")],
    || "5".into(),
    "whether there is `using`; in version 5, late-grant = true and waits-for-all = false",
);

/// Time that the library subtracts from the duration, in addition to the drift.
const PRECISION: Span = Span::from_millis(2);
/// Minimum difference between `duration` and `automaticExtensionThreshold`.
const MARGIN: Span = Span::from_millis(100);

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let duration = options.span("duration");
    if duration <= PRECISION {
        return Err(conflict("duration", "nothing is left of it after the drift", "write a longer time"));
    }
    let least = Span::from_millis(1);
    let (delay, jitter) = (options.span("retryDelay"), options.span("retryJitter"));
    let drift = options.number("driftFactor");
    let mut settings = vec![
        ("ttl", duration.into()),
        ("reserve", PRECISION.into()),
        ("drift-allowance", drift.into()),
        ("late-grant", (options.word(VERSION) != "4").into()),
        ("retry-min", as_timeout(delay.saturating_sub(jitter))),
        ("retry-max", as_timeout(delay + jitter)),
    ];
    let timeout = as_timeout(time_if_set(options, "commandTimeout").unwrap_or(NO_TIMEOUT));
    let using = options.flag("using");
    if using && options.word(VERSION) == "4" {
        let why = "redlock 4 has no such function";
        return Err(conflict("using", why, "leave it out, or write `version = \"5\"`"));
    }
    if using {
        let threshold = options.span("automaticExtensionThreshold");
        if threshold + MARGIN > duration {
            let why = "it has to be 100 ms shorter than `duration`".to_owned();
            return Err(conflict("automaticExtensionThreshold", why, "write a shorter time"));
        }
        settings.push(("renew", validity(options).saturating_sub(threshold).max(least).into()));
    }
    let retries = options.number("retryCount").into();
    if options.number("servers") > 1 {
        if using {
            settings.extend([
                ("timer", false.into()),
                ("renewal-retries", retries),
                ("extensions", 1_000_000.into()),
            ]);
        }
        settings.push(("node-timeout", timeout));
        settings.push(("release-tries", (options.number("retryCount") + 1).into()));
        settings.push(("waits-for-all", (options.word(VERSION) == "4").into()));
        return Ok(on_independent_servers(options, settings));
    }
    settings.extend([
        ("command-timeout", timeout),
        ("command-retries", retries),
        ("command-retry-interval", delay.min(NO_TIMEOUT).into()),
        ("acquire-again", false.into()),
        ("release-tries", 1.into()),
        ("deadline", (!using).into()),
    ]);
    settings.extend(using.then(|| ("failed-renewal", "repeat".into())));
    Ok(deployed(options, settings))
}

/// Time for which the library considers a lock valid.
fn validity(options: &Settings) -> Span {
    let duration = options.span("duration");
    duration.saturating_sub(duration.millionths(options.number("driftFactor"))).saturating_sub(PRECISION)
}

fn warnings(options: &Settings) -> Vec<String> {
    let mut warnings = warnings_of_using(options);
    if options.number("servers") > 1 && time_if_set(options, "commandTimeout").is_none() {
        let waiting =
            if options.word(VERSION) == "4" { "every acquire" } else { "an acquire with a split vote" };
        warnings.push(format!("while a server is silent, {waiting} waits for it: set `commandTimeout`"));
    }
    if options.number("servers").is_multiple_of(2) && options.word(VERSION) != "4" {
        let tie = "after a tied vote, version 5 waits for ever, and the model does not: use an odd number of servers";
        warnings.push(tie.to_owned());
    }
    warnings
}

/// Returns warnings about risky options for node-redlock's `using()`. That method has no timer for the end of
/// the lease, and counts the lease from its first attempt to acquire.
fn warnings_of_using(options: &Settings) -> Vec<String> {
    if !options.flag("using") {
        return Vec::new();
    }
    let mut warnings = Vec::new();
    if time_if_set(options, "commandTimeout").is_none() {
        let why = "`using` has no timer of its own: it aborts its signal only when an extension fails, and ioredis \
                   waits \
                   for an answer for ever. Set `commandTimeout`, and keep (retryCount + 1) × (commandTimeout + \
                   retryDelay) below `automaticExtensionThreshold`";
        warnings.push(why.to_owned());
    }
    let longest = options.span("retryDelay") + options.span("retryJitter");
    let waits = longest.saturating_mul(options.number("retryCount"));
    if waits < validity(options) {
        return warnings;
    }
    warnings.push(format!(
        "`using` counts `duration` from its first try: whoever waits longer than {} for the lock is aborted as soon \
         as it \
         has it, and these options wait up to {waits}. Make retryCount × (retryDelay + retryJitter) shorter than \
         `duration`",
        Span(validity(options).0 / 1_000_000 * 1_000_000)
    ));
    warnings
}
