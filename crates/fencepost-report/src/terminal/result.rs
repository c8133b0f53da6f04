//! The result of one lock in one scenario, in a line or with all details.

use super::damage::{use_case, worst};
use crate::formatting::{counted, in_words, thousands};
use crate::paint::{BAD, MUTED, UNCLEAR, paint};
use crate::sentence;
use crate::width::{TEXT, wrapped};
use fencepost_model::property_name::{AVAILABLE, KEEPS_SERVING, LEASE_EXPIRES};
use fencepost_model::{Span, UseCase};
use fencepost_sweep::{PropertyResult, Row, RowStatus, StandingTally, ViolationExample};

/// At most this many explanations of violations are listed for one lock.
const MAX_REASONS: usize = 3;

/// An outage of this length is told even if no property broke.
const LONG_OUTAGE: Span = Span::from_secs(10);

/// Formats one lock's result as a line. `width` is the length of the longest name.
pub(super) fn line(row: &Row, width: usize) -> String {
    let status = status_note(row.status).map(|note| format!("  {note}")).unwrap_or_default();
    format!("  {:<width$}  {}{status}\n", row.variant, outcome(row)) + &overstay(row) + &outage(row)
}

/// Tells of an outage that broke a property, with its cause, or else of a long one that the lock could not help.
fn outage(row: &Row) -> String {
    let example = |name: &'static str| {
        Some((name, &row.tally.properties.iter().find(|it| it.property == name)?.standings.first()?.example))
    };
    let cause = example(KEEPS_SERVING).or_else(|| example(AVAILABLE)).map(|(name, example)| {
        let ViolationExample { seed, violation, roster, .. } = example;
        let (facts, why) =
            (sentence::violation(name, violation, roster), sentence::standing(&violation.standing));
        format!("{facts} ({name}, @{seed}). Why: {why}")
    });
    let longest = Some(row.tally.longest_outage).filter(|longest| *longest >= LONG_OUTAGE || cause.is_some());
    let longest = longest.map(|longest| format!("longest outage: {}", in_words(longest)));
    longest.into_iter().chain(cause).map(|text| wrapped("    ", "    ", &text, TEXT)).collect()
}

/// Says how long a lock stayed taken beyond its lease. By default that fails no scenario, so it would not be
/// explained anywhere else.
fn overstay(row: &Row) -> String {
    let property = row.tally.properties.iter().find(|it| it.property == LEASE_EXPIRES);
    let Some(example) = property.and_then(|it| it.standings.first()).map(|it| &it.example) else {
        return String::new();
    };
    let facts = sentence::violation(LEASE_EXPIRES, &example.violation, &example.roster);
    wrapped("    ", "    ", &format!("{facts} ({LEASE_EXPIRES}, @{})", example.seed), TEXT)
}

/// The label for a result's status, such as `UNEXPECTED` or `CRASHED`; `None` if the result is as expected.
pub(super) fn status_note(status: RowStatus) -> Option<String> {
    match status {
        RowStatus::Ok => None,
        RowStatus::Deferred => Some("needs more runs".to_owned()),
        RowStatus::Unclear => Some(paint(UNCLEAR, "UNCLEAR")),
        RowStatus::Unexpected => Some(paint(BAD, "UNEXPECTED")),
        RowStatus::Crashed => Some(paint(BAD, "CRASHED")),
    }
}

fn outcome(row: &Row) -> String {
    let runs = counted(row.tally.runs, "run");
    if row.tally.runs + row.tally.crashes == 0 && row.tally.lost.is_none() {
        return "not run".to_owned();
    }
    match worst(row) {
        Some(damage) => {
            let but = if damage.is_overlap_only { ", no damage" } else { "" };
            let all = row.tally.runs.max(damage.runs);
            format!("{} in {} of {}{but}", damage.words, thousands(damage.runs), counted(all, "run"))
        }
        None if row.tally.figures.has_no_job() => format!("no job finished in {runs}"),
        // Point out that no fault fired, because a clean result then proves little.
        None if row.tally.faults.iter().all(|fault| fault.fired == 0) => {
            format!("nothing broke in {runs} without faults")
        }
        None => format!("nothing broke in {runs}"),
    }
}

/// Lists every broken property, why it broke, and the events and faults that occurred.
pub(super) fn details(row: &Row) -> String {
    let mut text = String::new();
    for (property, opinion) in row.properties() {
        let (name, plain) = (property.property, UseCase::describe(use_case(property), property.property));
        if let Some(seed) = property.first.filter(|_| property.broken > 0) {
            let runs = counted(property.broken, "run");
            text += &format!("    {name} ({plain}) in {runs}, first in @{seed}\n");
        } else if opinion == PropertyResult::Deferred {
            let declared = counted(row.declared, "run");
            text += &format!("    {name} did not break yet; the scenario has {declared}\n");
        }
    }
    text += &labelled("why", &reasons(row).join("; "));
    text += &labelled("outage", &format!("at most {}", in_words(row.tally.longest_outage)));
    text += &labelled("events", &seen(row).join(", "));
    text + &labelled("faults", &fired(row).join(", "))
}

fn labelled(label: &str, text: &str) -> String {
    if text.is_empty() {
        return String::new();
    }
    let lines = wrapped(&format!("    {label:<8}"), &" ".repeat(12), text, TEXT);
    format!("{}\n", paint(MUTED, lines.trim_end()))
}

/// Lists the distinct reasons for a lock's violations, such as an exceeded assumption. For each reason it
/// uses the example that occurred latest in its run, because an early one may barely exceed the limit.
fn reasons(row: &Row) -> Vec<String> {
    if !row.defects.is_empty() {
        return vec![format!("this variant has a bug on purpose: {}", row.defects.join(", "))];
    }
    let mut kinds: Vec<&StandingTally> = Vec::new();
    for standing in row.tally.properties.iter().flat_map(|property| &property.standings) {
        match kinds.iter_mut().find(|known| known.standing == standing.standing) {
            Some(known) if known.example.violation.at >= standing.example.violation.at => {}
            Some(known) => *known = standing,
            None => kinds.push(standing),
        }
    }
    let more = kinds.len().saturating_sub(MAX_REASONS);
    kinds.truncate(MAX_REASONS);
    let text = kinds.iter().map(|kind| sentence::standing(&kind.example.violation.standing));
    let more = (more > 0).then(|| format!("and {}", counted(more as u64, "other reason")));
    text.chain(more).collect()
}

fn seen(row: &Row) -> Vec<String> {
    row.tally.seen.iter().map(|(word, runs)| format!("{word} {}", thousands(*runs))).collect()
}

fn fired(row: &Row) -> Vec<String> {
    let text = row.tally.faults.iter().map(|fault| {
        let mut parts = vec![format!("{} fired", thousands(fault.fired))];
        if fault.not_fired > 0 {
            parts.push(format!("{} did not", thousands(fault.not_fired)));
        }
        if fault.not_offered > 0 {
            parts.push(format!("{} not offered", thousands(fault.not_offered)));
        }
        format!("{} {}", fault.word, parts.join(", "))
    });
    text.collect()
}
