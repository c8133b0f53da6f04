//! The full grid. On a phone, each lock becomes a block with one line for each scenario.

use super::stories::anchor;
use crate::grid::words::{self, Tone};
use crate::grid::{margin, settings};
use crate::page::ReportContext;
use crate::page::format::{either, sentence};
use fencepost_explore::grid::{Cell, Column, GridLock, GridTable};
use maud::{Html, html};

/// The number of scenarios that fit side by side. A wider table continues below.
const MAX_COLUMNS: usize = 7;

pub fn grid(report: &ReportContext<'_>, states_settings: bool) -> Html {
    html! {
        div #grid {
            p.note { "A number counts the random runs in which that broke. Each failure links to its shortest story." }
            dl.words.legend { @for (word, meaning) in words::legend(&report.tables) { dt { (word) } dd { (sentence(&meaning)) } } }
            @for table in &report.tables {
                @if states_settings { p.note { (settings::sentence(table)) } }
                @let count = table.columns.len();
                @for (heading, all) in words::groups(table, (0..count).collect(), count <= MAX_COLUMNS) {
                    @if let Some(heading) = heading { h3 { (heading) } }
                    @for columns in all.chunks(all.len().div_ceil(all.len().div_ceil(MAX_COLUMNS))) { (block(table, columns)) }
                }
            }
            @for note in words::notes(&report.tables) { p.note { (sentence(&note)) } }
        }
    }
}

fn block(table: &GridTable, columns: &[usize]) -> Html {
    html! {
        table.locks {
            thead { tr {
                th scope="col" { "lock" }
                @for index in columns {
                    th scope="col" { (table.columns[*index].scenario.title) small { (words::runs(table, *index)) } }
                }
            } }
            tbody { @for lock in &table.locks { tr {
                th scope="row" { (lock.name) small { (traits(lock)) } }
                @for index in columns { (cell(lock, &table.columns[*index], lock.cells[*index].as_ref())) }
            } } }
        }
    }
}

/// Says how the resource protects itself, and what cannot be judged for this lock.
fn traits(lock: &GridLock) -> String {
    let gate = match lock.head.gate.as_str() {
        "none" => "no fencing".to_owned(),
        "token" => "with fencing".to_owned(),
        other => format!("gate {other}"),
    };
    let lacking = lock.cells.iter().flatten().flat_map(|cell| &cell.not_offered);
    // A lock without tokens has no fencing, which was just said.
    let lacking =
        crate::formatting::distinct(lacking.map(|harm| harm.word()).filter(|word| *word != "fencing"));
    if lacking.is_empty() { gate } else { format!("{gate}, {} not judged", either(lacking)) }
}

pub const fn class(tone: Tone) -> &'static str {
    match tone {
        Tone::Good => "good",
        Tone::Bad => "bad",
        Tone::Warning => "open",
        Tone::Neutral => "aside",
    }
}

fn cell(lock: &GridLock, column: &Column, cell: Option<&Cell>) -> Html {
    let words = words::cell(cell);

    let target = cell.map(|cell| match cell.failures.is_empty() {
        true => format!("#{}.{}", column.scenario.id, lock.head.variant),
        false => format!("#{}", anchor(cell)),
    });
    html! {
        td class={ "is-" (class(words[0].1)) } {
            // The heading of the column, for screens that have no room for columns.
            span.scenario { (column.scenario.title) @if let Some(cell) = cell { ", " (crate::page::format::counted(cell.runs, "run")) } }
            a href=[target] {
                @for (word, tone) in &words { span class=(class(*tone)) { (word) } }
                @for line in margin::lines(column, cell) { span.extent { (line.replace(" ms", "\u{a0}ms")) } }
            }
        }
    }
}
