//! `api.Lock` of Consul's Go client.

use super::etcd_mutex::MEMBERS;
use super::option::{FLAG, TIME, conflict};
use crate::data_sheet::declare::number;
use fencepost_model::{MappedSettings, OptionConflict, Preset, PresetOption, SettingKind, Settings, Span};

/// How long an agent that is cut off from the servers lets its clients wait for an error. Measured with
/// Consul 1.7.3: 32 s and 33 s.
const AGENT_SILENCE: Span = Span::from_secs(30);
/// The time until the library gives up on an unreachable agent. It sets no time-out, so TCP's keep-alive ends the wait.
/// Measured with `api` 1.34.5.
const UNREACHABLE_AGENT: Span = Span::from_secs(196);

pub(super) const PRESET: Preset = Preset {
    name: "consul-lock",
    about: "settings like those of `api.Lock` of Consul's Go client with its defaults: a session of 15 s, and 15 s \
            before somebody else gets its lock",
    follows: "github.com/hashicorp/consul/api 1.34 (lock.go, session.go); Consul's documentation of sessions",
    options: options! {
        /// how long the session lasts at least after its last renewal
        "SessionTTL" = Span::from_secs(15), TIME => "ttl = SessionTTL";
        /// how long nobody gets the lock if its session ends without a release
        "LockDelay" = Span::from_secs(15), TIME => "lock-delay = LockDelay";
        BEHAVIOR;
        /// of `SessionOpts`: whether a failed health check of the agent's node ends the session
        "NodeChecks" = true, FLAG => "node-check = 6s, or else 6 × SessionTTL, so that it never comes first";
        /// not an option of the library: whether the agent dies and is cut off together with your program,
        /// as on the same machine. Otherwise it runs on another machine, and only the `SessionTTL` ends a
        /// session
        "agent-fails-too" = true, FLAG
            => "monitor-timeout = acquire-timeout = 30s, because an agent that is cut off answers so late; false: \
                196s, and node-check as without `NodeChecks`";
        /// how many errors in a row do not count as a loss of the lock
        "MonitorRetries" = 0, number(0, 1_000) => "monitor-retries = MonitorRetries";
        /// pause before each of the `MonitorRetries`
        "MonitorRetryTime" = Span::from_secs(2), TIME => "monitor-retry-time = MonitorRetryTime";
        /// not an option of the library: whether your program stops working when the channel returned by
        /// `Lock` closes
        "watches-channel" = false, FLAG => "loss-notice";
        MEMBERS;
    },
    older_defaults: &[],
    convert,
    warnings,
    not_modelled: &[
        "`Unlock` returns no error if the lock was lost; here the owner is told",
        "an error of the servers counts as a loss at once; here only if nobody answers",
        Preset::MAY_HIDE_HARM,
        "after a release that fails, the lock can stay until its session expires; the model tries again",
    ],
};

const BEHAVIOR: PresetOption = option! {
    /// of `SessionOpts`: what happens to the key if its session ends without a release
    "Behavior" = "release", SettingKind::Word(&[("release", "the key stays"), ("delete", "the key is deleted")])
        => "behavior = Behavior"
};

/// Whether a failure of the program's machine ends the session before its TTL does.
fn has_node_check(options: &Settings) -> bool {
    options.flag("NodeChecks") && options.flag("agent-fails-too")
}

/// The time until a program on a machine that is cut off gets an error.
fn time_to_notice(options: &Settings) -> Span {
    if options.flag("agent-fails-too") { AGENT_SILENCE } else { UNREACHABLE_AGENT }
}

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let (ttl, delay) = (options.span("SessionTTL"), options.span("LockDelay"));
    if !(Span::from_secs(10)..=Span::from_secs(86_400)).contains(&ttl) {
        let why = "Consul accepts 10s to 24h";
        return Err(conflict("SessionTTL", why, "write a time in between, such as \"15s\""));
    }
    if delay > Span::from_secs(60) {
        let why = "Consul accepts at most 60s";
        return Err(conflict("LockDelay", why, "write a shorter time, such as \"15s\""));
    }
    let pause = options.span("MonitorRetryTime");
    if pause > Span::from_secs(3600) || pause < Span::from_millis(1) {
        let why = "it has to be from 1ms to 1h here";
        return Err(conflict("MonitorRetryTime", why, "write a time in between, such as \"2s\""));
    }
    let mut settings = vec![
        ("ttl", ttl.into()),
        ("lock-delay", delay.into()),
        ("behavior", options.word("Behavior").into()),
        ("monitor-timeout", time_to_notice(options).into()),
        ("acquire-timeout", time_to_notice(options).into()),
        ("monitor-retries", options.number("MonitorRetries").into()),
        ("monitor-retry-time", pause.into()),
        ("loss-notice", options.flag("watches-channel").into()),
        ("members", options.number("members").into()),
    ];
    if !has_node_check(options) {
        settings.push(("node-check", ttl.saturating_mul(6).into()));
    }
    Ok(MappedSettings { lock: "consul", settings })
}

fn warnings(options: &Settings) -> Vec<String> {
    let mut warnings = Vec::new();
    if !options.flag("watches-channel") {
        warnings.push(
            "nobody stops your work when the lock is lost: watch the channel that `Lock` returns, and have the resource \
             compare the `ModifyIndex` of the key as a fencing token"
                .to_owned(),
        );
    }
    if options.flag("watches-channel") && options.number("MonitorRetries") == 0 {
        warnings.push(
            "one error from the servers, as while they elect a leader, closes the channel at once. That is not \
             simulated: set `MonitorRetries`"
                .to_owned(),
        );
    }
    if options.word("Behavior") == "delete" {
        warnings.push(
            "the `LockIndex` starts again when the key is deleted, so it is not a fencing token: use the `ModifyIndex`"
                .to_owned(),
        );
    }
    let delay = options.span("LockDelay");
    if has_node_check(options) {
        warnings.push(format!(
            "if only your program dies and its agent goes on, the lock stays taken for about {}: \
             `NodeChecks = false` shows that case",
            options.span("SessionTTL").saturating_mul(2) + delay
        ));
    }
    if !options.flag("agent-fails-too") {
        warnings.push(format!(
            "a program that cannot reach its agent learns of that only after about {UNREACHABLE_AGENT}: run an agent \
             on the program's machine"
        ));
    } else if delay <= AGENT_SILENCE {
        warnings.push(format!(
            "a program on a machine that is cut off learns of that after about {AGENT_SILENCE}, but others get the lock \
             {delay} after its session has ended: raise `LockDelay`, up to 60s"
        ));
    }
    warnings
}
