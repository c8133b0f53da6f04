//! Report section: faults and events that occurred. Without them, a passed run proves little.

use crate::formatting::roughly;
use crate::page::ReportContext;
use crate::page::format::{headings, list, thousands};
use fencepost_model::Span;
use fencepost_sweep::store::StoredRow;
use maud::{Html, html};
use std::collections::BTreeMap;

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let time: u64 = report.loaded.rows.iter().map(|row| row.virtual_time.as_nanos()).sum();
    let messages: u64 = report.loaded.rows.iter().map(|row| row.messages).sum();
    Some(html! {
        p {
            (thousands(report.loaded.runs())) " runs, " (roughly(Span(time))) " of simulated time, " (thousands(messages))
            " messages. A run proves nothing about a fault that did not happen in it, so here is what did."
        }
        div.scroll { table.stack {
            thead { tr {
                (headings(&["scenario", "runs"])) th.words scope="col" { "faults" }
                th.words scope="col" { "events, with the number of runs" }
                th scope="col" { "runs of the search" } th scope="col" { "seeds with compared costs" }
            } }
            tbody { @for scenario in &report.loaded.head.scenarios {
                @let rows = report.loaded.rows_of(&scenario.id).collect::<Vec<_>>();
                tr {
                    th scope="row" { a href={ "#s-" (scenario.id) } { (scenario.id) } }
                    td data-label="runs" { (thousands(rows.iter().map(|row| row.runs).sum())) }
                    td.words data-label="faults" { (fired(&rows)) }
                    td.words data-label="events" { (seen(&rows)) }
                    @let searched = rows.iter().filter_map(|row| row.search.as_ref()).map(|it| it.runs).reduce(|sum, runs| sum + runs);
                    td data-label="runs of the search" { (searched.map_or("no search".to_owned(), thousands)) }
                    td data-label="seeds with compared costs" {
                        @match report.contest.compared_seeds(&scenario.id) { Some(seeds) => (seeds), None => "not measured" }
                    }
                }
            } }
        } }
        @if report.contest.is_measured() {
            p.note {
                "With the same seed, every lock meets the same clients and the same faults at the same times. Costs "
                "and waiting times are compared only over seeds with which the faults hit every lock."
            }
        }
    })
}

fn fired(rows: &[&StoredRow]) -> String {
    let mut counted: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
    for fault in rows.iter().flat_map(|row| &row.faults) {
        let (fired, waited) = counted.entry(&fault.word).or_default();
        *fired += fault.fired;
        *waited += fault.not_fired;
    }
    let words = counted.iter().map(|(word, (fired, waited))| match waited {
        0 => format!("{word} {}", thousands(*fired)),
        _ => format!("{word} {} ({} were never reached)", thousands(*fired), thousands(*waited)),
    });
    if counted.is_empty() { "none".to_owned() } else { list(words) }
}

fn seen(rows: &[&StoredRow]) -> String {
    let mut counted: BTreeMap<&str, u64> = BTreeMap::new();
    for (word, runs) in rows.iter().flat_map(|row| &row.seen) {
        if !word.starts_with("fired:") {
            *counted.entry(word).or_default() += runs;
        }
    }
    list(counted.iter().map(|(word, runs)| format!("{word} {}", thousands(*runs))))
}
