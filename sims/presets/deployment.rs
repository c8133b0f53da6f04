//! Preset options that describe how Redis is deployed, rather than how the client library is configured.

use super::option::{count, misfit, word};
use fencepost_model::{
    MappedSettings, OptionConflict, PresetOption, SettingKind, SettingSpec, SettingValue, Settings,
};

pub(super) const REPLICAS: PresetOption = count(
    "replicas",
    (0, 2),
    || SettingValue::Number(0),
    "not an option of the library: number of replicas of the server",
    "0: the lock `redis`; otherwise `redis-failover` with as many `replicas`",
);

pub(super) const PROMOTION: PresetOption = PresetOption {
    spec: SettingSpec {
        name: "promotion",
        kind: SettingKind::Word(&[("sentinel", "Redis Sentinel"), ("managed", "a hosted service")]),
        default: || word("sentinel"),
        about: "not an option of the library: who promotes a replica",
    },
    mapped_to: "promotion, where there are replicas; its times are settings of `redis-failover`",
};

pub(super) const PERSISTENCE: PresetOption = PresetOption {
    spec: SettingSpec {
        name: "persistence",
        kind: SettingKind::Word(&[
            ("none", "nothing, or only snapshots"),
            ("aof-everysec", "everything but the last second (`appendfsync everysec`)"),
            ("aof-always", "everything (`appendfsync always`)"),
        ]),
        default: || word("none"),
        about: "not an option of the library: what survives a restart of the server",
    },
    mapped_to: "persistence",
};

pub(super) const SERVERS: PresetOption = count(
    "servers",
    (1, 9),
    || SettingValue::Number(1),
    "number of independent servers that the library connects to",
    "1: the lock `redis`, or `redis-failover` where it has replicas; otherwise `redlock` with as many `nodes`",
);

/// The lines of `redis.conf` that set a deployment option.
pub(super) fn deployment_code(options: &Settings, option: &str) -> Option<String> {
    let lines = match options.word("persistence") {
        "aof-always" => "appendfsync always",
        "aof-everysec" => "appendfsync everysec",
        _ => return None,
    };
    (option == "persistence").then(|| format!("# redis.conf\nappendonly yes\n{lines}"))
}

/// Maps the settings to the lock `redis`, or to `redis-failover` if the server has replicas.
pub(super) fn deployed(
    options: &Settings,
    mut settings: Vec<(&'static str, SettingValue)>,
) -> MappedSettings {
    settings.push(("persistence", word(options.word("persistence"))));
    let replicas = options.number("replicas");
    if replicas == 0 {
        return MappedSettings { lock: "redis", settings };
    }
    settings.push(("replicas", SettingValue::Number(replicas)));
    settings.push(("promotion", word(options.word("promotion"))));
    MappedSettings { lock: "redis-failover", settings }
}

/// Maps the settings to the lock `redlock`. Fails if the servers have replicas, which that model does not
/// support.
pub(super) fn on_independent_servers(
    options: &Settings,
    mut settings: Vec<(&'static str, SettingValue)>,
) -> Result<MappedSettings, OptionConflict> {
    if options.number("replicas") > 0 {
        let why = "independent servers have no replicas in the model";
        return Err(misfit("replicas", why, "write `replicas = 0`, or `servers = 1`"));
    }
    settings.push(("persistence", word(options.word("persistence"))));
    settings.push(("nodes", SettingValue::Number(options.number("servers"))));
    Ok(MappedSettings { lock: "redlock", settings })
}
