//! The page about current releases, and the bugs that were found in them.

use maud::{Html, html};

use super::parts::{cards, cell, columns, count, package, packages, prose};
use super::{Row, library_bugs};
use crate::packages::case::{Explanation, FOLDER, NewBug};
use crate::packages::result::{Finding, Verdict};

const FALSE_ALARM: &str = "false alarm";

/// Judges one name of a finding, and gives the reason.
fn judgement<'a>(row: &Row<'a>, finding: &Finding, name: &str) -> (&'static str, &'a str) {
    let keys = &row.case.keys;
    let reason =
        |list: &'a [Explanation]| list.iter().find(|it| name.contains(&it.finding)).map(|it| it.why.as_str());
    let bug = row.case.new_bugs().iter().find(|bug| name.contains(&bug.finding));
    (bug.map(|_| ("confirmed bug", "")))
        .or(reason(&keys.false_alarm).map(|why| (FALSE_ALARM, why)))
        .or(reason(&keys.no_bug).map(|why| ("true, but no bug of the package", why)))
        .unwrap_or((if finding.is_harm { "not confirmed" } else { "a note, and no damage" }, ""))
}

/// Every name that the run reports, with its judgement and the reason.
fn judgements<'a>(row: &'a Row) -> Vec<(&'a str, &'static str, &'a str)> {
    let mut all = Vec::new();
    for finding in &row.run("current").report.findings {
        for name in finding.labels() {
            let (judgement, why) = judgement(row, finding, name);
            all.push((name, judgement, why));
        }
    }
    all
}

/// The title and the body of the page.
pub fn index(rows: &[Row]) -> (&'static str, Html) {
    let bugs: Vec<(&Row, &NewBug)> =
        rows.iter().flat_map(|row| row.case.new_bugs().iter().map(move |bug| (row, bug))).collect();
    let found = bugs.iter().filter(|(row, bug)| is_found(row, bug)).count();
    let unreported = bugs.iter().filter(|(_, bug)| bug.report.is_none()).count();
    let share = |is_counted: fn(&&Row) -> bool| {
        format!("{} of {}", rows.iter().filter(is_counted).count(), rows.len())
    };
    let body = html! {
        p {
            "We ran " code { "fencepost try" } " on current releases of " (packages(rows)) ", each with a small program of ours. "
            "A finding counts as a bug only if a second program shows it without fencepost, in real time. "
            a href="#libraries" { u { "The bugs of lock libraries" } } ", which " code { "verify" } " tested, are counted apart."
        }
        (cards(&[
            (count(bugs.len(), "confirmed bug"), format!("fencepost reported {found} of them. For {unreported}, we found no earlier report")),
            (share(|row| row.run("current").verdict == Verdict::Ok), "searches found no damage".to_owned()),
            (share(|row| judgements(row).iter().any(|it| it.1 == FALSE_ALARM)), "searches raised a false alarm".to_owned()),
            (share(|row| !row.run("current").is_clear()), "searches were unclear or incomplete".to_owned()),
        ]))
        p.note {
            "Whether a finding is a bug is model-labelled; the maintainers have not been asked. An earlier report may exist that our "
            "search of the trackers missed. A search without damage covers only the calls that our program makes."
        }
        section {
            h2 { "Confirmed bugs" }
            table.stack {
                (columns(&["Package", "Bug", "Without fencepost", "Earlier report"]))
                tbody { @for (row, bug) in &bugs { tr {
                    th scope="row" { (package(row, &row.case.keys.version)) }
                    td { (description(row, bug)) }
                    td data-label="Without fencepost" { (reproduction(row, bug)) }
                    td data-label="Earlier report" { (report(bug)) }
                } } }
            }
        }
        (library_bugs::section())
        section {
            h2 { "All releases that were tried" }
            table.stack {
                (columns(&["Package", "Verdict", "Findings", "Time"]))
                tbody { @for row in rows { (table_row(row)) } }
            }
        }
    };
    ("What fencepost finds in current releases", body)
}

fn is_found(row: &Row, bug: &NewBug) -> bool {
    row.run("current").report.findings.iter().any(|it| it.is(&bug.finding))
}

fn description(row: &Row, bug: &NewBug) -> Html {
    html! { (prose(&bug.summary)) @if !is_found(row, bug) { " " b { "fencepost missed this bug." } } }
}

fn report(bug: &NewBug) -> Html {
    prose(bug.report.as_deref().unwrap_or("none found"))
}

fn table_row(row: &Row) -> Html {
    let run = row.run("current");
    let verdict = html! {
        @match run.verdict {
            Verdict::Ok => { span.good { "✓" } "\u{a0}no damage" },
            Verdict::Broken => {
                @if row.case.new_bugs().is_empty() { span.open { "△" } } @else { span.bad { "✗" } }
                "\u{a0}damage" @if !run.is_clear() { small { "incomplete search" } }
            },
            Verdict::Unclear => { span.open { "△" } "\u{a0}unclear" },
            Verdict::Refused => { span.open { "△" } "\u{a0}no result" },
        }
    };
    html! {
        tr {
            th scope="row" { (package(row, &row.case.keys.version)) }
            (cell(row, "Verdict", &verdict))
            td { (findings(row)) small { (prose(&row.case.keys.note)) } }
            (cell(row, "Time", &html! { (format!("{:.0}\u{a0}s", run.wall_seconds)) }))
        }
    }
}

fn findings(row: &Row) -> Html {
    html! {
        @for (name, judgement, why) in judgements(row) {
            div { code { (name) } ": " (judgement) ". " (prose(why)) }
        }
    }
}

fn reproduction(row: &Row, bug: &NewBug) -> Html {
    html! {
        details {
            summary { (bug.reproduction) }
            p { "The program is in " code { (FOLDER) (row.case.folder_name()) } ". Its output was:" }
            pre { (bug.observed.trim()) }
        }
    }
}
