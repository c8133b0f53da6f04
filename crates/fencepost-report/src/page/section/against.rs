//! Report section: verdicts and costs that changed since an earlier run.

use crate::comparison::change_in_words;
use crate::page::ReportContext;
use crate::page::baseline::{CostChange, moves};
use crate::page::figure::{headings, rounded};
use fencepost_explore::store::Comparison;
use maud::{Markup, html};

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let baseline = report.against?;
    let changes = Comparison::of(&baseline.rows, &report.reading.rows).changes;
    let moves = moves(report.reading, baseline);
    Some(html! {
        p { "Compared with the run of " (baseline.head.started) ", version " (baseline.head.version) "." }
        @if changes.is_empty() { p { "No verdict changed." } }
        @else {
            div.scroll { table.stack {
                thead { tr { (headings(&["scenario", "property"])) th.words scope="col" { "what changed" } } }
                tbody { @for change in &changes { tr {
                    th scope="row" { (change.scenario) "/" (change.variant) }
                    td data-label="property" { (change.property) }
                    td.words data-label="what changed" {
                        @if change.is_worse() { strong.bad { "worse: " (change_in_words(change)) } } @else { (change_in_words(change)) }
                    }
                } } }
            } }
        }
        @if !moves.is_empty() {
            p { "Costs that changed by more than 5 %:" }
            div.scroll { table.stack {
                thead { tr { (headings(&["lock", "what", "then", "now", "change"])) } }
                tbody { @for CostChange { name, what, before, now } in &moves { tr {
                    th scope="row" { (name) } td data-label="what" { (what) } td data-label="then" { (rounded(*before)) } td data-label="now" { (rounded(*now)) }
                    td data-label="change" { (format!("{:+.0} %", (now / before - 1.0) * 100.0)) }
                } } }
            } }
        }
    })
}
