//! Report section: how many planted defects the searches caught.

use crate::detection::{DetectionResults, Tooth, ToothColumn};
use crate::page::ReportContext;
use crate::page::figure::{counted, list, thousands, time};
use maud::{Markup, html};

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let teeth = report.sheets.teeth()?;
    let (all, caught) = (teeth.defects.len(), teeth.defects.iter().filter(|tooth| tooth.caught).count());
    let strategies: Vec<&str> = teeth
        .defects
        .iter()
        .map(|tooth| tooth.strategies.iter().map(|column| column.strategy.as_str()).collect())
        .max_by_key(Vec::len)
        .unwrap_or_default();
    Some(html! {
        p {
            "Each lock has bugs that can be switched on. The search has to find them, and must not report anything \
             for the same "
            "lock without the bug. " strong { (caught) " of " (all) " were found" } ", with " (alarms(teeth)) ". Each search "
            "was started " (counted(teeth.head.starts, "time")) " on " (counted(teeth.head.jobs, "thread")) ", and gave up after "
            (thousands(teeth.head.most_runs)) " runs or " (time(teeth.head.most_millis * 1_000)) "."
        }
        div.scroll { table.stack {
            thead { tr {
                th scope="col" { "lock" } th.words scope="col" { "bug" }
                @for strategy in &strategies { th scope="col" { (strategy) } }
            } }
            tbody { @for tooth in &teeth.defects { tr {
                th scope="row" { (tooth.lock) }
                td.words data-label="bug" { (tooth.defect) @if let Some(place) = &tooth.place { br; code { (place) } } }
                @for strategy in &strategies { td data-label=(strategy) { (cell(tooth, strategy)) } }
            } } }
        } }
        @let missed = missed(teeth);
        @if !missed.is_empty() { p { strong.bad { "Not found: " } (list(&missed)) "." } }
        p.note {
            "Runs and times are medians. " em { "As written" } " runs a scenario as it is, " em { "random" } " chooses among "
            "its faults, and " em { "systematic" } " puts one or two faults at every place of a run without faults."
        }
    })
}

fn alarms(teeth: &DetectionResults) -> String {
    let columns = teeth.defects.iter().flat_map(|tooth| &tooth.strategies);
    let alarms: usize = columns.map(|column| column.false_alarms.len()).sum();
    match alarms {
        0 => "no false alarm".to_owned(),
        some => counted(some as u64, "false alarm"),
    }
}

fn cell(tooth: &Tooth, strategy: &str) -> Markup {
    let Some(column) = tooth.strategies.iter().find(|column| column.strategy == strategy) else {
        return html! { "–" };
    };
    html! {
        (caught(column))
        @for (variant, property, run) in &column.false_alarms {
            br; strong.bad { "false alarm" } ": " (property) " in " (variant) ", run " (thousands(*run))
        }
    }
}

fn caught(column: &ToothColumn) -> Markup {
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
fn missed(teeth: &DetectionResults) -> Vec<String> {
    let missed = teeth.defects.iter().filter(|tooth| !tooth.caught);
    missed
        .map(|tooth| {
            let why = if tooth.place.is_some() { "within the budget" } else { "no scenario has it alone" };
            format!("{} {} ({why})", tooth.lock, tooth.defect)
        })
        .collect()
}
