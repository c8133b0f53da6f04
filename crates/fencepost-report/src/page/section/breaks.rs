//! Report section: expected violations, with one example for each property and assumption.

use crate::page::ReportContext;
use crate::page::figure::{counted, list, sentence};
use fencepost_explore::store::{StoredExample, StoredRow};
use fencepost_explore::{Opinion, StandingKind};
use fencepost_model::{Assumption, property_name};
use maud::{Markup, PreEscaped, html};
use std::collections::BTreeMap;

/// At most this many diagrams are shown, to keep the page small.
const PICTURES: usize = 6;

/// Violations of one property that are excused by the same assumptions.
struct Lesson<'a> {
    row: &'a StoredRow,
    example: &'a StoredExample,
    runs: u64,
    /// For each scenario, the number of locks with such a violation.
    places: BTreeMap<&'a str, usize>,
}

/// Groups of violations, keyed by the property's index and name, and by the assumptions that were exceeded.
type Lessons<'a> = BTreeMap<(usize, &'a str, Vec<Assumption>), Lesson<'a>>;

pub fn render(report: &ReportContext<'_>) -> Option<Markup> {
    let lessons = lessons(report);
    let kinds =
        [property_name::EXCLUSIVE_GRANT, property_name::EXCLUSIVE_BELIEF, property_name::EXCLUSIVE_EFFECT];
    let drawn = lessons.keys().filter(|(_, property, _)| kinds.contains(property)).take(PICTURES);
    Some(html! {
        @if lessons.is_empty() { p { "There were no expected failures." } }
        @else {
            p { "Each kind of failure, with the assumption that did not hold, and one run that shows it. The \
                 scenarios expect "
                "these failures: no lock promises to prevent them." }
        }
        @for (key @ (_, property, assumptions), lesson) in &lessons {
            @let is_drawn = drawn.clone().any(|one| one == key);
            @let picture = is_drawn.then(|| picture(report, lesson)).flatten();
            article.finding {
                h3 { (property_name::plain_description(property)) ": " (by(assumptions)) }
                p.report { (sentence(&lesson.example.violation.sentence)) ". " span.aside { (sentence(&lesson.example.violation.excuse)) "." } }
                @if let Some(picture) = picture {
                    details { summary { "The run" } figure.lanes { (PreEscaped(picture)) } }
                }
                pre { "fencepost replay " (lesson.row.typed(lesson.example.seed)) }
                p.note { "Seen in " (counted(lesson.runs, "run")) ": " (places(lesson)) "." }
            }
        }
    })
}

fn picture(report: &ReportContext<'_>, lesson: &Lesson<'_>) -> Option<String> {
    report.reading.lanes(&lesson.row.head.scenario, &lesson.row.head.variant, lesson.example.seed)
}

fn places(lesson: &Lesson<'_>) -> String {
    list(
        lesson
            .places
            .iter()
            .map(|(scenario, locks)| format!("{scenario} ({})", counted(*locks as u64, "lock"))),
    )
}

fn by(assumptions: &[Assumption]) -> String {
    let failed = |(name, meaning)| format!("{name} did not hold ({meaning})");
    let words: Vec<String> = assumptions.iter().map(|one| failed(one.name_and_meaning())).collect();
    if words.is_empty() { "no promise against it".to_owned() } else { list(&words) }
}

fn lessons<'a>(report: &ReportContext<'a>) -> Lessons<'a> {
    let mut lessons: Lessons<'a> = BTreeMap::new();
    for row in &report.reading.rows {
        for (place, property) in row.properties.iter().enumerate() {
            if !matches!(property.opinion, Opinion::Expected | Opinion::Planted) {
                continue;
            }
            for standing in &property.standings {
                let assumptions = match &standing.standing {
                    StandingKind::Outside(assumptions) => assumptions.clone(),
                    StandingKind::Inside | StandingKind::NotClaimed => Vec::new(),
                };
                let first = Lesson { row, example: &standing.example, runs: 0, places: BTreeMap::new() };
                let lesson = lessons.entry((place, &property.property, assumptions)).or_insert(first);
                lesson.runs += standing.runs;
                *lesson.places.entry(&row.head.scenario).or_default() += 1;
            }
        }
    }
    lessons
}
