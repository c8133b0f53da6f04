//! Options of the database, which the presets of SQL locks share.

use super::option::NO_TIMEOUT;
use crate::data_sheet::declare::SettingType;
use crate::stores::sql::{PoolMode, StandbyMode};
use fencepost_model::{MappedSettings, PresetOption, SettingValue, Settings};

pub(super) const REPLICATION: PresetOption = option! {
    /// not an option of the library: whether a standby takes over when the database fails
    "replication" = "none", StandbyMode::KIND => "the setting of the same name"
};

pub(super) const POOLER: PresetOption = option! {
    /// not an option of the library: `pool_mode` of PgBouncer, if connections go through it
    "pooler" = "none", PoolMode::KIND => "the setting of the same name"
};

/// Adds the settings that all SQL lock libraries share: no statement time-out, and no notice when the lock is
/// lost.
pub(super) fn on_database(
    lock: &'static str,
    options: &Settings,
    mut settings: Vec<(&'static str, SettingValue)>,
) -> MappedSettings {
    settings.push(("command-timeout", NO_TIMEOUT.into()));
    if lock != "sql-row" {
        settings.push(("loss-notice", false.into()));
    }
    if !matches!(lock, "sql-lease" | "sql-row") {
        settings.push(("lock-timeout", NO_TIMEOUT.into()));
    }
    for name in ["replication", "pooler"] {
        settings.extend(options.get(name).map(|value| (name, value.clone())));
    }
    MappedSettings { lock, settings }
}
