//! Gives the store a replica if the file states a replication lag, and does not say otherwise.

use super::JobLock;
use fencepost_model::SettingValue;
use fencepost_scenario::Vocabulary;
use fencepost_scenario::preset::converted;

/// Applies a stated `failover.lag` to the lock. Returns the option or setting that it implies; `None` if there
/// is no lag, the file decides about replicas itself, or the lock cannot have any.
pub(super) fn imply(lock: &mut JobLock, vocabulary: &Vocabulary) -> Option<(&'static str, SettingValue)> {
    lock.environment.failover.as_ref()?.lag?;
    if lock.states_replicas() || lock.variant.machines().iter().any(|machine| machine.role == "replica") {
        return None;
    }
    let variant = &lock.variant;
    let known = variant.preset.as_ref().map_or(&variant.settings, |chosen| &chosen.options);
    let (key, value): (&str, SettingValue) = [("replicas", 1.into()), ("replication", "async".into())]
        .into_iter()
        .find(|(key, _)| known.get(key).is_some())?;
    let mut variant = variant.clone();
    if let Some(chosen) = &mut variant.preset {
        chosen.options.set(key, value.clone());
        (variant.descriptor, variant.settings) = converted(chosen, vocabulary)?;
        for (name, own) in lock.variant.settings.iter().filter(|(name, _)| lock.overrides(name)) {
            variant.settings.set(name, own.clone());
        }
    } else {
        variant.descriptor.settings.iter().find(|spec| spec.name == key)?.kind.check(&value).ok()?;
        variant.settings.set(key, value.clone());
    }
    lock.variant = variant;
    Some((key, value))
}
