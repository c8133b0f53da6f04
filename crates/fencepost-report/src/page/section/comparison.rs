//! Report section: the costs of each lock without faults.

use crate::page::ReportContext;
use crate::page::format::{headings, rounded, thousands, time};
use crate::page::lock_results::LockResults;
use crate::page::plot::bar;
use maud::{Html, html};

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let calm = report.contest.calm?;
    let records: Vec<&LockResults<'_>> = report.records.iter().filter(|one| one.cost.is_some()).collect();
    if records.is_empty() {
        return Some(super::chart::not_measured());
    }
    let most = |of: fn(&LockResults<'_>) -> f64| records.iter().map(|one| of(one)).fold(0.0, f64::max);
    let messages = most(|one| one.cost.map_or(0.0, |cost| cost.messages));
    let syncs = most(|one| one.cost.map_or(0.0, |cost| cost.syncs));
    Some(html! {
        p {
            "Measured in the scenario " code { (calm) } ". The messages include four between the client and the data "
            "that the lock protects. The wait includes the time in which other clients hold the lock."
        }
        div.scroll { table.stack {
            thead { tr {
                (headings(&["lock", "messages"])) th.plot scope="col" { span.unseen { "drawn" } }
                th scope="col" { "disk writes" } th.plot scope="col" { span.unseen { "drawn" } }
                (headings(&["wait for the lock, median", "99th percentile"]))
                th scope="col" { "servers" }
                th scope="col" { "grants" }
            } }
            tbody { @for record in &records { @if let Some(cost) = record.cost { tr {
                th scope="row" { a href={ "#" (record.anchor) } { (record.name) } }
                td data-label="messages" { (rounded(cost.messages)) }
                td.plot { (Html::from_already_escaped(bar("messages for a grant", &[cost.messages / messages]))) }
                td data-label="disk writes" { (rounded(cost.syncs)) }
                td.plot { (Html::from_already_escaped(bar("syncs for a grant", &[if syncs > 0.0 { cost.syncs / syncs } else { 0.0 }]))) }
                td data-label="median wait" { (time(cost.median_us)) }
                td data-label="99th percentile" { (time(cost.p99_us)) }
                td data-label="servers" { @if let Some(machines) = record.machines { (machines) } @else { "–" } }
                td data-label="grants" { (thousands(cost.grants)) }
            } } } }
        } }
        (fairness(&records))
    })
}

fn fairness(records: &[&LockResults<'_>]) -> Html {
    html! {
        h3 { "Does everybody get a turn?" }
        p {
            "Jain's fairness index: 1 if all clients got the lock equally often, and near 0 if one got it every time."
        }
        div.scroll { table.narrow {
            thead { tr { (headings(&["lock", "index"])) th.plot scope="col" { "0 to 1" } } }
            tbody { @for record in records {
                @if let Some(ppm) = record.cost.and_then(|cost| cost.fairness_ppm) { tr {
                    th scope="row" { a href={ "#" (record.anchor) } { (record.name) } }
                    td { (format!("{:.3}", ppm as f64 / 1e6)) }
                    td.plot { (Html::from_already_escaped(bar("fairness", &[ppm as f64 / 1e6]))) }
                } }
            } }
        } }
    }
}
