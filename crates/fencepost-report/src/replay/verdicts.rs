//! Describes the verdicts on a replayed run.

use super::recorded_run::RecordedRun;
use crate::formatting::in_words;
use crate::paint::{BAD, GOOD, MUTED, UNCLEAR, paint};
use crate::sentence;
use crate::width::{TEXT, wrapped};
use fencepost_explore::grid::severity;
use fencepost_model::{Assumption, Fault, Quantity, Standing, Verdict, Violation};
use fencepost_sim::FaultOutcome;
use fencepost_sweep::Replayed;

/// A paragraph for each violation, the worst first.
pub(super) fn violations(replayed: &Replayed) -> Vec<String> {
    let mut all = Vec::from_iter(RecordedRun::of(replayed).violations());
    all.sort_by_key(|(property, it)| severity(property, it.standing == Standing::Inside));
    all.into_iter().map(|(property, it)| violated(replayed, property, it)).collect()
}

/// The properties that are unclear and, if `is_verbose`, those that passed or were not judged.
pub(super) fn other_verdicts(replayed: &Replayed, is_verbose: bool) -> String {
    let (run, mut text) = (RecordedRun::of(replayed), String::new());
    for (property, why) in run.unclear() {
        let verb = if property.contains(',') { "are" } else { "is" };
        let line = wrapped("", "  ", &format!("{property} {verb} unclear: {why}"), TEXT - 2);
        text += &format!("{} {line}\n", paint(UNCLEAR, "?"));
    }
    let mut groups = Vec::new();
    if is_verbose {
        groups.push((run.judged(&Verdict::Holds), "passed in this run".to_owned(), GOOD, "✓"));
    } else if text.is_empty() && run.violations().next().is_none() {
        text += &format!("{} no property was violated in this run\n", paint(GOOD, "✓"));
    } else {
        return text;
    }
    // A clean run always says what could not be seen.
    let why_lacking = why_lacking(replayed);
    if is_verbose || why_lacking != OFFERED {
        groups.push((run.judged(&Verdict::NotOffered), format!("not {why_lacking}"), MUTED, "-"));
    }
    for (names, label, style, mark) in groups {
        if !names.is_empty() {
            let line = wrapped("", "  ", &format!("{label}: {names}"), TEXT - 2);
            text += &format!("{} {line}", paint(style, mark));
        }
    }
    text + "\n"
}

const OFFERED: &str = "offered by this lock";

/// The reason why some properties were not judged, to follow the word "not".
pub(super) fn why_lacking(replayed: &Replayed) -> &'static str {
    let variant = replayed.scenario.as_ref().and_then(|it| it.variant(&replayed.plan.case.variant));
    match variant.map(|variant| variant.descriptor) {
        Some(lock) if lock.is_real() => "observed in real servers, or not offered",
        Some(lock) if lock.is_service() => "seen by clients, or not offered",
        _ if replayed.plan.faults.iter().any(|it| it.what.facts().exceeds.is_some()) => {
            "seen by clients after the operation, or not offered"
        }
        _ => OFFERED,
    }
}

fn violated(replayed: &Replayed, property: &str, violation: &Violation) -> String {
    let (mark, plain) = (
        paint(BAD, format!("✗ {}", violation.at.in_seconds())),
        super::headline::in_short(property, violation),
    );
    let text = sentence::violation(property, violation, &replayed.result.roster);
    let is_required =
        replayed.scenario.as_ref().is_some_and(|it| it.expect.is_always(property) && it.repeats_one_run());
    let why = match violation.standing {
        Standing::NotClaimed if is_required => "Why: this file requires the property".to_owned(),
        Standing::NotClaimed => {
            format!("Why: {}; {}", unpromised_cause(replayed), sentence::standing(&violation.standing))
        }
        ref standing => format!(
            "Why: {}{}",
            standstill(replayed, violation).unwrap_or_default(),
            sentence::standing(standing)
        ),
    };
    format!("{mark} {property} ({plain}), {}\n", expected(replayed, property, violation))
        + &wrapped("  ", "  ", &text, TEXT)
        + &wrapped("  ", "  ", &why, TEXT)
        + "\n"
}

/// The cause of a violation for which the lock states no assumption that could be named.
fn unpromised_cause(replayed: &Replayed) -> String {
    let work = in_words(replayed.plan.workload.hold.max());
    let without_fault = || format!("no fault was needed, with work of up to {work}");
    super::cause::faults(&RecordedRun::of(replayed)).unwrap_or_else(without_fault)
}

/// Names the pause or the sleep in which a holder could neither renew nor finish, as the beginning of a sentence.
pub(super) fn standstill(replayed: &Replayed, violation: &Violation) -> Option<String> {
    let Standing::Outside(all) = &violation.standing else { return None };
    let late = all
        .iter()
        .find(|it| matches!(it.assumption, Assumption::RenewalsGetThrough | Assumption::WorkWithinLease))?;
    let (Quantity::Span(length), Quantity::Span(limit)) = (late.measured, late.limit) else { return None };
    let client = |name: &str| name.split('.').next().map(str::to_owned);
    replayed.plan.faults.iter().zip(&replayed.result.fault_outcomes).find_map(|(fault, outcome)| {
        let FaultOutcome::Fired { at, target } = outcome else { return None };
        let (state, hold) = match fault.what {
            Fault::Suspend { hold, .. } => ("suspended", hold),
            Fault::Pause { hold, .. } => ("paused", hold),
            _ => return None,
        };
        let is_in_time =
            *at <= violation.at && violation.at <= *at + hold + length.max(replayed.plan.workload.hold.max());
        let is_cause =
            is_in_time && hold >= length.saturating_sub(limit) && client(target) == client(&late.by);
        is_cause.then(|| format!("{target} was {state} for {hold}, so "))
    })
}

/// Says whether the scenario expects the violation.
fn expected(replayed: &Replayed, property: &str, violation: &Violation) -> &'static str {
    let Some(scenario) = &replayed.scenario else { return "in a plan without expectations" };
    let (expect, variant) = (&scenario.expect, scenario.variant(&replayed.plan.case.variant));
    if variant.is_some_and(|it| expect.unasked_of(it).contains(&property)) {
        return "allowed, because `[expect]` does not name the property";
    }
    let allows_bug = variant.is_some_and(|it| expect.allows_bug_of(it));
    let variant = &replayed.plan.case.variant;
    let tested = &replayed.plan.variant;
    let planted =
        (!tested.defects.is_empty() || tested.gate.is_flawed()) && !expect.promised.contains(&property);
    match (&violation.standing, planted, scenario.expect.may_violate(variant, property)) {
        (Standing::Inside, false, true) if allows_bug => "expected from a known bug of the library",
        (Standing::Inside, false, _) => "unexpected",
        (_, true, true) => "expected from this planted bug",
        (_, _, true) => "expected here",
        (_, _, false) => "unexpected",
    }
}
