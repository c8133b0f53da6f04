//! The short grid at the top of the report, with the lock to use and the causes of the margins.

use super::grid::class;
use super::stories::anchor;
use crate::formatting::with_units_joined;
use crate::grid::other_harms::{OTHER_HARMS, other_harms};
use crate::grid::settings;
use crate::grid::short::{QUESTION, ShortGrid};
use crate::page::ReportContext;
use crate::page::format::sentence;
use crate::page::short_answer::{CAUSES, CHOICE, choices, keys};
use maud::{Markup, html};

/// `None` unless the run has one table, a fault, and a search.
pub fn answer(report: &ReportContext<'_>) -> Option<Markup> {
    let [table] = report.tables[..] else { return None };
    let has_fault = table.columns.iter().any(|column| !column.faults.is_empty());
    let grid = Some(ShortGrid::of(table))
        .filter(|grid| report.loaded.head.asked.grid && has_fault && !grid.columns.is_empty())?;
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
                            a class=(class(cell.tone)) href=[cell.worst.map(|it| format!("#{}", anchor(it)))] { (with_units_joined(&cell.text, "\u{a0}")) }
                        }
                    }
                } } }
            }
            @for key in keys(&grid) { p.note { (key) } }
            div.beside {
                @for (heading, rows) in [(CHOICE, choices(report)), (OTHER_HARMS, other_harms(&grid)), (CAUSES, grid.causes())] {
                    @if !rows.is_empty() { div {
                        h3 { (heading) }
                        dl.words { @for (label, text) in rows { dt { (label) } dd { (sentence(&text)) "." } } }
                    } }
                }
            }
        }
    })
}
