//! Words the outages, waits and throughput of a sweep, and the conditions on which a clean result rests.

use crate::formatting::{counted, distinct, thousands};
use crate::grid::words::some_of;
use crate::paint::{BAD, HEAD, paint};
use crate::width::{TEXT, wrapped};
use fencepost_model::WorkFigures;
use fencepost_scenario::{Figure, FigureFloors};
use fencepost_sweep::store::{FigureChange, FigureTrend, StoredRow};
use fencepost_sweep::{FigureShift, FigureTally, Harm, Row, RowStatus, Shortfall};

pub(crate) const TITLE: &str = "Outages, waits and throughput";
pub(crate) const HEADINGS: [&str; 3] = ["longest outage", "longest wait", "jobs a second"];
pub(crate) const TO_ALLOW_NO_JOB: &str = "So the checks had no work to judge. If the scenario means that, write `jobs-per-second = 0` under `[floor]`.";

/// The figures of one scenario variant, whether it has just run or is stored.
pub(crate) struct RowFigures<'a> {
    pub scenario: &'a str,
    pub variant: &'a str,
    tally: &'a FigureTally,
    floors: &'a FigureFloors,
    shortfalls: &'a [Shortfall],
    has_damage: bool,
}

impl<'a> RowFigures<'a> {
    pub fn of(row: &'a Row) -> RowFigures<'a> {
        RowFigures {
            scenario: &row.scenario,
            variant: &row.variant,
            tally: &row.tally.figures,
            floors: &row.floors,
            shortfalls: &row.shortfalls,
            has_damage: row.tally.properties.iter().any(|it| it.broken > 0 && is_damage(it.property)),
        }
    }

    pub fn of_stored(row: &'a StoredRow) -> RowFigures<'a> {
        let is_found = row.search.iter().flat_map(|it| &it.found).any(|it| is_damage(&it.property));
        RowFigures {
            scenario: &row.head.scenario,
            variant: &row.head.variant,
            tally: &row.figures,
            floors: &row.head.expect.floors,
            shortfalls: &row.shortfalls,
            has_damage: is_found || row.properties.iter().any(|it| it.broken > 0 && is_damage(&it.property)),
        }
    }

    /// Whether the scenario requires anything of these figures.
    pub fn has_floors(&self) -> bool {
        self.floors.iter().any(|(figure, floor)| figure.is_time() || floor.limit > 0)
    }

    /// Each figure with its floor, and whether it breaks that.
    pub fn cells(&self) -> impl Iterator<Item = (String, bool)> {
        Figure::all().map(|figure| {
            let value = self.tally.value(figure).map_or("-".to_owned(), |value| figure.rounded(value));
            let floor = self.floors.get(&figure).map(|it| format!(" (limit {})", figure.written(it.limit)));
            let is_broken =
                self.shortfalls.iter().any(|it| it.figure == figure && it.status == RowStatus::Unexpected);
            (format!("{}{}", value.trim_end_matches(" jobs a second"), floor.unwrap_or_default()), is_broken)
        })
    }

    fn name(&self) -> String {
        format!("{}/{}", self.scenario, self.variant)
    }
}

fn is_damage(property: &str) -> bool {
    Harm::of_property(property) == Harm::Data
}

/// The table of the rows that have floors, and the notes. Empty if there is neither.
pub(crate) fn terminal(rows: &[RowFigures<'_>]) -> String {
    let notes = String::from_iter(notes(rows).iter().map(|note| wrapped("", "  ", note, TEXT)));
    [table(rows), notes].iter().filter(|it| !it.is_empty()).map(|it| format!("\n{it}")).collect()
}

fn table(rows: &[RowFigures<'_>]) -> String {
    let line = |row: &RowFigures<'_>| Vec::from_iter([(row.name(), false)].into_iter().chain(row.cells()));
    let mut lines = Vec::from_iter(rows.iter().filter(|row| row.has_floors()).map(line));
    if lines.is_empty() {
        return String::new();
    }
    lines.insert(0, Vec::from_iter([""].iter().chain(&HEADINGS).map(|it| ((*it).to_owned(), false))));
    let width =
        |column: usize| lines.iter().map(|line| line[column].0.chars().count()).max().unwrap_or(0) + 2;
    let widths = Vec::from_iter((0..=HEADINGS.len()).map(width));
    let mut text = String::new();
    for (number, line) in lines.iter().enumerate() {
        let cell = |((word, is_broken), width): (&(String, bool), &usize)| {
            let style = if number == 0 {
                HEAD
            } else if *is_broken {
                BAD
            } else {
                anstyle::Style::new()
            };
            paint(style, word) + &" ".repeat(width - word.chars().count())
        };
        text += String::from_iter(line.iter().zip(&widths).map(cell)).trim_end();
        text.push('\n');
    }
    text
}

/// Sentences about the rows without damage whose runs were milder than a reader may think.
pub(crate) fn notes(rows: &[RowFigures<'_>]) -> Vec<String> {
    let with = |applies: fn(&WorkFigures) -> bool| {
        let undamaged = rows.iter().filter(|row| !row.has_damage);
        Vec::from_iter(undamaged.filter_map(|row| Some((row, row.tally.work.filter(applies)?))))
    };
    let stopped = with(|work| work.deadline_stops > 0);
    let of_deadline = (!stopped.is_empty()).then(|| {
        format!(
            "In {}, holders checked their deadline, and stopped when it had passed. If your code has no such check, \
             write `obeys-deadline = false` under `[workload]`.",
            places(rows, stopped.iter().map(|(row, _)| *row))
        )
    });
    let failing = with(|work| work.failed_acquires * 2 > work.acquires);
    let of_acquires = (!failing.is_empty()).then(|| {
        let failed = thousands(failing.iter().map(|(_, work)| work.failed_acquires).sum());
        let all = thousands(failing.iter().map(|(_, work)| work.acquires).sum());
        let places = places(rows, failing.iter().map(|(row, _)| *row));
        format!("In {places}, {failed} of {all} acquires timed out or were refused.")
    });
    let losing = with(|work| work.lost_locks > 0);
    let of_losses = (!losing.is_empty()).then(|| {
        let times = counted(losing.iter().map(|(_, work)| work.lost_locks).sum(), "time");
        let places = places(rows, losing.iter().map(|(row, _)| *row));
        format!("In {places}, a living holder lost its lock {times}.")
    });
    let idle = with(|work| work.jobs + work.late_jobs == 0);
    let of_jobs = (!idle.is_empty())
        .then(|| format!("In {}, no job finished.", places(rows, idle.iter().map(|(row, _)| *row))));
    [of_jobs, of_losses, of_deadline, of_acquires].into_iter().flatten().collect()
}

/// Names some rows, or their scenarios if they have several.
fn places<'a>(all: &[RowFigures<'_>], rows: impl Iterator<Item = &'a RowFigures<'a>> + Clone) -> String {
    let scenarios = distinct(rows.clone().map(|row| row.scenario));
    let is_whole = all.iter().filter(|row| scenarios.contains(&row.scenario)).count() == rows.clone().count();
    if is_whole { some_of(scenarios) } else { some_of(rows.map(RowFigures::name)) }
}

/// Says how a figure or its floor has changed since an earlier run.
pub(crate) fn change_in_words(change: &FigureChange) -> String {
    let FigureChange { figure, trend, shift, floor_before, floor_now, .. } = *change;
    let of_value = shift.map(|FigureShift { better, worse, is_mean, .. }| {
        let (before, now) = if trend == FigureTrend::Better { (worse, better) } else { (better, worse) };
        let verb = if now > before { "grows" } else { "falls" };
        let mean = if is_mean && figure.is_time() { ", on average over the runs" } else { "" };
        format!(
            "{} {verb} from {} to {}{mean}",
            figure.meaning(),
            figure.rounded(before),
            figure.rounded(now)
        )
    });
    let key = format!("`floor.{}`", figure.word());
    let of_floor = match [floor_before, floor_now].map(|floor| floor.map(|it| figure.written(it))) {
        _ if trend != FigureTrend::Accepted => None,
        [Some(old), Some(new)] => Some(format!("this change moves {key} from {old} to {new}")),
        [Some(old), None] => Some(format!("this change removes {key}, which was {old}")),
        [None, new] => new.map(|new| format!("this change sets {key} to {new}")),
    };
    Vec::from_iter(of_value.into_iter().chain(of_floor)).join("; ")
}

/// Names the command that lowers the floors of a scenario.
pub(crate) fn to_accept(scenario: &str) -> String {
    let scenario = fencepost_sweep::store::quoted(scenario);
    format!("If it is intended, `fencepost run {scenario} --accept-weaker` lowers the floors.")
}
