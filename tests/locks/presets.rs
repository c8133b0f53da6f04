//! Tests that presets map their options to settings of a lock. As unit tests, they would compile the whole catalogue again.

use crate::support::CATALOGUE;
use fencepost_catalogue::presets::ALL;
use fencepost_model::{Preset, SettingKind, SettingValue, Settings, Span};
use proptest::prelude::*;
use proptest::sample::Index;

/// Checks that the preset maps these options to a known lock, with settings that this lock accepts.
fn check_mapping(preset: &Preset, options: &Settings) -> Result<(), String> {
    let mapped = match (preset.convert)(options) {
        Ok(mapped) => mapped,
        Err(conflict) => {
            let known = preset.options.iter().any(|option| option.spec.name == conflict.option);
            return if known { Ok(()) } else { Err(format!("`{}` is no option", conflict.option)) };
        }
    };
    let lock = CATALOGUE.descriptors().find(|lock| lock.name == mapped.lock);
    let lock = lock.ok_or_else(|| format!("`{}` is no lock", mapped.lock))?;
    for (name, value) in &mapped.settings {
        let spec = lock.settings.iter().find(|spec| spec.name == *name);
        let spec = spec.ok_or_else(|| format!("`{}` has no setting `{name}`", lock.name))?;
        spec.kind.check(value).map_err(|error| format!("{name} = {value}: {error}"))?;
    }
    Ok(())
}

fn defaults(preset: &Preset) -> Settings {
    Settings::defaults(&preset.options.iter().map(|option| option.spec).collect::<Vec<_>>())
}

#[test]
fn the_defaults_of_every_preset_map_to_valid_settings() {
    for preset in ALL {
        assert!((preset.convert)(&defaults(preset)).is_ok(), "{}", preset.name);
        assert_eq!(check_mapping(preset, &defaults(preset)), Ok(()), "{}", preset.name);
    }
}

#[test]
fn every_option_has_a_default_within_its_bounds_and_a_name_of_its_own() {
    for preset in ALL {
        for (place, option) in preset.options.iter().enumerate() {
            let default = (option.spec.default)();
            assert_eq!(option.spec.kind.check(&default), Ok(()), "{} {}", preset.name, option.spec.name);
            let same = preset.options[..place].iter().any(|other| other.spec.name == option.spec.name);
            assert!(!same && option.spec.name != "preset", "{} {}", preset.name, option.spec.name);
        }
    }
}

/// Picks a valid value: the minimum, the maximum, the default, or one in between.
fn pick_value(kind: SettingKind, default: SettingValue, place: u64, which: Index) -> SettingValue {
    let within = |min: u64, max: u64| match which.index(4) {
        0 => min,
        1 => max,
        _ => min + place % (max - min + 1),
    };
    if which.index(5) == 4 {
        return default;
    }
    match kind {
        SettingKind::Flag => SettingValue::Flag(place.is_multiple_of(2)),
        SettingKind::Number { min, max } => SettingValue::Number(within(min, max)),
        SettingKind::Span { min, max } => SettingValue::Span(Span(within(min.0, max.0))),
        SettingKind::Word(words) => SettingValue::Word(words[which.index(words.len())].0.to_owned()),
    }
}

proptest! {
    #[test]
    fn random_options_map_to_valid_settings(draws in proptest::collection::vec(any::<(u64, Index)>(), 16)) {
        for preset in ALL {
            let mut options = defaults(preset);
            for (option, (place, which)) in preset.options.iter().zip(&draws) {
                let value = pick_value(option.spec.kind, (option.spec.default)(), *place, *which);
                options.set(option.spec.name, value);
            }
            prop_assert_eq!(check_mapping(preset, &options), Ok(()), "{}: {:?}", preset.name, options);
        }
    }
}

#[test]
fn a_watchdog_renews_after_a_third() {
    let redisson = ALL.iter().find(|preset| preset.name == "redisson-rlock").expect("the preset exists");
    let mapped = (redisson.convert)(&defaults(redisson)).expect("the defaults fit");
    let renew = mapped.settings.iter().find(|(name, _)| *name == "renew").map(|(_, value)| value.clone());
    assert_eq!((mapped.lock, renew), ("redis", Some(SettingValue::Span(Span::from_secs(10)))));
    let mut replicated = defaults(redisson);
    replicated.set("replicas", SettingValue::Number(2));
    let mapped = (redisson.convert)(&replicated).expect("replicas fit");
    assert_eq!(mapped.lock, "redis-failover");
    assert!(mapped.settings.contains(&("wait", SettingValue::Number(1))));
}
