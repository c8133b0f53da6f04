//! Declares the options of libraries, and formats their values.

use crate::data_sheet::declare::LONGEST_LEASE;
use fencepost_model::{
    OptionConflict, PresetOption, SettingKind, SettingSpec, SettingValue, Settings, Span, VERSION,
};

/// Stands in for "no time-out": longer than any connection survives without a reply.
pub(super) const NO_TIMEOUT: Span = Span::from_secs(3600);

/// The allowed range of a duration option. Zero stands for the library's `None`, or for "not set".
pub(super) const TIME: SettingKind = SettingKind::Span { min: Span::ZERO, max: LONGEST_LEASE };
pub(super) const FLAG: SettingKind = SettingKind::Flag;
/// The allowed range of an option that is a fraction, such as a drift factor: 0 to 0.5, in parts per million.
pub(super) const FACTOR: SettingKind = SettingKind::Number { min: 0, max: 500_000 };

/// Declares an option as `"name" = default, accepted values => "its effect on the lock's settings"`.
/// Users read the comment above it as its description. If it says "in seconds" or "in milliseconds", a file may
/// give the option as a bare number in that unit.
macro_rules! option {
    ($(#[doc = $line:literal])+ $name:literal = $default:expr, $kind:expr => $mapped_to:literal) => {
        fencepost_model::PresetOption {
            spec: fencepost_model::SettingSpec {
                name: $name,
                kind: $kind,
                default: || $default.into(),
                about: fencepost_model::comment!($($line)+),
            },
            mapped_to: $mapped_to,
        }
    };
}

/// Lists options. Each is a constant, or is declared as in `option!`.
macro_rules! options {
    ($(
        $($constant:ident)?
        $($(#[doc = $line:literal])+ $name:literal = $default:expr, $kind:expr => $mapped_to:literal)?;
    )+) => {
        &[$($($constant)? $(option!($(#[doc = $line])+ $name = $default, $kind => $mapped_to))?),+]
    };
}

/// Clamps a duration to the range that locks accept for time-outs and pauses: 1 ms to one hour.
pub(super) fn as_timeout(span: Span) -> SettingValue {
    span.clamp(Span::from_millis(1), NO_TIMEOUT).into()
}

/// The settings of a lock that always pauses for `interval` between two attempts.
pub(super) fn polls_every(interval: Span) -> [(&'static str, SettingValue); 2] {
    [("retry-min", as_timeout(interval)), ("retry-max", as_timeout(interval))]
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

/// The value of a duration option; `None` if it is zero.
pub(super) fn time_if_set(options: &Settings, name: &str) -> Option<Span> {
    Some(options.span(name)).filter(|span| *span > Span::ZERO)
}

pub(super) fn conflict(
    option: &'static str,
    why: impl Into<String>,
    instead: impl Into<String>,
) -> OptionConflict {
    OptionConflict { option, why: why.into(), instead: instead.into() }
}
