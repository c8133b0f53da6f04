//! Turns the name of a lock into a variant, and a variant into the keys of a file.

use crate::preset::converted;
use crate::usual_names::{in_lower_case, model_name};
use crate::{ChosenPreset, Cure, Variant, Vocabulary};
use fencepost_model::{Gate, SettingSpec, SettingValue, Settings};

/// Our name for what somebody has typed, such as `redisson-rlock-versioned` for `Redisson-versioned`.
pub fn own_name(typed: &str) -> String {
    let typed = in_lower_case(typed);
    let (lock, cure) = Cure::split(&typed);
    model_name(lock) + cure.map_or("", Cure::suffix)
}

impl Vocabulary {
    /// The lock that a file names, by our name or a usual one. It keeps the name that the file has for it.
    pub(crate) fn variant_called(&self, typed: &str) -> Option<Variant> {
        let by_usual_name =
            || Some(Variant { name: in_lower_case(typed), ..self.variant_named(&own_name(typed))? });
        self.variant_named(typed).or_else(by_usual_name)
    }

    /// The lock, real system or preset of this name with its defaults, or one of them with a cure, such as `raft-fenced`.
    #[doc(hidden)]
    pub fn variant_named(&self, name: &str) -> Option<Variant> {
        if let Some(lock) = self.system(name) {
            return Some(self.plain_variant(name, lock));
        }
        let Some(preset) = self.preset(name) else {
            let (plain, cure) = Cure::split(name);
            let cure = cure.filter(|_| Cure::split(plain).1.is_none())?;
            return cure.applied_to(&self.variant_named(plain)?, self);
        };
        let specs: Vec<SettingSpec> = preset.options.iter().map(|option| option.spec).collect();
        let chosen =
            ChosenPreset { preset: *preset, options: Settings::defaults(&specs), written: Vec::new() };
        let (descriptor, settings) = converted(&chosen, self)?;
        Some(Variant { settings, preset: Some(chosen), ..Variant::with_defaults(name, &descriptor) })
    }
}

#[doc(hidden)]
impl Variant {
    /// The same lock with a resource that checks its tokens; `None` if it can have none, or has a gate already.
    pub fn fenced(&self, vocabulary: &Vocabulary) -> Option<Variant> {
        Cure::Fence.applied_to(self, vocabulary).filter(|_| self.gate == Gate::None)
    }

    /// The table `[variant.NAME]` that gives this variant, without a workload.
    pub fn to_table(&self, vocabulary: &Vocabulary) -> String {
        let name = toml_edit::Key::new(&self.name);
        format!("\n[variant.{name}]\n{}\n", self.keys(vocabulary).join("\n"))
    }

    /// The lines of that table.
    pub fn keys(&self, vocabulary: &Vocabulary) -> Vec<String> {
        let Variant { name, descriptor, defects, gate, commit, provider, .. } = self;
        let entry = |(name, value): (&str, &SettingValue)| {
            format!("{} = {}", toml_edit::Key::new(name), value.to_toml())
        };
        let mut keys = vec![match &self.preset {
            Some(chosen) => {
                let written = chosen.options.iter().filter(|(option, _)| chosen.position(option).is_some());
                let options = String::from_iter(written.map(|option| format!(", {}", entry(option))));
                format!("lock = {{ preset = {:?}{options} }}", chosen.preset.name)
            }
            None => format!("lock = {:?}", descriptor.name),
        }];
        let settings = Vec::from_iter(self.stated_settings(vocabulary).into_iter().map(entry));
        keys.extend((!settings.is_empty()).then(|| format!("settings = {{ {} }}", settings.join(", "))));
        keys.extend((!defects.is_empty()).then(|| format!("defects = {defects:?}")));
        let gate = (*gate != Variant::with_defaults(name, descriptor).gate).then(|| gate.word());
        let commit = (!commit.is_at_once()).then(|| commit.word());
        for (key, word) in [("gate", gate), ("commit", commit), ("provider", provider.map(|it| it.word()))] {
            keys.extend(word.map(|word| format!("{key} = {word:?}")));
        }
        keys
    }
}
