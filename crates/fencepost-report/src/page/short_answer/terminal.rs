//! The short answer in a terminal.

use super::assumed::{self, MISTAKES};
use super::lock_table::{LockCell, LockTable};
use super::{Code, Comparison, ShortAnswer, Verdict, WARNINGS};
use crate::ci::review;
use crate::formatting::{either, list, with_units_joined};
use crate::grid::words::Tone;
use crate::grid::{TableLine, lock_columns, short_terminal, style, words};
use crate::page::{DataSheets, LoadedRun, ReportContext};
use crate::paint::{HEAD, MUTED, UNCLEAR, next_commands, paint};
use crate::width::{two_columns_within, wrapped};
use anstyle::Style;
use fencepost_explore::grid::GridTable;
use fencepost_job::JobAnswer;
use fencepost_sweep::store::quoted;

/// The table needs this many columns, so the text beside it has them too.
const WIDTH: usize = 100;

/// Writes the answer for the terminal, without the command for a story.
pub fn short_answer(loaded: &LoadedRun, sheets: &DataSheets, width: usize) -> String {
    in_terminal(loaded, sheets, width, false)
}

/// Like [`short_answer`], but a comparison of locks says as much as the answer for one, and names the run of each cause.
pub fn whole_answer(loaded: &LoadedRun, sheets: &DataSheets, width: usize) -> String {
    in_terminal(loaded, sheets, width, true)
}

/// The beginning of the answer while its search is running. Only the cells that are final are filled.
pub fn table_so_far(grid: &GridTable, job: &JobAnswer, width: usize) -> String {
    let answer = ShortAnswer::of_table(grid, Some(job), true);
    paragraphs([opening(&answer), table(&answer, width)])
}

fn in_terminal(loaded: &LoadedRun, sheets: &DataSheets, width: usize, has_details: bool) -> String {
    let report = ReportContext::of(loaded, sheets, None);
    let Some(answer) = ShortAnswer::of(&report) else { return String::new() };
    let remarks = String::from_iter(answer.remarks.iter().map(|it| paint(UNCLEAR, line(it))));
    let figures =
        paragraphs([remarks, opening(&answer), table(&answer, width), keys(&answer), assumed(&answer)]);
    let verdict = verdict(&answer, loaded);
    let causes = answer.locks.as_ref().map(|locks| causes(locks, has_details)).unwrap_or_default();
    let top = match loaded.answer.as_ref().and_then(JobAnswer::judged_guard) {
        None => paragraphs([figures, verdict, causes]),
        // In the log of a CI job, the verdict has to come first.
        Some(_) => paragraphs([verdict, figures]),
    };
    top + &details(&answer, has_details)
}

/// Puts a blank line between the texts that are not empty.
fn paragraphs(texts: impl IntoIterator<Item = String>) -> String {
    Vec::from_iter(texts.into_iter().filter(|text| !text.is_empty())).join("\n")
}

fn verdict(answer: &ShortAnswer<'_>, loaded: &LoadedRun) -> String {
    let Some(Verdict { headline, reason, .. }) = &answer.verdict else { return String::new() };
    let mut text = format!("{}\n", paint(HEAD, line(&format!("{headline}.")).trim_end()));
    text.extend(reason.lines().map(line));
    let findings = loaded.answer.iter().flat_map(|it| &it.bug_searches).filter_map(crate::ci::bugs::finding);
    text += &next_commands(5, findings.map(|it| it.next));
    text.extend(loaded.guard().map(|guard| review::terminal(guard, WIDTH)));
    text
}

/// The job, and the numbers from which its margins follow.
fn opening(answer: &ShortAnswer<'_>) -> String {
    let sentences = [answer.job.map(assumed::job), answer.numbers().map(|it| format!("Settings: {it}."))];
    sentences.iter().flatten().map(|it| line(it)).collect()
}

fn table(answer: &ShortAnswer<'_>, width: usize) -> String {
    match &answer.locks {
        Some(locks) => lock_table(&locks.table, width.max(WIDTH)),
        None => {
            format!("{}{}", paint(HEAD, &answer.question), short_terminal(&answer.grid, width.max(WIDTH)))
        }
    }
}

fn lock_table(table: &LockTable<'_>, width: usize) -> String {
    let names = table.locks.iter().map(|lock| (lock.name.clone(), HEAD)).collect();
    let mut lines = vec![TableLine::Cells((String::new(), Style::new()), names)];
    let painted = |cell: &LockCell| {
        (cell.text.clone(), if cell.tone == Tone::Neutral { Style::new() } else { style(cell.tone) })
    };
    for (index, group) in table.groups.iter().enumerate() {
        lines.extend((index > 0).then(|| TableLine::Text(String::new())));
        lines.extend(group.question.map(|question| TableLine::Text(paint(HEAD, question))));
        for row in &group.rows {
            let label = match group.question {
                Some(_) => (format!("  {}", row.label), Style::new()),
                None => (row.label.to_owned(), HEAD),
            };
            lines.push(TableLine::Cells(label, row.cells.iter().map(painted).collect()));
            let note = row.note.map(|note| wrapped("    ", "    ", &format!("({note})"), WIDTH));
            lines.extend(note.map(|note| TableLine::Text(paint(MUTED, note.trim_end()))));
        }
    }
    lock_columns(&lines, width)
}

/// The words of the table of faults. The table about the locks needs none.
fn keys(answer: &ShortAnswer<'_>) -> String {
    if answer.locks.is_some() {
        return String::new();
    }
    let measured = answer.grid.columns.iter().zip(&answer.measured).filter(|(_, size)| *size != "-");
    let measured = list(measured.map(|((family, _), size)| format!("{} {size}", family.word())));
    let measured = (!measured.is_empty()).then(|| format!("You have measured: {measured}."));
    measured.iter().chain(&answer.keys).map(|it| line(it)).collect()
}

/// The other assumptions that decide a cell, and the faults that `safe` covers.
fn assumed(answer: &ShortAnswer<'_>) -> String {
    let clients = answer.settings_about(&["writes", "acquires", "releases", "holders"]);
    let stores = answer
        .job
        .into_iter()
        .flat_map(|job| [assumed::data(job), assumed::redis(answer.table), assumed::one_machine(job)]);
    let sentences =
        Vec::from_iter([clients.map(|it| format!("Assumed: {it}."))].into_iter().chain(stores).flatten());
    let assumed = (!sentences.is_empty()).then(|| sentences.join(" "));
    [answer.meaning_of_safe(), assumed].iter().flatten().map(|it| line(it)).collect()
}

/// Without details, a cause that the table states is left out, and so are the runs.
fn causes(Comparison { differences, shared, .. }: &Comparison<'_>, has_details: bool) -> String {
    let shown = differences.iter().filter(|it| has_details || !it.is_in_table);
    let lines = shown.map(|it| match has_details {
        true => wrapped("  ", "    ", &format!("{}; {}", it.text, it.run), WIDTH),
        false => wrapped("  ", "    ", &it.text, WIDTH),
    });
    let heading = if has_details {
        "Why they differ, with a run to replay from the stored folder"
    } else {
        "Why else do they differ?"
    };
    let causes = lines.reduce(|all, line| all + &line).map(|all| format!("{}\n{all}", paint(HEAD, heading)));
    paragraphs([shared.iter().map(|it| line(it)).collect(), causes.unwrap_or_default()])
}

/// Somebody who compares locks gets the details of one lock only after asking for them.
fn details(answer: &ShortAnswer<'_>, has_details: bool) -> String {
    let is_brief = answer.locks.is_some() && !has_details;
    let mut text = String::new();
    // The alternative to the fix of one lock is a command away.
    let codes = if answer.locks.is_some() { answer.code.len() } else { 1 };
    for Code { heading, recipes, notes, .. } in answer.code.iter().take(codes).filter(|_| !is_brief) {
        let (_, code) = &recipes[0];
        let more = if recipes.iter().any(|(_, other)| other != code) {
            " (the report has other stores)"
        } else {
            ""
        };
        let stores = either(recipes.iter().filter(|(_, other)| other == code).map(|(store, _)| store.word()));
        text += &format!("\n{}{more}\n", paint(HEAD, format!("{heading}, for {stores}")));
        text.extend(code.lines().map(|it| format!("  {it}\n")));
        text.extend(notes.iter().map(|it| line(it)));
    }
    for part in answer.parts.iter().filter(|part| !is_brief || part.heading == WARNINGS) {
        let rows =
            Vec::from_iter(part.rows.iter().map(|(label, text)| (label, with_units_joined(text, "\0"))));
        text += &format!(
            "\n{}\n{}",
            paint(HEAD, part.heading),
            two_columns_within("", &rows, WIDTH).replace('\0', " ")
        );
    }
    if answer.gives_advice() && !is_brief {
        text += &format!("\n{}", line(MISTAKES));
    }
    text
}

/// No line ends between a number and its unit.
fn line(text: &str) -> String {
    wrapped("", "  ", &with_units_joined(text, "\0"), WIDTH).replace('\0', " ")
}

/// The command that tells the story of the worst failure; empty if nothing broke.
pub fn story_command(loaded: &LoadedRun) -> String {
    let failure = words::first_failure(&Vec::from_iter(&loaded.grid.tables));
    next_commands(5, failure.map(|(.., it)| format!("fencepost replay {}", quoted(&it.case))).into_iter())
}
