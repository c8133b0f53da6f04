//! `concurrency.Mutex` and `concurrency.Election` of etcd's Go client.

use super::option::{FLAG, NO_TIMEOUT, TIME, conflict, time_if_set};
use crate::data_sheet::declare::number;
use fencepost_model::{MappedSettings, OptionConflict, Preset, PresetOption, Settings, Span};

pub(super) const PRESET: Preset = Preset {
    name: "etcd-mutex",
    about: "`concurrency.Mutex` of etcd's Go client; by default a session of 60 s that is kept alive every 20 s",
    follows: "etcd 3.5 and 3.6: client/v3/concurrency/mutex.go and session.go, client/v3/lease.go, \
              server/lease/lessor.go (github.com/etcd-io/etcd). After etcd-io/etcd#11457, its maintainers \
              documented in #11490 that a lease alone gives no mutual exclusion, for example during a long pause",
    options: options! {
        /// how long the session lasts without a keep-alive, in whole seconds (option of `NewSession`)
        "WithTTL" = Span::from_secs(60), TIME
            => "ttl = WithTTL, at least one and a half election time-outs, in whole seconds; deadline = \
                false, timing = \"go-client\"";
        /// not an option of the library: whether your program stops working when `session.Done()` closes
        "watches-done" = false, FLAG => "loss-notice";
        /// time without traffic after which the client checks its connection (`clientv3.Config`); `0s`, the
        /// default, for never
        "DialKeepAliveTime" = Span::ZERO, TIME
            => "command-timeout = DialKeepAliveTime + DialKeepAliveTimeout; 0s: command-timeout = 1h";
        /// how long the client waits for the answer to a keep-alive ping before it connects to another server
        /// (`clientv3.Config`)
        "DialKeepAliveTimeout" = Span::from_secs(20), TIME => "command-timeout, see DialKeepAliveTime";
        MEMBERS;
        /// setting of the servers: their flag `--election-timeout`, in milliseconds
        "election-timeout" = Span::from_secs(1), TIME => "election-timeout";
    },
    older_defaults: &[],
    convert,
    warnings,
    not_modelled: &[
        "`Unlock` deletes the key by its name, and tasks that share a session share the lock. See the scenarios \
         `unlock-by-name` and `identity-per-session`",
        LOOKS_FIRST,
        Preset::MAY_HIDE_HARM,
        SHARED_SESSION,
        FOLLOWER,
    ],
};

pub(super) const ELECTION: Preset = Preset {
    name: "etcd-election",
    about: "`concurrency.Election` of etcd's Go client: `Campaign` and `Resign`, by default with a session of 60 s",
    follows: "etcd 3.6.4: client/v3/concurrency/election.go, key.go and session.go (github.com/etcd-io/etcd)",
    convert: |options| {
        let mut mapped = convert(options)?;
        mapped.settings.push(("campaign", true.into()));
        Ok(mapped)
    },
    warnings: |options| {
        let campaign =
            "`Campaign` succeeds even if the session ended while it waited: call `Proclaim` before you lead";
        [warnings(options), vec![campaign.to_owned()]].concat()
    },
    not_modelled: &["`Proclaim` and `Observe`", LOOKS_FIRST, Preset::MAY_HIDE_HARM, SHARED_SESSION, FOLLOWER],
    ..PRESET
};

const LOOKS_FIRST: &str =
    "with `watches-done`, the program also has to look at `Done` before it begins its work";
const SHARED_SESSION: &str =
    "a session that is shared or used again can give two holders; the model never shares one";
const FOLLOWER: &str =
    "a client that is connected to a follower also depends on that follower for its keep-alives";

pub(super) const MEMBERS: PresetOption = option! {
    /// not an option of the library: number of servers in the cluster
    "members" = 3, number(1, 9) => "members"
};

fn convert(options: &Settings) -> Result<MappedSettings, OptionConflict> {
    const SECOND: u64 = Span::from_secs(1).0;
    let (ttl, election) = (options.span("WithTTL"), options.span("election-timeout"));
    if ttl.0 % SECOND != 0 || ttl.0 == 0 {
        let why = "it has to be in whole seconds";
        return Err(conflict("WithTTL", why, "write whole seconds, such as \"10s\""));
    }
    if !(Span::from_millis(10)..=Span::from_secs(50)).contains(&election) {
        let why = "etcd accepts 10ms to 50s";
        return Err(conflict("election-timeout", why, "write a time in between, such as \"1s\""));
    }
    let shortest = Span((election.0 + election.0 / 2).div_ceil(SECOND) * SECOND);
    let silence = match time_if_set(options, "DialKeepAliveTime") {
        Some(time) => (time + options.span("DialKeepAliveTimeout")).clamp(Span::from_millis(1), NO_TIMEOUT),
        None => NO_TIMEOUT,
    };
    let mut settings = vec![
        ("ttl", ttl.max(shortest).into()),
        ("deadline", false.into()),
        ("loss-notice", options.flag("watches-done").into()),
        ("timing", "go-client".into()),
        ("command-timeout", silence.into()),
        ("members", options.number("members").into()),
        ("election-timeout", election.into()),
        ("heartbeat", Span(election.0 / 10).into()),
    ];
    let third = Span(ttl.0 / 3);
    settings.extend((third > crate::etcd::USUAL_RENEWAL).then(|| ("renew", third.into())));
    Ok(MappedSettings { lock: "etcd", settings })
}

fn warnings(options: &Settings) -> Vec<String> {
    let stays = "after an acquire or a release that returns an error, the key can stay as long as its session, and \
                 block everybody: close the session then, as the model does";
    let mut warnings = vec![stays.to_owned()];
    if time_if_set(options, "DialKeepAliveTime").is_none() {
        warnings.push(
            "without `DialKeepAliveTime`, the client does not notice a dead server, and its session ends: set it \
             and `DialKeepAliveTimeout` to a fifth of the TTL"
                .to_owned(),
        );
    }
    if !options.flag("watches-done") {
        warnings.push(
            "your work does not stop when the session ends: watch `session.Done()`, and let your database check a \
             fencing token (the `CreateRevision` of `Key()`)"
                .to_owned(),
        );
    }
    warnings
}
