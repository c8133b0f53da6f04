//! The index page of the library survey: a table with each library's answer to each question.

use super::{LibraryDefect, LibraryResult, OmittedLibrary, SurveyGrade, SurveyQuestion, kebab_name};
use crate::page::{document, format};
use maud::{Markup, html};
use std::collections::{BTreeMap, BTreeSet};

const TITLE: &str = "What lock libraries do when something goes wrong";

pub fn index_page(results: &[LibraryResult], omitted: &[OmittedLibrary]) -> String {
    let (holder, store) = SurveyQuestion::ALL.split_at(7);
    let body = html! {
        main.survey {
            (head(results))
            section #holder { h2 { "When the holder is slow, cut off or dead" } (table(results, holder)) }
            section #store { h2 { "When the network or the server fails" } (table(results, store)) }
            section #defects { h2 { "What libraries could do better" } (defects(results)) }
            section #method { h2 { "How this was measured" } (method(results)) }
            section #limits { h2 { "What was not tried" } (limits(omitted)) }
        }
    };
    document(TITLE, &body)
}

fn distinct(results: &[LibraryResult], field: fn(&LibraryResult) -> &str) -> Vec<&str> {
    results.iter().map(field).collect::<BTreeSet<_>>().into_iter().collect()
}

fn head(results: &[LibraryResult]) -> Markup {
    let cards = [
        (
            SurveyQuestion::LongWork,
            SurveyGrade::Broken,
            "lose an update without any fault if the work is slow",
        ),
        (SurveyQuestion::Told, SurveyGrade::Broken, "do not tell a working holder that its lock is gone"),
        (SurveyQuestion::Token, SurveyGrade::Fine, "have a fencing token that stopped the late write"),
    ];
    let count = |question, grade| {
        results.iter().filter_map(|it| it.answers.get(&question)).filter(|it| it.grade == grade).count()
    };
    html! {
        header {
            p.eyebrow { "fencepost · measured on " (distinct(results, |it| &it.date).join(", ")) }
            h1 { (TITLE) }
            p.verdict {
                "We ran " (distinct(results, |it| &it.worker.repository).len()) " unmodified libraries in "
                (distinct(results, |it| &it.worker.language).len()) " languages against real servers, in "
                (results.len()) " configurations. Each result links to its run, and to the command that repeats it."
            }
            div.answers {
                @for (question, grade, text) in cards {
                    div.card { p.pick { (count(question, grade)) " of " (results.len()) } (text) }
                }
            }
            p.note {
                span.bad { "✗" } " two holders worked at once, or nobody could go on. "
                span.open { "△" } " work failed or waited, and no data were damaged. "
                "Many marks show a limit of leases or of a server, and not a mistake of the library. "
                a href="#defects" { "What libraries could do better" } " is listed separately."
            }
        }
    }
}

fn table(results: &[LibraryResult], questions: &[(SurveyQuestion, &str, &str)]) -> Markup {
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
                @let worker = &result.worker;
                tr {
                    th scope="row" {
                        a href={ (worker.id) ".html" } title=(worker.settings) { (worker.id) } " " (worker.version)
                        br; span.aside { (worker.language) " · " (result.server) }
                    }
                    @for (question, heading, _) in questions {
                        td data-label=(heading) {
                            @if let Some(answer) = result.answers.get(question) {
                                a href={ (worker.id) ".html#" (question.name()) } { (answer.marked()) }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn defects(results: &[LibraryResult]) -> Markup {
    let mut affected = BTreeMap::<LibraryDefect, Vec<&str>>::new();
    for result in results {
        result.defects.keys().for_each(|defect| affected.entry(*defect).or_default().push(&result.worker.id));
    }
    html! {
        p {
            "Each link leads to the run, and to a report that could be sent to the maintainers. Some of this is "
            "documented, can be configured, or comes from the client library underneath."
        }
        @for (defect, ids) in affected {
            h3 { (defect.observed_and_expected().0) }
            p {
                @for (index, id) in ids.iter().enumerate() {
                    @if index > 0 { " · " }
                    a href={ (id) ".html#" (kebab_name(defect)) } { (id) }
                }
            }
        }
    }
}

fn method(results: &[LibraryResult]) -> Markup {
    let repeats = results.iter().flat_map(|it| it.answers.values()).filter_map(|it| it.repeats);
    let (all, same) = (repeats.clone().count(), repeats.filter(|repeats| *repeats).count());
    html! {
        p {
            "Two copies of a small program take the lock, read a number from Redis, work, and write the number "
            "plus one. Each program follows its library's documentation, and stops if the library reports a loss. "
            "It uses the default lease, or 30 s if there is none, and waits for the lock for up to ten minutes."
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
            "telling the holder; a flag or a deadline that the program would have to poll does not."
        }
        pre { "cargo xtask libraries" }
    }
}

fn limits(omitted: &[OmittedLibrary]) -> Markup {
    html! {
        ul {
            li { "Other versions and settings, and every other moment. “Recovers” holds only for the runs shown." }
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
