//! Formats the progress and the result of a search, for the terminal and as JSON.

use crate::formatting::{counted, in_words, roughly, thousands};
use crate::sentence;
use crate::width::{TEXT, wrapped};
use fencepost_explore::search::{FoundViolation, SearchEnd, SearchProgress, SearchTarget, Strategy};
use fencepost_model::property_name;
use fencepost_sweep::StandingKind;
use serde_json::{Value, json};
use std::fmt::Write;

/// Describes a search before it begins: the scenario, the strategy and its bounds.
pub fn start_text(target: &SearchTarget<'_>, strategy: &dyn Strategy) -> String {
    let mut text = format!("{} · {}\n", name(target), strategy.word());
    for line in strategy.bounds() {
        text += &wrapped("  ", "    ", &line, TEXT);
    }
    if target.variant.kind.is_real() {
        text += "  a real system always has one owner in each client\n";
    }
    if target.scenario.within_claims {
        text += "  every fault is as large as the lock's claims allow\n";
    }
    text
}

/// The progress in one line, without a line break.
pub fn progress_line(progress: &SearchProgress, runs_per_second: u64) -> String {
    let findings = &progress.findings;
    let (new, of) = progress.recent;
    let mut text = format!(
        "{} · {} per second · {} kinds of run, {new} new in the last {}",
        counted(findings.runs, "run"),
        thousands(runs_per_second),
        thousands(findings.behaviours.len() as u64),
        thousands(of)
    );
    if let Some((gap, _)) = &findings.nearest {
        let _ = write!(text, " · nearest miss {}", in_words(*gap));
    }
    let _ = match findings.breaks.len() {
        0 => write!(text, " · no violation"),
        broken => write!(text, " · {}", counted(broken as u64, "violation")),
    };
    text
}

/// Describes how the search ended and everything that broke.
pub fn end_text(
    target: &SearchTarget<'_>,
    strategy: &dyn Strategy,
    end: SearchEnd,
    progress: &SearchProgress,
) -> String {
    let findings = &progress.findings;
    let done = strategy
        .units()
        .map(|all| format!(" after {} of {} tasks", thousands(progress.unit), thousands(all)));
    let how = match end {
        SearchEnd::Exhausted => "complete: every plan within these limits was run".to_owned(),
        SearchEnd::RunsSpent => format!("limit reached{}", done.unwrap_or_default()),
        SearchEnd::Broken => "stopped at the first violation".to_owned(),
        SearchEnd::Stopped => format!("stopped{}", done.unwrap_or_default()),
    };
    let mut facts = vec![
        counted(findings.runs, "run"),
        format!("{} simulated", roughly(findings.virtual_time)),
        format!("{} kinds of run", thousands(findings.behaviours.len() as u64)),
    ];
    if findings.merged > 0 {
        facts.push(format!("{} cut short because they continue like others", thousands(findings.merged)));
    }
    if findings.outside > 0 {
        let left_out = counted(findings.outside, "fault");
        facts.push(format!("{left_out} left out because the lock does not claim to tolerate them"));
    }
    let mut text = format!("  {how}\n{}", wrapped("  ", "    ", &facts.join(", "), TEXT));
    if let Some((gap, _)) = &findings.nearest {
        let _ = writeln!(text, "  nearest miss: two holders, only {} apart", in_words(*gap));
    }
    if let Some(crash) = &findings.first_crash {
        let runs = counted(findings.crashes, "run");
        let _ = writeln!(text, "  a bug in fencepost ended {runs}: {}", crash.message);
    }
    if let Some((property, _)) = &findings.unclear {
        let _ = writeln!(text, "  unclear: {property} could not be judged in some runs");
        text.extend(
            findings.unclear_reason.iter().map(|why| wrapped("    ", "    ", &sentence::why(why), TEXT)),
        );
    }
    if findings.breaks.is_empty() {
        text += "  no violation was found\n";
    }
    findings.breaks.iter().for_each(|found| text += &violation_text(target, found));
    text
}

/// Describes one kind of violation, with the first run that shows it.
fn violation_text(target: &SearchTarget<'_>, found: &FoundViolation) -> String {
    let expected = if found.is_unexpected(target) { "UNEXPECTED" } else { "expected" };
    let (property, plain) = (found.property, property_name::plain_description(found.property));
    let runs = counted(found.runs, "run");
    let head =
        format!("{property} ({plain}) broke in {runs}, first in run {} · {expected}", thousands(found.run));
    let mut text = wrapped("  ", "    ", &head, TEXT);
    let what = sentence::violation(property, &found.violation, &found.roster);
    text += &wrapped("    ", "    ", &format!("{} {what}", found.violation.at.in_seconds()), TEXT);
    let why = sentence::standing(&found.violation.standing);
    text + &wrapped("    ", "    ", &format!("Why: {why}"), TEXT)
}

/// Says whether the lock promises to prevent a violation, or which of its assumptions did not hold. The
/// phrase is printed after the property's name.
pub(crate) fn claim_status(standing: &StandingKind) -> String {
    match standing {
        StandingKind::Inside => "although the lock guarantees them".to_owned(),
        StandingKind::NotClaimed => "which the lock gives no guarantee against".to_owned(),
        StandingKind::Outside(assumptions) => {
            let words: Vec<&str> = assumptions.iter().map(|assumption| assumption.word()).collect();
            let noun = if words.len() == 1 { "this assumption" } else { "these assumptions" };
            format!("after {noun} of the lock failed: {}", words.join(", "))
        }
    }
}

pub fn to_json(
    target: &SearchTarget<'_>,
    strategy: &dyn Strategy,
    end: SearchEnd,
    progress: &SearchProgress,
) -> Value {
    let findings = &progress.findings;
    let broke = |found: &FoundViolation| {
        json!({
            "property": found.property,
            "standing": found.standing,
            "expected": !found.is_unexpected(target),
            "runs": found.runs,
            "first-run": found.run,
            "violation": found.violation,
            "faults": found.plan.faults,
        })
    };
    let end = match end {
        SearchEnd::Exhausted => "exhausted",
        SearchEnd::RunsSpent => "runs-spent",
        SearchEnd::Broken => "broken",
        SearchEnd::Stopped => "stopped",
    };
    json!({
        "event": "searched",
        "format": crate::json::RESULT_FORMAT,
        "scenario": target.scenario.id,
        "variant": target.variant.name,
        "strategy": strategy.word(),
        "bounds": strategy.bounds(),
        "within-claims": target.scenario.within_claims,
        "end": end,
        "units": progress.unit,
        "of-units": strategy.units(),
        "runs": findings.runs,
        "virtual-time": findings.virtual_time,
        "behaviours": findings.behaviours.len(),
        "merged": findings.merged,
        "left-out": findings.outside,
        "nearest-miss": findings.nearest.as_ref().map(|(gap, _)| gap),
        "crashes": findings.crashes,
        "breaks": findings.breaks.iter().map(broke).collect::<Vec<_>>(),
    })
}

fn name(target: &SearchTarget<'_>) -> String {
    format!("{}/{}", target.scenario.id, target.variant.name)
}
