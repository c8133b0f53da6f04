//! The short grid at the top of the report, with the lock to use and the causes of the margins.

use super::grid::class;
use super::stories::anchor;
use crate::grid::settings;
use crate::grid::short::{QUESTION, ShortGrid};
use crate::page::ReportContext;
use crate::page::format::sentence;
use crate::page::short_answer::{CAUSES, CHOICE, choices, key};
use maud::{Markup, html};

/// `None` unless the run has one table, and a search.
pub fn answer(report: &ReportContext<'_>) -> Option<Markup> {
    let [table] = report.tables[..] else { return None };
    let grid = Some(ShortGrid::of(table))
        .filter(|grid| report.loaded.head.asked.grid && !grid.columns.is_empty())?;
    Some(html! {
        div #answer {
            p.note { (settings::sentence(table)) }
            table.short {
                caption { (QUESTION) }
                thead { tr { th scope="col" { "lock" } @for (family, _) in &grid.columns { th scope="col" title=(family.meaning()) { (family.word()) } } } }
                tbody { @for (row, lock) in grid.locks.iter().enumerate() { tr {
                    th scope="row" { (lock.name) }
                    @for cell in grid.columns.iter().map(|(_, cells)| &cells[row]) {
                        td class={ "is-" (class(cell.tone)) } {
                            a class=(class(cell.tone)) href=[cell.worst.map(|it| format!("#{}", anchor(it)))] { (unbroken(&cell.text)) }
                        }
                    }
                } } }
            }
            @if let Some(key) = key(table) { p.note { (key) } }
            div.beside {
                @for (heading, rows) in [(CHOICE, choices(report)), (CAUSES, grid.causes())] {
                    @if !rows.is_empty() { div {
                        h3 { (heading) }
                        dl.words { @for (label, text) in rows { dt { (label) } dd { (sentence(&text)) "." } } }
                    } }
                }
            }
        }
    })
}

/// Keeps each number on one line with its unit.
fn unbroken(text: &str) -> String {
    let words = text.split_inclusive(' ');
    words
        .map(|it| {
            if it.starts_with(|first: char| first.is_ascii_digit()) {
                it.replace(' ', "\u{a0}")
            } else {
                it.to_owned()
            }
        })
        .collect()
}
