//! Report section: the outages, waits and throughput of the rows that have floors.

use crate::figures::{HEADINGS, RowFigures};
use crate::formatting::with_units_joined;
use crate::page::ReportContext;
use crate::page::format::headings;
use maud::{Html, html};

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let rows =
        Vec::from_iter(report.loaded.rows.iter().map(RowFigures::of_stored).filter(RowFigures::has_floors));
    (!rows.is_empty()).then(|| html! {
        p {
            "The limits are those under [floor] in the scenario files. They apply to the random runs, without the search, so "
            "an outage here can differ from that in the first table. The times are the longest of those runs, and the rate "
            "is their mean. A wait lasts from a client's first acquire until its grant. Waits and jobs count from the first election."
        }
        div.scroll { table.stack {
            thead { tr { (headings(&["scenario and lock"])) (headings(&HEADINGS)) } }
            tbody { @for row in &rows { tr {
                th scope="row" { a href={ "#" (row.scenario) "." (row.variant) } { (row.scenario) " / " (row.variant) } }
                @for ((text, is_broken), label) in row.cells().zip(HEADINGS) {
                    td.bad[is_broken] data-label=(label) { (with_units_joined(&text, "\u{a0}")) }
                }
            } } }
        } }
    })
}
