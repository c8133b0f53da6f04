//! Report section: the lock to take for each kind of work, as far as these runs support a choice.

use crate::page::ReportContext;
use crate::page::format::{capitalised, counted, either, sentence};
use crate::page::recommendation::{
    EXTERNAL_WORK, IDEMPOTENCY_ADVICE, LockResults, Requirement, provider_failure, scope,
};
use maud::{Markup, html};

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let table = report.compared().filter(|_| report.loaded.answer.is_none())?;
    Some(html! {
        p { (sentence(&scope(table))) }
        div.answers {
            @for (requirement, question) in report.questions() { (card(report, requirement, question)) }
            @if let Some(failure) = provider_failure(report.loaded) {
                article.card {
                    h3 { (EXTERNAL_WORK) }
                    p.pick { "No lock is enough" }
                    p { (capitalised(&failure)) ". So " (sentence(IDEMPOTENCY_ADVICE)) "." }
                }
            }
        }
    })
}

fn card(report: &ReportContext<'_>, requirement: Requirement, question: &str) -> Markup {
    let picks = report.picks(requirement);
    html! {
        article.card {
            h3 { (question) }
            @match picks.split_first() {
                Some((record, others)) => (answer(requirement, record, others)),
                None => {
                    p.pick { "No recommendation" }
                    p { (capitalised(&requirement.why_none(&report.records))) "." }
                },
            }
        }
    }
}

fn answer(requirement: Requirement, record: &LockResults<'_>, others: &[&LockResults<'_>]) -> Markup {
    html! {
        p.pick { a href={ "#" (record.anchor) } { (record.name) } }
        dl {
            @if !record.libraries.is_empty() { dt { "Products" } dd { (sentence(&either(record.libraries))) "." } }
            dt { "Is it safe?" } dd { (capitalised(&record.safety_for(requirement))) "." }
            dt { "Cost" } dd { (costs(record)) "." }
            dt { "If its server dies" } dd { (capitalised(&record.server.in_words())) "." }
            @if !others.is_empty() { dt { "Also fit" } }
            @for other in others { dd.other { a href={ "#" (other.anchor) } { (other.name) } } }
        }
        p.about { "Rule: " (requirement.rule()) "." }
    }
}

fn costs(record: &LockResults<'_>) -> Markup {
    html! {
        @if let Some(machines) = record.machines { (counted(machines as u64, "server")) "; " }
        (record.cost_in_words())
    }
}
