//! Summarises stored and merged runs.

use crate::ci::findings;
use crate::formatting::{counted, roughly, thousands};
use crate::paint::{BAD, COMMAND, HEAD, MUTED, UNCLEAR, paint};
use fencepost_explore::store::{CountedSweep, StoredRow, StoredSweep};
use fencepost_explore::{Exit, NotRepeated, RowStatus, Summary};

/// Says how many of the requested runs these rows lack; `None` if they lack none.
pub fn missing_runs(rows: &[StoredRow]) -> Option<String> {
    let missing: u64 = rows.iter().map(|row| row.missing).sum();
    let all = missing + rows.iter().map(|row| row.runs + row.crashes).sum::<u64>();
    let verb = if missing == 1 { "is" } else { "are" };
    (missing > 0).then(|| format!("{} of {} {verb} missing", thousands(missing), counted(all, "run")))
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
            Exit::AsExpected => "as expected".to_owned(),
            Exit::Unexpected => "UNEXPECTED".to_owned(),
            exit => exit.meaning().to_owned(),
        },
    };
    format!("{part}{rows} · {runs} · {ended}")
}

/// Reports merged partial runs: everything that is not as expected, then the totals.
pub fn merged(rows: &[StoredRow], not_repeated: &[NotRepeated], summary: &Summary, parts: u64) -> String {
    let (parts, row_count) = (counted(parts, "part"), counted(rows.len() as u64, "row"));
    let mut text = format!("{} · {row_count}\n", paint(HEAD, format!("{parts} merged")));
    for finding in findings(rows, not_repeated) {
        let (word, style) = match finding.status {
            RowStatus::Unclear => ("UNCLEAR", UNCLEAR),
            RowStatus::Crashed => ("CRASHED", BAD),
            _ => ("UNEXPECTED", BAD),
        };
        let (scenario, variant) = (&finding.scenario, &finding.variant);
        text += &format!("\n{} {scenario}/{variant}: {}\n", paint(style, word), finding.title);
        finding.text.lines().for_each(|line| text += &format!("  {line}\n"));
        text += &format!("  {}\n", paint(COMMAND, &finding.next));
    }
    let (runs, time) = (counted(summary.runs, "run"), roughly(summary.virtual_time));
    let counts = [
        (summary.as_expected, "as expected"),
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
