//! Report section: verdicts and costs that changed since an earlier run.

use super::repeat::lock_heading;
use crate::comparison::{NOTHING_IN_COMMON, change_in_words, margin_lines};
use crate::page::ReportContext;
use crate::page::contest::Contest;
use crate::page::cost::GrantCost;
use crate::page::format::{headings, rounded};
use fencepost_sweep::store::Comparison;
use maud::{Html, html};

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let baseline = report.against?;
    let comparison = report.loaded.since(baseline);
    let (lines, Comparison { changes, compared, .. }) = (margin_lines(&comparison), comparison);
    let moves = cost_changes(&report.contest, &Contest::of(baseline));
    Some(html! {
        p { "Compared with the run of " (baseline.head.started) ", version " (baseline.head.version) "." }
        @if let Some(why) = baseline.incomplete() { p { strong.open { "That run is incomplete: " (why) "." } } }
        @if compared == 0 { p { strong.open { "Unclear: " (NOTHING_IN_COMMON) "." } } }
        @else if changes.is_empty() { p { "No verdict changed." } }
        @else {
            div.scroll { table.stack {
                thead { tr { (headings(&["scenario", "property"])) th.words scope="col" { "what changed" } } }
                tbody { @for change in &changes { tr {
                    th scope="row" { (change.scenario) "/" (change.variant) }
                    td data-label="property" { (change.property) }
                    td.words data-label="what changed" {
                        @if change.is_worse() { strong.bad { "worse: " (change_in_words(change)) } } @else { (change_in_words(change)) }
                    }
                } } }
            } }
        }
        @if !lines.is_empty() { ul { @for (word, text) in &lines { li { strong { (word.to_lowercase()) ": " } (text) } } } }
        @if !moves.is_empty() {
            p { "Costs that changed by more than 5 %:" }
            div.scroll { table.stack {
                thead { tr { (headings(&["lock", "what", "then", "now", "change"])) } }
                tbody { @for row in moves { (row) } }
            } }
        }
    })
}

/// Returns a table row for each cost per grant that changed by more than 5 %.
fn cost_changes(contest: &Contest<'_>, baseline: &Contest<'_>) -> Vec<Html> {
    let mut rows = Vec::new();
    for one in &contest.contestants {
        let Some(other) = baseline.contestants.iter().find(|other| other.name == one.name) else { continue };
        let Some((old, new)) = GrantCost::of(baseline, other).zip(GrantCost::of(contest, one)) else {
            continue;
        };
        for (what, before, now) in [
            ("messages", old.messages, new.messages),
            ("syncs", old.syncs, new.syncs),
            ("median acquire, ms", old.median_us as f64 / 1e3, new.median_us as f64 / 1e3),
        ] {
            let change = now / before - 1.0;
            if before > 0.0 && change.abs() > 0.05 {
                rows.push(html! { tr {
                    (lock_heading(one))
                    td data-label="what" { (what) }
                    td data-label="then" { (rounded(before)) }
                    td data-label="now" { (rounded(now)) }
                    td data-label="change" { (format!("{:+.0} %", change * 100.0)) }
                } });
            }
        }
    }
    rows
}
