//! The changes that a user can make: the options of a lock, and the cures in the program. Nothing here runs a lock.
//!
//! `steps.rs` takes a bold step in each option, and `candidates.rs` looks for the smallest step that reaches a goal.

pub(crate) mod candidates;
pub(crate) mod cures;
mod fixes;
pub(crate) mod steps;

use fencepost_model::{Commit, Gate, SettingKind, SettingSpec, SettingValue, Span, VERSION};
use fencepost_scenario::{Advice, Variant, Vocabulary};

/// An option whose value is a duration.
pub(crate) struct TimeOption {
    pub name: String,
    pub now: Span,
    pub min: Span,
    pub max: Span,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SuggestedChange {
    pub option: String,
    pub now: SettingValue,
    /// The new value. A time of zero means that the option is left out.
    pub then: SettingValue,
}

impl SuggestedChange {
    pub(crate) fn of(
        option: &str,
        now: impl Into<SettingValue>,
        then: impl Into<SettingValue>,
    ) -> SuggestedChange {
        SuggestedChange { option: option.to_owned(), now: now.into(), then: then.into() }
    }

    /// Whether it changes a key at the top of the advice file, which describes the program and not the lock.
    pub fn is_of_program(&self) -> bool {
        matches!(&*self.option, "gate" | "provider" | "commit")
    }
}

/// A change that restores the headroom for a hazard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remedy {
    /// The options that have to change together.
    pub changes: Vec<SuggestedChange>,
    /// Whether simulation confirmed the change: with the new value, the hazard did no harm up to the required
    /// tolerance.
    pub confirmed: bool,
}

/// Options that state a fact, or that change what the lock is for.
const FIXED: [&str; 8] = [VERSION, "data", "servers", "members", "nodes", "replicas", "promotion", "permits"];

/// Whether an option belongs to the server, which may be run by somebody else. The description of such an option
/// in a preset begins with "setting of".
pub(crate) fn is_server_option(advice: &Advice, name: &str) -> bool {
    let mut of_preset = advice.variant.preset.iter().flat_map(|chosen| chosen.preset.options);
    ["persistence", "replication", "pooler", "mount", "idle-timeout"].contains(&name)
        || of_preset.any(|option| option.spec.name == name && option.spec.about.starts_with("setting of"))
}

/// The options that the user can change, with their current values.
pub(crate) fn options(lock: &Variant) -> Vec<(SettingSpec, SettingValue)> {
    lock.options().into_iter().filter(|(spec, _)| !FIXED.contains(&spec.name)).collect()
}

/// Every other value of the flags and words, and every time that can be left out.
pub(crate) fn switches(lock: &Variant) -> Vec<SuggestedChange> {
    let mut all = Vec::new();
    for (spec, now) in options(lock) {
        let values: Vec<SettingValue> = match spec.kind {
            SettingKind::Flag => vec![false.into(), true.into()],
            SettingKind::Word(words) => words.iter().map(|(word, _)| (*word).into()).collect(),
            SettingKind::Span { min: Span::ZERO, .. } => vec![Span::ZERO.into()],
            _ => Vec::new(),
        };
        let others = values.into_iter().filter(|then| *then != now);
        all.extend(others.map(|then| SuggestedChange::of(spec.name, now.clone(), then)));
    }
    all
}

pub(crate) fn time_options(lock: &Variant) -> Vec<TimeOption> {
    let option = |(spec, now): (SettingSpec, SettingValue)| match (spec.kind, now) {
        (SettingKind::Span { min, max }, SettingValue::Span(now)) => {
            Some(TimeOption { name: spec.name.to_owned(), now, min, max })
        }
        _ => None,
    };
    options(lock).into_iter().filter_map(option).collect()
}

/// The lock after these changes; `None` if the combination is invalid, or needs another model.
pub(crate) fn changed_lock(
    lock: &Variant,
    changes: &[SuggestedChange],
    vocabulary: &Vocabulary,
) -> Option<Variant> {
    let mut lock = lock.clone();
    let mut values = Vec::new();
    for SuggestedChange { option, then, .. } in changes {
        let word = then.to_string();
        match &**option {
            "gate" => lock.gate = Gate::of(&word)?,
            "provider" => lock.provider = Some(Gate::of(&word)?),
            "commit" => lock.commit = Commit::of(&word)?,
            name => {
                let (spec, _) = lock.options().into_iter().find(|(spec, _)| spec.name == name)?;
                spec.kind.check(then).ok()?;
                values.push((name, then.clone()));
            }
        }
    }
    lock.with_options(&values, vocabulary).filter(|changed| changed.descriptor.name == lock.descriptor.name)
}

/// The advice file after these changes; `None` if the combination is invalid.
pub(crate) fn with_changes(
    advice: &Advice,
    changes: &[SuggestedChange],
    vocabulary: &Vocabulary,
) -> Option<Advice> {
    let mut lock = changed_lock(&advice.variant, changes, vocabulary)?;
    if lock.preset.is_some() {
        // Explicit settings in the file override those of the preset.
        for (name, value) in advice.variant.settings.iter().filter(|(name, _)| advice.overrides(name)) {
            lock.settings.set(name, value.clone());
        }
    }
    Some(advice.with_variant(lock))
}
