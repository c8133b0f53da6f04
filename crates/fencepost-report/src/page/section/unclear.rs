//! Report section: results that are neither a pass nor a failure.

use crate::formatting::distinct;
use crate::page::ReportContext;
use crate::page::format::{list, sentence};
use fencepost_sweep::store::StoredRow;
use fencepost_sweep::{ConditionResult, PropertyResult, RowStatus};
use maud::{Html, html};
use std::collections::BTreeMap;

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let rows = &report.loaded.rows;
    let unclear: Vec<Html> = rows.iter().flat_map(unclear_of).collect();
    let lacking = lacking(rows);
    let faults = faults_not_offered(rows);
    Some(html! {
        @if unclear.is_empty() { p { "None." } }
        @else { ul { @for line in unclear { li { (line) } } } }
        @if !lacking.is_empty() || !faults.is_empty() {
            p { "Some locks lack a feature, such as tokens. That counts neither as a success nor as a failure." }
            ul {
                @for (property, names) in &lacking {
                    li { code { (property) } ": no such feature in " (list(distinct(names))) }
                }
                @for ((scenario, word), names) in &faults {
                    li { code { (word) } " in " (scenario) ": has no target in " (list(names)) }
                }
            }
        }
    })
}

fn unclear_of(row: &StoredRow) -> Vec<Html> {
    let name = format!("{}/{}", row.head.scenario, row.head.variant);
    let mut lines = Vec::new();
    for property in row.properties.iter().filter(|one| one.unclear > 0) {
        let why = property.first_unclear.as_ref();
        lines.push(html! {
            strong { (name) } ": " code { (property.property) } " could not be judged in " (property.unclear) " of "
            (row.runs) " runs"
            @if let Some((seed, why)) = why { ", the first with seed " (seed) ": " (why) }
        });
    }
    for property in row.properties.iter().filter(|one| one.opinion == PropertyResult::Deferred) {
        lines.push(html! {
            strong { (name) } ": " code { (property.property) } " is expected to be violated, but was not yet. More "
            "runs will tell."
        });
    }
    for (sight, opinion) in &row.sights {
        let text = match opinion {
            ConditionResult::NeverSeen => "no run had the event",
            ConditionResult::Deferred => "no run has had this event yet:",
            ConditionResult::Seen | ConditionResult::NotOffered => continue,
        };
        lines.push(html! { strong { (name) } ": " (text) " " code { (sight) } });
    }
    let open = row.shortfalls.iter().filter(|it| it.status < RowStatus::Unexpected);
    lines.extend(open.map(|it| html! { strong { (name) } ": " (sentence(&it.sentence)) }));
    lines.extend(row.head.unused.iter().map(|unused| html! { strong { (name) } ": " (unused) }));
    lines.extend(row.unclear_in_search().map(|why| html! { strong { (name) } ": " (why) }));
    lines
}

/// Returns the properties that some locks do not offer, with the names of those variants.
fn lacking(rows: &[StoredRow]) -> BTreeMap<&str, Vec<&str>> {
    let mut lacking: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for row in rows {
        for property in row.properties.iter().filter(|one| one.opinion == PropertyResult::NotOffered) {
            lacking.entry(&property.property).or_default().push(&row.head.variant);
        }
    }
    lacking
}

fn faults_not_offered(rows: &[StoredRow]) -> BTreeMap<(&str, &str), Vec<&str>> {
    let mut variants: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    for row in rows {
        for fault in row.faults.iter().filter(|fault| fault.not_offered > 0) {
            variants.entry((&row.head.scenario, &fault.word)).or_default().push(&row.head.variant);
        }
    }
    variants
}
