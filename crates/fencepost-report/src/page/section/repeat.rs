//! Report section: the command that repeats the run, and the digests and settings behind it.

use crate::page::ReportContext;
use crate::page::figure::thousands;
use maud::{Markup, html};

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let head = &report.reading.head;
    let repeated = head.finished.as_ref().map_or(0, |finished| finished.repeated);
    Some(html! {
        pre { (head.asked.command()) }
        p {
            "fencepost " (head.version) ", " (head.runtime) " runtime, started " (head.started) ". The same "
            "scenarios and seeds "
            "give "
            "the same runs on any machine, with any number of threads. "
            @if repeated > 0 { (thousands(repeated)) " runs were repeated to check that." }
        }
        details {
            summary { "Digests of the scenarios" }
            div.scroll { table.stack {
                thead { tr { th scope="col" { "scenario" } th scope="col" { "digest" } th scope="col" { "seeds" } th.words scope="col" { "file" } } }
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
                thead { tr { th scope="col" { "variant" } th scope="col" { "lock" } th scope="col" { "gate" } th.words scope="col" { "settings" } } }
                tbody { @for one in distinct(report) { tr {
                    th scope="row" { (one.variant) } td data-label="lock" { (one.lock) } td data-label="gate" { (one.gate) @if !one.commit.is_at_once() { ", commit " (one.commit.word()) } @if let Some(gate) = one.provider { ", provider " (gate.word()) } }
                    td.words data-label="settings" { (settings(one)) }
                } } }
            } }
        }
    })
}

/// Returns each variant once, even if several scenarios use it.
fn distinct<'a>(report: &ReportContext<'a>) -> Vec<&'a fencepost_explore::store::RowHead> {
    let mut distinct: Vec<&fencepost_explore::store::RowHead> = Vec::new();
    for row in &report.reading.head.rows {
        let is_known = distinct.iter().any(|known| {
            known.variant == row.variant
                && known.lock == row.lock
                && known.settings == row.settings
                && known.gate == row.gate
                && known.commit == row.commit
                && known.provider == row.provider
        });
        if !is_known {
            distinct.push(row);
        }
    }
    distinct
}

fn settings(row: &fencepost_explore::store::RowHead) -> String {
    use fencepost_model::SettingValue;
    let text = row.settings.iter().map(|(name, value)| match value {
        SettingValue::Flag(flag) => format!("{name} = {flag}"),
        SettingValue::Number(number) => format!("{name} = {number}"),
        SettingValue::Span(span) => format!("{name} = {span}"),
        SettingValue::Word(word) => format!("{name} = {word}"),
    });
    text.collect::<Vec<_>>().join(", ")
}
