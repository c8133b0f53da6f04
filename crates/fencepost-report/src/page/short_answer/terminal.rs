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
use crate::width::{two_columns_within, wrapped, wrapped_with_units};
use anstyle::Style;
use fencepost_explore::grid::GridTable;
use fencepost_job::JobAnswer;
use fencepost_sweep::store::quoted;

/// The longest line of text, also in a wider terminal.
const MAX_TEXT: usize = 100;

/// Writes the answer for the terminal, without the command for a story.
pub fn short_answer(loaded: &LoadedRun, sheets: &DataSheets, width: usize) -> String {
    in_terminal(loaded, sheets, width, false)
}

/// Like [`short_answer`], but a comparison of locks says as much as the answer for one, and names the run of each cause.
pub fn whole_answer(loaded: &LoadedRun, sheets: &DataSheets, width: usize) -> String {
    in_terminal(loaded, sheets, width, true)
}

/// The beginning of the answer while its search is running. Only the cells that are final are filled.
///
/// A terminal can redraw only what fits on its screen. So with fewer than `height` lines, the opening, the blank lines
/// and then the last rows are left out.
pub fn table_so_far(grid: &GridTable, job: &JobAnswer, width: usize, height: usize) -> String {
    let answer = ShortAnswer::of_table(grid, Some(job), true);
    let table = table(&answer, width);
    let whole = paragraphs([opening(&answer, width), table.clone()]);
    if whole.lines().count() <= height {
        return whole;
    }
    table.lines().filter(|line| !line.is_empty()).take(height).map(|line| format!("{line}\n")).collect()
}

fn in_terminal(loaded: &LoadedRun, sheets: &DataSheets, width: usize, has_details: bool) -> String {
    let report = ReportContext::of(loaded, sheets, None);
    let Some(answer) = ShortAnswer::of(&report) else { return String::new() };
    let remarks = String::from_iter(answer.remarks.iter().map(|it| paint(UNCLEAR, line(it, width))));
    let figures = paragraphs([remarks, opening(&answer, width), table(&answer, width), keys(&answer, width)]);
    let (verdict, assumed) = (verdict(&answer, loaded, width), assumed(&answer, width));
    let causes = answer.locks.as_ref().map(|locks| causes(locks, has_details, width)).unwrap_or_default();
    let top = match loaded.answer.as_ref().and_then(JobAnswer::judged_guard) {
        None => paragraphs([figures, verdict, causes, assumed]),
        // In the log of a CI job, the verdict has to come first.
        Some(_) => paragraphs([verdict, figures, assumed]),
    };
    top + &details(&answer, has_details, width)
}

/// Puts a blank line between the texts that are not empty.
fn paragraphs(texts: impl IntoIterator<Item = String>) -> String {
    Vec::from_iter(texts.into_iter().filter(|text| !text.is_empty())).join("\n")
}

fn verdict(answer: &ShortAnswer<'_>, loaded: &LoadedRun, width: usize) -> String {
    let Some(Verdict { headline, reason, recommended }) = &answer.verdict else { return String::new() };
    let headline = format!("{headline}.");
    let mut text = if answer.locks.is_some() && recommended.is_some() {
        section("Recommendation", [&*headline].into_iter().chain(reason.lines()), width)
    } else {
        let reasons = String::from_iter(reason.lines().map(|it| line(it, width)));
        format!("{}\n{reasons}", paint(HEAD, line(&headline, width).trim_end()))
    };
    let findings = loaded.answer.iter().flat_map(|it| &it.bug_searches).filter_map(crate::ci::bugs::finding);
    text += &next_commands(5, findings.map(|it| it.next));
    text.extend(loaded.guard().map(|guard| review::terminal(guard, width.min(MAX_TEXT))));
    text
}

/// A heading with its paragraphs; empty if there are none.
fn section<'a>(heading: &str, texts: impl IntoIterator<Item = &'a str>, width: usize) -> String {
    let body = String::from_iter(texts.into_iter().map(|text| indented("  ", text, width)));
    if body.is_empty() { body } else { format!("{}\n{body}", paint(HEAD, heading)) }
}

fn opening(answer: &ShortAnswer<'_>, width: usize) -> String {
    answer.what_was_simulated().map(|text| line(&text, width)).unwrap_or_default()
}

fn table(answer: &ShortAnswer<'_>, width: usize) -> String {
    match &answer.locks {
        Some(locks) => lock_table(&locks.table, width),
        None => {
            let question = line(&answer.question, width);
            format!("{}{}", paint(HEAD, question.trim_end()), short_terminal(&answer.grid, width))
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
        lines.push(TableLine::Text(paint(HEAD, group.heading)));
        for row in &group.rows {
            let label = (format!("  {}", row.label), Style::new());
            lines.push(TableLine::Cells(label, row.cells.iter().map(painted).collect()));
            let note = row.note.map(|note| wrapped("    ", "    ", &format!("({note})"), width));
            lines.extend(note.map(|note| TableLine::Text(paint(MUTED, note.trim_end()))));
        }
    }
    lock_columns(&lines, width)
}

/// Explains the words and the signs of the table.
fn keys(answer: &ShortAnswer<'_>, width: usize) -> String {
    if let Some(locks) = &answer.locks {
        return locks.table.key().map(|key| line(&key, width)).unwrap_or_default();
    }
    let measured = answer.grid.columns.iter().zip(&answer.measured).filter(|(_, size)| *size != "-");
    let measured = list(measured.map(|((family, _), size)| format!("{} {size}", family.label())));
    let measured = (!measured.is_empty()).then(|| format!("You have measured: {measured}."));
    measured.iter().chain(&answer.keys).map(|it| line(it, width)).collect()
}

/// The other assumptions that decide a cell, and the faults that `safe` covers.
fn assumed(answer: &ShortAnswer<'_>, width: usize) -> String {
    let clients = answer.settings_about(&["writes", "acquires", "releases", "holders"]);
    let stores = answer
        .job
        .into_iter()
        .flat_map(|job| [assumed::data(job), assumed::redis(answer.table), assumed::one_machine(job)]);
    let sentences =
        Vec::from_iter([clients.map(|it| format!("Assumed: {it}."))].into_iter().chain(stores).flatten());
    let assumed = (!sentences.is_empty()).then(|| sentences.join(" "));
    [answer.meaning_of_safe(), assumed].iter().flatten().map(|it| line(it, width)).collect()
}

/// With details, each difference between the locks gets its cause and its run.
fn causes(
    Comparison { differences, shared, .. }: &Comparison<'_>,
    has_details: bool,
    width: usize,
) -> String {
    let with_runs = Vec::from_iter(
        differences.iter().filter(|_| has_details).map(|it| format!("{}; {}", it.text, it.run)),
    );
    paragraphs([
        section("Why", shared.iter().map(String::as_str), width),
        section(
            "Why they differ, with a run to replay from the stored folder",
            with_runs.iter().map(String::as_str),
            width,
        ),
    ])
}

/// Somebody who compares locks gets the details of one lock only after asking for them.
fn details(answer: &ShortAnswer<'_>, has_details: bool, width: usize) -> String {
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
        text += &format!(
            "\n{}\n",
            paint(HEAD, line(&format!("{heading}, for {stores}{more}"), width).trim_end())
        );
        text.extend(code.lines().map(|it| format!("  {it}\n")));
        text.extend(notes.iter().map(|it| line(it, width)));
    }
    for part in answer.parts.iter().filter(|part| !is_brief || part.heading == WARNINGS) {
        let rows =
            Vec::from_iter(part.rows.iter().map(|(label, text)| (label, with_units_joined(text, "\0"))));
        text += &format!(
            "\n{}\n{}",
            paint(HEAD, part.heading),
            two_columns_within("", &rows, width.min(MAX_TEXT)).replace('\0', " ")
        );
    }
    if answer.gives_advice() && !is_brief {
        text += &format!("\n{}", line(MISTAKES, width));
    }
    text
}

fn line(text: &str, width: usize) -> String {
    indented("", text, width)
}

/// Wraps a paragraph.
fn indented(indent: &str, text: &str, width: usize) -> String {
    wrapped_with_units(indent, &format!("{indent}  "), text, width.min(MAX_TEXT))
}

/// The command that tells the story of the worst failure; empty if nothing broke.
pub fn story_command(loaded: &LoadedRun) -> String {
    let failure = words::first_failure(&Vec::from_iter(&loaded.grid.tables));
    next_commands(5, failure.map(|(.., it)| format!("fencepost replay {}", quoted(&it.case))).into_iter())
}
