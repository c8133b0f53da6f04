//! The report of `fencepost try` as a self-contained HTML page. The worst finding comes first, with
//! its picture.

use super::races::{RaceRow, RaceVerdict};
use super::{StoryStep, TryFinding, TryReport};
use crate::inert::visible;
use crate::page::{document, format};
use maud::{Html, html};

const LANES_STYLE: &str = include_str!("lanes.css");

pub fn page(program: &TryReport) -> String {
    let worst = program.findings.first().filter(|found| found.is_harm);
    let others = &program.findings[usize::from(worst.is_some())..];
    let body = html! {
        main.story {
            (head(program, worst))
            @if !program.races.is_empty() { section #races { h2 { "The races of the session" } (races(&program.races)) } }
            @if let Some(found) = worst {
                (Html::from_already_escaped(found.picture.clone()))
                section #account { h2 { "What happened" } (lanes(&found.story)) }
                @if found.cure.is_some() || found.remedy.is_some() { section #cure { h2 { "What prevents it" } (cure(found)) } }
                section #repeat { h2 { "Run it again" } pre { (found.repeat) } }
            }
            @if !others.is_empty() {
                section #others { h2 { "Also seen" } @for found in others { (other(found)) } }
            }
            section #tried { h2 { "What was tried" } (tried(program))
                @for (label, note) in super::touched(program) { p { strong { (label) } " " (note) "." } }
            }
        }
    };
    visible(&document(
        &headline(program, worst),
        &html! { style { (Html::from_already_escaped_const(LANES_STYLE)) } (body) },
    ))
}

fn head(program: &TryReport, worst: Option<&TryFinding>) -> Html {
    html! {
        header {
            p.eyebrow { "fencepost try · " (program.command) }
            h1 { @if worst.is_some() { span.bad { "✗ " } } (headline(program, worst)) }
            p.verdict {
                @match worst {
                    Some(found) => { @if found.needs.is_some() { "It needs " } @else { "After " } (found.after.join("; ")) ". " },
                    None if program.unclear.is_empty() => { "That says nothing about faults that were not tried." },
                    None => { @for unclear in &program.unclear { (format::capitalised(unclear)) ". " } },
                }
                @if let Some(tolerance) = &program.tolerance { (tolerance) }
            }
        }
    }
}

fn headline(program: &TryReport, worst: Option<&TryFinding>) -> String {
    match worst {
        Some(found) => super::title(found),
        None if !program.unclear.is_empty() => "Not known yet whether this program is safe".to_owned(),
        None => "None of the faults that were tried did damage".to_owned(),
    }
}

fn races(races: &[RaceRow]) -> Html {
    html! {
        table.moments {
            @for row in races {
                tr {
                    th scope="row" {
                        span.bad[row.verdict == RaceVerdict::Broken]
                            .open[matches!(row.verdict, RaceVerdict::Unclear | RaceVerdict::NotReached)] { (row.verdict.words()) }
                    }
                    td.words { code { (row.request) } " with " (row.with) @if let Some(detail) = &row.detail { br; (detail) } }
                }
            }
        }
    }
}

/// Draws a story with one column for each copy and server, and time going down.
fn lanes(story: &[StoryStep]) -> Html {
    let mut lanes: Vec<&str> = story.iter().map(|moment| moment.who.as_str()).collect();
    lanes.sort_by_key(|who| (!who.starts_with('w'), who.len(), *who));
    lanes.dedup();
    html! {
        table.lanes {
            tr { td {} @for who in &lanes { th scope="col" { (who) } } }
            @for moment in story {
                tr {
                    td { (moment.at) " s" }
                    @for who in &lanes {
                        td {
                            @if *who == moment.who {
                                div.step.wrong[moment.wrong.is_some()] {
                                    (moment.text)
                                    @if let Some(wrong) = &moment.wrong { " " strong.bad { "✗ " (wrong) } }
                                }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn cure(found: &TryFinding) -> Html {
    html! {
        @if let Some((why, remedy)) = found.why.as_ref().zip(found.remedy.as_ref()) {
            p { (why) }
            p { (format::sentence(remedy)) }
        } @else if found.cure.is_some() {
            p {
                "A fencing token: the lock hands out a number with each grant, and the store refuses a write whose "
                "number is smaller than the largest that it has seen."
            }
        }
        @if !found.names.is_empty() {
            p { "Its name in a try file: " @for name in &found.names { code { (name) } " " } }
        }
        @if let Some(topic) = found.cure { pre { "fencepost explain " (topic) } }
    }
}

fn other(found: &TryFinding) -> Html {
    html! {
        details {
            summary {
                @if found.is_harm { strong.bad { "✗ " } }
                (format::capitalised(&super::title(found))) " " span.tally {
                    @if found.is_accepted { "accepted; " }
                    @if found.needs.is_some() { "needs " } @else { "after " } (found.after.join("; "))
                }
            }
            (Html::from_already_escaped(found.picture.clone()))
            (lanes(&found.story))
            (cure(found))
            pre { (found.repeat) }
        }
    }
}

fn tried(program: &TryReport) -> Html {
    html! {
        p { (format::sentence(&program.setting)) ". " (program.calm) }
        @if !program.tried.is_empty() { ul { @for tried in &program.tried { li { (tried) } } } }
        @if !program.masked.is_empty() { p { "Not compared: " (program.masked.join(", ")) "." } }
        @if let Some(untried) = &program.untried { p { (untried) } }
        @if !program.is_complete { p { "More was planned: a longer " code { "--for" } " tries it." } }
        @if let Some(advised) = &program.advised { p { (format::sentence(advised)) } }
        @if program.is_harmed() {
            @for unclear in &program.unclear { p { strong.open { "Not clear: " } (unclear) "." } }
        }
    }
}
