//! Reads the settings that several locks have in common.

use fencepost_model::{SettingValue, Span};
use fencepost_scenario::Variant;

/// The value of a setting that is a time; `None` if the lock has no such setting.
pub(crate) fn span_of(lock: &Variant, name: &str) -> Option<Span> {
    if let SettingValue::Span(span) = lock.settings.get(name)? { Some(*span) } else { None }
}

/// Whether the lock has this setting, with this value.
pub(crate) fn is_set_to(lock: &Variant, name: &str, value: impl Into<SettingValue>) -> bool {
    lock.settings.get(name) == Some(&value.into())
}

/// Whether the store has a replica that can take over.
pub(crate) fn has_replicas(lock: &Variant) -> bool {
    (lock.descriptor.machines)(&lock.settings).iter().any(|machine| machine.role == "replica")
}
