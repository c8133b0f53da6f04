//! The short answer in a terminal.

use super::{Code, ONE_ROW, ShortAnswer, Verdict};
use crate::ci::review;
use crate::formatting::{list, with_units_joined};
use crate::grid::short::QUESTION;
use crate::grid::{settings, short_terminal, words};
use crate::page::{DataSheets, LoadedRun, ReportContext};
use crate::paint::{HEAD, UNCLEAR, next_commands, paint};
use crate::width::{two_columns_within, wrapped};
use fencepost_explore::grid::GridTable;
use fencepost_job::JobAnswer;
use fencepost_sweep::store::quoted;

/// The table needs this many columns, so the text beside it has them too.
const WIDTH: usize = 100;

/// Writes the answer for the terminal, without the command for a story.
pub fn short_answer(loaded: &LoadedRun, sheets: &DataSheets, width: usize) -> String {
    let report = ReportContext::of(loaded, sheets, None);
    let Some(answer) = ShortAnswer::of(&report) else { return String::new() };
    let (verdict, table) = (verdict(&answer, loaded), table(&answer, width));
    let top = match loaded.answer.as_ref().map(JobAnswer::judged_guard) {
        None => table,
        Some(None) => format!("{table}\n{verdict}"),
        // In the log of a CI job, the verdict has to come first.
        Some(Some(_)) => format!("{verdict}\n{table}"),
    };
    top + &details(&answer)
}

/// The beginning of [`short_answer`], which is known before the recommendation.
pub fn job_table(grid: &GridTable, job: &JobAnswer, width: usize) -> String {
    table(&ShortAnswer::of_table(grid, Some(job)), width)
}

/// The part of [`short_answer`] that follows [`job_table`].
pub fn after_table(loaded: &LoadedRun, sheets: &DataSheets) -> String {
    let answer = ShortAnswer::of(&ReportContext::of(loaded, sheets, None));
    answer.map(|answer| format!("\n{}{}", verdict(&answer, loaded), details(&answer))).unwrap_or_default()
}

fn verdict(answer: &ShortAnswer<'_>, loaded: &LoadedRun) -> String {
    let Some(Verdict { headline, reason, .. }) = &answer.verdict else { return String::new() };
    let mut text = format!("{}\n", paint(HEAD, line(&format!("{headline}.")).trim_end()));
    text.extend((!reason.is_empty()).then(|| line(reason)));
    text.extend(loaded.guard().map(|guard| review::terminal(guard, WIDTH)));
    text
}

fn table(answer: &ShortAnswer<'_>, width: usize) -> String {
    let mut text = String::from_iter(answer.remarks.iter().map(|it| paint(UNCLEAR, line(it))));
    text.extend((!answer.remarks.is_empty()).then_some('\n'));
    text += &format!("{}{}", paint(HEAD, QUESTION), short_terminal(&answer.grid, width.max(WIDTH)));
    let measured = answer.grid.columns.iter().zip(&answer.measured).filter(|(_, size)| *size != "-");
    let measured = list(measured.map(|((family, _), size)| format!("{} {size}", family.word())));
    text.extend((!measured.is_empty()).then(|| line(&format!("You have measured: {measured}."))));
    let mut settings = settings::sentence(answer.table);
    settings.extend((!answer.rows.is_empty()).then(|| format!(" {ONE_ROW}")));
    text.extend(answer.keys.iter().chain([&settings]).map(|it| line(it)));
    text
}

fn details(answer: &ShortAnswer<'_>) -> String {
    let mut text = String::new();
    for part in &answer.parts {
        let rows =
            Vec::from_iter(part.rows.iter().map(|(label, text)| (label, with_units_joined(text, "\0"))));
        text += &format!(
            "\n{}\n{}",
            paint(HEAD, part.heading),
            two_columns_within("", &rows, WIDTH).replace('\0', " ")
        );
    }
    if let Some(Code { recipes, notes }) = &answer.code {
        let (store, code) = recipes[0];
        let more = if recipes.len() > 1 { " (the report has other stores)" } else { "" };
        text += &format!("\n{}{more}\n", paint(HEAD, format!("{}, for {}", Code::HEADING, store.word())));
        text.extend(code.lines().map(|it| format!("  {it}\n")));
        text.extend(notes.iter().map(|it| line(it)));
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
