//! The scenarios that have locks of their own. Each asks one question, so their locks are not compared.

use super::ReportContext;
use super::format::{counted, thousands};
use super::section::{anchor, class};
use crate::formatting::escape_markdown;
use crate::grid::margin;
use crate::grid::words::{self, Tone};
use fencepost_explore::grid::Cell;
use fencepost_sweep::RowStatus;
use fencepost_sweep::store::{ScenarioHead, StoredRow};
use maud::{Html, html};
use std::collections::BTreeMap;

pub(super) const TITLE: &str = "Each scenario, and what it shows";

/// A scenario with the answer for each of its variants.
pub(super) struct Question<'a> {
    scenario: &'a ScenarioHead,
    answers: Vec<RowAnswer<'a>>,
}

struct RowAnswer<'a> {
    row: &'a StoredRow,
    cell: &'a Cell,
    text: String,
    tone: Tone,
}

/// The scenarios outside the table of shared designs, in the order of the run.
pub(super) fn questions<'a>(report: &ReportContext<'a>) -> Vec<Question<'a>> {
    let (loaded, shared) = (report.loaded, report.loaded.shared_table());
    let tables = loaded.grid.tables.iter().filter(|table| shared.is_none_or(|it| !std::ptr::eq(it, *table)));
    let cells =
        BTreeMap::from_iter(tables.flat_map(|table| table.cells()).map(|(.., cell)| (cell.row, cell)));
    let mut all: Vec<Question<'a>> = Vec::new();
    for (index, cell) in cells {
        let row = &loaded.rows[index];
        if all.last().is_none_or(|last| last.scenario.id != row.of.id) {
            all.push(Question { scenario: &row.of, answers: Vec::new() });
        }
        all.last_mut().expect("the scenario was just added").answers.push(RowAnswer::of(row, cell));
    }
    all
}

impl<'a> RowAnswer<'a> {
    fn of(row: &'a StoredRow, cell: &'a Cell) -> RowAnswer<'a> {
        let (verdict, tone) = words::cell(Some(cell)).swap_remove(0);
        let runs = counted(cell.runs, "run");
        let mut parts = vec![match cell.failures.first() {
            None => format!("{verdict} in {runs}"),
            Some(worst) if worst.runs == 0 => {
                format!("{}, in the search", row.head.describe(&worst.violation.property))
            }
            Some(worst) => {
                format!(
                    "{}, in {} of {runs}",
                    row.head.describe(&worst.violation.property),
                    thousands(worst.runs)
                )
            }
        }];
        parts.extend(margin::long(cell));
        parts.extend(row.shortfalls.iter().map(|it| it.sentence.replace('`', "")));
        let is_unexpected = row.status >= RowStatus::Unexpected;
        parts.extend(is_unexpected.then(|| "the scenario does not expect that".to_owned()));
        RowAnswer { row, cell, text: parts.join("; "), tone: if is_unexpected { Tone::Bad } else { tone } }
    }
}

/// The models that failed while their real system did not, or the other way round.
fn disagreeing_models<'a>(answers: &[RowAnswer<'a>]) -> Vec<&'a str> {
    let differs = |model: &&RowAnswer<'a>| {
        let real = answers
            .iter()
            .find(|it| it.row.head.variant.strip_prefix("real-") == Some(&model.row.head.variant));
        real.is_some_and(|real| real.cell.failures.is_empty() != model.cell.failures.is_empty())
    };
    answers.iter().filter(differs).map(|model| &*model.row.head.variant).collect()
}

/// `None` if there are no such scenarios.
pub(super) fn html(report: &ReportContext<'_>) -> Option<Html> {
    let all = questions(report);
    (!all.is_empty()).then(|| html! {
        dl.questions { @for Question { scenario, answers } in &all {
            dt { a href={ "#s-" (scenario.id) } { (scenario.title) } }
            @for RowAnswer { row, cell, text, tone } in answers { dd {
                code { (row.head.variant) } " "
                a class=(class(*tone)) href=[(!cell.failures.is_empty()).then(|| format!("#{}", anchor(cell)))] { (text) }
            } }
            @for model in disagreeing_models(answers) { dd.open { "The model " code { (model) } " and its real system disagree in these runs. Trust the real one." } }
            @if !scenario.cure.is_empty() { dd.aside { "Prevented by: " (scenario.cure) } }
        } }
    })
}

/// Empty if there are no such scenarios.
pub(super) fn markdown(report: &ReportContext<'_>) -> String {
    let mut text = String::new();
    for Question { scenario, answers } in questions(report) {
        text += &format!("- **{}**\n", escape_markdown(&scenario.title));
        for answer in answers {
            text += &format!(
                "  - {}\n",
                escape_markdown(&format!("{}: {}", answer.row.head.variant, answer.text))
            );
        }
    }
    text
}
