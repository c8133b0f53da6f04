//! Options of the database, which the presets of SQL locks share.

use super::option::{NO_TIMEOUT, span_value, word};
use crate::declare::SettingType;
use crate::stores::sql::{PoolMode, StandbyMode};
use fencepost_model::{MappedSettings, PresetOption, SettingSpec, SettingValue, Settings};

pub(super) const REPLICATION: PresetOption = PresetOption {
    spec: SettingSpec {
        name: "replication",
        kind: StandbyMode::KIND,
        default: || word("none"),
        about: "not an option of the library: whether a standby takes over when the database fails",
    },
    mapped_to: "the setting of the same name",
};

pub(super) const POOLER: PresetOption = PresetOption {
    spec: SettingSpec {
        name: "pooler",
        kind: PoolMode::KIND,
        default: || word("none"),
        about: "not an option of the library: `pool_mode` of PgBouncer, if connections go through it",
    },
    mapped_to: "the setting of the same name",
};

/// Adds the settings that all SQL lock libraries share: no statement time-out, and no notice when the lock is
/// lost.
pub(super) fn on_database(
    lock: &'static str,
    options: &Settings,
    mut settings: Vec<(&'static str, SettingValue)>,
) -> MappedSettings {
    settings.push(("command-timeout", span_value(NO_TIMEOUT)));
    if lock != "sql-row" {
        settings.push(("loss-notice", SettingValue::Flag(false)));
    }
    if !matches!(lock, "sql-lease" | "sql-row") {
        settings.push(("lock-timeout", span_value(NO_TIMEOUT)));
    }
    for name in ["replication", "pooler"] {
        settings.extend(options.get(name).map(|value| (name, value.clone())));
    }
    MappedSettings { lock, settings }
}
