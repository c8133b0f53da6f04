//! Report section: everything that is not as expected.

use crate::page::ReportContext;
use crate::page::commands::Commands;
use crate::page::format::{capitalised, counted, sentence};
use fencepost_explore::grid::Harm;
use fencepost_sweep::store::{StoredProperty, StoredRow, quoted};
use fencepost_sweep::{PropertyResult, RowStatus};
use maud::{Html, html};

/// At most this many results are shown expanded, to keep the page small.
const MAX_EXPANDED: usize = 12;

pub fn render(report: &ReportContext<'_>) -> Option<Html> {
    let rows = report.loaded.unexpected();
    let (open, rest) = rows.split_at(rows.len().min(MAX_EXPANDED));
    Some(html! {
        @if rows.is_empty() && report.loaded.head.asked.ask {
            p { "None. With " code { "--ask" } " nothing is expected, and no lock broke a guarantee." }
        } @else if rows.is_empty() {
            p { "None. Each failure that was found is one that its scenario expects, and no lock broke a guarantee." }
        }
        @for row in open { (finding(report.commands(), row)) }
        @if !rest.is_empty() {
            details {
                summary { (counted(rest.len() as u64, "more result")) }
                @for row in rest { (finding(report.commands(), row)) }
            }
        }
    })
}

/// Shows all unexpected results of one scenario variant, with an example run for the first affected property.
fn finding(commands: Commands<'_>, row: &StoredRow) -> Html {
    let head = &row.head;
    let found = row.properties.iter().filter(|property| property.opinion.status() >= RowStatus::Unexpected);
    let found: Vec<&StoredProperty> = found.collect();
    let example =
        found.iter().find_map(|property| property.standings.first()).map(|standing| &standing.example);
    html! {
        article.finding {
            h3 { (head.scenario) " / " (head.variant) }
            ul { @for property in &found {
                li { strong.bad { (row.head.describe(&property.property)) } ": " (explanation(row, property)) }
            } }
            @if let Some(example) = example {
                p.report { (sentence(&example.violation.sentence)) ". " span.aside { (sentence(&example.violation.excuse)) "." } }
            }
            @if let Some(example) = example {
                @let case = quoted(&commands.name(&row.typed(example.seed)));
                pre { "fencepost replay " (case) "\nfencepost shrink " (case) }
            }
            @for found in row.unexpected_in_search() {
                p { strong.bad { (head.describe(&found.property)) } ": the search violated " code { (found.property) }
                    @if row.breaks_promise(found) { ", although everything that the lock assumes was true." }
                    @else { ", which the scenario does not expect." } }
                pre { "fencepost replay " (quoted(&commands.name(&row.story(Harm::of_property(&found.property))))) }
            }
            @for shortfall in row.shortfalls.iter().filter(|it| it.status == RowStatus::Unexpected) {
                p { strong.bad { (capitalised(&shortfall.sentence)) "." } }
                pre { "fencepost replay " (quoted(&commands.name(&row.typed(shortfall.seed)))) }
            }
            (crashed(commands, row))
        }
    }
}

fn explanation(row: &StoredRow, property: &StoredProperty) -> Html {
    let (name, runs) = (&property.property, counted(row.runs, "run"));
    html! {
        @match property.opinion {
            PropertyResult::NeverBroke => { "the scenario expects " code { (name) } " to be violated, but in " (runs) " it never was." },
            PropertyResult::BrokeInsideClaims => {
                code { (name) } " was violated in " (property.broken) " of " (runs) ", at least once although "
                "everything that the lock assumes was true."
            },
            PropertyResult::CheckerPanicked => { "the checker of " code { (name) } " panicked. That is a bug in fencepost." },
            _ => { code { (name) } " was violated in " (property.broken) " of " (runs) ", which the scenario does "
            "not expect." },
        }
    }
}

fn crashed(commands: Commands<'_>, row: &StoredRow) -> Html {
    html! {
        @if let Some(crash) = &row.first_crash {
            p { strong.bad { "A bug in fencepost ended a run: " } (crash.message) }
            pre { "fencepost replay " (quoted(&commands.name(&row.typed(crash.seed)))) }
        }
    }
}
