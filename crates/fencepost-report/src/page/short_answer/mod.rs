//! The answer in one screen: the verdict, the short table, what sets each limit, and the code to write.
//!
//! [`ShortAnswer`] has its words. The terminal, the page and Markdown only arrange them.

mod choice;
mod html;
mod limits;
mod markdown;
mod operations;
mod terminal;

pub use terminal::{short_answer, story_command};

use super::{DataSheets, LoadedRun, ReportContext};
use crate::ci::review;
use crate::formatting::{as_set, distinct};
use crate::grid::other_harms::{OTHER_HARMS, other_harms};
use crate::grid::settings::without_twins;
use crate::grid::short::{AT_RISK, ShortGrid};
use crate::grid::words;
use crate::recipe::{DataStore, OUTSIDE_CALLS, REPEATED_WORK, recipes, token_source};
use choice::{Choice, Choices};
use fencepost_explore::grid::{FaultFamily, GridTable};
use fencepost_job::{JobAnswer, RowAnswer};
use fencepost_model::Gate;
use fencepost_scenario::Cure;

const LIMITS: &str = "What sets each limit?";
const ONE_ROW: &str = "The simulated job reads one existing row, works, and updates that row.";

pub(super) struct ShortAnswer<'a> {
    table: &'a GridTable,
    grid: ShortGrid<'a>,
    /// `None` unless `compare` has made the run.
    pub verdict: Option<Verdict>,
    /// Sentences about numbers that defeat each other, or that were not used.
    remarks: Vec<String>,
    /// The user's own largest fault for each column. Empty if the job has no such figures.
    measured: Vec<String>,
    /// Sentences that stand below the table.
    keys: Vec<String>,
    parts: Vec<Part>,
    code: Option<Code>,
    /// Empty unless `compare` has made the run.
    rows: &'a [RowAnswer],
}

pub(super) struct Verdict {
    pub headline: String,
    reason: String,
    /// The name of the row to take; `None` if there is no recommendation.
    recommended: Option<String>,
}

/// A question, and its answers with a label each.
struct Part {
    heading: &'static str,
    rows: Vec<(String, String)>,
}

struct Code {
    /// At least one.
    recipes: Vec<(DataStore, &'static str)>,
    notes: Vec<&'static str>,
}

impl<'a> ShortAnswer<'a> {
    /// `None` if the run has no table.
    pub fn of(report: &ReportContext<'a>) -> Option<ShortAnswer<'a>> {
        let table = report.loaded.grid.main_table()?;
        let grid = ShortGrid::of(table);
        let parts = vec![Part::of(LIMITS, grid.causes()), Part::of(OTHER_HARMS, other_harms(&grid))];
        let (keys, remarks, measured) = (keys(&grid), Vec::new(), Vec::new());
        let rows = report.loaded.answer.as_ref().map_or(&[][..], |job| &job.rows);
        let mut answer =
            ShortAnswer { table, grid, verdict: None, remarks, measured, keys, parts, rows, code: None };
        match &report.loaded.answer {
            Some(job) => answer.add_job(report, job),
            None => answer.keys.extend(fence_key(&answer.grid)),
        }
        answer.parts.retain(|part| !part.rows.is_empty());
        Some(answer)
    }

    fn add_job(&mut self, report: &ReportContext<'_>, job: &JobAnswer) {
        let choices = Choices::of(report, job);
        self.remarks = remarks(job);
        self.keys.push(ONE_ROW.to_owned());
        self.keys.extend(words::doubts(&[self.table]));
        self.keys.extend(stop_key(&choices.all));
        for (label, choice) in self.grid.labels.iter_mut().zip(&choices.all) {
            *label = choice.label();
        }
        if !job.measured.is_empty() {
            let measured = |(family, _): &(FaultFamily, _)| {
                job.measured.get(family).map_or("-".to_owned(), |it| as_set(*it))
            };
            self.measured = self.grid.columns.iter().map(measured).collect();
        }
        if let Some(guard) = job.guard.as_ref().filter(|guard| guard.is_judged) {
            let headline = review::headline(guard, &report.loaded.verdict(None));
            self.verdict = Some(Verdict { headline, reason: String::new(), recommended: None });
            let gated = choices.all.iter().filter(|it| it.gate() != Gate::None);
            self.keys.extend(
                gated.map(|it| format!("The file says that with {}, {}.", it.row.name, it.gate().meaning())),
            );
            self.parts[0] = Part::of("When can two clients hold the lock?", limits::of_two_holders(job));
            return;
        }
        let limits = limits::rows(self.table, job);
        if !limits.is_empty() {
            self.parts[0].rows = limits;
        }
        self.parts.insert(0, Part::of("Which locks protect the data?", choices.rows()));
        self.parts
            .extend(choices.best().map(|best| Part::of(operations::OF_THE_BEST, operations::rows(best.row))));
        self.verdict = Some(choices.verdict());
        self.code = choices.best().and_then(Code::of);
        if choices.best().is_none_or(|best| best.cure() != Some(Cure::Fence)) {
            self.keys.extend(fence_key(&self.grid));
        }
    }
}

/// The event `answer` of `compare --format json`, with its line break; `None` for another run.
#[doc(hidden)]
pub fn answer_line(loaded: &LoadedRun, sheets: &DataSheets) -> Option<String> {
    let answer = ShortAnswer::of(&ReportContext::of(loaded, sheets, None))?;
    let Verdict { headline, reason, recommended } = answer.verdict?;
    let event = serde_json::json!({
        "event": "answer",
        "headline": headline,
        "reason": reason,
        "recommended": recommended,
        "remarks": answer.remarks,
        "rows": loaded.answer.as_ref()?.rows,
    });
    Some(format!("{event}\n"))
}

impl Part {
    fn of(heading: &'static str, rows: Vec<(impl Into<String>, String)>) -> Part {
        Part { heading, rows: rows.into_iter().map(|(label, text)| (label.into(), text)).collect() }
    }
}

impl Code {
    const HEADING: &'static str = "The code to write";

    fn of(choice: &Choice<'_>) -> Option<Code> {
        let (cure, lock) = (choice.cure()?, &choice.lock.head.lock);
        let notes = (cure == Cure::Fence)
            .then(|| token_source(lock))
            .into_iter()
            .chain([REPEATED_WORK, OUTSIDE_CALLS])
            .collect();
        Some(Code { recipes: recipes(cure, lock), notes }).filter(|code| !code.recipes.is_empty())
    }
}

fn remarks(job: &JobAnswer) -> Vec<String> {
    let finding = |why: &String| {
        let names = job.rows.iter().filter(|row| row.contradictions.contains(why)).map(|row| &*row.name);
        format!("With {}, {why}.", without_twins(&Vec::from_iter(names)))
    };
    let mut all = Vec::from_iter(
        distinct(job.rows.iter().flat_map(|row| &row.contradictions)).into_iter().map(finding),
    );
    for row in job.rows.iter().filter(|row| row.cure_of.is_none()) {
        all.extend(row.limits.of_data().filter_map(|column| {
            let (measured, safe) = (*job.measured.get(&column.faults)?, column.safe_size()?);
            let (name, faults) = (&row.name, column.faults.word());
            (measured > safe).then(|| {
                format!("Your measured {faults} of {} is beyond the margin of {name}.", as_set(measured))
            })
        }));
    }
    all.extend(distinct(&job.notes).into_iter().map(|note| format!("Note: {note}.")));
    all
}

/// The words of the short table that need a key.
fn keys(grid: &ShortGrid<'_>) -> Vec<String> {
    let mut cells = grid.columns.iter().flat_map(|(_, cells)| cells);
    let keys = [
        (
            grid.columns.iter().any(|(family, _)| *family == FaultFamily::LateWrite),
            "Late write: the holder is cut off from the data too, and TCP delivers its write afterwards.",
        ),
        (true, "Outage: the longest time in which nobody gets the lock, although its servers are up."),
        (
            cells.any(|cell| cell.text == AT_RISK),
            "At risk: no run damaged the data, but the lock failed in a way that nothing guards against.",
        ),
    ];
    keys.into_iter().filter(|(is_needed, _)| *is_needed).map(|(_, key)| key.to_owned()).collect()
}

fn fence_key(grid: &ShortGrid<'_>) -> Option<String> {
    let is_fenced = grid.locks.iter().any(|lock| Gate::of(&lock.head.gate).is_some_and(Gate::needs_tokens));
    is_fenced.then(|| {
        "Fenced: reads store the lock's token, and writes check it. See `fencepost explain token`.".to_owned()
    })
}

/// Behind a check at the data, it does not matter whether a holder stops.
fn stop_key(choices: &[Choice<'_>]) -> Option<String> {
    let relying = choices.iter().filter(|it| it.row.stops_when_told && it.gate() == Gate::None);
    let names = words::some_of(relying.map(|it| &it.row.name));
    (!names.is_empty()).then(|| format!("With {names}, a holder has to stop when it is told of a loss."))
}
