//! Formats the comparison of a user's lock with a built-in one.

use crate::formatting::{counted, thousands};
use crate::paint::{BAD, COMMAND, GOOD, HEAD, MUTED, paint};
use crate::replay::fault_in_words;
use crate::sentence;
use crate::width::hanging;
use fencepost_explore::{ComparedLocks, DifferentRow, LockComparison, LockDifference};
use fencepost_model::property_name::plain_description;
use fencepost_sweep::store::quoted;

/// With fewer runs than this, a rare failure may go unnoticed.
const MANY_RUNS: u64 = 200;
/// Width of the first column.
const LABEL_WIDTH: usize = 11;

/// Lists the differences between two locks. With `is_verbose`, also names every scenario that shows one.
pub fn to_text(locks: &ComparedLocks, comparison: &LockComparison, is_verbose: bool) -> String {
    let (own, reference) = (&locks.lock, &locks.reference);
    let differences = comparison.differences.iter();
    let mut text: String = differences.map(|difference| describe(locks, difference, is_verbose)).collect();
    let runs = comparison.summary.runs / comparison.pairs.max(1) / 2;
    let extent = format!("{}, {} each", counted(comparison.pairs, "test"), counted(runs, "run"));
    text += &match comparison.differences.len() as u64 {
        0 => format!("{}  `{own}` is nowhere worse than `{reference}`.\n", paint(GOOD, "No difference")),
        count => format!("{}\n", paint(BAD, counted(count, "difference"))),
    };
    for crash in &comparison.crashes {
        text += &format!("{}  a bug in fencepost: {}\n", paint(BAD, "CRASHED"), crash.message);
    }
    if let Some(first) = comparison.not_repeated.first() {
        let why = format!(
            "{} gave another result the second time. Does your lock keep state in a static, or use a generator \
             with a seed of its own?",
            first.case
        );
        text += &format!("{}  {}\n", paint(BAD, "NOT REPEATED"), hanging(&why, 14));
    }
    let mut notes = vec![format!("Both locks ran under the same faults: {extent}.")];
    if runs < MANY_RUNS && comparison.differences.is_empty() {
        notes.push(format!("A rare failure may need more: `--seeds {MANY_RUNS}`."));
    }
    if !locks.left_out.is_empty() {
        let left_out = locks.left_out.iter().map(|(name, count)| format!("`{name}` ({})", thousands(*count)));
        notes.push(format!(
            "Tests with these settings were left out, because `{own}` does not have them: {}.",
            left_out.collect::<Vec<_>>().join(", ")
        ));
    }
    for note in notes {
        text += &format!("{}\n", paint(MUTED, hanging(&note, 0)));
    }
    text
}

fn describe(locks: &ComparedLocks, difference: &LockDifference, is_verbose: bool) -> String {
    let Some((first, others)) = difference.rows.split_first() else { return String::new() };
    let property = difference.property;
    let head = format!("{} ({property})", plain_description(property));
    let mut text = format!("{}  {}\n", paint(BAD, "WORSE"), paint(HEAD, head));
    let mut line = |label: &str, content: &str| {
        text += &format!("  {label:<LABEL_WIDTH$}{}\n", hanging(content, LABEL_WIDTH + 2));
    };
    line("example", &sentence::violation(property, &first.example.violation, &first.example.roster));
    line("how often", &how_often(locks, first));
    if let Some(needed) = &difference.needed {
        let faults: Vec<String> = needed.iter().map(|need| fault_in_words(&need.fault.what)).collect();
        let needed = if faults.is_empty() {
            "nothing: it happens without a fault".to_owned()
        } else {
            faults.join(", and ")
        };
        line("needs", &needed);
    }
    if !first.also.is_empty() {
        let also: Vec<&str> = first.also.iter().map(|property| plain_description(property)).collect();
        line("leads to", &also.join(", "));
    }
    if is_verbose {
        others.iter().for_each(|row| line("also in", &row.case));
    } else if !others.is_empty() {
        let count = counted(others.len() as u64, "other test");
        line("also in", &format!("{count}, which `-v` lists"));
    }
    let replay = format!("fencepost replay {}", quoted(&first.case));
    text + &format!("  {:<LABEL_WIDTH$}{}\n\n", "see it", paint(COMMAND, replay))
}

fn how_often(locks: &ComparedLocks, row: &DifferentRow) -> String {
    let [own, reference] = row.broken;
    let there = if reference == 0 { "never".to_owned() } else { format!("in {}", thousands(reference)) };
    let runs = counted(row.runs, "run");
    format!("`{}` in {} of {runs}, `{}` {there}", locks.lock, thousands(own), locks.reference)
}
