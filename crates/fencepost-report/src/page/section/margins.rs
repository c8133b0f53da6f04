//! Report section: the sizes between which each lock begins to break, and the run that shows it.

use crate::formatting::counted;
use crate::grid::margin;
use crate::page::ReportContext;
use crate::page::commands::Commands;
use fencepost_explore::grid::{Cell, GridLock};
use maud::{Html, html};

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let mut scenarios = Vec::new();
    for table in &report.tables {
        for (index, column) in table.columns.iter().enumerate() {
            let rows: Vec<Html> = table
                .locks
                .iter()
                .filter_map(|lock| row(report.commands(), lock, lock.cells[index].as_ref()?))
                .collect();
            scenarios.extend((!rows.is_empty()).then_some((&column.scenario.title, rows)));
        }
    }
    (!scenarios.is_empty()).then(|| html! {
        p {
            "The size of each fault was halved down to two neighbours: at one a run fails, and at the other the search "
            "finds nothing. Drawn runs then tried to refute the safe side. A margin holds for the leases and the work of "
            "its scenario."
        }
        @for (title, rows) in scenarios { h3 { (title) } dl.words.margins { @for row in rows { (row) } } }
    })
}

fn row(commands: Commands<'_>, lock: &GridLock, cell: &Cell) -> Option<Html> {
    let (found, case) = cell.worst_margin()?;
    Some(html! {
        dt { (lock.name) }
        dd {
            strong { (margin::long(cell)?) } ": " (lock.head.describe(&found.property))
            @if let Some(breaks) = found.safe.and(found.breaks) { " at " (margin::size(found, breaks)) }
            @if let Some(runs) = found.safe_runs() { ". The safe side survived " (counted(runs, "run")) }
            ". " (commands.replay(case))
        }
    })
}
