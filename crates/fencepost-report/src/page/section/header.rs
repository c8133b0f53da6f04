//! The top of the report: whether the locks are safe, and which ones are recommended.

use crate::page::ReportContext;
use crate::page::format::{
    capitalised, counted, either, headings, list, sentence, share, thousands, time, yes_or_no,
};
use crate::page::recommendation::{LockResults, Requirement};
use crate::page::safety::Safety;
use crate::page::summary::EXTERNAL_WORK;
use fencepost_explore::Exit;
use maud::{Markup, html};

pub fn title(report: &ReportContext<'_>) -> String {
    match report.contest.is_empty() {
        true => format!("fencepost: {}", selection_name(report)),
        false => "fencepost: which lock, at what cost, under which assumptions".to_owned(),
    }
}

fn selection_name(report: &ReportContext<'_>) -> String {
    let what = &report.loaded.head.asked.what;
    match what.len() {
        0 => "the shipped suites".to_owned(),
        1..=3 => list(what),
        some => format!("{}, {} and {} more", what[0], what[1], some - 2),
    }
}

/// Renders everything above the first section.
pub fn header(report: &ReportContext<'_>) -> Markup {
    let runs = thousands(report.loaded.runs());
    html! {
        header {
            p.eyebrow { "fencepost report · " (selection_name(report)) " · " (runs) " runs" }
            @if report.contest.is_empty() {
                (safety(report))
                (warnings(report))
            } @else {
                h1 { "Which lock should you use?" }
                (warnings(report))
                p.verdict { "That depends on what the work under the lock changes:" }
                div.answers {
                    (external_work_card())
                    @for (requirement, question) in Requirement::ALL { (card(report, requirement, question)) }
                }
                (all_locks(report))
            }
            p.note {
                "The shares are of stress runs, in which faults are placed to do harm. They are not probabilities in "
                "production, and the servers are " a href="#left-out" { "models" } "."
            }
        }
    }
}

fn safety(report: &ReportContext<'_>) -> Markup {
    let safety = Safety::of(report.loaded);
    html! {
        h1 { "Is it safe? " (yes_or_no(safety.word)) }
        p.verdict { (capitalised(&safety.why)) "." }
    }
}

/// Warns about unexpected results and missing runs. Empty if there are none.
fn warnings(report: &ReportContext<'_>) -> Markup {
    let bad = report.loaded.unexpected().len() as u64;
    let missing = &report.loaded.missing;
    html! {
        @if bad > 0 {
            p.verdict {
                strong.bad { (counted(bad, "result")) " of " (thousands(report.loaded.rows.len() as u64)) " not as expected. " }
                a href="#unexpected" { "Which ones" }
            }
        }
        @if let Some(one) = missing.first() {
            p.verdict {
                strong.open { "Runs are missing: " } (counted(missing.iter().map(|one| one.seeds).sum(), "run"))
                ", the first of them " code { (one.scenario) "/" (one.variant) "@" (one.first) } "."
            }
        }
        @if let Some(part) = report.loaded.head.partition {
            p.verdict { strong.open { "This is only part " (part) " of a run." } }
        }
        @if report.loaded.torn {
            p.verdict { strong.open { "The last result is incomplete: " } "its line was cut off while it was written." }
        }
        @match report.loaded.head.finished.as_ref() {
            None => p.verdict { strong.open { "The run has not finished." } " It was killed, or is still going on." },
            Some(finished) if finished.exit == Exit::Stopped => p.verdict { strong.open { "The run was stopped early." } },
            Some(finished) if !finished.not_repeated.is_empty() => p.verdict {
                strong.bad { (counted(finished.not_repeated.len() as u64, "run")) " did not repeat exactly." }
                " They depend on more than their seed."
            },
            Some(_) => {},
        }
    }
}

/// Explains why no lock protects calls to external systems.
fn external_work_card() -> Markup {
    html! {
        article.card {
            h2 { (EXTERNAL_WORK) }
            p.pick { "No lock is enough" }
            p {
                "A holder can die after the call and before it has noted that. The next one calls again, and the "
                "customer is charged twice. Send a key that stays the same for each job:"
            }
            pre { "POST /charges\nIdempotency-Key: order-4711" }
            p.about { "Store the key before the first call. If the other side takes no keys, ask it what it has \
                       done before you call again." }
        }
    }
}

fn card(report: &ReportContext<'_>, requirement: Requirement, question: &str) -> Markup {
    let picks = report.picks(requirement);
    html! {
        article.card {
            h2 { (question) }
            @match picks.split_first() {
                Some((record, others)) => (answer(requirement, record, others)),
                None => {
                    p.pick { "None of these" }
                    p { "Each of them damaged data or got stuck in some run, or cannot be installed free of charge." }
                },
            }
        }
    }
}

fn answer(requirement: Requirement, record: &LockResults<'_>, others: &[&LockResults<'_>]) -> Markup {
    let libraries = |record: &LockResults<'_>| record.libraries.map(|all| sentence(&either(all)));
    html! {
        p.pick { (record.headline(requirement)) }
        dl {
            @if let Some(libraries) = libraries(record) { dt { "Use" } dd { (libraries) "." } }
            dt { "Is it safe?" } dd { (is_safe(requirement, record)) }
            dt { "Cost" } dd { (costs(record)) }
            dt { "If its server dies" } dd { (recovery(record)) }
            @if !others.is_empty() { dt { (requirement.otherwise()) } }
            @for other in others { dd.other {
                a href={ "#" (other.anchor) } { (other.server_name()) }
                @if let Some(libraries) = libraries(other) { ": " (libraries) }
            } }
        }
        p.about {
            "Rule: free of charge, " (requirement.rule()) ". In the table: "
            a href={ "#" (record.anchor) } { (record.name) } "."
        }
    }
}

fn is_safe(requirement: Requirement, record: &LockResults<'_>) -> Markup {
    let (is_enough, evidence) = record.evidence();
    let twice = share(record.believed_twice, record.runs);
    html! {
        @if requirement == Requirement::Efficiency {
            strong { "No." } " Two clients held it at once in " (twice) " of the runs. Here that only costs time."
        } @else {
            @if is_enough { strong { "Yes, if your store checks" } ": " }
            @else { strong { "Too few runs to say." } " Your store has to check: " }
            @match record.gate {
                Some("if-version") => "it refuses a write that was computed from an old version.",
                Some("once-per-key") => "it accepts each job once.",
                _ => "it refuses a write whose token is older than one it has seen.",
            }
            " With that, " (evidence) "."
            @if record.machines == Some(1) && record.gate.is_some_and(|gate| gate.starts_with("token")) {
                " The lock's server has to sync every write to disk, or its tokens may repeat after a crash."
            }
        }
    }
}

fn costs(record: &LockResults<'_>) -> Markup {
    html! {
        @if let Some(machines) = record.machines { (counted(machines as u64, "server")) }
        @if let Some(cost) = record.cost {
            @if record.machines.is_some() { ", " }
            (cost.messages.round()) " messages and " (cost.syncs.round()) " disk writes each time"
        }
        "."
    }
}

fn recovery(record: &LockResults<'_>) -> Markup {
    let server = &record.server;
    html! {
        @match (server.count(), server.quantile(50)) {
            (0, _) => "Not tried.",
            (_, None) => "Nobody got the lock again before the run ended.",
            (_, Some(median)) => { "The next client gets the lock after " (time(median)) "." },
        }
    }
}

/// Compares all locks in one table.
fn all_locks(report: &ReportContext<'_>) -> Markup {
    html! {
        h2 #all { "All locks" }
        p.note { "Each cell links to the command that repeats it." }
        div.scroll { table {
            thead { tr {
                (headings(&["lock", "data damaged", "two held it at once"]))
                th.more scope="col" { "stuck" }
                th.more scope="col" { "messages" }
                th scope="col" { "free again after its server dies" }
            } }
            tbody { @for record in &report.records { tr {
                @let runs = |text: Markup| html! { a href={ "#" (record.anchor) } { (text) } };
                th scope="row" { (runs(html! { (record.name) })) }
                td { (harm(record, 0, record.damaged)) }
                td { (harm(record, 1, record.believed_twice)) }
                td.more { (harm(record, 2, record.stuck)) }
                td.more { @if let Some(cost) = record.cost { (runs(html! { (cost.messages.round()) })) } }
                @let never = if record.server.count() == 0 { "not tried" } else { "not in time" };
                td { (runs(html! { (record.server.quantile(50).map_or_else(|| never.to_owned(), time)) })) }
            } } }
        } }
    }
}

/// The share of runs with one of the `FAILURES`. It links to the replay of one, or to all runs if there is none.
fn harm(record: &LockResults<'_>, failure: usize, runs: u64) -> Markup {
    html! {
        @if runs == 0 { a.good href={ "#" (record.anchor) } { "0 of " (thousands(record.runs)) } }
        @else { a href={ "#" (record.anchor) "-" (failure) } { (share(runs, record.runs)) } }
    }
}
