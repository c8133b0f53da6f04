//! The options of an advice file, and the lock's settings after one is changed.

use fencepost_model::{SettingKind, SettingSpec, SettingValue, Settings, Span};
use fencepost_scenario::Advice;

/// An option whose value is a duration.
pub(crate) struct TimeOption {
    pub name: String,
    pub now: Span,
    pub min: Span,
    pub max: Span,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SuggestedChange {
    pub option: String,
    pub now: SettingValue,
    /// The new value. A time of zero means that the option is left out.
    pub then: SettingValue,
}

/// The value of `persistence` with which a server syncs to disk before it answers, and so loses nothing.
pub(crate) const DURABLE: &str = "aof-always";

/// Options that describe the store's deployment rather than the lock itself.
const DEPLOYMENT_OPTIONS: [&str; 4] = ["servers", "replicas", "promotion", "persistence"];

/// The options that the user can change, with their current values: those of the library preset if the advice
/// file names one, or else the lock's settings.
pub(crate) fn options(advice: &Advice) -> Vec<(SettingSpec, SettingValue)> {
    let variant = &advice.variant;
    let value = |settings: &Settings, spec: &SettingSpec| Some((*spec, settings.get(spec.name)?.clone()));
    match &variant.preset {
        Some(chosen) => {
            let specs = chosen.preset.options.iter().map(|option| &option.spec);
            let own = specs.filter(|spec| !DEPLOYMENT_OPTIONS.contains(&spec.name));
            own.filter_map(|spec| value(&chosen.options, spec)).collect()
        }
        None => {
            variant.descriptor.settings.iter().filter_map(|spec| value(&variant.settings, spec)).collect()
        }
    }
}

pub(crate) fn time_options(advice: &Advice) -> Vec<TimeOption> {
    let option = |(spec, now): (SettingSpec, SettingValue)| match (spec.kind, now) {
        (SettingKind::Span { min, max }, SettingValue::Span(now)) => {
            Some(TimeOption { name: spec.name.to_owned(), now, min, max })
        }
        _ => None,
    };
    options(advice).into_iter().filter_map(option).collect()
}

/// The lock's settings with this value of an option; `None` if the combination is invalid.
pub(crate) fn with_option(advice: &Advice, option: &str, value: SettingValue) -> Option<Settings> {
    let variant = &advice.variant;
    let specs = variant.descriptor.settings;
    let Some(chosen) = &variant.preset else {
        let spec = specs.iter().find(|spec| spec.name == option)?;
        spec.kind.check(&value).ok()?;
        let mut settings = variant.settings.clone();
        settings.set(option, value);
        return Some(settings);
    };
    let mut options = chosen.options.clone();
    options.set(option, value);
    let mapped =
        (chosen.preset.convert)(&options).ok().filter(|mapped| mapped.lock == variant.descriptor.name)?;
    let mut settings = Settings::defaults(specs);
    for (name, value) in mapped.settings {
        specs.iter().find(|spec| spec.name == name)?.kind.check(&value).ok()?;
        settings.set(name, value);
    }
    // Explicit settings in the file override those of the preset.
    for (name, value) in variant.settings.iter().filter(|(name, _)| advice.overrides(name)) {
        settings.set(name, value.clone());
    }
    Some(settings)
}
