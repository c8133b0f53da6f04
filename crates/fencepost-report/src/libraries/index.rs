//! The index page of the library survey: a table with each library's answer to each question.

use super::{
    LibraryDefect, LibraryResult, LibraryWorker, OmittedLibrary, SurveyAnswer, SurveyGrade, SurveyQuestion,
};
use crate::page::{document, format};
use maud::{Html, html};
use std::collections::{BTreeMap, BTreeSet};

const TITLE: &str = "What lock libraries do when something goes wrong";

pub fn index_page(results: &[LibraryResult], omitted: &[OmittedLibrary]) -> String {
    let (holder, store) = SurveyQuestion::ALL[..14].split_at(7);
    let (varied, rows): (Vec<_>, Vec<_>) = results.iter().partition(|it| it.worker.is_option());
    let body = html! {
        // Restack these tables earlier than others, because they have eight columns.
        style { (Html::from_already_escaped_const(include_str!("index.css"))) }
        main.survey {
            (head(results, &rows, &varied))
            section #holder { h2 { "When the holder is slow, cut off or dead" } (table(&rows, holder)) }
            section #store { h2 { "When the network or the server fails" } (table(&rows, store)) }
            section #options { h2 { "With other documented options" } (options(&varied)) }
            section #defects { h2 { "What libraries could do better" } (defects(results)) }
            section #method { h2 { "How this was measured" } (method(results)) }
            section #limits { h2 { "What was not tried" } (limits(omitted)) }
        }
    };
    document(TITLE, &body)
}

/// The link to a worker's recorded result.
fn record(id: &str) -> String {
    format!("results/{id}.json")
}

fn distinct(results: &[LibraryResult], field: fn(&LibraryResult) -> &str) -> Vec<&str> {
    results.iter().map(field).collect::<BTreeSet<_>>().into_iter().collect()
}

/// `rows` are the results in the main tables, and `varied` those with other options.
fn head(results: &[LibraryResult], rows: &[&LibraryResult], varied: &[&LibraryResult]) -> Html {
    let broken = |question| {
        let is_broken = move |it: &SurveyAnswer| it.grade == SurveyGrade::Broken;
        rows.iter().filter(move |it| it.answers.get(&question).is_some_and(is_broken)).map(|it| &it.worker)
    };
    let (slow, untold) = (broken(SurveyQuestion::LongWork), broken(SurveyQuestion::Told));
    let renewable = slow.clone().filter(|it| it.renewal.is_some()).count();
    let checkable = untold.clone().filter(|it| it.check.is_some()).count();
    let plain = varied.iter().filter(|it| it.answers.contains_key(&SurveyQuestion::NoFault));
    let failing = plain.clone().filter(|it| it.defects.contains_key(&LibraryDefect::WithoutFault)).count();
    let cards = [
        (
            slow.count(),
            rows.len(),
            format!(
                "do not renew their lease, and lose an update if the work outlasts it. In {renewable} of them, the library offers renewal."
            ),
        ),
        (
            untold.count(),
            rows.len(),
            format!(
                "do not tell a working holder that its lock is gone. In {checkable} of them, the holder can check."
            ),
        ),
        (failing, plain.count(), "selected options, such as no expiry, fail without any fault.".to_owned()),
    ];
    html! {
        header {
            p.eyebrow { "fencepost · measured on " (distinct(results, |it| &it.date).join(", ")) }
            h1 { (TITLE) }
            p.verdict {
                "We ran " (distinct(results, |it| &it.worker.repository).len()) " unmodified libraries in "
                (distinct(results, |it| &it.worker.language).len()) " languages against real servers, in "
                (rows.len()) " configurations and with " (varied.len()) " further options. "
                "Each result links to its record in JSON, with its runs and the commands that repeat them."
            }
            div.answers {
                @for (count, all, text) in cards { div.card { p.pick { (count) " of " (all) } (text) } }
            }
            p.note {
                span.bad { "✗" } " two holders worked at once, or nobody could go on. "
                span.open { "△" } " work failed or waited, and no data were damaged. "
                "The small print in a cell is the condition under which it holds. "
                "Many marks show a limit of leases or of a server, and not a mistake of the library. "
                a href="#defects" { "What libraries could do better" } " is listed separately."
            }
        }
    }
}

fn table(results: &[&LibraryResult], questions: &[(SurveyQuestion, &str, &str)]) -> Html {
    html! {
        details {
            summary { "What the columns mean" }
            dl.words { @for (_, heading, text) in questions { dt { (heading) } dd { (text) } } }
        }
        table.stack.libraries {
            thead { tr {
                th scope="col" { "Library" }
                @for (_, heading, text) in questions { th scope="col" title=(text) { (heading) } }
            } }
            @for result in results {
                tr {
                    (row_heading(result))
                    @for (question, heading, _) in questions {
                        td data-label=(heading) {
                            @if let Some(answer) = result.answers.get(question) {
                                a href=(record(&result.worker.id)) { (result.cell(*question, answer)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn row_heading(LibraryResult { worker, server, .. }: &LibraryResult) -> Html {
    html! {
        th scope="row" {
            a href=(record(&worker.id)) title=(worker.settings) { (worker.id) } " " (worker.version)
            br; span.aside { (worker.language) " · " (server) }
        }
    }
}

fn options(results: &[&LibraryResult]) -> Html {
    html! {
        p {
            "Renewal, no expiry, and leases with a fraction of a second. Each row is asked only a few questions. "
            "Some options were chosen because the library's source suggested a defect."
        }
        table.stack.libraries {
            thead { tr { @for heading in ["Library", "Option", "Result"] { th scope="col" { (heading) } } } }
            @for result in results {
                tr {
                    (row_heading(result))
                    td { (format::sentence(&result.worker.settings)) }
                    td {
                        @for (question, heading, _) in SurveyQuestion::ALL {
                            @if let Some(answer) = result.answers.get(&question) {
                                div { a href=(record(&result.worker.id)) {
                                    span.aside { (heading) ": " } (result.cell(question, answer))
                                } }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn defects(results: &[LibraryResult]) -> Html {
    let mut affected = BTreeMap::<LibraryDefect, Vec<(&LibraryWorker, Option<&str>)>>::new();
    for result in results {
        for (defect, run) in &result.defects {
            affected.entry(*defect).or_default().push((&result.worker, result.condition_of(run)));
        }
    }
    html! {
        p { "Some of this is documented, can be configured, or comes from the client library underneath." }
        @for (defect, workers) in affected {
            @let (observed, expected) = super::observed_and_expected(defect);
            h3 { (observed) }
            p.note { "Expected: " (expected) }
            p {
                @for (index, (worker, condition)) in workers.iter().enumerate() {
                    @if index > 0 { " · " }
                    a href=(record(&worker.id)) { (worker.id) }
                    @for issue in worker.issue.iter().filter(|it| it.defect == defect) {
                        span.aside { " (" a href=(issue.url) { "related issue" } ")" }
                    }
                    @if let Some(it) = condition { span.aside { " (" (format::sentence(it)) ")" } }
                }
            }
        }
    }
}

fn method(results: &[LibraryResult]) -> Html {
    let repeats = results.iter().flat_map(|it| it.answers.values()).filter_map(|it| it.repeats);
    let (all, same) = (repeats.clone().count(), repeats.filter(|repeats| *repeats).count());
    html! {
        p {
            "Two copies of a small program take the lock, read a number from Redis, work, and write the number "
            "plus one. Each program follows its library's documentation, and stops if the library reports a loss. "
            "It uses the default lease, or 30 s if there is none, and waits for the lock for up to ten minutes. "
            "Where our setting for that wait affects an answer, the cell says so."
        }
        p {
            code { "fencepost try" } " runs the programs and the servers in virtual time, with one fault in each "
            "run. A cell shows the worst of its runs. That run was made twice: " (same) " of " (all)
            " told the same story again."
            @if same < all { " The others are marked with †; threads and random delays are not fully controlled." }
        }
        p {
            "“Late” and “ahead” count from the moment at which the next holder begins to work. A library that "
            "renews its lease is paused or cut off just before a renewal. Callbacks, signals and errors count as "
            "telling the holder, and so does a flag that the library's own examples check. A request or a deadline "
            "that the program could check does not count, and is named in the cell."
        }
        pre { "cargo xtask libraries" }
    }
}

fn limits(omitted: &[OmittedLibrary]) -> Html {
    html! {
        ul {
            li { "Other versions and settings, and every other moment. “Recovers” holds only for the runs shown." }
            li { "Fencing, in most rows. “Not tried” means that we wrote no fenced program, not that there can be none." }
            li { "Clusters. etcd, ZooKeeper, Consul and the databases had one server, so they had no failover." }
            li { "A Consul agent beside each program. The programs talked to the server directly." }
            li { "Error replies of servers other than Redis, TLS, connection poolers, and TCP keepalive." }
            li { "A step of the clock of Consul's server, and of a waiter's clock unless the lease is a row in a database." }
            li { "A holder whose machine loses power. A killed process closes its connections at once." }
            li {
                "Three copies, except for the late release, and two faults at once. "
                code { "fencepost try" } " does both, with "
                code { "--copies 3" } " and " code { "--pairs" } "."
            }
            @for library in omitted { li { (library.name) ": " (format::sentence(&library.reason)) } }
        }
    }
}
