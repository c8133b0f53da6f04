//! The short answer in a terminal.

use super::assumed::MISTAKES;
use super::{Code, Comparison, ShortAnswer, Verdict, WARNINGS};
use crate::ci::review;
use crate::formatting::{either, list, with_units_joined};
use crate::grid::words::Tone;
use crate::grid::{lock_columns, short_terminal, words};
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
    top + &details(&answer, false)
}

/// The beginning of [`short_answer`], which is known before the recommendation.
pub fn job_table(grid: &GridTable, job: &JobAnswer, width: usize) -> String {
    table(&ShortAnswer::of_table(grid, Some(job)), width)
}

/// The part of [`short_answer`] that follows [`job_table`]. With `has_details`, a comparison of locks says as much as the
/// answer for one.
pub fn after_table(loaded: &LoadedRun, sheets: &DataSheets, has_details: bool) -> String {
    let answer = ShortAnswer::of(&ReportContext::of(loaded, sheets, None));
    answer
        .map(|answer| format!("\n{}{}", verdict(&answer, loaded), details(&answer, has_details)))
        .unwrap_or_default()
}

fn verdict(answer: &ShortAnswer<'_>, loaded: &LoadedRun) -> String {
    let Some(Verdict { headline, reason, .. }) = &answer.verdict else { return String::new() };
    let mut text = format!("{}\n", paint(HEAD, line(&format!("{headline}.")).trim_end()));
    text.extend((!reason.is_empty()).then(|| line(reason)));
    let findings = loaded.answer.iter().flat_map(|it| &it.bug_searches).filter_map(crate::ci::bugs::finding);
    text += &next_commands(5, findings.map(|it| it.next));
    text.extend(loaded.guard().map(|guard| review::terminal(guard, WIDTH)));
    text
}

fn table(answer: &ShortAnswer<'_>, width: usize) -> String {
    let mut text = String::from_iter(answer.remarks.iter().map(|it| paint(UNCLEAR, line(it))));
    text.extend((!answer.remarks.is_empty()).then_some('\n'));
    if let Some(locks) = &answer.locks {
        return text + &comparison(locks, width.max(WIDTH)) + &settings(answer);
    }
    text += &format!("{}{}", paint(HEAD, &answer.question), short_terminal(&answer.grid, width.max(WIDTH)));
    let measured = answer.grid.columns.iter().zip(&answer.measured).filter(|(_, size)| *size != "-");
    let measured = list(measured.map(|((family, _), size)| format!("{} {size}", family.word())));
    text.extend((!measured.is_empty()).then(|| line(&format!("You have measured: {measured}."))));
    text.extend(answer.keys.iter().map(|it| line(it)));
    text + &settings(answer)
}

fn settings(answer: &ShortAnswer<'_>) -> String {
    let is_in_table = |topic: &str| answer.locks.is_some() && topic == "servers";
    let facts =
        Vec::from_iter(answer.settings().into_iter().filter(|it| !is_in_table(it.0)).map(|(_, fact)| fact));
    let settings = (!facts.is_empty()).then(|| format!("Settings: {}.", facts.join(", ")));
    let sentences = Vec::from_iter(settings.into_iter().chain(answer.about_job()));
    if sentences.is_empty() { String::new() } else { line(&sentences.join(" ")) }
}

/// The first group of rows shares its line with the names of the locks.
fn comparison(Comparison { table, differences, shared }: &Comparison<'_>, width: usize) -> String {
    let mut labels = Vec::new();
    let mut columns = Vec::from_iter(table.locks.iter().map(|lock| vec![(lock.name.clone(), Tone::Neutral)]));
    for (index, row) in table.rows.iter().enumerate() {
        if let Some(group) = row.group.filter(|_| index == 0 || table.rows[index - 1].group != row.group) {
            labels.push(group.to_owned());
            columns.iter_mut().for_each(|column| column.resize(labels.len(), (String::new(), Tone::Neutral)));
        }
        labels.push(format!("{}{}", if row.group.is_some() { "  " } else { "" }, row.label));
        columns.iter_mut().zip(&row.cells).for_each(|(column, cell)| column.push(cell.clone()));
    }
    let mut text = lock_columns(&labels, &columns, width);
    let causes = Vec::from_iter(differences.iter().map(|it| (&it.text, &it.run)));
    let fits = causes.iter().map(|it| it.0.len()).max().unwrap_or(0)
        + causes.iter().map(|it| it.1.len()).max().unwrap_or(0)
        + 2
        <= WIDTH;
    text += &format!("{}\n", paint(HEAD, "Why they differ, with a run to replay from the stored folder"));
    text += &match fits {
        true => two_columns_within("", &causes, WIDTH),
        false => causes.iter().map(|(cause, run)| line(&format!("{cause}; {run}"))).collect(),
    };
    text + &String::from_iter(shared.iter().map(|it| line(it)))
}

/// Somebody who compares locks gets the details of one lock only after asking for them.
fn details(answer: &ShortAnswer<'_>, has_details: bool) -> String {
    let is_brief = answer.locks.is_some() && !has_details;
    let mut text = String::new();
    if let Some(Code { heading, recipes, note }) = answer.code.first().filter(|_| !is_brief) {
        let (_, code) = &recipes[0];
        let more = if recipes.iter().any(|(_, other)| other != code) {
            " (the report has other stores)"
        } else {
            ""
        };
        let stores = either(recipes.iter().filter(|(_, other)| other == code).map(|(store, _)| store.word()));
        text += &format!("\n{}{more}\n", paint(HEAD, format!("{heading}, for {stores}")));
        text.extend(code.lines().map(|it| format!("  {it}\n")));
        text.extend(note.map(line));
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
