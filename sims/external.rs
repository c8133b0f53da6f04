//! Data sheets for users' own locks that run on the built-in servers.

use fencepost_model::{Descriptor, SettingSpec};

/// The settings that every user-written Redis lock has: those of the server, and the basic client settings.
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

/// Like `descriptor`, for a lock on Redis. Keeps only the basic `client_settings`, because few locks support
/// all features of the built-in one.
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

/// Leaks the list to make it `'static`. This is harmless, because a process builds only one small catalogue.
pub(crate) fn leaked(specs: Vec<SettingSpec>) -> &'static [SettingSpec] {
    Box::leak(specs.into_boxed_slice())
}

/// Whether `descriptor` describes the built-in lock rather than a user's lock on the same servers. A user's lock
/// may keep state outside the run, or use Lua scripts.
pub(crate) fn is_shipped(descriptor: &Descriptor, shipped: &Descriptor) -> bool {
    descriptor.about == shipped.about
}
