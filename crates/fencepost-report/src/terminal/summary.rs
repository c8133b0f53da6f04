//! The end of the output: totals, and commands to type next.

use super::Verbosity;
use crate::formatting::{counted, passed, roughly, thousands};
use crate::paint::{BAD, HEAD, UNCLEAR, next_commands, paint};
use anstyle::Style;
use fencepost_model::property_name;
use fencepost_sweep::store::quoted;
use fencepost_sweep::{
    ConditionResult, NotRepeated, PropertyResult, PropertyTally, Row, RowStatus, StandingKind, StandingTally,
    Summary,
};

/// The maximum number of `fencepost replay` commands to suggest.
const MAX_SUGGESTIONS: usize = 3;

/// Returns the totals, and commands that replay the most interesting cases.
pub(super) fn summary(
    summary: &Summary,
    rows: &[Row],
    not_repeated: &[NotRepeated],
    verbosity: Verbosity,
    is_question: bool,
) -> String {
    let counts = [
        (summary.as_expected, passed(is_question), Style::new()),
        (summary.unexpected, "UNEXPECTED", BAD),
        (summary.unclear, "unclear", UNCLEAR),
        (summary.deferred, "not known without more runs", UNCLEAR),
        (summary.crashed, "CRASHED", BAD),
        (summary.not_repeated, "NOT REPEATED", BAD),
    ];
    let mut parts: Vec<String> = Vec::new();
    for (count, word, style) in counts.into_iter().filter(|(count, ..)| *count > 0) {
        let count = if parts.is_empty() { counted(count, "result") } else { thousands(count) };
        parts.push(paint(style, format!("{count} {word}")));
    }
    let mut text = format!("\n{}  {}", paint(HEAD, "Summary"), parts.join(", "));
    text += &format!(" · {}", counted(summary.runs, "run"));
    if verbosity == Verbosity::Verbose {
        let (time, repeated) = (roughly(summary.virtual_time), thousands(summary.repeated));
        text += &format!(" · {time} simulated · {repeated} repeated");
    }
    if summary.stopped {
        text += " · stopped early";
    }
    text.push('\n');
    let cases = cases_to_replay(rows, not_repeated);
    text + &next_commands(5, cases.iter().map(|case| format!("fencepost replay {}", quoted(case))))
}

/// The cases to look at next: unexpected or unclear ones, or else an expected violation.
fn cases_to_replay(rows: &[Row], not_repeated: &[NotRepeated]) -> Vec<String> {
    let mut cases: Vec<String> = not_repeated.iter().map(|one| one.case.to_string()).collect();
    for wanted in [RowStatus::Crashed, RowStatus::Unexpected, RowStatus::Unclear] {
        let matching = rows.iter().filter(|row| row.status == wanted);
        cases.extend(matching.filter_map(|row| seed_to_replay(row).map(|seed| row.typed(seed))));
    }
    if cases.is_empty() {
        cases.extend(rows.iter().rev().max_by_key(|row| example_score(row)).and_then(first_break));
    }
    cases.dedup();
    cases.truncate(MAX_SUGGESTIONS);
    cases
}

/// Rates how good an example a result is for `fencepost replay`. The best shows damage that is explained by
/// an exceeded assumption.
fn example_score(row: &Row) -> usize {
    let excused = |standing: &StandingTally| matches!(standing.standing, StandingKind::Outside(_));
    let is_excused = |property: &&PropertyTally| property.standings.iter().any(excused);
    let text = row.tally.properties.iter().filter(is_excused);
    text.map(|property| if property.property == property_name::EXCLUSIVE_EFFECT { 2 } else { 1 })
        .max()
        .unwrap_or(0)
}

fn first_break(row: &Row) -> Option<String> {
    row.tally.properties.iter().filter_map(|property| property.first).min().map(|seed| row.typed(seed))
}

/// The seed to replay to see why this scenario variant got its status.
fn seed_to_replay(row: &Row) -> Option<u64> {
    let of = |wanted: RowStatus| {
        let matching = row.properties().filter(move |(_, opinion)| opinion.status() == wanted);
        matching.filter_map(|(property, opinion)| match opinion {
            PropertyResult::CheckerPanicked => property.first_panic.as_ref().map(|(seed, _)| *seed),
            PropertyResult::Unclear => property.first_unclear.as_ref().map(|(seed, _)| *seed),
            PropertyResult::NeverBroke => Some(row.seeds.from),
            _ => property.first,
        })
    };
    let unseen = row
        .sights
        .iter()
        .any(|(_, opinion)| *opinion == ConditionResult::NeverSeen)
        .then_some(row.seeds.from);
    let crash = row.tally.first_crash.as_ref().map(|crash| crash.seed);
    let crash = crash.or_else(|| of(RowStatus::Crashed).min());
    let of_property =
        crash.or_else(|| of(RowStatus::Unexpected).min()).or_else(|| of(RowStatus::Unclear).min());
    of_property.or(row.shortfalls.first().map(|it| it.seed)).or(unseen)
}
