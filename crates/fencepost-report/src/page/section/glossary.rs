//! Report section: the terms of the report, and what the models leave out.

use crate::page::ReportContext;
use crate::page::format::sentence;
use fencepost_model::{Assumption, property_name};
use fencepost_sweep::StandingKind;
use maud::{Html, html};
use std::collections::BTreeSet;

const WORDS: [(&str, &str); 13] = [
    ("owner", "one contender for the lock; a client process may have several"),
    ("tenure", "one holding of the lock by one owner"),
    ("grant", "the guarantee of the service that an owner holds the lock"),
    ("belief", "an owner thinks that it holds the lock; it cannot notice a loss while it is paused"),
    ("effect", "what the protected data accepted from an owner"),
    ("token", "a number that is larger for each later holder"),
    ("gate", "the check before a write is accepted; `token` refuses tokens older than the newest one seen"),
    ("guarantee", "what a lock ensures, provided that its assumptions hold"),
    ("within its assumptions", "a violation although all assumptions were true: the lock is broken"),
    ("outside its assumptions", "a violation after an assumption did not hold; the report names it"),
    ("stress run", "a run with faults that are placed to do harm"),
    (
        "search",
        "short runs in which the faults of a scenario strike right after each step of acquire, work and release",
    ),
    ("seed", "the number that determines a run; a case is scenario/variant@seed"),
];

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let rows = &report.loaded.rows;
    let locks: BTreeSet<&str> = rows.iter().map(|row| row.head.lock.as_str()).collect();
    let judged: BTreeSet<&str> =
        rows.iter().flat_map(|row| &row.properties).map(|property| property.property.as_str()).collect();
    let known = property_name::PROPERTIES.iter().filter(|(name, _)| judged.contains(name));
    Some(html! {
        dl.words {
            @for (word, meaning) in WORDS { dt { (word) } dd { (sentence(meaning)) } }
        }
        h3 { "Properties" }
        dl.words { @for (name, plain) in known { dt { code { (name) } } dd { (plain) } } }
        h3 { "Assumptions" }
        dl.words { @for assumption in mentioned_assumptions(report) { dt { (assumption.word()) } dd { (assumption.meaning()) } } }
        h3 #left-out { "What the models leave out" }
        @if !report.has_real_systems() { p { "The servers are models of real ones. They leave out:" } }
        dl.words { @for lock in locks { @if let Some(sheet) = report.sheets.lock(lock) {
            dt { (lock) }
            dd { @if sheet.not_modelled.is_empty() { "nothing: it has no server" } @else { (sentence(sheet.not_modelled)) } }
        } } }
        p { code { "fencepost explain WORD" } " explains each of these words." }
    })
}

/// The assumptions that occur on this page.
fn mentioned_assumptions(report: &ReportContext<'_>) -> BTreeSet<Assumption> {
    let standings =
        report.loaded.rows.iter().flat_map(|row| &row.properties).flat_map(|property| &property.standings);
    let broken = standings.filter_map(|standing| match &standing.standing {
        StandingKind::Outside(assumptions) => Some(assumptions.iter().copied()),
        StandingKind::Inside | StandingKind::NotClaimed => None,
    });
    let claimed = report.records.iter().flat_map(|record| record.assumptions.iter().copied());
    broken.flatten().chain(claimed).collect()
}
