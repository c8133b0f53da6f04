//! The answers as a self-contained HTML page.

use super::answer::LockAnswer;
use super::limit::{LIMITS, LimitReport};
use super::promise::PromiseReport;
use crate::formatting::list;
use crate::inert::visible;
use crate::page::{document, format};
use fencepost_job::Safety;
use fencepost_sweep::Harm;
use maud::{Html, html};

/// Broken locks come first, then the unclear ones.
pub fn page(answers: &[LockAnswer]) -> String {
    let mut sorted = Vec::from_iter(answers);
    sorted.sort_by_key(|it| (!it.has_failed(), it.unclear().is_empty(), it.data_safety().0 == Safety::Safe));
    let title = sorted.first().map(|it| it.headline()).unwrap_or_default();
    visible(&document(&title, &html! { main.story { @for answer in sorted { (lock(answer)) } } }))
}

fn lock(answer: &LockAnswer) -> Html {
    let (safety, why) = answer.data_safety();
    let (data, is_safe) = match safety {
        Safety::Safe => ("Your data is safe from a second holder", "Yes"),
        Safety::NotSafe(_) => ("Your data is not safe", "No"),
        Safety::NotKnown => ("Your data is not known to be safe", "Not known"),
    };
    let (class, has_bug) = match answer.broken.is_empty() {
        false => ("bad", "Yes"),
        true if answer.has_failed() => ("bad", "Its settings do"),
        true if answer.unclear().is_empty() && answer.partition.is_none() => ("good", "None found"),
        true => ("open", "Not known"),
    };
    html! {
        header {
            p.eyebrow { "fencepost verify · " (answer.effort()) }
            h1 {
                @if answer.has_failed() { span.bad { "✗ " } (format::sentence(&answer.headline())) }
                @else { (data) " with " (answer.name) }
            }
            p.note { (answer.settings) }
            div.answers {
                article.card { h3 { "Does the lock have a bug?" } p class={ "pick " (class) } { (has_bug) } (format::sentence(&answer.headline())) }
                article.card { h3 { "Is your data safe with it?" } p.pick { (format::yes_or_no(is_safe)) } (format::capitalised(&why)) "." }
            }
        }
        @if !answer.limits.is_empty() { (limits(answer)) }
        @for broken in &answer.broken { (promise(broken)) }
        @for facts in answer.facts() {
            section {
                h2 { (facts.label) }
                @if facts.lead.is_empty() {
                    @for item in &facts.items { p { (format::sentence(item)) } }
                } @else {
                    p { (format::capitalised(facts.lead)) }
                    ul { @for item in &facts.items { li { (format::sentence(item)) } } }
                }
            }
        }
        details { summary { "The lock in a scenario file" } pre { (answer.variant) } }
    }
}

fn limits(answer: &LockAnswer) -> Html {
    html! {
        h2 { "Limits" }
        p.note { (format::capitalised(LIMITS)) "." }
        table.stack.limits {
            thead { tr { (format::headings(&LimitReport::HEADINGS)) th scope="col" { "story" } } }
            tbody { @for limit in &answer.limits {
                @let [fault, harm, size, cure] = limit.cells(answer.gate_stops(limit));
                tr {
                    th scope="row" { (fault) }
                    td data-label="harm" class=(if limit.harm() <= Harm::Fencing { "bad" } else { "open" }) { (harm) }
                    td data-label="size" { (size) }
                    td data-label="cure" { (cure) }
                    td { code { (limit.next().unwrap_or_default()) } }
                }
            } }
        }
        @if let Some(worst) = answer.limits.iter().find(|limit| !limit.picture.is_empty()) {
            section { h2 { "Step by step: " (worst.fault) } (Html::from_already_escaped(worst.picture.clone())) }
        }
    }
}

fn promise(broken: &PromiseReport) -> Html {
    html! {
        section {
            h2 { (format::capitalised(&broken.title())) }
            p.verdict { (format::capitalised(&broken.sentence)) "." }
            @if !broken.also.is_empty() { p { "The same run breaks " (list(&broken.also)) "." } }
            @if let Some(cause) = broken.named_cause() { p { "Cause: " (format::sentence(&cause)) "." } }
            p { "It needs:" }
            ul { @for need in &broken.needs { li { (need) } } }
            (Html::from_already_escaped(broken.picture.clone()))
            details { summary { "The file that fails until the lock is mended" } pre { (broken.regression) } }
            @if let Some(next) = broken.next() { pre { (next) } }
        }
    }
}
