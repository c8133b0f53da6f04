//! Data sheets for users' own locks that run on the servers that ship.

use fencepost_model::{Descriptor, SettingSpec};

/// The settings of the servers, and those that every lock on Redis can obey.
const BASIC: [&str; 9] = [
    "ttl",
    "max-hold",
    "reserve",
    "drift-allowance",
    "command-timeout",
    "retry-min",
    "retry-max",
    "persistence",
    "eviction",
];

/// Adapts the data sheet of a shipped lock to a user's own lock on the same servers. The user's
/// lock is held to the same claims until its author states others. It has no defects to switch on,
/// because those are part of our algorithm.
pub(crate) const fn descriptor(shipped: Descriptor, about: &'static str) -> Descriptor {
    Descriptor { about, defects: &[], ..shipped }
}

/// The same for a lock on Redis. Of `client_settings`, it has only the basic ones until its author
/// adds others, because few locks do all that the shipped one can do.
pub(crate) fn redis_descriptor(
    shipped: Descriptor,
    about: &'static str,
    client_settings: &[SettingSpec],
) -> Descriptor {
    let is_optional =
        |name: &str| !BASIC.contains(&name) && client_settings.iter().any(|spec| spec.name == name);
    let kept = shipped.settings.iter().filter(|spec| !is_optional(spec.name));
    Descriptor { settings: leaked(kept.copied().collect()), ..descriptor(shipped, about) }
}

/// Adds settings of the shipped lock to the data sheet of a user's own lock. Panics if the shipped
/// lock has no setting of such a name.
#[track_caller]
pub(crate) fn add_settings(own: Descriptor, shipped: &Descriptor, names: &[&str]) -> Descriptor {
    let has = |specs: &[SettingSpec], name: &str| specs.iter().any(|spec| spec.name == name);
    if let Some(unknown) = names.iter().find(|name| !has(shipped.settings, name)) {
        let known: Vec<&str> = shipped.settings.iter().map(|spec| spec.name).collect();
        panic!("`{}` has no setting `{unknown}`; its settings are: {}", shipped.name, known.join(", "));
    }
    let is_kept = |spec: &&SettingSpec| has(own.settings, spec.name) || names.contains(&spec.name);
    Descriptor { settings: leaked(shipped.settings.iter().filter(is_kept).copied().collect()), ..own }
}

/// Leaking is harmless: a process makes one catalogue with few locks.
pub(crate) fn leaked(specs: Vec<SettingSpec>) -> &'static [SettingSpec] {
    Box::leak(specs.into_boxed_slice())
}

/// Whether `sheet` is that of the lock that ships, and not of somebody's own on the same servers.
/// Nobody knows what such a lock keeps outside a run, and the server may run Lua scripts for it.
pub(crate) fn is_shipped(sheet: &Descriptor, shipped: &Descriptor) -> bool {
    sheet.about == shipped.about
}
