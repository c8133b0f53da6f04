//! A replay as a self-contained HTML page. The result and its story come first, and then the stepper.

use super::stepper::stepper;
use super::steps::StepLimits;
use super::{fault_text, figure, headline, narrative_of, recorded_run};
use crate::page::{document, format};
use crate::sentence;
use fencepost_model::{Verdict, Violation};
use fencepost_sweep::Replayed;
use fencepost_sweep::store::quoted;
use maud::{Html, html};

/// `every_event` lifts the limit on the number of steps.
pub fn replay_html(replayed: &Replayed, every_event: bool) -> String {
    let limits = if every_event { StepLimits::NONE } else { StepLimits::PAGE };
    let body = html! {
        main.story {
            (head(replayed))
            section #account { h2 { "What happened" } (story(replayed)) }
            (stepper(&recorded_run::RecordedRun::of(replayed), limits, "Add `--all` to the command for every step."))
            noscript { (figure::first_screen(replayed)) p.note { "With JavaScript, you can step through this run." } }
            section #verdicts { h2 { "All results" } (verdicts(replayed)) }
            section #faults { h2 { "Injected faults" } (faults(replayed)) }
            section #repeat { h2 { "Run it again" } pre { "fencepost replay " (quoted(&replayed.called)) } }
        }
    };
    let headline = headline::headline(&replayed.result.judgement, replayed.result.roster.use_case);
    document(&format!("{headline}: {}", replayed.name()), &body)
}

fn head(replayed: &Replayed) -> Html {
    let (plan, result) = (&replayed.plan, &replayed.result);
    let most_severe = headline::most_severe(&result.judgement);
    html! {
        header {
            p.eyebrow { "fencepost replay · " (replayed.name()) " · lock " (plan.variant.lock) }
            h1 { @if most_severe.is_some() { span.bad { "✗ " } } (headline::headline(&result.judgement, result.roster.use_case)) }
            @if let Some((property, violation)) = most_severe {
                p.verdict { (format::capitalised(&sentence::violation(property, violation, &result.roster))) "." }
            }
            @if !replayed.repeated() {
                p.verdict { strong.bad { "This run did not repeat: it depends on more than its plan." } }
            }
        }
    }
}

fn story(replayed: &Replayed) -> Html {
    let sentences = narrative_of(replayed);
    html! {
        (super::cause_in_a_page(&recorded_run::RecordedRun::of(replayed)))
        @if let Some(scenario) = &replayed.scenario {
            p.note { strong { (scenario.title) } ". " (format::sentence(&scenario.about)) }
        }
        @if sentences.is_empty() { p { "Nobody took the lock." } }
        ol.events { @for sentence in sentences { li { (format::sentence(&sentence)) } } }
        (super::commands_in_a_page(&recorded_run::RecordedRun::of(replayed)))
        p.note { "The run covers " (replayed.result.ended_at.in_seconds()) " of simulated time. A " code { "probe" } " is a client that asks for the lock after the faults, to see whether it still works." }
    }
}

fn verdicts(replayed: &Replayed) -> Html {
    let run = recorded_run::RecordedRun::of(replayed);
    let (held, lacking) = (run.judged(&Verdict::Holds), run.judged(&Verdict::NotOffered));
    html! {
        @for (property, violation) in run.violations() { (violated(replayed, property, violation)) }
        @for (property, why) in run.unclear() { p { strong.open { (property) } @if property.contains(',') { " are" } @else { " is" } " unclear: " (why) } }
        @if !held.is_empty() { p.note { "Not violated in this run: " (held) "." } }
        @if !lacking.is_empty() { p.note { "Not " (super::verdicts::why_lacking(replayed)) ": " (lacking) "." } }
    }
}

fn violated(replayed: &Replayed, property: &str, violation: &Violation) -> Html {
    let text = sentence::violation(property, violation, &replayed.result.roster);
    html! {
        article.finding {
            h3 { strong.bad { "✗ " (headline::in_short(property, violation)) } " " code { (property) } }
            p.run { (format::capitalised(&text)) "." }
            p.aside { (format::capitalised(&sentence::standing(&violation.standing))) "." }
        }
    }
}

fn faults(replayed: &Replayed) -> Html {
    let (faults, outcomes) = (&replayed.plan.faults, &replayed.result.fault_outcomes);
    html! {
        @if faults.is_empty() { p { "None." } } @else {
            ul { @for (fault, outcome) in faults.iter().zip(outcomes) {
                li { (format::sentence(&fault_text::described(fault))) span.note { " (" (fault_text::outcome_text(outcome)) ")" } }
            } }
        }
    }
}
