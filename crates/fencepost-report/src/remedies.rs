//! Formats the table of remedies: for each change to a lock, the harm that remains and the costs.

use crate::advice::{assignment, hazard_amount, hazard_name, headline, lock_description, noun};
use crate::formatting::{counted, distinct, list};
use crate::job_remarks::untested_workload;
use crate::page::Verdict;
use crate::width::{TEXT, wrapped};
use fencepost_job::advise::{AdviceResult, HazardOutcome, ToleranceDoubt};
use fencepost_job::remedies::{CROWD, Remedies, RemedyChange, RemedyResult, WorkCost};
use fencepost_model::{Gate, Hazard, property_name};
use fencepost_scenario::Advice;
use serde_json::{Value, json};
use std::fmt::Write;

/// A change in the words of `compare`.
pub fn change(change: &RemedyChange) -> String {
    match change {
        RemedyChange::Lock { name: "paxos", ttl } => {
            described(&RemedyChange::Lock { name: "quorum", ttl: *ttl }, gate_description)
        }
        _ => described(change, gate_description),
    }
}

/// Scripts identify a change by this text, so it keeps its released words.
fn change_in_json(change: &RemedyChange) -> String {
    described(change, |gate| {
        if gate == Gate::IfVersion { "compare versions on write" } else { gate_description(gate) }
    })
}

fn described(change: &RemedyChange, gate_description: fn(Gate) -> &'static str) -> String {
    match change {
        RemedyChange::AsItIs => "as it is".to_owned(),
        RemedyChange::Option(change) => assignment(change),
        RemedyChange::Options(changes) => list(changes.iter().map(assignment)),
        RemedyChange::Expiry(ttl) => format!("the key expires after {ttl}"),
        RemedyChange::Deadline => "the owner stops at its deadline".to_owned(),
        RemedyChange::Durable => "the store syncs before it answers".to_owned(),
        RemedyChange::Replicated(count) => format!("wait for {}", counted(*count, "replica")),
        RemedyChange::CommitFirst => "the owner commits, then releases".to_owned(),
        RemedyChange::Provider => "a unique key at the provider".to_owned(),
        RemedyChange::Gate(gate) => gate_description(*gate).to_owned(),
        RemedyChange::Lock { name, ttl: None } => format!("`{name}` instead"),
        RemedyChange::Lock { name, ttl: Some(ttl) } => format!("`{name}` instead, ttl {ttl}"),
        RemedyChange::NoLock(gate) => format!("no lock, {}", gate_description(*gate)),
    }
}

fn gate_description(gate: Gate) -> &'static str {
    match gate {
        Gate::None => "no check",
        Gate::OncePerKey => "a unique key for each job",
        Gate::IfVersion => "a version check",
        Gate::SameTransaction => "write in the lock's transaction",
        _ => "a fencing token",
    }
}

/// Formats the output of `fencepost remedies`: whether the lock is safe, the conclusions, and the table of
/// changes that were tried.
pub fn describe(advice: &Advice, advised: &AdviceResult, remedies: &Remedies) -> String {
    if remedies.rows.is_empty() {
        return format!("{}\nStopped before anything was tried.\n", lock_description(advice));
    }
    let paragraph = |text: &str| wrapped("", "", text, TEXT);
    let mut text = paragraph(&headline(advice, advised));
    if !remedies.stopped {
        sentences(remedies).iter().for_each(|sentence| text += &format!("\n{}", paragraph(sentence)));
    }
    text += &format!("\n{}", table(remedies));
    let tried: Vec<String> = remedies.hazards.iter().map(|hazard| hazard_label(*hazard)).collect();
    text += &format!("\n{}", paragraph(&format!("Tried with each change: {}.", tried.join(", "))));
    if remedies.rows.iter().any(|row| row.doubts().next().is_some()) {
        text += &paragraph("A question mark means: not promised by the lock, or not known from this file.");
    }
    let costs = format!(
        "Messages: for each piece of work, with {CROWD} clients that want the lock all the time. Wasted: the share of \
         work that was done in vain. Free: time until the lock of a dead client is free again."
    );
    text += &paragraph(&costs);
    if remedies.stopped {
        text += "\nStopped before all changes were tried.\n";
        return text;
    }
    let checks = checks_that_help(remedies);
    if !checks.is_empty() {
        let _ = writeln!(text, "\nNext   fencepost explain {}", checks.join(" "));
    }
    text
}

/// The recommendation of `compare`, as a paragraph above the remedies.
pub fn recommendation(verdict: &Verdict) -> String {
    let reason = match verdict.recommended {
        Some(_) => "`fencepost compare` shows the margins and the code.",
        None => &verdict.reason,
    };
    wrapped("", "", &format!("{}. {reason}", verdict.headline), TEXT) + "\n"
}

/// The indexes of the hazards that need a table column: those that break a property, or may do so, under at
/// least one of the changes tried.
fn columns(remedies: &Remedies) -> Vec<usize> {
    let is_clean = |cell: &HazardOutcome| cell.broken.is_empty() && cell.doubt.is_none();
    let breaks = |index: &usize| remedies.rows.iter().any(|row| !is_clean(&row.cells[*index]));
    (0..remedies.hazards.len()).filter(breaks).collect()
}

/// A hazard with its amount, if it has one: `pause 20s`.
fn hazard_label((hazard, amount): (Hazard, u64)) -> String {
    format!("{} {}", hazard_name(hazard), size(hazard, amount)).trim_end().to_owned()
}

fn size(hazard: Hazard, amount: u64) -> String {
    if hazard == Hazard::Death || amount == 0 { String::new() } else { hazard_amount(hazard, amount) }
}

/// Headings of the cost columns of the Markdown table, which follow the hazards.
const COSTS: [&str; 4] = ["messages", "syncs", "wasted", "free"];

/// The columns of the table for the terminal, with their widths.
const COLUMNS: [(&str, usize); 5] =
    [("change", 27), ("harm under", 22), ("messages", 8), ("wasted", 6), ("free", 7)];

fn table(remedies: &Remedies) -> String {
    let mut text = line(&COLUMNS.map(|(heading, _)| heading.to_owned()));
    for row in &remedies.rows {
        let [_, messages] = messages(row);
        let [_, _, wasted, free] = costs(row);
        text += &line(&[change(&row.change), harm(remedies, row), messages, wasted, free]);
    }
    text
}

/// Formats a table row, with each cell wrapped to the width of its column.
fn line(cells: &[String; COLUMNS.len()]) -> String {
    let lines = |column: usize| -> Vec<String> {
        wrapped("", "", &cells[column], COLUMNS[column].1).lines().map(str::to_owned).collect()
    };
    let columns: Vec<Vec<String>> = (0..COLUMNS.len()).map(lines).collect();
    let mut text = String::new();
    for index in 0..columns.iter().map(Vec::len).max().unwrap_or(0) {
        let parts = columns
            .iter()
            .zip(COLUMNS)
            .map(|(column, (_, width))| format!("{:<width$}", column.get(index).map_or("", String::as_str)));
        let _ = writeln!(text, "{}", parts.collect::<Vec<_>>().join("  ").trim_end());
    }
    text
}

/// Lists the hazards that still do harm after this remedy is applied. Uncertain ones get a question mark.
fn harm(remedies: &Remedies, row: &RemedyResult) -> String {
    let cells = row.cells.iter().zip(&remedies.hazards);
    let harms = cells.filter_map(|(cell, (hazard, _))| {
        let is_harmed = cell.broken.iter().any(|property| row.is_harm(property));
        match (is_harmed, cell.doubt) {
            (true, _) => Some(hazard_name(*hazard).to_owned()),
            (false, Some(_)) => Some(format!("{}?", hazard_name(*hazard))),
            (false, None) => None,
        }
    });
    let mut harms: Vec<String> = harms.collect();
    if row.is_too_long() {
        harms.insert(0, "long work".to_owned());
    }
    match (harms.is_empty(), row.harm().is_empty()) {
        (false, _) => harms.join(", "),
        (true, true) => "-".to_owned(),
        (true, false) => "several at once".to_owned(),
    }
}

/// The messages per piece of work: for a single client, and for several competing ones.
fn messages(row: &RemedyResult) -> [String; 2] {
    row.costs.each_ref().map(|cost| quotient(cost.messages, cost.pieces))
}

fn costs(row: &RemedyResult) -> [String; 4] {
    let crowd = &row.costs[1];
    let syncs = row.costs.each_ref().map(|cost| quotient(cost.syncs, cost.pieces)).join(" / ");
    let in_vain = (crowd.in_vain * 100).checked_div(crowd.pieces).unwrap_or(0);
    let free = row.free_after.map_or_else(|| "never".to_owned(), |span| hazard_amount(Hazard::Death, span.0));
    [messages(row).join(" / "), syncs, format!("{in_vain} %"), free]
}

/// Divides and rounds; quotients below 10 keep one decimal.
fn quotient(amount: u64, of: u64) -> String {
    if amount >= of.saturating_mul(10) {
        return (amount + of / 2).checked_div(of).unwrap_or(0).to_string();
    }
    let tenths = (amount * 10 + of / 2).checked_div(of).unwrap_or(0);
    format!("{}.{}", tenths / 10, tenths % 10)
}

/// Draws conclusions from the table, including whether a lock is needed at all.
fn sentences(remedies: &Remedies) -> Vec<String> {
    let Some((as_it_is, tried)) = remedies.rows.split_first() else { return Vec::new() };
    if let Some(workload) = remedies.untested_workload {
        return vec![format!("No recommendation. {}", untested_workload(workload))];
    }
    let mut sentences = Vec::new();
    let untried = untried(remedies);
    let (scope, caveat) = match untried.as_str() {
        "" => ("", String::new()),
        _ => (" in these tests", format!(" Not tested, because the file gives no figure: {untried}.")),
    };
    if as_it_is.is_enough() {
        sentences.push(format!("There is nothing to remedy{scope}.{caveat}"));
    } else {
        let with_lock = tried.iter().filter(|row| !matches!(row.change, RemedyChange::NoLock(_)));
        let (cures, parts): (Vec<&RemedyResult>, Vec<&RemedyResult>) =
            with_lock.partition(|row| row.is_enough());
        let names = |rows: &[&RemedyResult]| {
            rows.iter().map(|row| change(&row.change)).collect::<Vec<_>>().join("; ")
        };
        let is_unknown = |doubt| matches!(doubt, ToleranceDoubt::NotKnown(_));
        if !cures.is_empty() {
            sentences.push(format!("Stops all harm{scope}: {}.{caveat}", names(&cures)));
        } else if as_it_is.doubts().any(is_unknown) {
            sentences
                .push("No single change is known to stop all harm: the file does not say enough.".to_owned());
        } else {
            sentences.push("No single change stops all harm: it takes more than one of them.".to_owned());
        }
        let (outlasting, parts): (Vec<&RemedyResult>, Vec<&RemedyResult>) = parts
            .into_iter()
            .partition(|row| as_it_is.is_too_long() && row.long_work.is_none() && is_option(row));
        if !outlasting.is_empty() {
            let of = |row: &&RemedyResult| format!("{} (left: {})", change(&row.change), harm(remedies, row));
            let all: Vec<String> = outlasting.iter().map(of).collect();
            sentences.insert(0, format!("Makes the lock last as long as the work: {}.", all.join("; ")));
        }
        let better = |row: &&RemedyResult| row.harm().len() < as_it_is.harm().len();
        let parts: Vec<&RemedyResult> = parts.into_iter().filter(better).collect();
        if !parts.is_empty() {
            let of =
                |row: &&RemedyResult| format!("{} ({})", change(&row.change), remaining_harm(remedies, row));
            sentences
                .push(format!("Stops some of it: {}.", parts.iter().map(of).collect::<Vec<_>>().join("; ")));
        }
    }
    sentences.extend(no_lock(tried));
    sentences
}

fn is_option(row: &RemedyResult) -> bool {
    matches!(row.change, RemedyChange::Option(_) | RemedyChange::Options(_))
}

/// Lists the hazards that were not simulated when the remedies were tried. Empty if all were.
fn untried(remedies: &Remedies) -> String {
    let all = Hazard::ALL.iter().map(|(hazard, ..)| *hazard);
    let untried = all.filter(|hazard| remedies.hazards.iter().all(|(tried, _)| tried != hazard));
    list(untried.map(|hazard| format!("a {}", noun(hazard))))
}

/// Lists the problems that remain after a change.
fn remaining_harm(remedies: &Remedies, row: &RemedyResult) -> String {
    let mut harm: Vec<&str> = row.harm().into_iter().map(property_name::plain_description).collect();
    if row.is_too_long() {
        harm.push("the work outlives the lease");
    }
    if !harm.is_empty() {
        return format!("still: {}", harm.join(", "));
    }
    let doubted = row.cells.iter().zip(&remedies.hazards).filter(|(cell, _)| cell.doubt.is_some());
    let hazards: Vec<String> = doubted.map(|(_, (hazard, _))| hazard_name(*hazard).to_owned()).collect();
    format!("uncertain: {}", hazards.join(", "))
}

/// The names of the gates (checks at the resource) that prevent all harm. The report suggests
/// `fencepost explain` for them.
fn checks_that_help(remedies: &Remedies) -> Vec<&'static str> {
    distinct(remedies.rows.iter().filter(|row| row.is_enough()).filter_map(|row| match row.change {
        RemedyChange::Gate(gate) | RemedyChange::NoLock(gate) => Some(gate.word()),
        _ => None,
    }))
}

/// Says that the lock only avoids wasted work, if a check at the resource is enough. `None` if it is not.
fn no_lock(tried: &[RemedyResult]) -> Option<String> {
    let enough = |row: &&RemedyResult| matches!(row.change, RemedyChange::NoLock(_)) && row.harm().is_empty();
    let rows: Vec<&RemedyResult> = tried.iter().filter(enough).collect();
    let first = rows.first()?;
    let days = first.stress_runs.as_ref()?;
    let checks: Vec<&str> = rows.iter().map(|row| gate_description(row.gate)).collect();
    let outside = first.provider.map_or("", |_| ", and the provider takes a key for each job");
    let in_vain = first.costs[1].in_vain * 100 / first.costs[1].pieces.max(1);
    Some(format!(
        "The lock only avoids wasted work if every write can be checked ({}){outside}: without any lock, no update was lost or \
         done twice, neither in these runs nor in {} with many faults. But {in_vain} % of the work was in vain, with \
         {CROWD} clients that want the lock all the time.",
        checks.join(", or "),
        counted(days.plans, "run"),
    ))
}

pub fn to_json(advice: &Advice, remedies: &Remedies) -> Value {
    let hazards = remedies.hazards.iter();
    let hazards: Vec<Value> =
        hazards.map(|(hazard, amount)| json!({ "hazard": hazard, "amount": amount })).collect();
    let cost = |cost: &WorkCost| json!({ "pieces": cost.pieces, "messages": cost.messages, "syncs": cost.syncs, "in-vain": cost.in_vain });
    let unchanged = remedies.rows.first().map_or(&[][..], |row| &row.cells);
    let rows = remedies.rows.iter().map(|row| {
        let keeps_lock = !matches!(row.change, RemedyChange::AsItIs | RemedyChange::Lock { .. } | RemedyChange::NoLock(_));
        let cells = row.cells.iter().zip(&remedies.hazards).zip(unchanged).map(|((cell, (hazard, _)), before)| {
            let again = if keeps_lock && cell.placements > 0 { before.failing_runs } else { 0 };
            json!({
                "hazard": hazard,
                "placements": cell.placements,
                "broken": cell.broken,
                "again": again,
                "still": cell.failing_runs.min(again),
                "doubt": cell.doubt.map(|doubt| match doubt {
                    ToleranceDoubt::NotKnown(_) => "not-known",
                    ToleranceDoubt::NotPromised => "not-promised",
                }),
            })
        });
        json!({
            "change": change_in_json(&row.change),
            "gate": row.gate.word(),
            "hazards": cells.collect::<Vec<_>>(),
            "harm": row.harm(),
            "alone": cost(&row.costs[0]),
            "crowd": cost(&row.costs[1]),
            "free-after": row.free_after,
            "bad-days": row.stress_runs.as_ref().map(|days| json!({ "plans": days.plans, "broken": days.broken })),
        })
    });
    json!({
        "event": "remedies",
        "format": crate::json::RESULT_FORMAT,
        "file": advice.path,
        "hazards": hazards,
        "failing": unchanged.iter().map(|cell| cell.failing_runs).sum::<usize>(),
        "changes": rows.collect::<Vec<_>>(),
        "untested-workload": remedies.untested_workload,
        "stopped": remedies.stopped,
    })
}

pub fn markdown(remedies: &Remedies) -> String {
    let shown = columns(remedies);
    let names = shown.iter().map(|index| hazard_label(remedies.hazards[*index]));
    let head: Vec<String> =
        ["change".to_owned()].into_iter().chain(names).chain(COSTS.map(str::to_owned)).collect();
    let mut text = format!("| {} |\n|{}\n", head.join(" | "), "---|".repeat(head.len()));
    for row in &remedies.rows {
        let cells = shown.iter().map(|index| outcome_text(&row.cells[*index]));
        let line: Vec<String> = [change(&row.change)].into_iter().chain(cells).chain(costs(row)).collect();
        let _ = writeln!(text, "| {} |", line.join(" | "));
    }
    text.extend(sentences(remedies).iter().map(|sentence| format!("\n{sentence}\n")));
    text
}

fn outcome_text(cell: &HazardOutcome) -> String {
    let mut words: Vec<&str> =
        cell.broken.iter().map(|property| property_name::plain_description(property)).collect();
    words.extend(cell.doubt.map(|doubt| match doubt {
        ToleranceDoubt::NotKnown(_) => "not known",
        ToleranceDoubt::NotPromised => "not promised",
    }));
    match (words.is_empty(), cell.placements) {
        (false, _) => words.join(", "),
        (true, 0) => "does not apply".to_owned(),
        (true, _) => "-".to_owned(),
    }
}
