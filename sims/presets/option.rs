//! Constructors for the options of libraries.

use crate::lease::LONGEST_LEASE;
use fencepost_model::{
    OptionConflict, PresetOption, SettingKind, SettingSpec, SettingValue, Settings, Span, VERSION,
};

/// Stands in for "no time-out": longer than any connection survives without a reply.
pub(super) const NO_TIMEOUT: Span = Span::from_secs(3600);

pub(super) const fn time(
    name: &'static str,
    default: fn() -> SettingValue,
    about: &'static str,
    becomes: &'static str,
) -> PresetOption {
    let kind = SettingKind::Span { min: Span::ZERO, max: LONGEST_LEASE };
    PresetOption { spec: SettingSpec { name, kind, default, about }, mapped_to: becomes }
}

/// An option that is a number from `min` to `max`.
pub(super) const fn count(
    name: &'static str,
    (min, max): (u64, u64),
    default: fn() -> SettingValue,
    about: &'static str,
    becomes: &'static str,
) -> PresetOption {
    let kind = SettingKind::Number { min, max };
    PresetOption { spec: SettingSpec { name, kind, default, about }, mapped_to: becomes }
}

/// An option that is a fraction of at most one half, in parts per million.
pub(super) const fn factor(
    name: &'static str,
    default: fn() -> SettingValue,
    about: &'static str,
    becomes: &'static str,
) -> PresetOption {
    count(name, (0, 500_000), default, about, becomes)
}

/// The option for the version of the library. `versions` begins with the newest one.
pub(super) const fn version(
    versions: &'static [(&'static str, &'static str)],
    newest: fn() -> SettingValue,
    becomes: &'static str,
) -> PresetOption {
    let about =
        "version of the library, such as \"5.0.8\"; the newest listed version that is not newer counts";
    PresetOption {
        spec: SettingSpec { name: VERSION, kind: SettingKind::Word(versions), default: newest, about },
        mapped_to: becomes,
    }
}

pub(super) const fn flag(
    name: &'static str,
    default: fn() -> SettingValue,
    about: &'static str,
    becomes: &'static str,
) -> PresetOption {
    PresetOption { spec: SettingSpec { name, kind: SettingKind::Flag, default, about }, mapped_to: becomes }
}

pub(super) fn yes() -> SettingValue {
    SettingValue::Flag(true)
}

pub(super) fn no() -> SettingValue {
    SettingValue::Flag(false)
}

/// The value of `wait-by` for locks that tell waiters about a release.
pub(super) fn notice() -> SettingValue {
    word("notify")
}

/// A time of zero, which stands for the library's `None` or for "not set".
pub(super) fn unset() -> SettingValue {
    SettingValue::Span(Span::ZERO)
}

pub(super) fn word(word: &str) -> SettingValue {
    SettingValue::Word(word.to_owned())
}

pub(super) const fn span_value(span: Span) -> SettingValue {
    SettingValue::Span(span)
}

/// The value of a duration option; `None` if it is zero.
pub(super) fn time_if_set(options: &Settings, name: &str) -> Option<Span> {
    Some(options.span(name)).filter(|span| *span > Span::ZERO)
}

/// Formats a duration in seconds for a code snippet: `30` or `0.5`.
pub(super) fn seconds(span: Span) -> String {
    let millis = span.0.div_ceil(1_000_000);
    match millis % 1_000 {
        0 => (millis / 1_000).to_string(),
        part => format!("{}.{}", millis / 1_000, format!("{part:03}").trim_end_matches('0')),
    }
}

/// Converts a duration to whole milliseconds for a code snippet.
pub(super) fn millis(span: Span) -> u64 {
    span.0.div_ceil(1_000_000)
}

pub(super) fn misfit(
    option: &'static str,
    why: impl Into<String>,
    instead: impl Into<String>,
) -> OptionConflict {
    OptionConflict { option, why: why.into(), instead: instead.into() }
}
