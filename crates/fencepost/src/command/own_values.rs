//! The option `--set`, which describes the user's own lock on the command line.

use fencepost_model::{SettingKind, SettingSpec, SettingValue};
use fencepost_scenario::preset::version_for;
use fencepost_scenario::{Variant, Vocabulary};
use fencepost_sweep::Refused;

/// The text of `--set NAME=VALUE`.
#[derive(Clone, Debug)]
pub(crate) struct OwnValue {
    name: String,
    value: String,
}

impl std::str::FromStr for OwnValue {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<OwnValue, Self::Err> {
        let (name, value) = text.split_once('=').ok_or("write a name and a value, such as `expiry=false`")?;
        Ok(OwnValue { name: name.trim().to_owned(), value: value.trim().trim_matches('"').to_owned() })
    }
}

impl std::fmt::Display for OwnValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}={}", self.name, self.value)
    }
}

impl OwnValue {
    /// Gives the value to each lock that has such an option or setting. Fails if none has.
    pub fn apply(&self, locks: &mut [Variant], vocabulary: &Vocabulary) -> Result<(), Refused> {
        let all = Vec::from_iter(locks.iter().flat_map(specs).map(|spec| spec.name));
        if !all.contains(&&*self.name) {
            let help = "`fencepost explain LOCK` shows the options of a lock";
            return Err(Refused::no_such("option or setting of these locks", &self.name, all, help));
        }
        for lock in locks {
            let Some(spec) = specs(lock).into_iter().find(|spec| spec.name == self.name) else { continue };
            let refusal =
                |why: String| Refused::bad(format!("`{}` cannot take `--set {self}`", lock.name), why);
            let value =
                version_for(&spec, &self.value).map_or_else(|| self.read(spec.kind), Ok).map_err(refusal)?;
            if lock.options().iter().any(|(option, _)| option.name == spec.name) {
                let conflict = || refusal("it does not fit the library's other options".to_owned());
                *lock = lock.with_option(spec.name, value, vocabulary).ok_or_else(conflict)?;
            } else {
                lock.settings.set(spec.name, value);
            }
        }
        Ok(())
    }

    fn read(&self, kind: SettingKind) -> Result<SettingValue, String> {
        let value: SettingValue = match kind {
            SettingKind::Flag => self.value.parse::<bool>().map_err(|_| "write `true` or `false`")?.into(),
            SettingKind::Number { .. } => {
                self.value.parse::<u64>().map_err(|_| "write a whole number")?.into()
            }
            SettingKind::Span { .. } => self.value.parse::<fencepost_model::Span>()?.into(),
            _ => self.value.as_str().into(),
        };
        kind.check(&value).map(|()| value)
    }
}

/// The options of the lock's library, and then the settings of its model.
fn specs(lock: &Variant) -> Vec<SettingSpec> {
    let options = lock.options().into_iter().map(|(spec, _)| spec);
    options.chain(lock.descriptor.settings.iter().copied()).collect()
}
