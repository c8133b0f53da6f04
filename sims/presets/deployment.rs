//! Preset options that describe how Redis is deployed, rather than how the client library is configured.

use crate::data_sheet::declare::number;
use fencepost_model::{MappedSettings, PresetOption, SettingKind, SettingValue, Settings};

pub(super) const REPLICAS: PresetOption = option! {
    /// not an option of the library: number of replicas of each server
    "replicas" = 0, number(0, 2) => "replicas; one server with replicas is the lock `redis-failover`"
};

pub(super) const PROMOTION: PresetOption = option! {
    /// not an option of the library: who promotes a replica
    "promotion" = "sentinel", SettingKind::Word(&[("sentinel", "Redis Sentinel"), ("managed", "a hosted service")])
        => "promotion, where there are replicas; its times are settings of `redis-failover`"
};

pub(super) const PERSISTENCE: PresetOption = option! {
    /// not an option of the library: what survives a restart of the server
    "persistence" = "none", SettingKind::Word(&[
        ("none", "nothing, or only snapshots"),
        ("aof-everysec", "everything but the last second (`appendonly yes` with `appendfsync everysec`)"),
        ("aof-always", "every write survives a restart, as with `appendonly yes` and `appendfsync always`"),
    ]) => "persistence"
};

pub(super) const SERVERS: PresetOption = option! {
    /// number of independent servers that the library connects to
    "servers" = 1, number(1, 9)
        => "1: the lock `redis`, or `redis-failover` where it has replicas; otherwise `redlock` with as \
            many `nodes`"
};

/// Maps the settings to the lock `redis`, or to `redis-failover` if the server has replicas.
pub(super) fn deployed(
    options: &Settings,
    mut settings: Vec<(&'static str, SettingValue)>,
) -> MappedSettings {
    settings.push(("persistence", options.word("persistence").into()));
    let replicas = options.number("replicas");
    if replicas == 0 {
        return MappedSettings { lock: "redis", settings };
    }
    settings.push(("replicas", replicas.into()));
    settings.push(("promotion", options.word("promotion").into()));
    MappedSettings { lock: "redis-failover", settings }
}

/// Maps the settings to the lock `redlock`.
pub(super) fn on_independent_servers(
    options: &Settings,
    mut settings: Vec<(&'static str, SettingValue)>,
) -> MappedSettings {
    settings.push(("replicas", options.number("replicas").into()));
    settings.push(("promotion", options.word("promotion").into()));
    settings.push(("persistence", options.word("persistence").into()));
    settings.push(("nodes", options.number("servers").into()));
    MappedSettings { lock: "redlock", settings }
}
