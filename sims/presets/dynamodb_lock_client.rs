//! `AmazonDynamoDBLockClient` of AWS Labs.

use super::option::{FLAG, NO_TIMEOUT, TIME, conflict, time_if_set};
use fencepost_model::{MappedSettings, OptionConflict, Preset, Settings, Span};

const BACKGROUND: &str = "createHeartbeatBackgroundThread";
const SAFE_TIME: &str = "safeTimeWithoutHeartbeat";

pub(super) const PRESET: Preset = Preset {
    name: "dynamodb-lock-client",
    about: "the DynamoDB lock client of AWS Labs; by default a lease of 20 s with a heartbeat every 5 s",
    follows: "amazon-dynamodb-lock-client at 601eab1, after 1.4.0: AmazonDynamoDBLockClient.java and its options \
              (github.com/awslabs/amazon-dynamodb-lock-client)",
    options: options! {
        /// time without a heartbeat after which somebody else takes over
        "leaseDuration" = Span::from_secs(20), TIME => "ttl = leaseDuration; drift-allowance = 0";
        /// interval between two heartbeats
        "heartbeatPeriod" = Span::from_secs(5), TIME => "renew = heartbeatPeriod";
        /// whether a thread sends the heartbeats
        "createHeartbeatBackgroundThread" = true, FLAG => "false: renew = 0s";
        /// pause between two attempts to get the lock
        "refreshPeriod" = Span::from_secs(1), TIME => "retry-min = retry-max = refreshPeriod";
        /// of `withSessionMonitor`, whose callback has to stop your work; `0s`, the default, for no monitor
        "safeTimeWithoutHeartbeat" = Span::ZERO, TIME
            => "loss-notice = true; reserve = leaseDuration − safeTimeWithoutHeartbeat";
        /// how long the HTTP client of the AWS SDK waits for an answer
        "socketTimeout" = Span::from_secs(30), TIME => "command-timeout = socketTimeout; 0s: an hour";
    },
    older_defaults: &[],
    convert,
    warnings,
    not_modelled: &[
        "the AWS SDK sends a failed request again; that cannot help a heartbeat whose answer was lost",
        "`acquireLock` waits for at least one lease; the model waits as long as the scenario says, and remembers \
         versions from call to call, as with `shouldSkipBlockingWait`",
        "`holdLockOnServiceUnavailable`, which gives up mutual exclusion on purpose",
        "with `safeTimeWithoutHeartbeat`, the program also has to check `isExpired` before it begins its work",
        Preset::MAY_HIDE_HARM,
        "one thread sends the heartbeats of all locks, so a slow one delays the others",
    ],
};

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let at_least_1ms = |option| options.span(option).max(Span::from_millis(1));
    let [lease, period, poll] = ["leaseDuration", "heartbeatPeriod", "refreshPeriod"].map(at_least_1ms);
    if options.flag(BACKGROUND) && lease < period.saturating_mul(2) {
        let why = "it must be at least twice `heartbeatPeriod`, as the library demands";
        return Err(conflict("leaseDuration", why, "raise it, or lower `heartbeatPeriod`"));
    }
    let safe = time_if_set(options, SAFE_TIME);
    if safe.is_some_and(|safe| safe <= period || safe >= lease) {
        let why = "it must lie between `heartbeatPeriod` and `leaseDuration`, as the library demands";
        return Err(conflict(SAFE_TIME, why, format!("write a time between {period} and {lease}")));
    }
    let timeout = time_if_set(options, "socketTimeout").map_or(NO_TIMEOUT, |_| at_least_1ms("socketTimeout"));
    let settings = vec![
        ("ttl", lease.into()),
        ("renew", if options.flag(BACKGROUND) { period.into() } else { Span::ZERO.into() }),
        ("loss-notice", safe.is_some().into()),
        ("reserve", lease.saturating_sub(safe.unwrap_or(lease)).into()),
        ("drift-allowance", 0.into()),
        ("command-timeout", timeout.min(NO_TIMEOUT).into()),
        ("retry-min", poll.min(NO_TIMEOUT).into()),
        ("retry-max", poll.min(NO_TIMEOUT).into()),
    ];
    Ok(MappedSettings { lock: "dynamodb", settings })
}

fn warnings(options: &Settings) -> Vec<String> {
    let silent = "failed heartbeats are only logged: stop your work in the callback of `withSessionMonitor`";
    time_if_set(options, SAFE_TIME).map_or_else(|| vec![silent.to_owned()], |_| Vec::new())
}
