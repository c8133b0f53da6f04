//! Typed settings of systems, and the specifications that they are checked against.

use crate::Span;
use serde::{Deserialize, Serialize};
use std::any::Any;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, OnceLock};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SettingValue {
    Flag(bool),
    Number(u64),
    Span(Span),
    /// One choice from a fixed list of words. The setting's [`SettingKind::Word`] holds that list.
    Word(String),
}

/// The values that a setting accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SettingKind {
    Flag,
    /// A whole number from `min` to `max`, both included.
    Number {
        min: u64,
        max: u64,
    },
    /// A length of time from `min` to `max`, both included.
    Span {
        min: Span,
        max: Span,
    },
    /// One of these words, each with its meaning.
    Word(&'static [(&'static str, &'static str)]),
}

#[derive(Clone, Copy, Debug)]
pub struct SettingSpec {
    /// The setting's name in scenario files.
    pub name: &'static str,
    pub kind: SettingKind,
    /// Makes the value that is used if the scenario does not set one.
    pub default: fn() -> SettingValue,
    /// A one-sentence description.
    pub about: &'static str,
}

/// All settings of a system with their values, defaults included. They have been checked against
/// the specifications. Clones share their values, because every plan of a sweep has a copy.
///
/// The values are in a list, because there are only a few: searching it is faster than searching a
/// map.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "BTreeMap<String, SettingValue>", into = "BTreeMap<String, SettingValue>")]
pub struct Settings(Arc<SettingTable>);

/// The values, sorted by name, and the cached result of [`Settings::parse_cached`].
#[derive(Default)]
struct SettingTable {
    values: Vec<(String, SettingValue)>,
    parsed: OnceLock<Box<dyn Any + Send + Sync>>,
}

impl Settings {
    /// Creates settings in which every value is the default of its specification.
    pub fn defaults(specs: &[SettingSpec]) -> Settings {
        let defaults = specs.iter().map(|spec| (spec.name.to_owned(), (spec.default)()));
        Settings::from(defaults.collect::<BTreeMap<_, _>>())
    }

    /// Returns these settings, with every missing one filled in from its default in `specs`.
    pub fn with_defaults_of(&self, specs: &[SettingSpec]) -> Cow<'_, Settings> {
        let is_missing = |spec: &&SettingSpec| self.get(spec.name).is_none();
        if !specs.iter().any(|spec| is_missing(&spec)) {
            return Cow::Borrowed(self);
        }

        let mut complete = self.clone();
        specs.iter().filter(is_missing).for_each(|spec| complete.set(spec.name, (spec.default)()));
        Cow::Owned(complete)
    }

    /// Sets a value without checking it against its specification; the caller does that.
    pub fn set(&mut self, name: &str, value: SettingValue) {
        let table = Arc::make_mut(&mut self.0);
        table.parsed.take();
        let all = &mut table.values;
        match all.binary_search_by(|(known, _)| known.as_str().cmp(name)) {
            Ok(index) => all[index].1 = value,
            Err(index) => all.insert(index, (name.to_owned(), value)),
        }
    }

    /// All settings, sorted by name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &SettingValue)> {
        self.0.values.iter().map(|(name, value)| (name.as_str(), value))
    }

    pub fn get(&self, name: &str) -> Option<&SettingValue> {
        self.0.values.iter().find(|(known, _)| known == name).map(|(_, value)| value)
    }

    /// Converts the settings with `read`, usually into a system-specific struct. The first result is cached
    /// for all clones, because every process of every run needs it. Later calls that ask for another type are
    /// not cached.
    pub fn parse_cached<T: Clone + Send + Sync + 'static>(&self, read: impl Fn(&Settings) -> T) -> T {
        let cached = self.0.parsed.get_or_init(|| Box::new(read(self)));
        cached.downcast_ref().cloned().unwrap_or_else(|| read(self))
    }

    /// Returns a boolean setting. Panics if the lock declares no such setting, which is a bug and not a
    /// user's mistake.
    pub fn flag(&self, name: &str) -> bool {
        match self.get(name) {
            Some(SettingValue::Flag(value)) => *value,
            other => panic!("setting `{name}` is not a flag but {other:?}"),
        }
    }

    /// Returns a numeric setting. Panics if it is missing or has another type.
    pub fn number(&self, name: &str) -> u64 {
        match self.get(name) {
            Some(SettingValue::Number(value)) => *value,
            other => panic!("setting `{name}` is not a number but {other:?}"),
        }
    }

    /// Returns a duration setting. Panics if it is missing or has another type.
    pub fn span(&self, name: &str) -> Span {
        match self.get(name) {
            Some(SettingValue::Span(value)) => *value,
            other => panic!("setting `{name}` is not a span but {other:?}"),
        }
    }

    /// Returns a copy that, unlike a clone, shares no memory with the original.
    pub fn unshared(&self) -> Settings {
        Settings(Arc::new(SettingTable::clone(&self.0)))
    }

    /// Returns a setting that is one of a fixed list of words. Panics if it is missing or has another type.
    pub fn word(&self, name: &str) -> &str {
        match self.get(name) {
            Some(SettingValue::Word(value)) => value,
            other => panic!("setting `{name}` is not a word but {other:?}"),
        }
    }
}

impl From<BTreeMap<String, SettingValue>> for Settings {
    fn from(all: BTreeMap<String, SettingValue>) -> Settings {
        Settings(Arc::new(SettingTable::of(all.into_iter().collect())))
    }
}

impl From<Settings> for BTreeMap<String, SettingValue> {
    fn from(settings: Settings) -> BTreeMap<String, SettingValue> {
        settings.0.values.iter().cloned().collect()
    }
}

impl SettingTable {
    fn of(values: Vec<(String, SettingValue)>) -> SettingTable {
        SettingTable { values, parsed: OnceLock::new() }
    }
}

/// Omits the cached parse result, which would go stale: settings are only cloned in order to be changed.
impl Clone for SettingTable {
    fn clone(&self) -> SettingTable {
        SettingTable::of(self.values.clone())
    }
}

impl fmt::Debug for SettingTable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.values.fmt(f)
    }
}

impl PartialEq for SettingTable {
    fn eq(&self, other: &SettingTable) -> bool {
        self.values == other.values
    }
}

impl Eq for SettingTable {}

impl Hash for SettingTable {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.values.hash(state);
    }
}

impl SettingKind {
    /// Checks whether the value is accepted. The error says what to write instead.
    pub fn check(self, value: &SettingValue) -> Result<(), String> {
        match (self, value) {
            (SettingKind::Flag, SettingValue::Flag(_)) => Ok(()),
            (SettingKind::Number { min, max }, SettingValue::Number(n)) if (min..=max).contains(n) => Ok(()),
            (SettingKind::Span { min, max }, SettingValue::Span(s)) if (min..=max).contains(s) => Ok(()),
            (SettingKind::Word(words), SettingValue::Word(word)) if words.iter().any(|(w, _)| w == word) => {
                Ok(())
            }
            _ => Err(format!("write {self}")),
        }
    }
}

impl fmt::Display for SettingKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SettingKind::Flag => write!(f, "`true` or `false`"),
            SettingKind::Number { min, max } => write!(f, "a whole number from {min} to {max}"),
            SettingKind::Span { min, max } => write!(f, "a time from \"{min}\" to \"{max}\""),
            SettingKind::Word(words) => {
                let words: Vec<_> = words.iter().map(|(word, _)| format!("\"{word}\"")).collect();
                write!(f, "{}", words.join(" or "))
            }
        }
    }
}

impl SettingValue {
    /// Formats the value as it is written in a file: times and words have quotes.
    pub fn to_toml(&self) -> String {
        match self {
            SettingValue::Flag(_) | SettingValue::Number(_) => self.to_string(),
            SettingValue::Span(_) | SettingValue::Word(_) => format!("\"{self}\""),
        }
    }
}

macro_rules! setting_value_from {
    ($($type:ty => $variant:ident),+) => {$(
        impl From<$type> for SettingValue {
            fn from(value: $type) -> SettingValue {
                SettingValue::$variant(value.into())
            }
        }
    )+};
}

setting_value_from!(bool => Flag, u64 => Number, Span => Span, &str => Word);

impl fmt::Display for SettingValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SettingValue::Flag(value) => value.fmt(f),
            SettingValue::Number(value) => value.fmt(f),
            SettingValue::Span(value) => value.fmt(f),
            SettingValue::Word(value) => value.fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[test]
    fn the_parsed_form_is_cached_until_a_value_changes() {
        let mut settings = Settings::default();
        settings.set("copies", SettingValue::Number(2));
        let (shared, times) = (settings.clone(), Cell::new(0));
        let copies = |settings: &Settings| {
            times.set(times.get() + 1);
            settings.number("copies")
        };
        assert_eq!((settings.parse_cached(copies), shared.parse_cached(copies), times.get()), (2, 2, 1));
        assert_eq!(shared.parse_cached(|_| "another type"), "another type");
        settings.set("copies", SettingValue::Number(3));
        assert_eq!((settings.parse_cached(copies), shared.parse_cached(copies)), (3, 2));
    }
}
