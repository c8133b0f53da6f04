//! Report section: the shortest story of each failure in the grid, and the one with which the report opens.

use crate::grid::words::first_failure;
use crate::page::ReportContext;
use crate::page::format::{capitalised, counted, thousands};
use fencepost_explore::grid::{Cell, Column, Failure, GridLock};
use fencepost_sweep::store::quoted;
use maud::{Markup, PreEscaped, html};

/// The limit on the bytes of all steppers and pictures in this section. A story beyond it has its sentences and its command.
const MAX_PICTURE_BYTES: usize = 480_000;
/// The part of that limit which each cell of the grid takes away, so that a large page has fewer of them.
const BYTES_PER_CELL: usize = 700;

/// The id of the place on the page that has a cell's story.
pub fn anchor(cell: &Cell) -> String {
    format!("story-{}", cell.row)
}

/// Renders the worst failure with its stepper, and its picture for browsers without JavaScript; nothing if no lock failed.
pub fn opening(report: &ReportContext<'_>) -> Markup {
    let Some((lock, column, cell, _)) = first_failure(&report.tables) else { return html! {} };
    html! { h2 { "One failure, step by step" } (story(report, (lock, column, cell), |whole| whole)) }
}

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let (.., first, _) = first_failure(&report.tables)?;
    let cells = report.tables.iter().flat_map(|table| table.cells());
    let mut room = MAX_PICTURE_BYTES.saturating_sub(report.loaded.rows.len() * BYTES_PER_CELL);
    let others = cells.filter(|(.., cell)| !cell.failures.is_empty() && cell.row != first.row);
    let stories: Vec<Markup> =
        others.map(|place| story(report, place, |whole| fitted(whole, &mut room))).collect();
    (!stories.is_empty()).then(|| html! { @for story in stories { (story) } })
}

/// Shortens a stored story: without its picture for browsers without JavaScript, or to its sentences if it exceeds `room`.
fn fitted<'a>(whole: &'a str, room: &mut usize) -> &'a str {
    let story = whole.split_once("<noscript>").map_or(whole, |(story, _)| story);
    let Some(rest) = room.checked_sub(story.len()) else {
        return story.split_once("</figure>").map_or("", |(_, sentences)| sentences);
    };
    *room = rest;
    story
}

/// Tells a cell's worst failure and lists the others. `shorten` selects the part of the stored story to show.
fn story(
    report: &ReportContext<'_>,
    (lock, column, cell): (&GridLock, &Column, &Cell),
    shorten: impl FnOnce(&str) -> &str,
) -> Markup {
    let worst = &cell.failures[0];
    let stored = report.loaded.story(&column.scenario.id, &lock.head.variant, worst.seed);
    let head = &report.loaded.rows[cell.row].head;
    html! {
        article.finding id=(anchor(cell)) {
            h3 { (lock.name) " · " (column.scenario.title) ": " span.bad { (head.describe(&worst.violation.property)) } }
            p { (capitalised(&worst.violation.sentence)) ". " span.aside { (capitalised(&worst.violation.excuse)) "." } }
            @if let Some(stored) = &stored { (PreEscaped(shorten(stored))) }
            dl.words { @for failure in &cell.failures { (command(cell, failure)) } }
        }
    }
}

fn command(cell: &Cell, failure: &Failure) -> Markup {
    html! {
        dt {
            (failure.harm.word())
            @match failure.runs {
                0 => ", only in the search",
                runs => { ", in " (thousands(runs)) " of " (counted(cell.runs, "run")) },
            }
        }
        dd { code { "fencepost replay " (quoted(&failure.case)) } }
    }
}
