//! The advice as a self-contained HTML page.

use super::words::{KEEPS_LOCK, KEEPS_LOCK_MEANING};
use super::{
    changes, gate, hazard_name, headline, headroom, log_summaries, loss, map, named_rows, notes, overlap,
    tolerance, usage, words,
};
use crate::page::{document, format};
use crate::replay::{first_screen, narrative_of};
use fencepost_job::advise::{AdviceResult, HazardResult, Headroom, MeasuredTolerance, ToleranceMap};
use fencepost_job::guard::HeadroomLoss;
use fencepost_scenario::Advice;
use fencepost_sweep::Replayed;
use fencepost_sweep::store::quoted;
use maud::{Markup, html};

/// Optional parts of the page.
#[derive(Default)]
pub struct PageExtras<'a> {
    /// The run that shows the worst hazard, and the path of the scenario file that replays it.
    pub story: Option<(&'a Replayed, String)>,
    pub map: Option<&'a ToleranceMap>,
    /// The hazards that failed the headroom check; `None` if neither `--gate` nor `--against` was given.
    pub shortfalls: Option<&'a [HeadroomLoss]>,
    /// The command that regenerates the page.
    pub command: String,
}

pub fn page(advice: &Advice, advised: &AdviceResult, extras: &PageExtras<'_>) -> String {
    let title = advice.title.as_deref().unwrap_or(&advice.variant.name);
    let two_holders = overlap::causes(advice, advised);
    let body = html! {
        main.story {
            (head(advice, advised, title))
            (headrooms(advised))
            @if advised.not_as_given().next().is_some() { section #unused {
                h2 { "What this answer leaves out" }
                ul { @for unused in advised.not_as_given() { li { "Line " (unused.line) ": " (unused) } } }
            } }
            @if !two_holders.is_empty() { section #overlap {
                h2 { (overlap::HEADING) }
                dl.words { @for (name, text) in &two_holders { dt { (name) } dd { (text) } } }
            } }
            (next_steps(advice, advised))
            @if let Some((replayed, path)) = &extras.story { section #story {
                h2 { "How it breaks" } (story(advised, replayed, path))
            } }
            @if !advised.losses.is_empty() { section #losses { h2 { "How often this may happen" } (losses(advised)) } }
            @if let Some(map) = extras.map { section #map { h2 { "Other settings" } (tolerance_map(map)) } }
            @if let Some(shortfalls) = extras.shortfalls { section #gate {
                h2 { "CI check" } pre { (gate::verdict(advice, None, shortfalls)) }
            } }
            section #figures { h2 { "Where the figures come from" } (derivation(advised)) }
            section #modelled { h2 { "What is simulated" } (modelled(advice, advised)) }
            section #repeat { h2 { "Run it again" } pre { (extras.command) } details { summary { "The advice file" } pre { (advice.text) } } }
        }
    };
    document(title, &body)
}

fn head(advice: &Advice, advised: &AdviceResult, title: &str) -> Markup {
    let answer = headline::headline(advice, advised);
    let (word, reason) = answer.split_once(": ").unwrap_or((&answer, ""));
    html! {
        header {
            p.eyebrow { "fencepost advise · " (advice.path) " · " (title) }
            h1 { "Is this lock safe? " (format::yes_or_no(word)) }
            p.verdict { (format::capitalised(reason)) }
        }
    }
}

/// Lists what to change, and the figures to add to the advice file. Empty if there is nothing to do.
fn next_steps(advice: &Advice, advised: &AdviceResult) -> Markup {
    let suggestions = changes::suggestions(advice, advised);
    let remarks = changes::remarks(advice, advised);
    let questions = headline::missing_keys(advice, advised);
    html! {
        @if !suggestions.is_empty() || !remarks.is_empty() { section #change {
            h2 { "What to change" }
            @for suggestion in &suggestions { pre { (suggestion.code) } p { (format::capitalised(&suggestion.reason)) } }
            @if !remarks.is_empty() { ul { @for line in &remarks { li { (format::capitalised(line)) } } } }
        } }
        @if !questions.is_empty() { section #questions {
            h2 { "Add to " (advice.path) }
            dl.words { @for question in &questions { dt { code { (question.example) } } dd { (question.why) "; in " code { (question.table_name(advice)) } } } }
        } }
    }
}

/// Draws one bar per hazard: the tolerance, with a mark at the amount that the user stated.
fn headrooms(advised: &AdviceResult) -> Markup {
    html! {
        div.scroll { table.stack {
            thead { tr {
                (format::headings(&["hazard", "tolerated", "yours"]))
                th.plot scope="col" { "" } th scope="col" { "headroom" }
            } }
            tbody { @for (name, row) in named_rows(advised) { tr {
                th scope="row" { (name) }
                td data-label="tolerated" { (tolerance(row)) }
                td data-label="yours" { (headline::user_amount(row)) }
                td.plot { (bar(row)) }
                td data-label="headroom" { @if matches!(row.headroom, Headroom::None | Headroom::Short(_) | Headroom::BrokenAnyway | Headroom::NotPromised) { strong.bad { (headroom(row)) } } @else { (headroom(row)) } }
            } } }
        } }
        @if advised.keeps_lock.is_some() { p.note { (KEEPS_LOCK) ": " (KEEPS_LOCK_MEANING) "." } }
    }
}

const WIDTH: u64 = 160;

fn bar(row: &HazardResult) -> Markup {
    let (tolerated, is_unlimited) = match row.measured {
        // Draw an empty bar if the lock guarantees nothing, even if the search happened to find no harm.
        _ if matches!(row.headroom, Headroom::NotPromised | Headroom::None) => (0, false),
        MeasuredTolerance::Everything { .. } => (u64::MAX, true),
        MeasuredTolerance::UpTo { safe, .. } => (safe, false),
        MeasuredTolerance::Nothing => (0, false),
        MeasuredTolerance::NotTried | MeasuredTolerance::Within(_) | MeasuredTolerance::Never => {
            return html! {};
        }
    };
    let yours = row.user_amount.unwrap_or(0);
    let whole = if is_unlimited {
        yours.max(1).saturating_mul(2)
    } else {
        (tolerated.max(yours).max(1)).saturating_mul(6) / 5
    };
    let position = |value: u64| (u128::from(value.min(whole)) * u128::from(WIDTH) / u128::from(whole)) as u64;
    let label = format!("tolerated {}, yours {}", tolerance(row), words::hazard_amount(row.hazard, yours));
    html! {
        svg viewBox={ "0 0 " (WIDTH) " 14" } role="img" aria-label=(label) preserveAspectRatio="none" {
            rect.headroom-back x="0" y="3" width=(WIDTH) height="8" rx="2" {}
            rect.headroom-bar x="0" y="3" width=(if is_unlimited { WIDTH } else { position(tolerated) }) height="8" rx="2" {}
            @if row.user_amount.is_some() { rect.headroom-yours x=(position(yours).min(WIDTH - 2)) y="0" width="2" height="14" {} }
        }
    }
}

fn story(advised: &AdviceResult, replayed: &Replayed, path: &str) -> Markup {
    html! {
        @if let Some(row) = advised.worst() {
            p { "The shortest run that shows it, with a " strong { (headline::noun(row.hazard)) } "." }
        }
        (first_screen(replayed))
        ol.events { @for sentence in narrative_of(replayed) { li { (format::sentence(&sentence)) } } }
        pre { "fencepost replay " (quoted(path)) }
    }
}

fn derivation(advised: &AdviceResult) -> Markup {
    html! {
        p {
            "Each figure was found in two ways: by a formula, and by a search that put the fault at every place of "
            "an ordinary run (" (crate::formatting::counted(advised.runs, "run")) "). "
            @if advised.disagreements().next().is_none() { "They agree." }
            @else { "Where they differ, the worse value counts." }
        }
        dl.words { @for (name, row) in named_rows(advised) {
            dt { (name) }
            @let meaning = if name == KEEPS_LOCK { KEEPS_LOCK_MEANING } else { row.hazard.meaning() };
            dd { @for note in notes(name, row) { (note) br; } span.note { (meaning) } }
        } }
    }
}

fn losses(advised: &AdviceResult) -> Markup {
    html! {
        p { "How often this may happen to you, if pauses are as likely while the lock is held as at other times." }
        dl.words { @for one in &advised.losses { dt { (hazard_name(one.hazard)) } dd { (loss::sentence(one)) } } }
    }
}

fn tolerance_map(map: &ToleranceMap) -> Markup {
    let (across, values) = &map.across;
    html! {
        p { "What the lock tolerates of " (hazard_name(map.hazard)) " by the formula; ✗ where the search found harm at "
        "your own amount." }
        div.scroll { table {
            thead { tr {
                th scope="col" { @if let Some((down, _)) = &map.down { (down) " ↓ " } (across) " →" }
                @for value in values { th scope="col" { (map::short(*value)) } }
            } }
            tbody { @for (place, row) in map.cells.iter().enumerate() { tr {
                th scope="row" { @if let Some((_, values)) = &map.down { (map::short(values[place])) } }
                @for cell in row {
                    @let text = map::describe(map, *cell);
                    td { @if text.starts_with('✗') { strong.bad { (text) } } @else { (text) } }
                }
            } } }
        } }
    }
}

fn modelled(advice: &Advice, advised: &AdviceResult) -> Markup {
    let descriptor = &advice.variant.descriptor;
    html! {
        p {
            "The lock and its servers are models, with your settings. This page is about these settings, not about "
            "bugs in the code of a library. The lock is " (usage(advice, advised)) "."
            @for assumed in advised.calm.assumed.iter().chain(&advice.assumed_units()).chain(&log_summaries(advice)) { " " (format::capitalised(assumed)) "." }
            @for sentence in crate::unused::without_effect(&advised.unused) { " " (sentence) "." }
        }
        dl.words {
            dt { (descriptor.name) } dd { (format::sentence(descriptor.about)) " Left out: " (descriptor.not_modelled) "." }
            @if let Some(chosen) = &advice.variant.preset {
                dt { (chosen.preset.name) }
                dd {
                    "Follows " (chosen.preset.follows) "."
                    @for (heading, differences) in [(" Not modelled:", chosen.preset.other_differences()), (" Not modelled, and may hide harm:", chosen.preset.may_hide_harm())] {
                        @if !differences.is_empty() { (heading) ul { @for left_out in differences { li { (left_out) } } } }
                    }
                }
            }
        }
    }
}
