//! Report section: expected violations, with one example for each property and assumption.

use crate::page::ReportContext;
use crate::page::format::{counted, list, sentence};
use fencepost_explore::store::{StoredExample, StoredRow, quoted};
use fencepost_explore::{PropertyResult, StandingKind};
use fencepost_model::{Assumption, property_name};
use maud::{Markup, PreEscaped, html};
use std::collections::BTreeMap;

/// At most this many diagrams are shown, to keep the page small.
const MAX_PICTURES: usize = 6;

/// Violations of one property that are excused by the same assumptions.
struct FailureGroup<'a> {
    row: &'a StoredRow,
    example: &'a StoredExample,
    runs: u64,
    /// For each scenario, the number of locks with such a violation.
    lock_counts: BTreeMap<&'a str, usize>,
}

/// Groups of violations, keyed by the property's index and name, and by the assumptions that were exceeded.
type FailureGroups<'a> = BTreeMap<(usize, &'a str, Vec<Assumption>), FailureGroup<'a>>;

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let groups = groups(report);
    let kinds =
        [property_name::EXCLUSIVE_GRANT, property_name::EXCLUSIVE_BELIEF, property_name::EXCLUSIVE_EFFECT];
    let drawn = groups.keys().filter(|(_, property, _)| kinds.contains(property)).take(MAX_PICTURES);
    Some(html! {
        @if groups.is_empty() { p { "There were no expected failures." } }
        @else {
            p { "Each kind of failure, with the assumption that did not hold, and one run that shows it. The "
                "scenarios expect these failures: no lock promises to prevent them." }
        }
        @for (key @ (_, property, assumptions), group) in &groups {
            @let is_drawn = drawn.clone().any(|one| one == key);
            @let picture = is_drawn.then(|| picture(report, group)).flatten();
            article.finding {
                h3 { (property_name::plain_description(property)) ": " (cause(assumptions)) }
                p.report { (sentence(&group.example.violation.sentence)) ". " span.aside { (sentence(&group.example.violation.excuse)) "." } }
                @if let Some(picture) = picture {
                    details { summary { "The run" } figure.lanes { (PreEscaped(picture)) } }
                }
                pre { "fencepost replay " (quoted(&group.row.typed(group.example.seed))) }
                p.note { "Seen in " (counted(group.runs, "run")) ": " (scenario_list(group)) "." }
            }
        }
    })
}

fn picture(report: &ReportContext<'_>, group: &FailureGroup<'_>) -> Option<String> {
    report.loaded.lanes(&group.row.head.scenario, &group.row.head.variant, group.example.seed)
}

fn scenario_list(group: &FailureGroup<'_>) -> String {
    list(
        group
            .lock_counts
            .iter()
            .map(|(scenario, locks)| format!("{scenario} ({})", counted(*locks as u64, "lock"))),
    )
}

fn cause(assumptions: &[Assumption]) -> String {
    let failed = |one: &Assumption| format!("{one} did not hold ({})", one.meaning());
    let words: Vec<String> = assumptions.iter().map(failed).collect();
    if words.is_empty() { "no promise against it".to_owned() } else { list(&words) }
}

fn groups<'a>(report: &ReportContext<'a>) -> FailureGroups<'a> {
    let mut groups: FailureGroups<'a> = BTreeMap::new();
    for row in &report.loaded.rows {
        for (index, property) in row.properties.iter().enumerate() {
            if !matches!(property.opinion, PropertyResult::Expected | PropertyResult::Planted) {
                continue;
            }
            for standing in &property.standings {
                let assumptions = match &standing.standing {
                    StandingKind::Outside(assumptions) => assumptions.clone(),
                    StandingKind::Inside | StandingKind::NotClaimed => Vec::new(),
                };
                let first =
                    FailureGroup { row, example: &standing.example, runs: 0, lock_counts: BTreeMap::new() };
                let group = groups.entry((index, &property.property, assumptions)).or_insert(first);
                group.runs += standing.runs;
                *group.lock_counts.entry(&row.head.scenario).or_default() += 1;
            }
        }
    }
    groups
}
