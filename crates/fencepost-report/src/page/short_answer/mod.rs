//! The answer in one screen: the verdict, the short table, what sets each limit, and the code to write.
//!
//! [`ShortAnswer`] has its words. The terminal, the page and Markdown only arrange them.

mod assumed;
mod charts;
mod choice;
mod design;
mod differences;
mod fixes;
mod headroom;
mod html;
mod late_write;
mod limits;
mod lock_table;
mod markdown;
mod operations;
mod pairs;
mod picks;
mod record;
mod terminal;

pub(super) use differences::folder_of;
pub use terminal::{short_answer, story_command, table_so_far, whole_answer};

use super::{DataSheets, LoadedRun, ReportContext};
use crate::ci::review;
use crate::formatting::{as_set, distinct};
use crate::grid::margin::OUTAGE_MEANING;
use crate::grid::margin::{STILL_MOVING, tie, tolerated};
use crate::grid::other_harms::{OTHER_HARMS, other_harms};
use crate::grid::settings::without_twins;
use crate::grid::short::{AT_RISK, QUESTION, ShortCell, ShortGrid};
use crate::grid::{settings, words};
use differences::Difference;
use fencepost_explore::grid::{Column, FaultFamily, GridTable};
use fencepost_job::{JobAnswer, JobKind, Pick, column_of};
use fencepost_model::Gate;
use fixes::Code;
use lock_table::{Evidence, LEASE, LockTable};

const LIMITS: &str = "What sets each limit?";
const WARNINGS: &str = "What should you know about the library?";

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
    /// The code of each recommended fix, and then that of the alternative.
    code: Vec<Code>,
    /// The question that `grid` answers.
    question: String,
    /// `None` unless the answer compares locks. It then stands before `grid`.
    locks: Option<Comparison<'a>>,
    /// `None` unless `compare` has made the run.
    job: Option<&'a JobAnswer>,
}

struct Comparison<'a> {
    table: LockTable<'a>,
    differences: Vec<Difference>,
    /// Sentences about that which is the same for all locks, and about the settings that change a cell.
    shared: Vec<String>,
}

#[derive(serde::Serialize)]
pub struct Verdict {
    pub headline: String,
    /// Each line is a paragraph.
    pub reason: String,
    /// The name of the row to take; `None` if there is no recommendation.
    pub recommended: Option<String>,
}

/// A question, and its answers with a label each.
struct Part {
    heading: &'static str,
    rows: Vec<(String, String)>,
}

impl<'a> ShortAnswer<'a> {
    /// `None` if the run has no table.
    pub fn of(report: &ReportContext<'a>) -> Option<ShortAnswer<'a>> {
        let job = report.loaded.answer.as_ref();
        let mut answer = ShortAnswer::of_table(report.loaded.grid.main_table()?, job, false);
        if let Some(job) = job {
            answer.add_verdict(report.loaded, job);
            answer.verdict.iter_mut().for_each(|verdict| verdict.add_bug_searches(job));
            answer.parts.insert(0, Part::of(headroom::HEADING, headroom::rows(job)));
        }
        answer.parts.retain(|part| !part.rows.is_empty());
        Some(answer)
    }

    /// The answer without its verdict. While the search `is_running`, only final cells are filled.
    fn of_table(table: &'a GridTable, job: Option<&'a JobAnswer>, is_running: bool) -> ShortAnswer<'a> {
        let mut grid = ShortGrid::of(table);
        if let Some(job) = job.filter(|job| !job.kind.has_data()) {
            grid.show(&Vec::from_iter(job.rows.iter().map(|row| &row.two_holders[..])));
        }
        let parts = vec![Part::of(LIMITS, grid.causes()), Part::of(OTHER_HARMS, other_harms(&grid))];
        let (keys, remarks, measured) = (keys(table, &grid, job), Vec::new(), Vec::new());
        let question = job.map_or(QUESTION.to_owned(), assumed::question);
        let mut answer = ShortAnswer {
            table,
            grid,
            verdict: None,
            remarks,
            measured,
            keys,
            parts,
            code: Vec::new(),
            question,
            locks: None,
            job,
        };
        if let Some(job) = job {
            answer.add_job(job, is_running);
        }
        if job.and_then(JobAnswer::judged_guard).is_none() {
            answer.keys.extend(fence_key(&answer.grid));
        }
        answer
    }

    /// The numbers on which the table rests, each after its topic.
    fn settings(&self) -> Vec<(&'static str, String)> {
        let mut all = settings::facts(self.table);
        all.extend(self.job.map(|job| assumed::facts(self.table, job)).unwrap_or_default());
        all
    }

    /// The facts of [`settings`](Self::settings) that have these topics, as a list. `None` if there are none.
    fn settings_about(&self, topics: &[&str]) -> Option<String> {
        let facts = self.settings().into_iter().filter(|(topic, _)| topics.contains(topic));
        facts.map(|(_, fact)| fact).reduce(|all, fact| format!("{all}, {fact}"))
    }

    /// The numbers from which the margins follow, as far as the table does not have them.
    fn numbers(&self) -> Option<String> {
        self.settings_about(match &self.locks {
            None => &["lease", "renewal", "work", "servers"],
            Some(locks) if locks.table.rows().any(|row| row.label == LEASE) => &["work"],
            Some(_) => &["lease", "renewal", "work"],
        })
    }

    /// `None` if the stored run is too old to have its largest faults.
    fn meaning_of_safe(&self) -> Option<String> {
        let limits = self.settings_about(&["faults", "drift", "network"])?;
        let has_several_kinds = |column: &Column| distinct(&column.faults).len() > 1;
        let is_pair = |index| FaultFamily::of_column(self.table, index).is_pair();
        let together = match self.job {
            Some(_) if (0..self.table.columns.len()).any(is_pair) => {
                "one kind of fault at a time, or two in a partition"
            }
            None if self.table.columns.iter().any(has_several_kinds) => {
                "the faults of one scenario at a time"
            }
            _ => "one kind of fault at a time",
        };
        Some(format!(
            "`safe` means that no run failed. That is evidence, not a proof. Tested: {together}, {limits}."
        ))
    }

    /// Says that the locks are simulated, with which numbers, and for which job.
    fn what_was_simulated(&self) -> Option<String> {
        let numbers = self.numbers().map(|numbers| format!("Simulated with these settings: {numbers}."));
        numbers
            .into_iter()
            .chain(self.job.map(assumed::job))
            .reduce(|numbers, job| format!("{numbers} {job}"))
    }

    /// The runs behind the red cells, in the order of the tables.
    pub fn cases(&self) -> Vec<&str> {
        let of_locks = self.locks.iter().flat_map(|it| it.table.rows()).flat_map(|row| &row.cells);
        let of_locks = of_locks.filter_map(|cell| match &cell.evidence {
            Some(Evidence::Run(case)) => Some(&**case),
            _ => None,
        });
        let of_faults =
            self.grid.columns.iter().flat_map(|(_, cells)| cells).filter_map(|it| it.case.as_deref());
        of_locks.chain(of_faults).collect()
    }

    /// Sentences about the job, its data and its machines.
    fn about_job(&self) -> Vec<String> {
        let sentences = |job| {
            [
                Some(assumed::job(job)),
                assumed::data(job),
                assumed::redis(self.table),
                assumed::one_machine(job),
            ]
        };
        self.job.into_iter().flat_map(sentences).flatten().collect()
    }

    /// Whether the answer goes on to say what to change. A guard only says whether the margins hold.
    fn gives_advice(&self) -> bool {
        self.job.is_some_and(|job| job.judged_guard().is_none())
    }

    fn add_job(&mut self, job: &'a JobAnswer, is_running: bool) {
        self.locks = LockTable::of(self.table, job, is_running).map(|table| Comparison {
            differences: table.differences(self.table),
            shared: table.shared(job),
            table,
        });
        self.remarks = remarks(job);
        self.keys.extend(words::doubts(&[self.table]));
        self.keys.extend(stop_key(self.table, job));
        let beside_table = match &mut self.locks {
            Some(comparison) => &mut comparison.shared,
            None => {
                self.keys.extend(ties(&self.grid, job));
                self.keys.extend(design::sentences(job));
                &mut self.keys
            }
        };
        beside_table.extend(pairs::sentences(job));
        beside_table.extend(job.named().filter_map(design::bare_majority));
        beside_table.extend(design::safe_settings(job));
        beside_table.extend(approximate_key(job));
        for (label, (row, lock)) in self.grid.labels.iter_mut().zip(job.rows.iter().zip(&self.table.locks)) {
            *label = choice::label(row, lock);
        }
        self.grid.outages = job.rows.iter().map(|row| row.limits.outage).collect();
        if is_running {
            self.grid.hide_unfinished(self.table);
            // The outage of a tick has runs of its own, which come last.
            self.grid
                .outages
                .iter_mut()
                .filter(|_| job.kind == JobKind::Tick)
                .for_each(|outage| *outage = None);
        }
        if !job.measured.is_empty() {
            let measured = |(family, _): &(FaultFamily, _)| {
                job.measured.get(family).map_or("-".to_owned(), |it| as_set(*it))
            };
            self.measured = self.grid.columns.iter().map(measured).collect();
        }
    }

    fn add_verdict(&mut self, loaded: &LoadedRun, job: &JobAnswer) {
        if let Some(guard) = job.judged_guard() {
            let headline = review::headline(guard, &loaded.verdict(None));
            self.verdict = Some(Verdict { headline, reason: String::new(), recommended: None });
            let gated = self.table.locks.iter().filter(|lock| lock.gate() != Gate::None);
            self.keys
                .extend(gated.map(|lock| {
                    format!("The file says that with {}, {}.", lock.name, lock.gate().meaning())
                }));
            self.parts[0] = Part::of("When can two clients hold the lock?", limits::of_two_holders(job));
            self.parts.insert(0, Part::of(headroom::FLOORS, headroom::floors(guard)));
            return;
        }
        let limits = limits::rows(self.table, job);
        if !limits.is_empty() || job.omits_trials {
            self.parts[0].rows = limits;
        }
        if let Some(why) = loaded.incomplete() {
            self.verdict = Some(Verdict::none(format!("The run is incomplete: {why}.")));
            return;
        }
        let mut verdict = Verdict::of(self.table, job);
        if job.omits_trials && !job.compares_locks {
            verdict.reason += " To try other settings and maintenance operations, name one lock or add `-v`.";
        }
        self.verdict = Some(verdict);
        self.parts.insert(0, Part::of(fixes::HEADING, fixes::rows(self.table, job)));
        if job.kind == JobKind::Leader {
            self.parts.insert(1, Part::of("When are there two leaders?", limits::of_two_leaders(job)));
        }
        self.parts.push(Part::of(operations::OF_THE_BEST, operations::of_recommended(job)));
        self.code = Code::of_choice(self.table, job);
        self.parts.push(Part::of(WARNINGS, assumed::warnings(job)));
    }
}

/// The event `answer` of `compare --format json`, with its line break; `None` for another run.
#[doc(hidden)]
pub fn answer_line(loaded: &LoadedRun, sheets: &DataSheets) -> Option<String> {
    let answer = ShortAnswer::of(&ReportContext::of(loaded, sheets, None))?;
    let Verdict { headline, reason, recommended } = answer.verdict?;
    let job = loaded.answer.as_ref()?;
    let names = |pick: &Pick| Vec::from_iter(pick.rows.iter().map(|index| &job.rows[*index].name));
    let event = serde_json::json!({
        "event": "answer",
        "headline": headline,
        "reason": reason.replace('\n', " "),
        "recommended": recommended,
        "remarks": answer.remarks,
        "kind": job.kind,
        "for-double-work": job.picks.as_ref().map(|picks| names(&picks.double_work)),
        "for-correct-data": job.picks.as_ref().map(|picks| names(&picks.correct_data)),
        "mistake": job.mistake,
        "bug-searches": job.bug_searches,
        "rows": job.rows,
    });
    Some(format!("{event}\n"))
}

impl Part {
    fn of(heading: &'static str, rows: Vec<(impl Into<String>, String)>) -> Part {
        Part { heading, rows: rows.into_iter().map(|(label, text)| (label.into(), text)).collect() }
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
    // The headroom is known once the file has been judged.
    for row in job.rows.iter().filter(|row| row.cure_of.is_none() && job.guard.is_some()) {
        all.extend(row.limits.of_data().filter_map(|column| {
            let (measured, safe) = (*job.measured.get(&column.faults)?, column.safe_size()?);
            let (name, faults) = (&row.name, column.faults.label());
            let mut headroom = row.headroom.iter().filter(|it| column_of(it.hazard) == Some(column.faults));
            (measured > safe && !headroom.any(|it| it.headroom.is_enough())).then(|| {
                format!("Your measured {faults} of {} is beyond the margin of {name}.", as_set(measured))
            })
        }));
    }
    all.extend(
        job.untested_workload.iter().map(|name| format!("The table is not about your workload `{name}`.")),
    );
    all.extend(distinct(&job.notes).into_iter().map(|note| format!("Note: {note}.")));
    all
}

/// A sentence for each column in which the margins of the named locks only seem to differ.
fn ties(grid: &ShortGrid<'_>, job: &JobAnswer) -> Vec<String> {
    let of_column = |(family, cells): &(FaultFamily, Vec<ShortCell<'_>>)| {
        let named = job.rows.iter().zip(cells).filter(|(row, _)| row.cure_of.is_none());
        let margins = Vec::from_iter(named.filter_map(|(_, cell)| Some(&cell.margin?.0)));
        Some(format!("Under {}, {}.", family.label(), tie(&margins)?))
    };
    grid.columns.iter().filter_map(of_column).collect()
}

/// `None` if no margin is approximate.
fn approximate_key(job: &JobAnswer) -> Option<String> {
    let mut results = job.rows.iter().flat_map(|row| {
        let columns = row.limits.of_data().map(|it| &it.tolerated);
        columns.chain(row.two_holders.iter().map(|it| &it.tolerated))
    });
    let cell = tolerated(results.find(|it| it.is_moving())?);
    Some(format!("In `{cell}`, {STILL_MOVING}. `--effort 4` searches further."))
}

/// The words of the short table that need a key.
fn keys(table: &GridTable, grid: &ShortGrid<'_>, job: Option<&JobAnswer>) -> Vec<String> {
    let mut keys = Vec::new();
    if grid.columns.iter().any(|(family, _)| *family == FaultFamily::LateWrite) {
        keys.push(late_write::key(job));
    }
    let left_out = if table.is_of_job() { " It leaves out faults of the servers." } else { "" };
    keys.push(format!("Outage: {OUTAGE_MEANING}.{left_out}"));
    if grid.columns.iter().flat_map(|(_, cells)| cells).any(|cell| cell.text == AT_RISK) {
        keys.push(
            "At risk: no run damaged the data, but the lock failed in a way that nothing guards against."
                .to_owned(),
        );
    }
    keys
}

fn fence_key(grid: &ShortGrid<'_>) -> Option<String> {
    let is_fenced = grid.locks.iter().any(|lock| lock.gate().needs_tokens());
    is_fenced.then(|| {
        "Fenced: the database stores the lock's fencing token at each read, and rejects writes with an older one.".to_owned()
    })
}

/// Behind a check at the data, it does not matter whether a holder stops.
fn stop_key(table: &GridTable, job: &JobAnswer) -> Option<String> {
    let rows = job.rows.iter().zip(&table.locks);
    let relying = rows.filter(|(row, lock)| row.stops_when_told && lock.gate() == Gate::None);
    let names = words::some_of(relying.map(|(row, _)| &row.name));
    (!names.is_empty()).then(|| format!("With {names}, a holder has to stop when it is told of a loss."))
}
