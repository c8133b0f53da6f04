//! Report section: the command that repeats the run, and the digests and settings behind it.

use crate::formatting::distinct;
use crate::page::ReportContext;
use crate::page::contest::Contestant;
use crate::page::format::{headings, thousands};
use crate::page::lock_results::LockResults;
use fencepost_model::Settings;
use fencepost_sweep::store::StoredRequest;
use maud::{Html, html};

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let head = &report.loaded.head;
    // This list has duplicates if several scenarios use the same variant. The table below removes them.
    let variants =
        head.rows.iter().map(|it| (&it.variant, &it.lock, &it.gate, it.commit, it.provider, &it.settings));
    let repeated = head.finished.as_ref().map_or(0, |finished| finished.repeated);
    let what = head.asked.what.iter().map(|name| report.commands().name(name)).collect();
    let asked = StoredRequest { what, ..head.asked.clone() };
    Some(html! {
        pre { (asked.command()) }
        p {
            "fencepost " (head.version) ", " (head.runtime) " runtime, started " (head.started) ". The same "
            "scenarios and seeds give the same runs on any machine, with any number of threads. "
            @if repeated > 0 { (thousands(repeated)) " runs were repeated to check that." }
        }
        dl.words { @for record in &report.records { (commands(&asked, record)) } }
        details {
            summary { "Digests of the scenarios" }
            div.scroll { table.stack {
                thead { tr { (headings(&["scenario", "digest", "seeds"])) th.words scope="col" { "file" } } }
                tbody { @for scenario in &head.scenarios { tr {
                    th scope="row" { (scenario.id) }
                    td data-label="digest" { code { (format!("{:016x}", scenario.digest)) } }
                    td data-label="seeds" { (thousands(scenario.seeds)) }
                    td.words data-label="file" { (scenario.path) }
                } } }
            } }
        }
        details {
            summary { "Settings of the locks" }
            div.scroll { table.stack {
                thead { tr { (headings(&["variant", "lock", "gate"])) th.words scope="col" { "settings" } } }
                tbody { @for (variant, lock, gate, commit, provider, settings) in distinct(variants) { tr {
                    th scope="row" { (variant) } td data-label="lock" { (lock) } td data-label="gate" { (gate) @if !commit.is_at_once() { ", commit " (commit.word()) } @if let Some(gate) = provider { ", provider " (gate.word()) } }
                    td.words data-label="settings" { (assignments(settings)) }
                } } }
            } }
        }
    })
}

/// Lists the command for all runs of a lock.
fn commands(asked: &StoredRequest, record: &LockResults<'_>) -> Html {
    let command = StoredRequest { lock: Some(record.lock.head.variant.clone()), ..asked.clone() }.command();
    html! { dt id=(record.anchor) { (record.name) } dd { code { (command) } } }
}

/// A table's heading for the row of a lock, which links to the commands for its runs.
pub(super) fn lock_heading(one: &Contestant<'_>) -> Html {
    html! { th scope="row" { a href={ "#" (one.anchor()) } { (one.name) } } }
}

fn assignments(settings: &Settings) -> String {
    settings.iter().map(|(name, value)| format!("{name} = {value}")).collect::<Vec<_>>().join(", ")
}
