//! Presets: the options of popular lock libraries, mapped to settings of our own locks.

use crate::{SettingSpec, SettingValue, Settings};

/// The options of a library's lock, under the names that the library uses. A preset stands for
/// "settings like those of the library". It says nothing about the library's code.
#[derive(Clone, Copy)]
pub struct Preset {
    /// The preset's name in files, such as `redisson-rlock`.
    pub name: &'static str,
    /// A one-sentence description.
    pub about: &'static str,
    /// The library version that the preset is modelled on, and where to find its source code or
    /// documentation.
    pub follows: &'static str,
    /// The options, spelled as in the library.
    pub options: &'static [PresetOption],
    /// Defaults that differ in older versions. An option named [`VERSION`] selects the version.
    pub older_defaults: &'static [OlderDefaults],
    /// Converts a complete set of options to a lock and its settings.
    pub convert: fn(&Settings) -> Result<MappedSettings, OptionConflict>,
    /// Problems that these options cause in any environment, and what to write instead; one
    /// sentence each.
    pub warnings: fn(&Settings) -> Vec<String>,
    /// Behaviour of the library that is not modelled; one sentence each.
    pub not_modelled: &'static [&'static str],
}

/// A heading divides `not_modelled` into two lists.
#[doc(hidden)]
impl Preset {
    /// The entry of `not_modelled` after which the differences that may hide harm follow.
    pub const MAY_HIDE_HARM: &'static str = "the following differences may hide harm";

    /// The beginning of a warning about a bug of the library, through which the preset breaks a promise of its lock.
    pub const KNOWN_BUG: &'static str = "a known bug: ";

    /// The differences from the library that could turn a result to `safe`, or widen a margin. Each is one
    /// short sentence without a full stop.
    pub fn may_hide_harm(&self) -> &'static [&'static str] {
        self.not_modelled.get(self.other_differences().len() + 1..).unwrap_or_default()
    }

    /// The differences from the library that make no result look better than it is.
    pub fn other_differences(&self) -> &'static [&'static str] {
        self.not_modelled.split(|entry| *entry == Preset::MAY_HIDE_HARM).next().unwrap_or_default()
    }
}

/// The name of the option for the library's version. Any version is accepted, and is rounded down to the
/// nearest one that the preset lists.
pub const VERSION: &str = "version";

/// Makes a default value. It is a function because a constant cannot hold every kind of value.
pub type MakeValue = fn() -> SettingValue;

/// The defaults of one older version.
#[derive(Clone, Copy, Debug)]
pub struct OlderDefaults {
    /// The library version that has these defaults, spelled as in the preset's [`VERSION`] option.
    pub version: &'static str,
    /// The options whose defaults differ.
    pub defaults: &'static [(&'static str, MakeValue)],
}

#[derive(Clone, Copy, Debug)]
pub struct PresetOption {
    /// The option's name, values, default and meaning, as the library documents them.
    pub spec: SettingSpec,
    /// How this library option maps to a setting of our lock, such as `renew = lockWatchdogTimeout / 3`.
    pub mapped_to: &'static str,
}

/// The lock and the settings that a preset is mapped to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MappedSettings {
    /// The lock's name in the catalogue.
    pub lock: &'static str,
    /// The lock settings that the preset sets explicitly. All others keep the lock's defaults.
    pub settings: Vec<(&'static str, SettingValue)>,
}

/// An error: options that cannot be combined.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OptionConflict {
    /// The option that the error message points at.
    pub option: &'static str,
    pub why: String,
    pub instead: String,
}
