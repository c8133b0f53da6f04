//! Reads a lock that is named by its library and configured with the library's own options:
//! `lock = { preset = "redisson-rlock", lockWatchdogTimeout = "30s" }`.

use crate::section::{Value, in_file_order, table_of};
use crate::setting::{clamp, setting_value};
use crate::usual_names::model_name;
use crate::{ChosenPreset, Diagnostics, Variant, Vocabulary, read, times};
use fencepost_model::{
    Descriptor, MappedSettings, OptionConflict, SettingKind, SettingSpec, SettingValue, Settings, Span,
    VERSION,
};
use std::ops::Range;
use toml::de::DeValue;

/// The key that names the library. The library's options go in the same table.
pub(crate) const PRESET: &str = "preset";

/// Reads a table with the key `preset` and the options of a library. If `name` is `None`, the variant is
/// named after the preset.
pub(crate) fn preset(
    name: Option<&str>,
    value: &Value<'_>,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
) -> Option<Variant> {
    let table = table_of("lock", value, errors)?;
    let Some(named) = table.get(PRESET) else {
        let help = format!("add `preset`: one of {}", listed(vocabulary));
        errors.add("missing-key", value.span(), "a lock that is a table needs `preset`", "here", help);
        return None;
    };
    let word = read::word(PRESET, named, errors)?;
    let known = vocabulary.preset(&model_name(word.text));
    let preset = known.or_else(|| {
        word.find(&vocabulary.presets, |preset| preset.name, "unknown-preset", "the presets are", errors)
    })?;
    let before = errors.len();
    let specs: Vec<SettingSpec> = preset.options.iter().map(|option| option.spec).collect();
    let mut chosen =
        ChosenPreset { preset: *preset, options: Settings::defaults(&specs), written: Vec::new() };
    let intro = format!("the options of `{}` are", preset.name);
    for (key, value) in in_file_order(table).into_iter().filter(|(key, _)| key.text != PRESET) {
        let spec = key.find(&specs, |spec| spec.name, "unknown-option", &intro, errors);
        if let Some(parsed) = spec.and_then(|spec| option_value(spec, value, errors)) {
            chosen.options.set(key.text, parsed);
            chosen.written.push((key.text.to_owned(), key.span.start..value.span().end));
        }
    }
    if errors.len() > before {
        return None;
    }
    chosen.take_older_defaults();
    let (descriptor, settings) = to_settings(&chosen, vocabulary, errors, &word.span)?;
    let defaults = Variant::with_defaults(name.unwrap_or(preset.name), &descriptor);
    Some(Variant { settings, preset: Some(chosen), ..defaults })
}

fn listed(vocabulary: &Vocabulary) -> String {
    let names: Vec<String> = vocabulary.presets.iter().map(|preset| format!("`{}`", preset.name)).collect();
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

/// The lock and the settings that a library's options stand for; `None` if the preset does not accept them.
pub fn converted(chosen: &ChosenPreset, vocabulary: &Vocabulary) -> Option<(Descriptor, Settings)> {
    to_settings(chosen, vocabulary, &mut Diagnostics::none("", ""), &(0..0))
}

/// Translates a library's options into a lock and its settings. `position` is the byte range of the preset's
/// name, for error messages.
fn to_settings(
    chosen: &ChosenPreset,
    vocabulary: &Vocabulary,
    errors: &mut Diagnostics,
    position: &Range<usize>,
) -> Option<(Descriptor, Settings)> {
    let MappedSettings { lock, settings: mapped } = match (chosen.preset.convert)(&chosen.options) {
        Ok(mapped) => mapped,
        Err(OptionConflict { option, why, instead }) => {
            let position = chosen.position(option).unwrap_or(position.clone());
            errors.add("misfit", position, format!("`{option}` does not fit: {why}"), "this", instead);
            return None;
        }
    };
    let descriptor = vocabulary.system(lock);
    let descriptor = descriptor.unwrap_or_else(|| panic!("`{}` is `{lock}`: no lock", chosen.preset.name));
    let mut settings = Settings::defaults(descriptor.settings);
    for (name, value) in mapped {
        let spec = descriptor.settings.iter().find(|spec| spec.name == name);
        let spec =
            spec.unwrap_or_else(|| panic!("`{}` sets `{name}`, which `{lock}` has not", chosen.preset.name));
        if spec.kind.check(&value).is_err() {
            let message = format!("these options make `{name}` of `{lock}` {value}, which is out of range");
            let help = format!("choose options under which it is {}", spec.kind);
            errors.add("out-of-range", position.clone(), message, "this preset", help);
            return None;
        }
        settings.set(name, value);
    }
    Some((*descriptor, settings))
}

/// Reads the value of a library option. Factors may be decimal numbers: `0.01` is stored as 10,000
/// millionths.
fn option_value(spec: &SettingSpec, value: &Value<'_>, errors: &mut Diagnostics) -> Option<SettingValue> {
    if let Some(version) = value.get_ref().as_str().and_then(|text| version_for(spec, text)) {
        return Some(version);
    }
    if let (SettingKind::Span { min, max }, Some(number)) = (spec.kind, bare_number(value.get_ref())) {
        let Some(unit) = library_unit(spec).or((number == "0").then_some("s")) else {
            let message = format!("`{}` needs a unit, because it has no fixed one in the library", spec.name);
            let help = "write a number with a unit, such as \"150ms\" or \"2s\"";
            errors.add("no-unit", value.span(), message, "a bare number", help);
            return None;
        };
        let bounds = clamp(min.0)..=clamp(max.0);
        let nanos =
            times::time_of_text(spec.name, &format!("{number}{unit}"), value.span(), &bounds, errors)?;
        return Some(SettingValue::Span(Span(nanos.unsigned_abs())));
    }
    let SettingKind::Number { .. } = spec.kind else { return setting_value(spec, value, errors) };
    let millionths = match value.get_ref() {
        DeValue::Float(number) => factor(number.as_str()),
        DeValue::String(text) => read::millionths(text.trim()),
        _ => return setting_value(spec, value, errors),
    };
    let parsed = millionths.and_then(|parts| u64::try_from(parts).ok()).map(SettingValue::Number);
    let fitting = parsed.filter(|parsed| spec.kind.check(parsed).is_ok());
    if fitting.is_none() {
        errors.add_out_of_range(value.span(), spec.name, "not a value of it", &spec.kind.to_string());
    }
    fitting
}

/// The unit in which the library takes a duration as a bare number. The option's description says it, so that
/// users read the same unit that is applied.
pub(crate) fn library_unit(spec: &SettingSpec) -> Option<&'static str> {
    let about = spec.about.split_whitespace().collect::<Vec<_>>().join(" ").replace("in whole ", "in ");
    ["seconds", "milliseconds"].into_iter().find(|unit| about.contains(&format!(" in {unit}")))
}

/// The digits of a decimal number, which may be in quotes.
pub(crate) fn bare_number<'a>(value: &'a DeValue<'_>) -> Option<&'a str> {
    match value {
        DeValue::Integer(number) if number.radix() == 10 => Some(number.as_str()),
        DeValue::Float(number) => Some(number.as_str()),
        DeValue::String(text) => Some(text.trim()).filter(|text| text.parse::<f64>().is_ok()),
        _ => None,
    }
}

/// The listed version that stands for this one. `None` if there is none, or if the option is not a library's version.
pub fn version_for(spec: &SettingSpec, text: &str) -> Option<SettingValue> {
    let (VERSION, SettingKind::Word(listed)) = (spec.name, spec.kind) else { return None };
    listed_version(text, listed).map(SettingValue::from)
}

/// Finds the newest of the `listed` library versions that is not newer than `text`, such as `5.0.8` or `v5`.
fn listed_version(text: &str, listed: &[(&'static str, &str)]) -> Option<&'static str> {
    let parts = |text: &str| -> Option<Vec<u64>> {
        let numbers = text.trim().trim_start_matches('v').split(['-', '+']).next()?;
        numbers.split('.').map(|part| part.parse().ok()).collect()
    };
    let wanted = parts(text)?;
    let known = listed.iter().filter_map(|(version, _)| Some((parts(version)?, *version)));
    known.filter(|(known, _)| *known <= wanted).max().map(|(_, version)| version)
}

/// Parses `0.01` into millionths, exactly and without floating point.
fn factor(text: &str) -> Option<i64> {
    let (whole, part) = text.split_once('.')?;
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !digits(whole) || !digits(part) || part.len() > 6 {
        return None;
    }
    whole.parse::<i64>().ok()?.checked_mul(1_000_000)?.checked_add(format!("{part:0<6}").parse().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_stands_for_the_newest_one_listed_that_is_not_newer() {
        let listed = [("3.48", ""), ("3.44", ""), ("3.0", "")];
        let of = |text| listed_version(text, &listed);
        assert_eq!((of("3.52.0"), of("3.48"), of("4")), (Some("3.48"), Some("3.48"), Some("3.48")));
        assert_eq!(
            (of("3.45.1"), of("3.17.7"), of("v3.44.0-rc1")),
            (Some("3.44"), Some("3.0"), Some("3.44"))
        );
        assert_eq!((of("2.15"), of("newest"), of("")), (None, None, None));
    }

    #[test]
    fn a_factor_is_counted_in_millionths() {
        assert_eq!(factor("0.01"), Some(10_000));
        assert_eq!(factor("1.0"), Some(1_000_000));
        assert_eq!(factor("0.000001"), Some(1));
        for text in ["0.0000001", "1e-2", "inf", "-0.5", "99999999999999.0"] {
            assert_eq!(factor(text), None, "{text}");
        }
    }
}
