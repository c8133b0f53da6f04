//! Summarises stored and merged runs.

use crate::ci::{CiFinding, findings};
use crate::figures::{self, RowFigures};
use crate::formatting::{counted, passed, roughly, thousands};
use crate::paint::{BAD, COMMAND, HEAD, MUTED, UNCLEAR, paint};
use crate::width::{TEXT, wrapped};
use fencepost_sweep::store::{CountedSweep, StoredRow, StoredSweep};
use fencepost_sweep::{Exit, NotRepeated, PropertyResult, RowStatus, Summary};

/// The advice for scenarios without `[expect]` in which something broke.
const ASK_HINT: &str = "These scenarios expect no failure. To ask only what happens, add `--ask`.\n";

/// The advice after a violation that no scenario lists, and that no lock promises to prevent.
pub(crate) fn unlisted_hint(expects_nothing: bool) -> String {
    let ask = if expects_nothing { ASK_HINT } else { "" };
    format!("\n{ask}If a violation is intended, `--accept-weaker` lists it under `[expect]`.\n")
}

/// Says how many of the requested runs these rows lack; `None` if they lack none.
pub fn missing_runs(rows: &[StoredRow]) -> Option<String> {
    let missing: u64 = rows.iter().map(|row| row.missing).sum();
    let all = missing + rows.iter().map(|row| row.runs + row.crashes).sum::<u64>();
    let verb = if missing == 1 { "is" } else { "are" };
    (missing > 0).then(|| format!("{} of {} {verb} missing", thousands(missing), counted(all, "run")))
}

/// The figures that have floors, and the conditions on which the results without damage rest.
pub fn figures(rows: &[StoredRow]) -> String {
    figures::terminal(&Vec::from_iter(rows.iter().map(RowFigures::of_stored)))
}

/// Summarises a stored run in one line.
pub fn in_short(stored: &StoredSweep, sweep: &CountedSweep) -> String {
    let head = &stored.head;
    let part = head.partition.map(|part| format!("part {part} · ")).unwrap_or_default();
    let (rows, runs) = (counted(head.rows.len() as u64, "row"), counted(sweep.runs, "run"));
    let missing = counted(sweep.missing.iter().map(|row| row.seeds).sum(), "run");
    let ended = match &head.finished {
        None => format!("not finished, {missing} missing"),
        Some(finished) if finished.stopped => format!("stopped, {missing} missing"),
        Some(finished) => match finished.exit {
            Exit::AsExpected => passed(head.asked.ask).to_owned(),
            Exit::Unexpected => "UNEXPECTED".to_owned(),
            exit => exit.meaning().to_owned(),
        },
    };
    format!("{part}{rows} · {runs} · {ended}")
}

/// Reports merged partial runs: everything that is not as expected, then the totals.
pub fn merged(rows: &[StoredRow], not_repeated: &[NotRepeated], summary: &Summary, parts: u64) -> String {
    let (parts, row_count) = (counted(parts, "part"), counted(rows.len() as u64, "row"));
    let head = format!("{} · {row_count}\n", paint(HEAD, format!("{parts} merged")));
    head + &figures(rows) + &findings_and_totals(rows, not_repeated, summary, usize::MAX)
}

fn described(finding: &CiFinding) -> String {
    let (word, style) = match finding.status {
        RowStatus::Unclear => ("UNCLEAR", UNCLEAR),
        RowStatus::Crashed => ("CRASHED", BAD),
        _ => ("UNEXPECTED", BAD),
    };
    let (scenario, variant) = (&finding.scenario, &finding.variant);
    let mut text = format!("\n{} {scenario}/{variant}: {}\n", paint(style, word), finding.title);
    text.extend(finding.text.lines().map(|line| wrapped("  ", "  ", line, TEXT)));
    text + &format!("  {}\n", paint(COMMAND, &finding.next))
}

/// Describes the worst result that is not as expected, and counts the others.
#[doc(hidden)]
pub fn first_finding(rows: &[StoredRow], not_repeated: &[NotRepeated], summary: &Summary) -> String {
    let found = findings(rows, not_repeated);
    let more = (found.len() > 1)
        .then(|| format!("The page has {}.\n", counted(found.len() as u64 - 1, "more finding")));
    let stopped = summary.stopped.then(|| format!("\n{}\n", paint(UNCLEAR, "The run was stopped early.")));
    found.first().map(described).into_iter().chain(more).chain(stopped).collect()
}

/// Describes up to `most` results that are not as expected, and gives the totals.
pub fn findings_and_totals(
    rows: &[StoredRow],
    not_repeated: &[NotRepeated],
    summary: &Summary,
    most: usize,
) -> String {
    let found = findings(rows, not_repeated);
    let mut text = String::from_iter(found.iter().take(most).map(described));
    if found.len() > most {
        text +=
            &format!("\n{} more findings: `-q` lists them all.\n", thousands((found.len() - most) as u64));
    }
    let expects_nothing =
        |row: &StoredRow| row.head.expect.broken.is_empty() && row.head.expect.may_break.is_empty();
    let is_unlisted = |row: &StoredRow| {
        row.properties.iter().any(|it| it.opinion == PropertyResult::Broke)
            || row.unexpected_in_search().any(|it| !row.breaks_promise(it))
    };
    if rows.iter().any(is_unlisted) {
        text += &unlisted_hint(rows.iter().all(expects_nothing));
    }
    let (runs, time) = (counted(summary.runs, "run"), roughly(summary.virtual_time));
    let counts = [
        (summary.as_expected, passed(rows.iter().any(|row| row.head.expect.ask))),
        (summary.unexpected, "unexpected"),
        (summary.unclear, "unclear"),
        (summary.deferred, "deferred"),
        (summary.crashed, "crashed"),
        (summary.not_repeated, "not repeated"),
    ];
    let message = counts.iter().enumerate().filter(|(index, (count, _))| *index == 0 || *count > 0);
    let message: Vec<String> =
        message.map(|(_, (count, word))| format!("{} {word}", thousands(*count))).collect();
    let repeated = format!("{} repeated", thousands(summary.repeated));
    let stopped = if summary.stopped { paint(MUTED, " · stopped early") } else { String::new() };
    let head = paint(HEAD, "Summary");
    text + &format!("\n{head}  {runs} · {time} simulated · {repeated} · {}{stopped}\n", message.join(", "))
}
