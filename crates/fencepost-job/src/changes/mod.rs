//! The options of an advice file, and the lock's settings after one is changed.

pub(crate) mod candidates;
pub(crate) mod steps;

use fencepost_model::{Commit, Gate, SettingKind, SettingSpec, SettingValue, Settings, Span};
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

impl SuggestedChange {
    pub(crate) fn of(
        option: &str,
        now: impl Into<SettingValue>,
        then: impl Into<SettingValue>,
    ) -> SuggestedChange {
        SuggestedChange { option: option.to_owned(), now: now.into(), then: then.into() }
    }

    /// Whether it changes a key at the top of the advice file, which describes the program and not the lock.
    pub fn is_of_program(&self) -> bool {
        matches!(&*self.option, "gate" | "provider" | "commit")
    }
}

/// The value of `persistence` with which a server syncs to disk before it answers, and so loses nothing.
pub(crate) const DURABLE: &str = "aof-always";

/// Options that select the model of the lock.
const DEPLOYMENT_OPTIONS: [&str; 3] = ["servers", "replicas", "promotion"];

/// Whether an option belongs to the server, which may be run by somebody else. The description of such an option
/// in a preset begins with "setting of".
pub(crate) fn is_server_option(advice: &Advice, name: &str) -> bool {
    let mut of_preset = advice.variant.preset.iter().flat_map(|chosen| chosen.preset.options);
    ["persistence", "replication", "pooler", "mount", "idle-timeout"].contains(&name)
        || of_preset.any(|option| option.spec.name == name && option.spec.about.starts_with("setting of"))
}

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

/// The advice file after these changes; `None` if the combination is invalid.
pub(crate) fn with_changes(advice: &Advice, changes: &[SuggestedChange]) -> Option<Advice> {
    let of_lock = changes.iter().filter(|change| !change.is_of_program());
    let values: Vec<_> = of_lock.map(|change| (&*change.option, change.then.clone())).collect();
    let mut changed = advice.with_settings(with_options(advice, &values)?);
    for change in changes {
        let (variant, word) = (&mut changed.variant, change.then.to_string());
        match &*change.option {
            "gate" => variant.gate = Gate::of(&word)?,
            "provider" => variant.provider = Some(Gate::of(&word)?),
            "commit" => variant.commit = Commit::of(&word)?,
            _ => {}
        }
    }
    Some(changed)
}

/// The lock's settings with this value of an option; `None` if the combination is invalid.
pub(crate) fn with_option(advice: &Advice, option: &str, value: SettingValue) -> Option<Settings> {
    with_options(advice, &[(option, value)])
}

fn with_options(advice: &Advice, values: &[(&str, SettingValue)]) -> Option<Settings> {
    let variant = &advice.variant;
    let specs = variant.descriptor.settings;
    let Some(chosen) = &variant.preset else {
        let mut settings = variant.settings.clone();
        for (option, value) in values {
            specs.iter().find(|spec| spec.name == *option)?.kind.check(value).ok()?;
            settings.set(option, value.clone());
        }
        return Some(settings);
    };
    let mut options = chosen.options.clone();
    values.iter().for_each(|(option, value)| options.set(option, value.clone()));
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
