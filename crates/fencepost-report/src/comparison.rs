//! Describes what changed between two sweeps.

use crate::formatting::{counted, thousands};
use crate::paint::{BAD, GOOD, HEAD, MUTED, UNCLEAR, next_commands, paint};
use fencepost_sweep::Harm;
use fencepost_sweep::store::{BreakLevel, ChangeKind, Comparison, PropertyChange, is_safety, quoted};

/// The maximum number of `fencepost replay` commands to suggest.
const MAX_SUGGESTIONS: usize = 3;

pub(crate) const NOTHING_IN_COMMON: &str = "nothing was compared, because the runs share no variant and seed";

/// Lists the changes since an older run, for the terminal. `baseline` is the name of that run.
pub fn comparison(comparison: &Comparison, baseline: &str) -> String {
    let mut text = format!("\n{}\n", paint(HEAD, format!("Against {baseline}")));
    for change in &comparison.changes {
        text += &line(change);
    }
    let message = [
        (&comparison.gone, "not in this run"),
        (&comparison.new, "not in that run"),
        (&comparison.edited, "edited since"),
    ];
    for (rows, word) in message.iter().filter(|(rows, _)| !rows.is_empty()) {
        text += &paint(MUTED, format!("  {word}: {}\n", rows.join(", ")));
    }
    let worse = comparison.worse().count() as u64;
    if comparison.compared == 0 {
        text += &format!("  {}\n", paint(UNCLEAR, format!("UNCLEAR: {NOTHING_IN_COMMON}")));
    } else if comparison.changes.is_empty() {
        text += "  nothing got better or worse\n";
    } else if worse == 0 {
        text += "  no safety property got worse\n";
    } else {
        let noun = if worse == 1 { "safety property" } else { "safety properties" };
        text += &format!("  {}\n", paint(BAD, format!("{} {noun} got worse", thousands(worse))));
    }
    let cases = comparison.worse().filter_map(|change| change.case.as_ref()).take(MAX_SUGGESTIONS);
    text + &next_commands(5, cases.map(|case| format!("fencepost replay {}", quoted(case))))
}

/// Describes a change: `held before, broke now inside the claims (0 of 9 runs before, …)`.
pub fn change_in_words(change: &PropertyChange) -> String {
    let [(was, of), (is, of_now)] = change.counts;
    let before = format!("{} of {}", thousands(was), counted(of, "run"));
    let counts = format!("{before} before, {} of {} now", thousands(is), thousands(of_now));
    let is_searched = change.case.as_deref().and_then(Harm::of_case).is_some();
    let counts = if is_searched || was + is == 0 { "found by the search".to_owned() } else { counts };
    match change.kind {
        ChangeKind::Worse(before, now) | ChangeKind::Better(before, now) => {
            format!("{}, {} ({counts})", level_text(before, "before"), level_text(now, "now"))
        }
        ChangeKind::Uncovered(before, now) => {
            let seeds = "by a seed that was not run before";
            format!("{}, {} {seeds} ({counts})", level_text(before, "before"), level_text(now, "now"))
        }
        ChangeKind::Moved => counts,
    }
}

fn line(change: &PropertyChange) -> String {
    let (word, style) = match change.kind {
        ChangeKind::Worse(..) if is_safety(&change.property) => ("WORSE", BAD),
        ChangeKind::Worse(..) => ("worse", BAD),
        ChangeKind::Better(..) => ("better", GOOD),
        ChangeKind::Uncovered(..) => ("new", MUTED),
        ChangeKind::Moved => ("moved", MUTED),
    };
    let PropertyChange { scenario, variant, property, .. } = change;
    let word = paint(style, format!("{word:>10}"));
    format!("{word}  {scenario}/{variant}  {property}: {}\n", change_in_words(change))
}

fn level_text(level: BreakLevel, when: &str) -> String {
    match level {
        BreakLevel::Held => format!("held {when}"),
        BreakLevel::Outside => format!("broke {when} outside the claims"),
        BreakLevel::Inside => format!("broke {when} inside the claims"),
    }
}
