//! The top of the report: the answer, the grid, and one failure.

use super::{grid, stories};
use crate::grid::words::some_of;
use crate::page::format::{counted, list, sentence, thousands, yes_or_no};
use crate::page::short_answer::ShortAnswer;
use crate::page::{ReportContext, questions};
use fencepost_model::lock_name;
use fencepost_sweep::Exit;
use maud::{Html, html};

const EVERY_HARM: &str = "Every fault and failure";
const REAL_AND_MODELS: &str = "A name that begins with `real-` stands for the real servers and client. The other locks \
    are simulated models.";

pub fn title(report: &ReportContext<'_>) -> String {
    format!("fencepost: {}", selection_name(report))
}

fn selection_name(report: &ReportContext<'_>) -> String {
    if let Some(job) = &report.loaded.answer {
        return some_of(job.rows.iter().filter(|row| row.cure_of.is_none()).map(|row| &row.name));
    }
    let what = &report.loaded.head.asked.what;
    match what.len() {
        0 => "the shipped suites".to_owned(),
        1..=3 => list(what),
        some => format!("{}, {} and {} more", what[0], what[1], some - 2),
    }
}

/// Renders everything above the first section.
pub fn header(report: &ReportContext<'_>) -> Html {
    let searched: u64 = report.loaded.rows.iter().flat_map(|row| &row.search).map(|search| search.runs).sum();
    let (runs, answer) = (report.loaded.runs() + searched, report.answer());
    let short = short_answer(report);
    let verdict = html! { p.verdict { (sentence(&answer.sentences.join(" "))) } };
    let has_shared_designs = report.loaded.shared_table().is_some();
    let full_grid = html! { @if has_shared_designs { (verdict) } (grid::grid(report, short.is_none())) };
    html! {
        header {
            p.eyebrow { "fencepost report · " (selection_name(report)) " · " (counted(runs, "run")) @if !report.has_real_systems() { " in a deterministic simulator" } }
            @match short.as_ref().and_then(|it| it.verdict.as_ref()) {
                Some(verdict) => h1 { (verdict.headline) },
                None => h1 { (answer.headline) @if let Some(word) = answer.word { " " (yes_or_no(word)) } },
            }
            @if let Some(short) = &short { (short.opening()) }
            @if let Some(locks) = locks_of_designs(report) { p.simulated { (sentence(&locks)) } }
            (warnings(report))
            @if let Some(short) = &short { (short.html(report.commands())) }
            @if report.has_real_systems() { p { (sentence(REAL_AND_MODELS)) } }
            @if !has_shared_designs { (verdict) (questions::html(report).unwrap_or_default()) }
            @for note in report.notes() { p.note { (sentence(&note)) } }
            @if report.loaded.answer.is_some() || !has_shared_designs {
                details.section { summary { h2 { (EVERY_HARM) } } div { (full_grid) } }
            } @else {
                @if short.is_some() { h2 { (EVERY_HARM) } }
                (full_grid)
            }
            p.note {
                "The counts are of stress runs, in which faults strike at the worst moments. They are not probabilities in "
                "production"
                @if !report.has_real_systems() { ", and the servers are " a href="#left-out" { "models" } } "."
            }
            (stories::opening(report))
        }
    }
}

/// Says which lock each design of a suite uses; `None` if their names say that.
fn locks_of_designs(report: &ReportContext<'_>) -> Option<String> {
    let designs = &report.loaded.shared_table().filter(|_| report.loaded.answer.is_none())?.locks;
    let unclear = designs.iter().filter(|it| !lock_name::stored(&it.name).contains(&*it.head.lock));
    let uses = Vec::from_iter(unclear.map(|it| format!("`{}` uses {}", it.name, it.head.lock)));
    (!uses.is_empty()).then(|| format!("The design {}.", list(uses)))
}

/// `None` unless the run has shared designs, a fault, and a search.
fn short_answer<'a>(report: &ReportContext<'a>) -> Option<ShortAnswer<'a>> {
    let table = report.loaded.shared_table()?;
    let has_fault = table.columns.iter().any(|column| !column.faults.is_empty());
    ShortAnswer::of(report).filter(|_| report.loaded.head.asked.grid && has_fault)
}

/// Warns about unexpected results and missing runs. Empty if there are none.
fn warnings(report: &ReportContext<'_>) -> Html {
    let bad = report.loaded.unexpected().len() as u64;
    let missing = &report.loaded.missing;
    let verdict = report.loaded.verdict(report.against);
    html! {
        @if let Some(worst) = verdict.findings.first() {
            p.verdict {
                strong.bad { "This run does not pass (exit code " (verdict.summary.exit.code()) "): " } (worst.heading())
                @if verdict.findings.len() > 1 { ", and " (counted(verdict.findings.len() as u64 - 1, "more finding")) } "."
            }
        }
        @for remark in verdict.reviews.iter().chain(&verdict.warnings) {
            p {
                strong { (sentence(&remark.heading())) }
                @if !remark.path.is_empty() { " at " code { (remark.path) ":" (remark.line) } }
                @for line in remark.text.lines() { br; (sentence(line)) }
            }
        }
        @if bad > 0 {
            p.verdict {
                strong.bad { (counted(bad, "result")) " of " (thousands(report.loaded.rows.len() as u64)) " not as expected. " }
                a href="#unexpected" { "Which ones" }
            }
        }
        @if let Some(one) = missing.first() {
            p.verdict {
                strong.open { "Runs are missing: " } (counted(missing.iter().map(|one| one.seeds).sum(), "run"))
                ", the first of them " code { (one.scenario) "/" (one.variant) "@" (one.first) } "."
            }
        }
        @if let Some(part) = report.loaded.head.partition {
            p.verdict { strong.open { "This is only part " (part) " of a run." } }
        }
        @if report.loaded.torn {
            p.verdict { strong.open { "The last result is incomplete: " } "its line was cut off while it was written." }
        }
        @match report.loaded.head.finished.as_ref() {
            None => p.verdict { strong.open { "The run has not finished." } " It was killed, or is still going on." },
            Some(finished) if finished.exit == Exit::Stopped => p.verdict { strong.open { "The run was stopped early." } },
            Some(finished) if !finished.not_repeated.is_empty() => p.verdict {
                strong.bad { (counted(finished.not_repeated.len() as u64, "run")) " did not repeat exactly." }
                " They depend on more than their seed."
            },
            Some(_) => {},
        }
    }
}
