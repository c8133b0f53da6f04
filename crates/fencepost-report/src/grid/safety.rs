//! Answers whether the locks of a run are safe. Any harm counts, even if a scenario expects it.

use super::words::some_of;
use crate::formatting::{counted, thousands};
use fencepost_explore::grid::{Doubt, Failure, GridLock, GridTable, Harm, LockTotal};
use fencepost_job::Safety;
use fencepost_model::Standing;

/// Whether a lock got stuck, and no fault beyond its assumptions explains that.
pub(crate) fn is_stall(failure: &Failure) -> bool {
    failure.harm == Harm::Progress && !matches!(failure.violation.standing, Standing::Outside(_))
}

/// The result of a whole run in a headline and a few sentences.
pub(crate) struct Answer {
    pub headline: String,
    /// `Yes`, `No` or `Not known` after the headline, if that asks about a single lock.
    pub word: Option<&'static str>,
    pub sentences: Vec<String>,
}

impl Answer {
    pub fn of(tables: &[&GridTable]) -> Answer {
        // The failures of a lock with a bug on purpose say nothing about the real lock.
        let locks = tables.iter().flat_map(|table| table.locks.iter().map(move |lock| (*table, lock)));
        let locks: Vec<_> = locks.filter(|(_, lock)| lock.head.defects.is_empty()).collect();
        let (word, why) = match locks[..] {
            [] => ("Not known", "Every lock in this run has a bug on purpose.".to_owned()),
            [(table, lock)] => of_one(table, lock),
            _ => return of_several(&locks),
        };
        let sentences = [why].into_iter().chain(other_failures(&locks)).collect();
        Answer { headline: "Is it safe?".to_owned(), word: Some(word), sentences }
    }
}

fn of_one(table: &GridTable, lock: &GridLock) -> (&'static str, String) {
    match Safety::of(table, lock) {
        Safety::NotSafe(harm) => {
            ("No", format!("With {}, {} {}.", lock.name, deed(harm), extent(lock, harm)))
        }
        Safety::Safe => ("Yes", format!("Under these faults, {}.", evidence(lock))),
        Safety::NotKnown => (
            "Not known",
            format!("No harm was done in {}, but {}.", counted(lock.runs(), "run"), gap(table, lock)),
        ),
    }
}

fn of_several(locks: &[(&GridTable, &GridLock)]) -> Answer {
    let with = |wanted: Safety| locks.iter().filter(move |(table, lock)| Safety::of(table, lock) == wanted);
    let names = |wanted| with(wanted).next().map(|_| some_of(with(wanted).map(|place| name(place, locks))));
    let mut sentences = Vec::new();
    for harm in Harm::all() {
        sentences.extend(names(Safety::NotSafe(harm)).map(|names| format!("With {names}, {}.", deed(harm))));
    }
    sentences.extend(names(Safety::Safe).map(|names| format!("With {names}, the data stayed safe.")));
    if let (Some(names), Some((table, lock))) = (names(Safety::NotKnown), with(Safety::NotKnown).next()) {
        sentences.push(format!("With {names}, no harm was found, but {}.", gap(table, lock)));
    }
    let safe: Vec<_> = with(Safety::Safe).copied().collect();
    sentences.extend(other_failures(&safe));
    let all = locks.len();
    let headline = match all - safe.len() - with(Safety::NotKnown).count() {
        0 if safe.len() == all => format!("All {all} locks are safe under these faults"),
        0 => format!("No harm was found with these {all} locks"),
        1 => format!("1 of {all} locks is not safe under these faults"),
        harmed if harmed == all => format!("None of these {all} locks is safe under these faults"),
        harmed => format!("{harmed} of {all} locks are not safe under these faults"),
    };
    Answer { headline, word: None, sentences }
}

/// The name of a lock, with its first scenario if another table has a lock of that name too.
fn name((table, lock): &(&GridTable, &GridLock), all: &[(&GridTable, &GridLock)]) -> String {
    let more = if table.columns.len() > 1 { " and others" } else { "" };
    match all.iter().filter(|(_, other)| other.name == lock.name).count() {
        1 => lock.name.clone(),
        _ => format!("{} (in {}{more})", lock.name, table.columns[0].scenario.id),
    }
}

/// Sentences about failures that do not make a lock unsafe, but that nobody should miss.
fn other_failures(locks: &[(&GridTable, &GridLock)]) -> Vec<String> {
    let sentence = |harm: Harm| {
        let mut harmed = locks.iter().filter(|(_, lock)| lock.failures(harm).next().is_some()).peekable();
        harmed.peek()?;
        Some(format!("With {}, {}.", some_of(harmed.map(|(_, lock)| &lock.name)), deed(harm)))
    };
    [Harm::Progress, Harm::Other].into_iter().filter_map(sentence).collect()
}

pub(crate) fn deed(harm: Harm) -> &'static str {
    match harm {
        Harm::Data => "data was damaged",
        Harm::Fencing => "fencing tokens were out of order",
        Harm::Exclusion => "the lock was granted or held twice at once",
        other => other.meaning(),
    }
}

/// The runs of a lock with this harm, as the end of a sentence: `in 8 of 16 runs`.
pub(crate) fn extent(lock: &GridLock, harm: Harm) -> String {
    let runs = counted(lock.runs(), "run");
    match lock.total(harm) {
        LockTotal::Broke(0) => format!("in the search, though in none of {runs}"),
        LockTotal::Broke(harmed) => format!("in {} of {runs}", thousands(harmed)),
        LockTotal::Held => format!("in none of {runs}, nor in the search"),
        LockTotal::NotOffered => "is not judged for this lock".to_owned(),
        _ => format!("in none of {runs}, which does not rule it out"),
    }
}

/// The runs on which the word *safe* rests.
pub(crate) fn evidence(lock: &GridLock) -> String {
    let (runs, searched) = (counted(lock.runs(), "random run"), counted(lock.searched(), "run"));
    format!("no data was damaged in {runs} and {searched} of the search")
}

/// The reason why a lock without harm is not known to be safe.
pub(crate) fn gap(table: &GridTable, lock: &GridLock) -> String {
    let of_cell = |(cell, column): (&Option<_>, &fencepost_explore::grid::Column)| {
        let doubt = cell
            .as_ref()
            .map_or(Some(&Doubt::NotRun), |cell: &fencepost_explore::grid::Cell| cell.doubt.as_ref());
        match doubt? {
            Doubt::Unclear(why) => Some(format!("in `{}` {why}", column.scenario.id)),
            Doubt::NotRun => Some(format!("`{}` did not run with {}", column.scenario.id, lock.name)),
            Doubt::NotSearched => Some("there was no search: `run --grid` makes one".to_owned()),
            _ => None,
        }
    };
    lock.cells.iter().zip(&table.columns).find_map(of_cell).unwrap_or_else(|| "no fault struck".to_owned())
}
