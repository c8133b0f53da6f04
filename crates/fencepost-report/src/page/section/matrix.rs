//! Report section: how often each property broke, by scenario and lock.

use crate::formatting::{distinct, short_name};
use crate::page::ReportContext;
use crate::page::format::{counted, list, thousands};
use crate::page::lock_results::LockResults;
use fencepost_model::property_name;
use fencepost_sweep::PropertyResult;
use fencepost_sweep::store::{ScenarioHead, StoredProperty, StoredRow, quoted};
use maud::{Html, html};

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    Some(html! {
        p {
            "A lock can fail in three places. The service can give it to two clients at once (" code { "exclusive-grant" }
            "). Two clients can think at once that they hold it (" code { "exclusive-belief" } "): with a lease, a "
            "long pause "
            "is enough for that. And the store can accept a delayed write (" code { "exclusive-effect" } ", " code { "no-lost-update" }
            "). Only the last damages data."
        }
        (causes(&report.records))
        p.note {
            "For each scenario, the number of random runs in which a property was violated. A dot means never; a dash, that "
            "the lock has no such feature. " strong.bad { "Unexpected violations have an exclamation mark." }
        }
        @for scenario in &report.loaded.head.scenarios { (scenario_table(report, scenario)) }
    })
}

/// Lists the assumptions that did not hold when data was damaged.
fn causes(records: &[LockResults<'_>]) -> Html {
    let harmed = || records.iter().filter(|record| !record.damaged_by.is_empty());
    html! {
        @if harmed().next().is_some() {
            p { "The assumptions that did not hold when a random run damaged data:" }
            dl.words { @for record in harmed() { dt { (record.name) } dd { (damaged_by(record)) } } }
        }
    }
}

fn damaged_by(record: &LockResults<'_>) -> String {
    list(&record.damaged_by)
}

fn scenario_table(report: &ReportContext<'_>, scenario: &ScenarioHead) -> Html {
    let rows: Vec<&StoredRow> = report.loaded.rows_of(&scenario.id).collect();
    let always = [
        property_name::EXCLUSIVE_GRANT,
        property_name::EXCLUSIVE_BELIEF,
        property_name::EXCLUSIVE_EFFECT,
        property_name::NO_LOST_UPDATE,
    ];
    let notable = rows.iter().flat_map(|row| &row.properties).filter(|one| is_notable(one));
    let notable: Vec<&str> = notable.map(|one| one.property.as_str()).collect();
    let all = rows.iter().flat_map(|row| &row.properties).map(|one| one.property.as_str());
    let shown = distinct(always.into_iter().chain(all.filter(|name| notable.contains(name))));
    let runs = rows.iter().map(|row| row.runs).max().unwrap_or(0);
    let seeds = rows.first().map(|row| format!(" --seeds {}..{}", row.head.seeds.from, row.head.seeds.to));
    let seeds = seeds.unwrap_or_default();
    let broken = rows.iter().filter(|row| row.properties.iter().any(|one| one.broken > 0)).count();
    html! {
        details id={ "s-" (scenario.id) } {
            summary {
                strong { (scenario.id) } " " span.aside { (scenario.title) }
                " " span.tally { @if broken == 0 { "no failure" } @else { "failures of " (broken) " of " (counted(rows.len() as u64, "lock")) } ", " (counted(runs, "run")) " for each lock" }
            }
            @if !scenario.about.is_empty() { p { (scenario.about) } }
            p.note { "Repeat a row: " code { "fencepost run " (quoted(&format!("{}/LOCK", scenario.called))) (seeds) } }
            div.scroll { table.grid {
                thead { tr {
                    th scope="col" { "lock" }
                    @for property in &shown { th scope="col" title=(property_name::plain_description(property)) { (short_name(property)) } }
                } }
                tbody { @for row in &rows { tr id={ (scenario.id) "." (row.head.variant) } {
                    th scope="row" { (row.head.variant) }
                    @for property in &shown {
                        (property_cell(row, row.properties.iter().find(|one| one.property == *property)))
                    }
                } } }
            } }
        }
    }
}

fn is_notable(property: &StoredProperty) -> bool {
    !matches!(property.opinion, PropertyResult::Held | PropertyResult::NotOffered)
}

fn property_cell(row: &StoredRow, property: Option<&StoredProperty>) -> Html {
    let Some(property) = property else { return html! { td.held { "" } } };
    let count = thousands(property.broken);
    match property.opinion {
        PropertyResult::Held if row.runs == 0 => html! { td.open { "not run" } },
        PropertyResult::Held => html! { td.held { "·" } },
        PropertyResult::NotOffered => html! { td.held { "–" } },
        PropertyResult::Expected => html! { td { (count) } },
        PropertyResult::Planted => html! { td title="This variant has a bug on purpose" { (count) } },
        PropertyResult::Unclear => html! { td.open { @if property.broken > 0 { (count) ", " } "unclear" } },
        PropertyResult::Deferred => html! { td.open { "not yet" } },
        PropertyResult::NeverBroke => html! { td.bad { "not violated" } },
        PropertyResult::Broke | PropertyResult::BrokeInsideClaims => html! { td.bad { (count) "!" } },
        PropertyResult::CheckerPanicked => html! { td.bad { "checker panicked" } },
    }
}
