//! Answers whether the data was safe with the locks of a run, and whether the locks had two holders. Any harm counts, even if a scenario expects it.

use super::words::some_of;
use crate::formatting::{counted, distinct, either, thousands};
use fencepost_explore::grid::{Doubt, Failure, GridLock, GridTable, Harm, LockTotal};
use fencepost_job::Safety;
use fencepost_model::{FaultImpact, FaultKind, Gate, Standing};

const UNGUARDED: &str = "nothing checks the data, so a longer fault can still damage it";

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
    pub fn of(table: &GridTable) -> Answer {
        // The failures of a lock with a bug on purpose say nothing about the real lock.
        let locks = Vec::from_iter(table.locks.iter().filter(|lock| lock.head.defects.is_empty()));
        let (word, why) = match locks[..] {
            [] => ("Not known", "Every lock in this run has a bug on purpose.".to_owned()),
            [lock] => of_one(table, lock),
            _ => return of_several(table, &locks),
        };
        let sentences = [why].into_iter().chain(other_failures(&locks)).collect();
        Answer { headline: "Is the data safe?".to_owned(), word: Some(word), sentences }
    }
}

fn of_one(table: &GridTable, lock: &GridLock) -> (&'static str, String) {
    let (word, mut why) = match Safety::of(table, lock) {
        Safety::NotSafe(harm) => {
            return ("No", format!("With {}, {} {}.", lock.name, deed(harm), extent(lock, harm)));
        }
        Safety::Safe if lock.gate() == Gate::None => {
            ("Yes", format!("Under these faults, {}. But {UNGUARDED}.", evidence(lock)))
        }
        Safety::Safe => ("Yes", format!("Under these faults, {}.", evidence(lock))),
        Safety::NotKnown => (
            "Not known",
            format!("No data was damaged in {}, but {}.", counted(lock.runs(), "run"), gap(table, lock)),
        ),
    };
    if has_done(lock, Harm::Exclusion) {
        why += &format!(" The lock itself violated mutual exclusion {}.", extent(lock, Harm::Exclusion));
    }
    (word, why)
}

fn of_several(table: &GridTable, locks: &[&GridLock]) -> Answer {
    let with =
        |wanted: Safety| Vec::from_iter(locks.iter().copied().filter(|it| Safety::of(table, it) == wanted));
    let (safe, not_known) = (with(Safety::Safe), with(Safety::NotKnown));
    let undamaged = [&safe[..], &not_known].concat();
    let held_twice = Vec::from_iter(undamaged.iter().copied().filter(|lock| has_done(lock, Harm::Exclusion)));

    let mut sentences =
        Vec::from_iter(Harm::all().filter_map(|harm| sentence(&with(Safety::NotSafe(harm)), deed(harm))));
    sentences.extend(sentence(&safe, "the data stayed safe"));
    if let Some(lock) = not_known.first() {
        sentences.extend(sentence(&not_known, &format!("no data was damaged, but {}", gap(table, lock))));
    }
    let unguarded = Vec::from_iter(safe.iter().copied().filter(|lock| lock.gate() == Gate::None));
    sentences.extend(sentence(&unguarded, UNGUARDED));
    sentences.extend(sentence(&held_twice, "the lock itself violated mutual exclusion"));
    sentences.extend(other_failures(&safe));
    sentences.extend(weakest(locks));
    sentences.push(scope(table));

    let all = locks.len();
    let holders = match held_twice.len() {
        0 => String::new(),
        count if count == all => ", but each violated mutual exclusion".to_owned(),
        count => format!(", but {count} violated mutual exclusion"),
    };
    let headline = match all - undamaged.len() {
        0 if not_known.is_empty() => {
            format!("The data is safe with these {all} locks under these faults{holders}")
        }
        0 => format!("No data was damaged with these {all} locks{holders}"),
        harmed if harmed == all => {
            format!("The data is safe with none of these {all} locks under these faults")
        }
        harmed => format!("The data is not safe with {harmed} of {all} locks under these faults"),
    };
    Answer { headline, word: None, sentences }
}

fn has_done(lock: &GridLock, harm: Harm) -> bool {
    lock.failures(harm).next().is_some()
}

/// Says what happened with these locks; `None` if there are none.
fn sentence(locks: &[&GridLock], event: &str) -> Option<String> {
    (!locks.is_empty()).then(|| format!("With {}, {event}.", some_of(locks.iter().map(|lock| &lock.name))))
}

/// Sentences about failures that do not make a lock unsafe, but that nobody should miss.
fn other_failures(locks: &[&GridLock]) -> Vec<String> {
    let harmed = |harm| Vec::from_iter(locks.iter().copied().filter(|lock| has_done(lock, harm)));
    [Harm::Progress, Harm::Other].into_iter().filter_map(|harm| sentence(&harmed(harm), deed(harm))).collect()
}

/// Names the locks that did the worst harm of the table in the largest share of their runs. `None` if no lock did harm.
fn weakest(locks: &[&GridLock]) -> Option<String> {
    let harm = Harm::all().find(|harm| locks.iter().any(|lock| has_done(lock, *harm)))?;
    let harmed = Vec::from_iter(locks.iter().copied().filter(|lock| has_done(lock, harm)));
    let largest = harmed.iter().map(|lock| share_ppm(lock, harm)).max()?;
    let weakest = Vec::from_iter(harmed.into_iter().filter(|lock| share_ppm(lock, harm) == largest));
    let names = some_of(weakest.iter().map(|lock| &lock.name));
    let subject = match weakest.len() {
        count if count == locks.len() => "No design is weaker than another".to_owned(),
        1 => format!("The weakest design is {names}"),
        _ => format!("The weakest designs are {names}"),
    };
    Some(format!("{subject}: {} {}.", deed(harm), extent(weakest[0], harm)))
}

/// The share of a lock's random runs that have this harm, in millionths.
fn share_ppm(lock: &GridLock, harm: Harm) -> u64 {
    lock.failures(harm).map(|failure| failure.runs).sum::<u64>() * 1_000_000 / lock.runs().max(1)
}

/// Names the usual faults that were not tried, and the command that recommends.
fn scope(table: &GridTable) -> String {
    use FaultImpact::{ClockOffset, ClockRate, ClockStep, Crash, Silence, Sleep, Stop};
    const USUAL: [(&str, &[FaultImpact]); 4] = [
        ("crashes", &[Crash]),
        ("partitions", &[Silence]),
        ("wrong clocks", &[ClockOffset, ClockStep, ClockRate]),
        ("pauses", &[Stop, Sleep]),
    ];
    let kinds = table.columns.iter().flat_map(|column| &column.faults).filter_map(|word| FaultKind::of(word));
    let tried = distinct(kinds.map(|kind| kind.facts().impact));
    let untried = USUAL.iter().filter(|(_, impacts)| !impacts.iter().any(|impact| tried.contains(impact)));
    let untried = either(untried.map(|(name, _)| name));
    let gap = if untried.is_empty() { untried } else { format!("These runs say nothing about {untried}. ") };
    format!("{gap}For a recommendation, give the file of designs to `fencepost compare`.")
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
fn evidence(lock: &GridLock) -> String {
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
