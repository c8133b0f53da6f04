//! Finds the options of a preset that are not used as given, by trying other values for each.
//!
//! An option has no effect if no other value changes a setting that the lock uses. It is capped if only distant
//! values do. The cap is a limit of the model if the setting is at the end of its range. Any other cap is the
//! library's or the server's own, as when ZooKeeper shortens a session.

use crate::preset::converted;
use crate::{ChosenPreset, Variant, Vocabulary, words};
use fencepost_model::{PresetOption, SettingKind, SettingSpec, SettingValue, Span, UnusedValue};

/// Lists the unused ones among the options that the file states. `is_overridden` says whether the file also
/// states a setting of this name.
pub(super) fn unused(
    variant: &Variant,
    vocabulary: &Vocabulary,
    text: &str,
    is_overridden: &dyn Fn(&str) -> bool,
) -> Vec<UnusedValue> {
    let Some(chosen) = &variant.preset else { return Vec::new() };
    let probe = Probe { chosen, variant, vocabulary, is_overridden };
    let judge = |option: &PresetOption| {
        let position = chosen.position(option.spec.name)?;
        Some(probe.judge(option)?.at_line(words::line_at(text, position.start)))
    };
    chosen.preset.options.iter().filter_map(judge).collect()
}

struct Probe<'a> {
    chosen: &'a ChosenPreset,
    variant: &'a Variant,
    vocabulary: &'a Vocabulary,
    is_overridden: &'a dyn Fn(&str) -> bool,
}

impl Probe<'_> {
    /// `None` if the option is used as given.
    fn judge(&self, option: &PresetOption) -> Option<UnusedValue> {
        let name = option.spec.name;
        let now = self.chosen.options.get(name)?;
        let (near, distant) = other_values(option.spec.kind, now, Span::from_micros(100));
        let (mut near, distant) = (self.changed_by(name, near)?, self.changed_by(name, distant)?);
        if near.is_empty() {
            // Some options take only whole seconds.
            near = self.changed_by(name, other_values(option.spec.kind, now, Span::from_secs(1)).0)?;
        }
        let idle = self.vocabulary.unused_of(self.variant.descriptor.name, &self.variant.settings);
        let why_idle = |spec: &SettingSpec| match (self.is_overridden)(spec.name) {
            true => Some(format!("the setting `{}` overrides it", spec.name)),
            false => idle.iter().find(|it| it.key == spec.name).map(|it| it.why.clone()),
        };
        let is_used = |spec: &&SettingSpec| why_idle(spec).is_none();
        if near.is_empty() && distant.is_empty() || near.iter().flatten().any(|spec| is_used(&spec)) {
            return None;
        }
        let mut further = distant.iter().flatten();
        let Some(capped) = further.clone().filter(is_used).rev().max_by_key(|spec| self.is_at_limit(spec))
        else {
            let unmapped =
                option.mapped_to.strip_prefix("nothing").map(|why| why.trim_start_matches([':', ',', ' ']));
            let why =
                near.iter().flatten().chain(&mut further).find_map(why_idle).or(unmapped.map(str::to_owned));
            let why = why.unwrap_or_else(|| {
                "with the other options, no setting of the model depends on it".to_owned()
            });
            return Some(UnusedValue::without_effect(name, why.trim_start_matches("because ")));
        };
        let (setting, value) = (capped.name, self.variant.settings.get(capped.name)?);
        Some(match self.is_at_limit(capped) {
            _ if near.is_empty() => return None,
            true => UnusedValue::not_as_given(
                name,
                format!("it makes `{setting}` {value}, because the model needs {}", capped.kind),
            ),
            false => UnusedValue::without_effect(
                name,
                format!("the other options limit it, so `{setting}` is {value}"),
            ),
        })
    }

    /// For each of these values that the preset accepts, the settings that it changes. `None` if one of them
    /// selects another lock.
    fn changed_by(&self, option: &str, values: Vec<SettingValue>) -> Option<Vec<Vec<SettingSpec>>> {
        let (descriptor, now) = converted(self.chosen, self.vocabulary)?;
        let others = values
            .into_iter()
            .filter_map(|value| converted(&self.chosen.with(option, value), self.vocabulary));
        others
            .map(|(lock, then)| {
                let differing =
                    descriptor.settings.iter().filter(|spec| now.get(spec.name) != then.get(spec.name));
                (lock.name == descriptor.name).then(|| differing.copied().collect())
            })
            .collect()
    }

    /// Whether a setting is at an end of its range. Zero is no limit: it turns something off.
    fn is_at_limit(&self, spec: &SettingSpec) -> bool {
        match (spec.kind, self.variant.settings.get(spec.name)) {
            (SettingKind::Span { min, max }, Some(SettingValue::Span(now))) => {
                *now > Span::ZERO && [min, max].contains(now)
            }
            _ => false,
        }
    }
}

/// Valid values close to `now`, and distant ones. Close times differ by `step`. Flags and words have only close ones.
fn other_values(kind: SettingKind, now: &SettingValue, step: Span) -> (Vec<SettingValue>, Vec<SettingValue>) {
    let (mut near, mut distant): (Vec<SettingValue>, Vec<SettingValue>) = match (kind, now) {
        (SettingKind::Number { min, max }, SettingValue::Number(now)) => {
            (vec![now.saturating_sub(1).into(), now.saturating_add(1).into()], vec![min.into(), max.into()])
        }
        (SettingKind::Span { .. }, SettingValue::Span(now)) => {
            let near = [now.saturating_sub(step), *now + step].into_iter();
            let distant = [1, 10, 100, 1_000, 10_000, 100_000, 1_000_000]
                .map(|millis| Span::from_millis(millis).into());
            (near.map(SettingValue::from).collect(), distant.to_vec())
        }
        (SettingKind::Word(words), _) => (words.iter().map(|(word, _)| (*word).into()).collect(), Vec::new()),
        _ => (vec![false.into(), true.into()], Vec::new()),
    };
    for values in [&mut near, &mut distant] {
        values.retain(|value| value != now && kind.check(value).is_ok());
    }
    (near, distant)
}
