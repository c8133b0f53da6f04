//! A decision record in Markdown, in the format of MADR (Markdown Any Decision Records): context,
//! drivers, options, outcome, consequences, and how to confirm it.

use super::figure::{list, thousands};
use super::recommendation::{LockResults, Requirement};
use super::summary::{KEY, OUTSIDE, broke, costs, names};
use super::{DataSheets, LoadedRun, ReportContext};
use crate::formatting::escape_markdown;
use fencepost_explore::RowStatus;
use fencepost_model::Assumption;
use std::fmt::Write;

/// Writes a draft decision record with the measurements filled in. The choice is left to the reader.
pub fn decision(reading: &LoadedRun, sheets: &DataSheets) -> String {
    let report = ReportContext::of(reading, sheets, None);
    let mut text = String::new();
    let bad = reading.rows.iter().filter(|row| row.status >= RowStatus::Unexpected).count();
    let _ = writeln!(
        text,
        "# Which distributed lock\n\n- Status: proposed\n- Evidence: `{}`, {} stress runs, fencepost {}\n",
        reading.head.asked.command(),
        thousands(reading.runs()),
        reading.head.version
    );
    let _ = writeln!(
        text,
        "## Context and problem\n\nSeveral processes must not do the same work at once. Which lock, and what may go wrong with it?\n\
        {}\n",
        if bad == 0 {
            "In the runs below nothing happened that their scenarios do not expect.".to_owned()
        } else {
            format!("{bad} rows of the runs below are not as their scenarios expect: look at them first.")
        }
    );
    let _ = writeln!(
        text,
        "## Decision drivers\n\n- What does the work touch: somebody outside, your own data, or nothing that lasts?\n- Can the resource check tokens?\n\
        - How long may nobody have the lock after a server died?\n- What may a grant cost?\n"
    );
    let _ = writeln!(text, "## Considered options\n");
    if report.records.is_empty() {
        let _ =
            writeln!(text, "This run compares nothing. `fencepost run comparison --seeds 8 --store` does.\n");
        return text;
    }
    let _ = writeln!(text, "| lock | cost | in runs with faults |\n| --- | --- | --- |");
    for record in &report.records {
        let _ =
            writeln!(text, "| {} | {} | {} |", escape_markdown(record.name), costs(record), broke(record));
    }
    let _ = writeln!(text, "\n## Decision outcome\n\nOne of these, by what the work touches:\n");
    let _ = writeln!(text, "- {OUTSIDE}: no lock is enough, {KEY}.");
    for (need, question) in Requirement::ALL {
        let picks = report.picks(need);
        match picks.first() {
            None => {
                let _ = writeln!(text, "- {question}: none of these will do.");
            }
            Some(record) => {
                let _ = writeln!(text, "- {question}: {}. {}", names(&picks), rests(need, record));
            }
        }
    }
    let _ = writeln!(text, "\n### Consequences\n");
    for record in picked(&report) {
        let _ = writeln!(text, "- {}: {}; {}.", escape_markdown(record.name), costs(record), broke(record));
    }
    let _ = writeln!(
        text,
        "- The assumptions above are now ours to keep: pauses, clocks, what survives a restart, and a resource that checks."
    );
    let _ = writeln!(
        text,
        "\n### Confirmation\n\n`{}` gives the same runs again. Counts are of stress runs, not a probability, and servers are \
        models: what they leave out is in the report.",
        reading.head.asked.command()
    );
    text
}

fn picked<'t, 'a>(report: &'t ReportContext<'a>) -> Vec<&'t LockResults<'a>> {
    let mut picked: Vec<&LockResults<'a>> = Vec::new();
    for record in Requirement::ALL.iter().flat_map(|(need, _)| report.picks(*need)) {
        if picked.iter().all(|known| known.name != record.name) {
            picked.push(record);
        }
    }
    picked
}

fn rests(need: Requirement, record: &LockResults<'_>) -> String {
    let place = usize::from(need != Requirement::Efficiency);
    let words: Vec<&str> =
        record.rests_on[place].iter().flatten().map(|one: &Assumption| one.name_and_meaning().0).collect();
    let gate = record.gate.filter(|_| need != Requirement::Efficiency);
    let gate = gate.map(|gate| format!("the resource checks (gate `{gate}`)"));
    let all: Vec<String> = gate.into_iter().chain(words.into_iter().map(str::to_owned)).collect();
    if all.is_empty() {
        "It assumes nothing that was broken here.".to_owned()
    } else {
        format!("It assumes: {}.", list(&all))
    }
}
