//! Report section: the shortest story of each failure in the grid, and the one with which the report opens.

use crate::formatting::distinct;
use crate::grid::words::first_failure;
use crate::page::ReportContext;
use crate::page::format::{capitalised, counted, sentence, thousands};
use crate::page::short_answer::ShortAnswer;
use crate::page::stepper::FIGURE;
use fencepost_explore::grid::{Cell, Column, Failure, GridLock, GridTable, Story};
use maud::{Html, html};

/// The limit on the bytes of all steppers and pictures in this section. A story beyond it has its cause and its
/// command. One without a cause has its sentences, unless the red cells of an answer need the room.
const MAX_PICTURE_BYTES: usize = 480_000;
/// The part of that limit which each cell of the grid takes away, so that a large page has fewer of them.
const BYTES_PER_CELL: usize = 700;

const NO_ROOM: &str = "The page has no room for all steppers. `--html story.html` after the command of a story writes its stepper.";

type Place<'a> = (&'a GridLock, &'a Column, &'a Cell);

/// The id of the place on the page that has the story of a cell's worst failure.
pub fn anchor(cell: &Cell) -> String {
    format!("story-{}", cell.row)
}

/// The id of the place on the page that has the story of this case; `None` if no cell has the case.
pub fn anchor_of_case(table: &GridTable, case: &str) -> Option<String> {
    let (.., cell) = place_of(table, case)?;
    Some(match further_story(cell, case) {
        Some(story) => format!("{}-{}", anchor(cell), story.word()),
        None => anchor(cell),
    })
}

fn place_of<'a>(table: &'a GridTable, case: &str) -> Option<Place<'a>> {
    let (name, _) = case.rsplit_once('@')?;
    let is_named =
        |(lock, column, _): &Place<'_>| name == format!("{}/{}", column.scenario.called, lock.head.variant);
    table.cells().find(is_named).filter(|(.., cell)| !cell.failures.is_empty())
}

/// `None` unless the case is a story of the search, and not that of the cell's worst failure.
fn further_story(cell: &Cell, case: &str) -> Option<Story> {
    Story::of_case(case).filter(|_| cell.failures[0].case != case)
}

/// Renders the worst failure with its stepper, and its picture for browsers without JavaScript; nothing if no lock failed.
pub fn opening(report: &ReportContext<'_>) -> Html {
    let Some((lock, column, cell, _)) = first_failure(&report.tables) else { return html! {} };
    let place = (lock, column, cell);
    let heading = html! { h3 { (title(place, worst_harm(report, cell))) } };
    let shown = worst_story(report, place, heading, |whole| Html::from_already_escaped(whole.to_owned()));
    html! { h2 #failure { a.address href="#failure" { "One failure, step by step" } } (shown) }
}

/// The runs behind the red cells of the answer come first, so that they get the room for steppers.
pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let (.., first, _) = first_failure(&report.tables)?;
    let answer = ShortAnswer::of(report);
    let of_answer = answer.iter().flat_map(ShortAnswer::cases).filter_map(|case| {
        let place = place_of(report.loaded.grid.main_table()?, case)?;
        Some((place.2.row, further_story(place.2, case)))
    });
    let failed = Vec::from_iter(
        report.tables.iter().flat_map(|table| table.cells()).filter(|it| !it.2.failures.is_empty()),
    );
    let of_answer = Vec::from_iter(of_answer);
    let wanted = distinct(of_answer.iter().copied().chain(failed.iter().map(|(.., cell)| (cell.row, None))));
    let mut room = MAX_PICTURE_BYTES.saturating_sub(report.loaded.rows.len() * BYTES_PER_CELL);
    let (mut stories, mut lacks_room) = (Vec::new(), false);
    for (row, story) in wanted.into_iter().filter(|it| *it != (first.row, None)) {
        let Some(&place) = failed.iter().find(|(.., cell)| cell.row == row) else { continue };
        let keeps_sentences = of_answer.is_empty() || of_answer.contains(&(row, story));
        let fit = |whole: &str| fitted(whole, &mut room, &mut lacks_room, keeps_sentences);
        let article = match story {
            None => worst_story(report, place, html! {}, fit),
            Some(story) => other_story(report, place, story, fit),
        };
        let harm = story.map_or(worst_harm(report, place.2), |story| further_harm(story));
        stories.push(html! { details { summary { (title(place, harm)) } (article) } });
    }
    (!stories.is_empty()).then(
        || html! { @if lacks_room { p.note { (sentence(NO_ROOM)) } } @for story in stories { (story) } },
    )
}

/// Shortens a stored story: without its picture for browsers without JavaScript, and without its stepper if it exceeds `room`.
fn fitted(whole: &str, room: &mut usize, lacks_room: &mut bool, keeps_sentences: bool) -> Html {
    let story = whole.split_once("<noscript>").map_or(whole, |(story, _)| story);
    let Some(rest) = room.checked_sub(story.len()) else {
        let cause = story.split_once(FIGURE).map_or("", |(cause, _)| cause);
        let events = story.split_once("</figure>").map_or("", |(_, sentences)| sentences);
        let shown = if cause.is_empty() && keeps_sentences { events } else { cause };
        *lacks_room = true;
        return Html::from_already_escaped(shown.to_owned());
    };
    *room = rest;
    html! { (Html::from_already_escaped(story.to_owned())) }
}

fn worst_harm<'a>(report: &ReportContext<'a>, cell: &'a Cell) -> &'a str {
    report.loaded.rows[cell.row].head.describe(&cell.failures[0].violation.property)
}

fn further_harm(story: Story) -> &'static str {
    if let Story::Harm(harm) = story { harm.meaning() } else { "mutual exclusion violated" }
}

fn title((lock, column, _): Place<'_>, harm: &str) -> Html {
    html! { (lock.name) " · " (column.scenario.title) ": " (harm) }
}

/// Tells a cell's worst failure and lists the others. `show` selects the part of the stored story to show.
fn worst_story(
    report: &ReportContext<'_>,
    place: Place<'_>,
    heading: Html,
    show: impl FnOnce(&str) -> Html,
) -> Html {
    let (lock, column, cell) = place;
    let worst = &cell.failures[0];
    let stored = report.loaded.story(&column.scenario.id, &lock.head.variant, worst.seed);
    html! {
        article.finding id=(anchor(cell)) {
            (heading)
            @if let Some(stored) = &stored { (show(stored)) }
            p { (capitalised(&worst.violation.sentence)) ". " span.aside { (capitalised(&worst.violation.excuse)) "." } }
            dl.words { @for failure in &cell.failures { (command(report, cell, failure)) } }
        }
    }
}

/// Tells the run at the margin of a milder harm.
fn other_story(
    report: &ReportContext<'_>,
    place: Place<'_>,
    story: Story,
    show: impl FnOnce(&str) -> Html,
) -> Html {
    let (lock, column, cell) = place;
    let stored = report.loaded.further_story(&column.scenario.id, &lock.head.variant, story);
    let id = format!("{}-{}", anchor(cell), story.word());
    let case = format!("{}/{}@{}", column.scenario.called, lock.head.variant, story.word());
    html! {
        article.finding id=(id) {
            @if let Some(stored) = &stored { (show(stored)) }
            p { (report.commands().replay(&case)) }
        }
    }
}

fn command(report: &ReportContext<'_>, cell: &Cell, failure: &Failure) -> Html {
    html! {
        dt {
            (failure.harm.word())
            @match failure.runs {
                0 => ", only in the search",
                runs => { ", in " (thousands(runs)) " of " (counted(cell.runs, "run")) },
            }
        }
        dd { (report.commands().replay(&failure.case)) }
    }
}
