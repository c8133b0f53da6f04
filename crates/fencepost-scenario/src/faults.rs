//! Reads the list of `[[fault]]` tables.

use crate::draft::{FaultDraft, Timing};
use crate::fault_kind;
use crate::keys::{self, fault_kinds};
use crate::operations;
use crate::section::{Section, Value, wrong_type};
use crate::servers::THAT_SERVER;
use crate::target::Targets;
use crate::target_spec::TargetSpec;
use crate::timing::{MAX_FAULTS, timing};
use crate::{Diagnostics, Variant, words};
use fencepost_model::{PointKind, Span, TriggerEvent};
use std::collections::BTreeMap;
use toml::de::DeValue;

/// Reads all faults of a file. Invalid ones are reported and left out.
pub(crate) fn faults(
    top: &Section<'_>,
    length: Span,
    targets: &Targets,
    datagrams: bool,
    errors: &mut Diagnostics,
) -> Vec<FaultDraft> {
    let Some(value) = top.get("fault") else { return Vec::new() };
    let DeValue::Array(items) = value.get_ref() else {
        wrong_type::<()>("fault", "a list of tables", "`[[fault]]` with two brackets", value, errors);
        return Vec::new();
    };
    let mut drafts: Vec<FaultDraft> = Vec::new();

    let mut planned = 0;
    for (index, item) in items.iter().enumerate() {
        let Some(draft) = fault(index + 1, item, length, targets, datagrams, errors) else { continue };
        planned = count_planned(planned, &draft, item, length, errors);

        drafts.push(draft);
    }
    if drafts.len() == items.len() {
        operations::check(&drafts, items, targets, errors);
    }
    FaultDraft::told_apart(drafts)
}

/// Reads `length` and `fault` of each variant that has one of them. Its faults have to be those of the file, so that
/// whatever is said about a fault of the file holds for every variant.
pub(crate) fn of_variants(
    top: &Section<'_>,
    variants: &[Variant],
    (length_of_file, faults_of_file): (Span, &[FaultDraft]),
    targets: &Targets,
    datagrams: bool,
    errors: &mut Diagnostics,
) -> BTreeMap<String, (Span, Vec<FaultDraft>)> {
    let mut all = BTreeMap::new();
    for Variant { name, .. } in variants {
        let table = top.get("variant").and_then(|tables| tables.get_ref().get(name.as_str()));
        let has_own =
            |table: &&Value<'_>| ["length", "fault"].iter().any(|key| table.get_ref().get(*key).is_some());
        // After an error, the table's keys might be reported twice.
        let table = table.filter(has_own).filter(|_| errors.is_empty());
        let Some(section) = table.and_then(|it| Section::of(&keys::VARIANT, it, errors)) else { continue };
        let length = section.span("length", errors).unwrap_or(length_of_file);
        let source = if section.get("fault").is_some() { &section } else { top };
        let own = faults(source, length, targets, datagrams, errors);
        let identities = |all: &[FaultDraft]| Vec::from_iter(all.iter().map(|it| it.identity.clone()));
        if errors.is_empty() && identities(&own) != identities(faults_of_file) {
            let message = format!("the faults of `{name}` are not those of the file");
            let help = "repeat each `[[fault]]` of the file in its order, and change only times and sizes";
            errors.add(
                "other-faults",
                section.key_span("fault"),
                message,
                "another kind, target or timing",
                help,
            );
        }
        all.insert(name.clone(), (length, own));
    }
    all
}

/// The kinds of faults in the file, including invalid faults.
pub(crate) fn kinds(top: &Section<'_>) -> Vec<&'static str> {
    let Some(DeValue::Array(items)) = top.get("fault").map(|value| value.get_ref()) else {
        return Vec::new();
    };
    let has = |kind: &str| {
        items.iter().any(|item| matches!(item.get_ref(), DeValue::Table(table) if table.contains_key(kind)))
    };
    fault_kinds().into_iter().filter(|kind| has(kind)).collect()
}

/// Adds the maximum number of times that a fault can fire to the running total `planned`, and returns the
/// sum. Reports an error for the first fault that takes the total above `MAX_FAULTS`.
fn count_planned(
    planned: u64,
    draft: &FaultDraft,
    item: &Value<'_>,
    length: Span,
    errors: &mut Diagnostics,
) -> u64 {
    let sum = planned.saturating_add(draft.timing.most(length));
    if planned <= MAX_FAULTS && sum > MAX_FAULTS {
        let message = format!("up to {sum} faults are too many for a plan");
        let label = "with this one there can be too many";
        let help =
            format!("a plan has at most {MAX_FAULTS} faults: raise the `min` of `every`, or lower `length`");
        errors.add("too-many-faults", item.span(), message, label, help);
    }
    sum
}

fn fault(
    place: usize,
    item: &Value<'_>,
    length: Span,
    targets: &Targets,
    datagrams: bool,
    errors: &mut Diagnostics,
) -> Option<FaultDraft> {
    let before = errors.len();
    let section = Section::of(&keys::FAULT, item, errors)?;
    let given: Vec<&str> = fault_kinds().into_iter().filter(|kind| section.get(kind).is_some()).collect();
    let kind = match given[..] {
        [kind] => kind,
        // Do not report a missing fault kind if a misspelt key has been reported already.
        [] if errors.len() > before => return None,
        [] => {
            let help = format!("add one of {}", words::list(&fault_kinds()));
            errors.add("empty-fault", item.span(), "the fault does not say what goes wrong", "what?", help);
            return None;
        }
        [_, second, ..] => {
            let message = format!("a fault is one of {}", words::list(&given));
            let help = "write another `[[fault]]` for it";
            errors.add("two-faults", section.key_span(second), message, "one too many", help);
            return None;
        }
    };
    let timing = timing(&section, kind, length, targets, errors);
    let what = fault_kind::what(&section, kind, targets, datagrams, errors);
    let (timing, what) = (timing?, what?);
    let mut named = what.target().into_iter().chain(what.peer()).flat_map(TargetSpec::members);
    if named.any(|it| it.word() == THAT_SERVER) && !is_at_a_server(&timing) {
        let events = words::list(&TriggerEvent::OF_SERVERS.map(TriggerEvent::word));
        let help = format!("it works with `at-point = {{ kind = \"sync\" }}`, and on the events {events}");
        errors.add(
            "no-server",
            section.key_span(kind),
            "no server sets this fault off",
            "which is `that-server`?",
            help,
        );
    }
    let only = operations::variants(&section, targets, errors);
    Some(FaultDraft { only, ..FaultDraft::new(place, timing, what) })
}

fn is_at_a_server(timing: &Timing) -> bool {
    match timing {
        Timing::On { event, .. } => TriggerEvent::OF_SERVERS.contains(event),
        other => matches!(other, Timing::AtPoint { kind: PointKind::Sync, .. }),
    }
}
