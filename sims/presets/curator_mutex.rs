//! `InterProcessMutex` and `LeaderLatch` of Apache Curator.

use super::etcd_mutex::MEMBERS;
use super::option::{TIME, as_timeout, conflict};
use crate::data_sheet::declare::number;
use fencepost_model::{MappedSettings, OptionConflict, Preset, PresetOption, SettingKind, Settings, Span};

pub(super) const PRESET: Preset = Preset {
    name: "curator-mutex",
    about: "settings like those of `InterProcessMutex` of Apache Curator with its defaults: a session of 60 s, which \
            the servers shorten to 40 s",
    follows: "Curator 5.7 (CuratorFrameworkFactory, ConnectionStateManager, LockInternals; github.com/apache/curator), \
              ZooKeeper 3.8 and 3.9 (ClientCnxn, ZooKeeperServer; conf/zoo_sample.cfg; github.com/apache/zookeeper). \
              Its author confirms in apache/curator#243 that a program has to stop by itself at SUSPENDED, and that a \
              long pause can give two holders even then. Two holders after an outage were reported in #727",
    options: options! {
        /// of `CuratorFrameworkFactory`: how long the servers keep the session without a sign of life, in
        /// milliseconds there
        "sessionTimeoutMs" = Span::from_secs(60), TIME
            => "ttl = sessionTimeoutMs, but at least 2 and at most 20 times tickTime, as the servers want \
                it; command-timeout = 2/3 of ttl, less the time between two pings";
        /// of `CuratorFrameworkFactory`: how long an operation waits for a connection, in milliseconds there
        "connectionTimeoutMs" = Span::from_secs(15), TIME => "call-timeout";
        STOPS_AT;
        MEMBERS;
        /// setting of the ZooKeeper servers: their basic unit of time, given in milliseconds there
        "tickTime" = Span::from_secs(2), TIME => "heartbeat = tickTime / 2";
        /// setting of the ZooKeeper servers: number of ticks after which a server notices that it is cut off
        "syncLimit" = 5, number(1, 1000) => "election-timeout = syncLimit * tickTime";
    },
    older_defaults: &[],
    convert,
    warnings,
    not_modelled: &[
        "`release` returns without an error although the lock was lost, and `isAcquiredInThisProcess` says that it is \
         still held; here the owner is told",
        "the state SUSPENDED is reported as soon as the connection breaks, even if another server answers at once; \
         here only after a time without an answer",
        "locks that other clients may revoke; re-entry only with the setting `reentrant`",
        Preset::MAY_HIDE_HARM,
        LATE_PING,
    ],
};

/// Curator's `LeaderLatch`. It queues like `InterProcessMutex`, but monitors the connection state itself.
pub(super) const LEADER_LATCH: Preset = Preset {
    name: "curator-leader-latch",
    about: "`LeaderLatch` of Apache Curator. Give `stops-at = \"SUSPENDED\"` if your work stops at `notLeader` or when \
            `hasLeadership` is false, and `\"LOST\"` if it does so under `SessionConnectionStateErrorPolicy`",
    follows: "Curator 5.7.1 (LeaderLatch; github.com/apache/curator), and the sources of `curator-mutex`",
    not_modelled: &[
        "a leader that reconnects within its session leads again with the same node; here it queues up again",
        PRESET.not_modelled[1],
        Preset::MAY_HIDE_HARM,
        LATE_PING,
    ],
    ..PRESET
};

const LATE_PING: &str =
    "with a session below 30 s, an idle client may ping 1 s later, and then tolerates 1 s less";

const STOPS_AT: PresetOption = option! {
    /// not an option of the library: the connection state at which your program stops working
    "stops-at" = "never", SettingKind::Word(&[
        ("never", "it has no `ConnectionStateListener`, or ignores it"),
        ("LOST", "it stops its work at the state LOST"),
        ("SUSPENDED", "it stops its work at the state SUSPENDED"),
    ]) => "stop-at"
};

/// The session time-out on which client and servers agree.
fn negotiated(options: &Settings) -> Span {
    let tick = options.span("tickTime");
    options.span("sessionTimeoutMs").clamp(tick.saturating_mul(2), tick.saturating_mul(20))
}

/// Time after which a server notices that it is cut off from the others.
fn sync_time(options: &Settings) -> Span {
    options.span("tickTime").saturating_mul(options.number("syncLimit"))
}

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    let tick = options.span("tickTime");
    if !(Span::from_millis(4)..=Span::from_secs(100)).contains(&tick) {
        let why = "it has to be from 4ms to 100s here";
        return Err(conflict("tickTime", why, "write a time such as \"2s\""));
    }
    if sync_time(options) > Span::from_secs(3600) {
        let why = "the servers would need more than an hour";
        return Err(conflict("syncLimit", why, "lower it, or `tickTime`"));
    }
    let ttl = negotiated(options);
    // The client's read time-out is two thirds of the session time-out, counted from the last reply. A ping
    // is sent one ping interval after that reply, so only the remainder is left for its answer.
    let silent_for = Span(ttl.0 / 3 * 2).saturating_sub(crate::zookeeper::ping_interval(ttl));
    let settings = vec![
        ("ttl", ttl.into()),
        ("stop-at", options.word("stops-at").to_lowercase().as_str().into()),
        ("command-timeout", silent_for.max(Span::from_millis(1)).into()),
        ("call-timeout", as_timeout(options.span("connectionTimeoutMs"))),
        ("members", options.number("members").into()),
        ("heartbeat", Span(tick.0 / 2).into()),
        ("election-timeout", sync_time(options).into()),
    ];
    Ok(MappedSettings { lock: "zookeeper", settings })
}

fn warnings(options: &Settings) -> Vec<String> {
    let (asked, ttl, sync) = (options.span("sessionTimeoutMs"), negotiated(options), sync_time(options));
    let mut warnings = Vec::new();
    if asked != ttl {
        warnings.push(format!(
            "the servers change the session time-out from {asked} to {ttl}, because it has to be 2 to 20 times `tickTime`"
        ));
    }
    match options.word("stops-at") {
        "SUSPENDED" => {}
        "LOST" => warnings.push(
            "the state LOST comes after the session has ended: stop your work at SUSPENDED, and have the resource \
             compare the `czxid` of the lock's node as a fencing token"
                .to_owned(),
        ),
        _ => warnings.push(
            "nobody stops your work when the session ends: add a `ConnectionStateListener` that stops it at SUSPENDED, \
             and have the resource compare the `czxid` of the lock's node as a fencing token"
                .to_owned(),
        ),
    }
    if ttl <= sync + Span(ttl.0 / 3 * 2) {
        warnings.push(format!(
            "a server that is cut off from the others keeps its clients waiting in the state CONNECTED for up to {sync} \
             (`syncLimit` times `tickTime`). Meanwhile their sessions may end: keep the session time-out more than \
             three times as long"
        ));
    }
    warnings
}
