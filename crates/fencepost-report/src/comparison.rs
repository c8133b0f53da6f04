//! Describes what changed between two sweeps.

use crate::formatting::{counted, distinct, thousands};
use crate::grid::margin;
use crate::grid::words::some_of;
use crate::paint::{BAD, GOOD, HEAD, MUTED, UNCLEAR, next_commands, paint};
use crate::setting_changes::changes_in_words;
use fencepost_job::Tolerated;
use fencepost_sweep::Harm;
use fencepost_sweep::store::{
    BreakLevel, ChangeKind, Comparison, FigureTrend, MarginChange, MarginTrend, PropertyChange, RowChanges,
    StoredMargin, is_safety, quoted,
};

/// The maximum number of `fencepost replay` commands to suggest.
const MAX_SUGGESTIONS: usize = 3;

pub(crate) const WORSE: &str = "WORSE";
pub(crate) const TO_ACCEPT_MARGIN: &str = "If that is intended, set `accept-margin` under `[expect]`.";
pub(crate) const TO_ACCEPT_FIGURE: &str =
    "If that is intended, write new floors in the same change: `--accept-weaker` with `--against` does that.";
pub(crate) const NOTHING_IN_COMMON: &str = "nothing was compared, because the runs share no variant and seed";

/// Lists the changes since an older run, for the terminal. `baseline` is the name of that run.
pub fn comparison(comparison: &Comparison, baseline: &str) -> String {
    let mut text = format!("\n{}\n", paint(HEAD, format!("Against {baseline}")));
    for change in &comparison.changes {
        text += &line(change);
    }
    let margins = margin_lines(comparison);
    for (word, line) in &margins {
        let style = if *word == WORSE { BAD } else { MUTED };
        text += &format!("{}  {line}\n", paint(style, format!("{word:>10}")));
    }
    let edited = comparison.rows.iter().filter(|row| !row.settings.is_empty());
    text.extend(distinct(
        edited.map(|row| format!("   changed  {}: {}\n", row.variant, changes_in_words(&row.settings))),
    ));
    let message = [
        (&comparison.gone, "not in this run"),
        (&comparison.new, "not in that run"),
        (&comparison.edited, "edited since"),
    ];
    for (rows, word) in message.iter().filter(|(rows, _)| !rows.is_empty()) {
        text += &paint(MUTED, format!("  {word}: {}\n", rows.join(", ")));
    }
    let worse = comparison.worse().count() as u64;
    let smaller = comparison.margins(MarginTrend::Smaller).count() as u64;
    let slower = Vec::from_iter(comparison.figures().filter(|(_, it)| it.trend == FigureTrend::Worse));
    if comparison.compared == 0 {
        text += &format!("  {}\n", paint(UNCLEAR, format!("UNCLEAR: {NOTHING_IN_COMMON}")));
    } else if comparison.changes.is_empty() && margins.is_empty() {
        text += "  nothing got better or worse\n";
    } else if worse == 0 && smaller > 0 {
        text += &format!(
            "  {}. {TO_ACCEPT_MARGIN}\n",
            paint(BAD, format!("{} got smaller", counted(smaller, "margin")))
        );
    } else if worse == 0 && !slower.is_empty() {
        let figures = paint(BAD, format!("{} got worse", counted(slower.len() as u64, "figure")));
        text += &format!("  {figures}. {TO_ACCEPT_FIGURE}\n");
    } else if worse == 0 && has_accepted(comparison) {
        text += "  the scenarios accept what got worse\n";
    } else if worse == 0 {
        text += "  no safety property got worse\n";
    } else {
        let noun = if worse == 1 { "safety property" } else { "safety properties" };
        text += &format!("  {}\n", paint(BAD, format!("{} {noun} got worse", thousands(worse))));
    }
    text.extend(gone_rows(comparison).map(|it| format!("  {}\n", paint(UNCLEAR, format!("Warning: {it}")))));
    let of_margins = comparison.margins(MarginTrend::Smaller).map(|(_, margin)| &margin.case);
    let of_figures = slower.iter().filter_map(|(_, figure)| figure.case.as_ref());
    let of_properties = comparison.worse().filter_map(|change| change.case.as_ref());
    let cases = distinct(of_properties.chain(of_margins).chain(of_figures));
    let cases = cases.into_iter().take(MAX_SUGGESTIONS);
    text + &next_commands(5, cases.map(|case| format!("fencepost replay {}", quoted(case))))
}

fn has_accepted(comparison: &Comparison) -> bool {
    comparison.changes.iter().any(|it| it.kind == ChangeKind::Accepted)
        || comparison.margins(MarginTrend::Accepted).next().is_some()
        || comparison.figures().any(|(_, it)| it.trend == FigureTrend::Accepted)
}

/// Names the scenario variants that only the older run has; `None` if there are none.
pub(crate) fn gone_rows(comparison: &Comparison) -> Option<String> {
    (!comparison.gone.is_empty()).then(|| format!("this run no longer checks {}", some_of(&comparison.gone)))
}

/// The changed margins and figures, each after a word for its trend.
pub(crate) fn margin_lines(comparison: &Comparison) -> Vec<(&'static str, String)> {
    let mut lines = Vec::new();
    for RowChanges { scenario, variant, margins, figures, .. } in &comparison.rows {
        for margin in margins {
            let word = match margin.trend {
                MarginTrend::Smaller => WORSE,
                MarginTrend::Accepted => "accepted",
                MarginTrend::Larger => "better",
                MarginTrend::Unknown => "unclear",
            };
            lines.push((word, format!("{scenario}/{variant}  {}", margin_in_words(margin))));
        }
        for figure in figures {
            let word = match figure.trend {
                FigureTrend::Worse => WORSE,
                FigureTrend::WorseWithoutFloor => "worse",
                FigureTrend::Accepted => "accepted",
                FigureTrend::Better => "better",
            };
            lines.push((word, format!("{scenario}/{variant}  {}", crate::figures::change_in_words(figure))));
        }
    }
    lines
}

pub(crate) fn margin_in_words(MarginChange { before, now, .. }: &MarginChange) -> String {
    let words = |it: &StoredMargin| margin::tolerated(&Tolerated::Margin(it.clone()));
    let now = now.as_ref().map_or("unclear".to_owned(), words);
    format!("margin of {}: {} before, {now} now", before.harm().word(), words(before))
}

/// Describes a change: `passed before, broke now inside the claims (0 of 9 runs before, …)`.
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
        ChangeKind::Accepted => {
            format!("it breaks now, and the scenario was changed to accept that ({counts})")
        }
    }
}

fn line(change: &PropertyChange) -> String {
    let (word, style) = match change.kind {
        ChangeKind::Worse(..) if is_safety(&change.property) => (WORSE, BAD),
        ChangeKind::Worse(..) => ("worse", BAD),
        ChangeKind::Better(..) => ("better", GOOD),
        ChangeKind::Uncovered(..) => ("new", MUTED),
        ChangeKind::Accepted => ("accepted", UNCLEAR),
        ChangeKind::Moved => ("moved", MUTED),
    };
    let PropertyChange { scenario, variant, property, .. } = change;
    let word = paint(style, format!("{word:>10}"));
    format!("{word}  {scenario}/{variant}  {property}: {}\n", change_in_words(change))
}

fn level_text(level: BreakLevel, when: &str) -> String {
    match level {
        BreakLevel::Held => format!("passed {when}"),
        BreakLevel::Outside => format!("broke {when} outside the claims"),
        BreakLevel::Inside => format!("broke {when} inside the claims"),
    }
}
