//! Report section: what goes wrong with each locking pattern and workload, and what prevents it.

use crate::page::ReportContext;
use crate::page::format::counted;
use crate::terminal::damage::rank;
use fencepost_sweep::store::StoredRow;
use maud::{Markup, html};

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let mut scenarios = report.loaded.head.scenarios.iter().filter(|it| it.is_pattern()).peekable();
    scenarios.peek()?;
    Some(html! {
        div.scroll { table {
            thead { tr { @for title in ["what goes wrong", "the worst result of each variant", "what prevents it"] {
                th scope="col" style="text-align:left" { (title) }
            } } }
            tbody { @for scenario in scenarios { tr {
                th scope="row" { a href={ "#s-" (scenario.id) } { (scenario.title) } }
                td style="text-align:left" {
                    @for row in report.loaded.rows_of(&scenario.id) {
                        div { code { (row.head.variant) } " " (worst(row)) }
                    }
                }
                td style="text-align:left" { (scenario.cure) }
            } } }
        } }
    })
}

fn worst(row: &StoredRow) -> String {
    let runs = counted(row.runs, "run");
    match row.properties.iter().filter(|it| it.broken > 0).min_by_key(|it| rank(&it.property)) {
        Some(it) => format!("{} ({} of {runs})", row.head.describe(&it.property), it.broken),
        None => format!("nothing broke in {runs}"),
    }
}
