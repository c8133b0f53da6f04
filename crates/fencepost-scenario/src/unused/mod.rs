//! Finds the values of a file that its results do not rest on.
//!
//! A lock says which of its settings it ignores or replaces. For a preset, `options` finds that out by trying
//! other values. Only values that the file states are listed.

mod options;

use crate::document::Document;
use crate::draft::{FaultDraft, Timing};
use crate::draw_fault::FaultDraws;
use crate::usual_names::in_lower_case;
use crate::{Scenario, Variant, Vocabulary};
use fencepost_model::UnusedValue;
use std::collections::BTreeSet;

/// The unused options and settings of a variant. `line_of` finds the line on which the file states a setting.
pub fn of_lock(
    variant: &Variant,
    vocabulary: &Vocabulary,
    text: &str,
    line_of: &dyn Fn(&str) -> Option<usize>,
) -> Vec<UnusedValue> {
    let mut all = options::unused(variant, vocabulary, text, &|setting| line_of(setting).is_some());
    let of_settings = vocabulary.unused_of(variant.descriptor.name, &variant.settings);
    all.extend(
        of_settings
            .into_iter()
            .filter_map(|unused| Some((line_of(&unused.key)?, unused)))
            .map(|(line, unused)| unused.at_line(line)),
    );
    all
}

/// Fills in [`Variant::unused`] for each variant of a scenario. `listed` names those from `lock-list` or `locks`.
pub(crate) fn mark(scenario: &mut Scenario, file: Document<'_>, listed: &[String], vocabulary: &Vocabulary) {
    let is_in_locks = |name: &str| {
        let locks = file.get(&["locks"]).and_then(|locks| locks.get_ref().as_array());
        locks.into_iter().flatten().filter_map(|it| it.get_ref().as_str()).any(|it| in_lower_case(it) == name)
    };
    let is_defined = |name: &str| file.has(&["variant", name]) && listed.iter().all(|it| it != name);
    let is_named_after_lock = |name| is_defined(name) && !file.has(&["variant", name, "lock"]);
    let is_for_list = !file.has(&["locks"]) && !file.keys(&["variant"]).any(is_named_after_lock);
    let inherits = |name: &str| match is_defined(name) {
        true => !file.has(&["variant", name, "lock"]),
        false if file.has(&["lock"]) => !file.has(&["variant"]),
        false => is_in_locks(name) || is_for_list,
    };
    let takes = |variant: &Variant, key: &str| {
        inherits(&variant.name) && !file.has(&["variant", &variant.name, "settings", key])
    };
    let taken: Vec<&str> =
        file.keys(&["settings"]).filter(|key| scenario.variants.iter().any(|it| takes(it, key))).collect();
    let without_target = faults_without_target(scenario);
    let of_variant = |variant: &Variant| {
        let (name, inherits) = (variant.name.as_str(), inherits(&variant.name));
        let own = |key: &str| {
            ["variant", "lock-list"].iter().find_map(|it| file.line(&[it, name, "settings", key]))
        };
        let line_of = |key: &str| own(key).or_else(|| file.line(&["settings", key]).filter(|_| inherits));
        let mut all = of_lock(variant, vocabulary, file.text, &line_of);
        for key in file.keys(&["settings"]).filter(|key| variant.settings.get(key).is_some()) {
            let why = match (inherits, file.has(&["variant", name, "settings", key])) {
                (false, false) => "the `settings` at the top are only for variants that name no lock",
                (true, true) if !taken.contains(&key) => "every variant has its own",
                _ => continue,
            };
            all.extend(
                file.line(&["settings", key]).map(|line| UnusedValue::without_effect(key, why).at_line(line)),
            );
        }
        all.extend(of_work(scenario, variant, file));
        all.extend(without_target.iter().cloned());
        all.sort_by_key(|unused| unused.line);
        all
    };
    let all: Vec<Vec<UnusedValue>> = scenario.variants.iter().map(of_variant).collect();
    scenario.variants.iter_mut().zip(all).for_each(|(variant, unused)| variant.unused = unused);
}

/// The faults that can strike no variant, because none has their target or the run is over before.
fn faults_without_target(scenario: &Scenario) -> Vec<UnusedValue> {
    let why = |fault: &FaultDraft| {
        if matches!(&fault.timing, Timing::At(at) | Timing::Every(at) if at.min() >= scenario.draft.length) {
            return Some("the run is over before it is due; raise `length`".to_owned());
        }
        let lacking = |variant: &Variant| {
            let (servers, key) = (&variant.machines(), scenario.key(0));
            FaultDraws { scenario, variant, servers, key, size_rank: None }.lacking(fault)
        };
        let word = scenario.variants.iter().map(lacking).collect::<Option<Vec<String>>>()?.pop()?;
        Some(format!(
            "no lock of this file has a `{word}` that it could strike; see `fencepost explain target`"
        ))
    };
    let faults = scenario.draft.faults.iter().zip(&scenario.run_key_lines.faults);
    faults
        .filter_map(|(it, line)| Some(UnusedValue::not_as_given(it.what.word(), why(it)?).at_line(*line)))
        .collect()
}

/// The keys outside the lock's settings that mean nothing for this lock or this workload.
fn of_work(scenario: &Scenario, variant: &Variant, file: Document<'_>) -> Vec<UnusedValue> {
    let (work, features) = (variant.workload(&scenario.draft.workload), variant.features());
    let of_workload = |key: &'static str| {
        let line = file.line(&["variant", &variant.name, "workload", key]);
        (key, line.or_else(|| file.line(&["workload", key])))
    };
    let of_variant = |key: &'static str| (key, file.line(&["variant", &variant.name, key]));
    let touches_no_data = work.use_case().is_some_and(|it| !it.touches_data()) && !work.has_readers();
    let has_bounds = (variant.descriptor.bounds)(&variant.settings).is_some();
    let no_data = &format!("the workload `{}` reads and writes nothing", work.name);
    let rules = [
        (work.takes < 2, of_workload("ordered"), "no owner `takes` several locks"),
        (
            !features.deadline && work.obeys_deadline,
            of_workload("obeys-deadline"),
            "the lock tells its owner no deadline",
        ),
        (touches_no_data, of_workload("resource-timeout"), no_data),
        (touches_no_data, of_workload("early-timer"), no_data),
        (touches_no_data, of_variant("gate"), no_data),
        (touches_no_data, of_variant("provider"), no_data),
        (
            has_bounds,
            ("progress-bound", file.line(&["progress-bound"])),
            "the lock has time limits of its own",
        ),
    ];
    let applying = rules.into_iter().filter(|(applies, ..)| *applies);
    let idle = applying
        .filter_map(|(_, (key, line), why)| Some(UnusedValue::without_effect(key, why).at_line(line?)));
    let misfit = variant.misfit(work.use_case()).map(|(key, why)| {
        let unused = UnusedValue::not_as_given(key, why);
        of_variant(key).1.into_iter().fold(unused, UnusedValue::at_line)
    });
    idle.chain(misfit).collect()
}

/// Adds the kind of lock that a fault needs to a sentence; `None` if any lock will do.
fn with_needs(fault: &FaultDraft, sentence: &str) -> Option<String> {
    fault.what.facts().needs.map(|needs| format!("{sentence}; it needs {needs}"))
}

impl Scenario {
    /// Whether the fault at this 1-based place is meant for the variant.
    #[doc(hidden)]
    pub fn is_fault_for(&self, place: usize, variant: &str) -> bool {
        self.draft.faults_of(variant)[place - 1].is_for(variant)
    }

    /// The faults that have to strike in some run of these variants, by their 1-based places, each with what to say if
    /// it does not. There are none unless all variants of the file run. `within = "claims"` leaves faults out on
    /// purpose, and the fix for a regression may remove the step at which its fault struck. A fault whose time may be
    /// drawn beyond the end of a run can strike, even if it did not.
    pub fn required_faults<'a>(
        &self,
        selected: impl Iterator<Item = &'a Variant>,
    ) -> Vec<(usize, UnusedValue)> {
        let selected = BTreeSet::from_iter(selected.map(|it| &it.name));
        let is_whole = self.own_variants().iter().all(|it| selected.contains(&it.name));
        let applies = is_whole && !self.within_claims && self.draft.drawn_as.is_none();
        let why = "it struck in no run of any lock, because its moment or its target never came";
        let required = |(fault, line): (&FaultDraft, usize)| {
            let why = with_needs(fault, "it struck in no run of any lock").unwrap_or(why.to_owned());
            (fault.place, UnusedValue::not_as_given(fault.what.word(), why).at_line(line))
        };
        let is_due = |fault: &FaultDraft| !matches!(&fault.timing, Timing::At(at) | Timing::Every(at) if at.max() > self.draft.length);
        self.faults_with_target().filter(|(fault, _)| applies && is_due(fault)).map(required).collect()
    }

    /// The faults with their lines, except those of which it is known beforehand that they strike nothing.
    fn faults_with_target(&self) -> impl Iterator<Item = (&FaultDraft, usize)> {
        let known: BTreeSet<_> = self.variants[0].unused.iter().map(|it| (&*it.key, it.line)).collect();
        let faults = self.draft.faults.iter().zip(self.run_key_lines.faults.iter().copied());
        faults.filter(move |(fault, line)| !known.contains(&(fault.what.word(), *line)))
    }

    /// The values that had no effect in some runs of a variant. `has_fired` says whether the fault at this
    /// 1-based place in the file took effect in any of them, and `has_synced` whether any disk was synced.
    pub fn unused_in_runs(&self, has_fired: &dyn Fn(usize) -> bool, has_synced: bool) -> Vec<UnusedValue> {
        let faults = self.faults_with_target();
        let why = match self.within_claims {
            true => "it hit nothing in these runs, or is outside the claims",
            false => "it hit nothing in these runs",
        };
        let idle = faults.filter(|(fault, _)| !has_fired(fault.place));
        let idle = idle.map(|(fault, line)| {
            let why = with_needs(fault, why).unwrap_or(why.to_owned());
            UnusedValue::without_effect(fault.what.word(), why).at_line(line)
        });
        let sync = self.run_key_lines.sync.filter(|_| !has_synced);
        let sync =
            sync.map(|line| UnusedValue::without_effect("sync", "no server syncs its disk").at_line(line));
        sync.into_iter().chain(idle).collect()
    }
}
