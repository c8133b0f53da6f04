//! Describes what changed between two sweeps.

use crate::formatting::{counted, distinct, thousands};
use crate::grid::margin;
use crate::grid::words::some_of;
use crate::paint::{BAD, GOOD, HEAD, MUTED, UNCLEAR, paint};
use crate::setting_changes::changes_in_words;
use fencepost_job::Tolerated;
use fencepost_sweep::Harm;
use fencepost_sweep::store::{
    BreakLevel, ChangeKind, Comparison, FigureTrend, MarginChange, MarginTrend, PropertyChange, RowChanges,
    StoredMargin,
};

pub(crate) const WORSE: &str = "WORSE";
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
    text.extend(comparison.renamed.iter().map(|(old, new)| format!("   renamed  {old} → {new}\n")));
    let asked_again = distinct(comparison.asked_again.iter().map(|row| row.of.called.clone()));
    let lists = [
        (&comparison.gone, "not in this run"),
        (&comparison.new, "not in that run"),
        (&asked_again, "run again as the baseline had them"),
    ];
    for (rows, word) in lists.iter().filter(|(rows, _)| !rows.is_empty()) {
        text += &paint(MUTED, format!("  {word}: {}\n", rows.join(", ")));
    }
    if comparison.compared > 0 && comparison.changes.is_empty() && margins.is_empty() {
        text += "  nothing got better or worse\n";
    }
    text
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
        ChangeKind::Accepted => format!("it breaks now, and this change accepts that ({counts})"),
    }
}

fn line(change: &PropertyChange) -> String {
    let (word, style) = match change.kind {
        ChangeKind::Worse(..) if change.is_worse() => (WORSE, BAD),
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
        BreakLevel::Outside => format!("broke {when} outside its assumptions"),
        BreakLevel::Inside => format!("broke {when} within its assumptions"),
    }
}
