//! Report section: how many deliberately planted bugs fencepost's search strategies found.

use crate::detection::{DefectResult, DetectionResults, StrategyResult};
use crate::page::ReportContext;
use crate::page::format::{counted, list, thousands, time};
use maud::{Html, html};

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let results = report.sheets.detection.as_ref()?;
    let (all, caught) = (results.defects.len(), results.defects.iter().filter(|bug| bug.caught).count());
    let longest =
        results.defects.iter().map(DefectResult::verify_first).max_by_key(|strategies| strategies.len());
    let strategies: Vec<&str> =
        longest.into_iter().flatten().map(|column| column.strategy.as_str()).collect();
    Some(html! {
        p {
            "Each lock has bugs that can be switched on. The search has to find them, and must not report anything "
            "for the same lock without the "
            "bug. "
            @if let Some(alone) = crate::detection::found_alone(&results.defects) {
                "Told only the lock, its settings and its gate, " strong { code { "verify" } " found " (alone) " of " (all) }
                ". With the help of their own scenarios, "
            }
            strong { (caught) " of " (all) " were found" } ", with " (alarms(results)) ". Each search in a scenario "
            "was started " (counted(results.head.starts, "time")) " on " (counted(results.head.jobs, "thread")) ", and gave up after "
            (thousands(results.head.most_runs)) " runs or " (time(results.head.most_millis * 1_000)) "."
        }
        div.scroll { table.stack {
            thead { tr {
                th scope="col" { "lock" } th.words scope="col" { "bug" }
                @for strategy in &strategies { th scope="col" { (strategy) } }
            } }
            tbody { @for bug in &results.defects { tr {
                th scope="row" { (bug.lock) }
                td.words data-label="bug" { (bug.defect) @if let Some(place) = &bug.place { br; code { (place) } } }
                @for strategy in &strategies { td data-label=(strategy) { (cell(bug, strategy)) } }
            } } }
        } }
        @let missed = missed(results);
        @if !missed.is_empty() { p { strong.bad { "Not found: " } (list(&missed)) "." } }
        p.note {
            "Runs and times are medians. " em { "As written" } " runs a scenario as it is, " em { "random" } " chooses among "
            "its faults, and " em { "systematic" } " puts one or two faults at every place of a run without faults."
        }
    })
}

fn alarms(results: &DetectionResults) -> String {
    match results.defects.iter().map(DefectResult::false_alarms).sum::<usize>() {
        0 => "no false alarm".to_owned(),
        some => counted(some as u64, "false alarm"),
    }
}

fn cell(bug: &DefectResult, strategy: &str) -> Html {
    let Some(column) = bug.strategies.iter().find(|column| column.strategy == strategy) else {
        return html! { "–" };
    };
    html! {
        (caught(column))
        @for (variant, property, run) in &column.false_alarms {
            br; strong.bad { "false alarm" } ": " (property) " in " (variant) ", run " (thousands(*run))
        }
    }
}

fn caught(column: &StrategyResult) -> Html {
    html! {
        @match (column.median_runs, column.median_millis, &column.property) {
            (Some(runs), Some(millis), Some(property)) => {
                (counted(runs, "run")) ", " (time(millis * 1_000)) br; span.aside { (property) }
            },
            (_, _, Some(property)) => { "sometimes" br; span.aside { (property) } },
            _ => @match &column.failed {
                Some(why) => { "failed: " (why) },
                None => { span.aside { "not in " (counted(column.most_runs, "run")) } },
            },
        }
        @if column.caught > 0 && column.caught < column.starts {
            " (" (column.caught) " of " (column.starts) " starts)"
        }
    }
}

/// Lists the defects that no strategy caught, each with the reason.
fn missed(results: &DetectionResults) -> Vec<String> {
    let describe = |bug: &DefectResult| {
        let why = if bug.place.is_some() { "within the budget" } else { "no scenario has it alone" };
        format!("{} {} ({why})", bug.lock, bug.defect)
    };
    results.defects.iter().filter(|bug| !bug.caught).map(describe).collect()
}
