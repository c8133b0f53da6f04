//! A library's preset with the values of its options.

use fencepost_model::{Preset, SettingValue, Settings, VERSION};
use std::ops::Range;

/// The preset that a variant uses, with its options.
#[derive(Clone)]
pub struct ChosenPreset {
    pub preset: Preset,
    /// All options, including defaults.
    pub options: Settings,
    /// The options that the file sets, in its order, each with the byte range of its key and value.
    pub written: Vec<(String, Range<usize>)>,
}

impl ChosenPreset {
    /// The position of an option in the file; `None` if the file does not set it.
    pub fn position(&self, option: &str) -> Option<Range<usize>> {
        self.written.iter().find(|(name, _)| name == option).map(|(_, position)| position.clone())
    }

    /// These options as if the file had another value for one of them.
    pub(crate) fn with(&self, option: &str, value: SettingValue) -> ChosenPreset {
        let mut other = self.clone();
        let changing = self.preset.older_defaults.iter().flat_map(|older| older.defaults);
        for (name, _) in changing.filter(|(name, _)| self.position(name).is_none()) {
            let specs = self.preset.options.iter().map(|option| option.spec);
            specs
                .filter(|spec| spec.name == *name)
                .for_each(|spec| other.options.set(name, (spec.default)()));
        }
        other.options.set(option, value);
        other.take_older_defaults();
        other
    }

    /// If the file names an older version of the library, uses that version's defaults for options that the
    /// file does not set.
    pub(crate) fn take_older_defaults(&mut self) {
        let Some(SettingValue::Word(version)) = self.options.get(VERSION).cloned() else { return };
        let older = self.preset.older_defaults.iter().filter(|older| older.version == version);
        for (option, default) in older.flat_map(|older| older.defaults) {
            if self.position(option).is_none() {
                self.options.set(option, default());
            }
        }
    }
}
