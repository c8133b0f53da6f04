//! Collects the settings that a lock ignores or replaces because of its other settings.

use fencepost_model::{SettingValue, Settings, Span, UnusedValue};

/// The unused settings of one lock. A name that the lock does not have is never reported.
pub(crate) struct Unused(Vec<UnusedValue>);

impl Unused {
    /// Begins with the rules that hold for every lock with settings of these names.
    pub fn of(settings: &Settings) -> Unused {
        let span = |name| match settings.get(name) {
            Some(SettingValue::Span(span)) => Some(*span),
            _ => None,
        };
        let least = span("retry-min").unwrap_or_default();
        let why = format!("it is shorter than `retry-min`, so every pause takes {least}; lower `retry-min`");
        Unused(Vec::new()).replaced(span("retry-max").is_some_and(|most| most < least), "retry-max", &why)
    }

    /// Adds settings that have no effect, if the condition applies.
    pub fn idle(mut self, applies: bool, names: &[&str], why: &str) -> Unused {
        self.0.extend(names.iter().filter(|_| applies).map(|name| UnusedValue::without_effect(name, why)));
        self
    }

    /// Adds settings that only concern renewals, if the setting `renew` turns those off.
    pub fn idle_without_renewal(self, settings: &Settings, names: &[&str]) -> Unused {
        let is_off = settings.get("renew") == Some(&SettingValue::Span(Span::ZERO));
        self.idle(is_off, names, "there is no `renew`")
    }

    /// Adds a setting that the lock replaces by another value, if the condition applies.
    pub fn replaced(mut self, applies: bool, name: &str, why: &str) -> Unused {
        self.0.extend(applies.then(|| UnusedValue::not_as_given(name, why)));
        self
    }

    pub fn list(self) -> Vec<UnusedValue> {
        self.0
    }
}

/// The unused settings of a lock that has no rules of its own.
pub(crate) fn by_common_rules(settings: &Settings) -> Vec<UnusedValue> {
    Unused::of(settings).list()
}

/// The unused settings of a lock that [`renewed`](crate::shared::background_renewal::renewed) wraps.
pub(crate) fn with_background_renewal(settings: &Settings) -> Vec<UnusedValue> {
    Unused::of(settings).idle_without_renewal(settings, &["loss-notice"]).list()
}
