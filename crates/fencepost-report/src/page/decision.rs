//! A decision record in Markdown, in the format of MADR (Markdown Any Decision Records): context,
//! drivers, options, outcome, consequences, and how to confirm it.

use super::format::{list, thousands};
use super::recommendation::{LockResults, Requirement};
use super::summary::{EXTERNAL_WORK, IDEMPOTENCY_ADVICE, costs, failure_shares, names, status};
use super::{DataSheets, LoadedRun, ReportContext};
use crate::formatting::{escape_markdown, inline_code};
use std::collections::BTreeSet;

/// Writes a draft decision record with the measurements filled in. The choice is left to the reader.
pub fn decision(loaded: &LoadedRun, sheets: &DataSheets) -> String {
    let report = ReportContext::of(loaded, sheets, None);
    let (command, runs, version) =
        (inline_code(&loaded.head.asked.command()), thousands(loaded.runs()), &loaded.head.version);
    let status = status(loaded);
    let mut text = format!(
        "# Which distributed lock\n\n\
         - Status: proposed\n\
         - Evidence: {command}, {runs} stress runs, fencepost {version}\n\n\
         ## Context and problem\n\n\
         Several processes must not do the same work at once. Which lock, and what may go wrong with it?\n\
         {status}.\n\n\
         ## Decision drivers\n\n\
         - What does the work touch: somebody outside, your own data, or nothing that lasts?\n\
         - Can the resource check tokens?\n\
         - How long may nobody have the lock after a server died?\n\
         - What may a grant cost?\n\n\
         ## Considered options\n\n"
    );
    if report.records.is_empty() {
        return text + "This run compares nothing. `fencepost run comparison --seeds 8 --store` does.\n\n";
    }
    text += "| lock | cost | in runs with faults |\n| --- | --- | --- |\n";
    for record in &report.records {
        let name = escape_markdown(record.name);
        text += &format!("| {name} | {} | {} |\n", costs(record), failure_shares(record));
    }
    text += "\n## Decision outcome\n\nOne of these, by what the work touches:\n\n";
    text += &format!("- {EXTERNAL_WORK}: no lock is enough, {IDEMPOTENCY_ADVICE}.\n");
    for (requirement, question) in Requirement::ALL {
        let picks = report.picks(requirement);
        text += &match picks.first() {
            None => format!("- {question}: none of these will do.\n"),
            Some(record) => {
                format!(
                    "- {question}: {}. {}\n",
                    names(requirement, &picks),
                    assumption_sentence(requirement, record)
                )
            }
        };
    }
    text += "\n### Consequences\n\n";
    let mut seen = BTreeSet::new();
    let picked =
        Requirement::ALL.iter().filter_map(|(requirement, _)| report.picks(*requirement).first().copied());
    for record in picked.filter(|record| seen.insert(record.name)) {
        text +=
            &format!("- {}: {}; {}.\n", escape_markdown(record.name), costs(record), failure_shares(record));
    }
    text + &format!(
        "- The assumptions above are now ours to keep: pauses, clocks, what survives a restart, and a resource \
         that checks.\n\n\
         ### Confirmation\n\n\
         {command} gives the same runs again. Counts are of stress runs, not a probability, and servers are \
         models: what they leave out is in the report.\n"
    )
}

fn assumption_sentence(requirement: Requirement, record: &LockResults<'_>) -> String {
    let index = usize::from(requirement != Requirement::Efficiency);
    let assumptions = record.assumptions[index].iter().flatten().map(|one| one.word().to_owned());
    let gate = record.gate.filter(|_| requirement != Requirement::Efficiency);
    let gate = gate.map(|gate| format!("the resource checks (gate `{gate}`)"));
    let all: Vec<String> = gate.into_iter().chain(assumptions).collect();
    if all.is_empty() {
        "It assumes nothing that was broken here.".to_owned()
    } else {
        format!("It assumes: {}.", list(&all))
    }
}
