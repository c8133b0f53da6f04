//! The words of the grid's cells, and the legend and notes below it.

use super::margin;
use crate::formatting::{counted, distinct, list, thousands};
use fencepost_explore::grid::{
    Cell, CellVerdict, Column, Doubt, Failure, GridLock, GridTable, Harm, severity,
};

/// Marks a harm that only the search found.
const SEARCH_MARK: &str = "*";
/// The word for *held* if the lock does not even try to exclude others.
const DATA_SAFE: &str = "data safe";
const REST_UNCLEAR: &str = "rest unclear";

/// The tone of a word, which outputs show as a colour.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tone {
    Good,
    Bad,
    /// Something broke, but not the data.
    Warning,
    Neutral,
}

/// The words of a cell: each harm with its number of runs, or else the verdict.
pub(crate) fn cell(cell: Option<&Cell>) -> Vec<(String, Tone)> {
    let Some(cell) = cell else { return vec![(CellVerdict::NotRun.word().to_owned(), Tone::Neutral)] };
    let word = |word: &str, tone| (word.to_owned(), tone);
    match cell.verdict() {
        CellVerdict::Broke => {
            let rest = hides_doubt(cell).then(|| word(REST_UNCLEAR, Tone::Neutral));
            cell.failures.iter().map(failure).chain(rest).collect()
        }
        CellVerdict::Held if is_unharmed(cell) => vec![word(CellVerdict::Held.word(), Tone::Good)],
        CellVerdict::Held => vec![word(DATA_SAFE, Tone::Good)],
        other => vec![word(other.word(), Tone::Neutral)],
    }
}

/// Checks that nothing broke, and that exclusion was among the things judged.
pub(super) fn is_unharmed(cell: &Cell) -> bool {
    cell.verdict() == CellVerdict::Held && !cell.not_offered.contains(&Harm::Exclusion)
}

/// Whether a reader would take the data for safe, although the runs do not show that.
fn hides_doubt(cell: &Cell) -> bool {
    matches!(cell.doubt, Some(Doubt::Unclear(_))) && cell.failure(Harm::Data).is_none()
}

pub(crate) fn failure(failure: &Failure) -> (String, Tone) {
    let extent = match failure.runs {
        0 => SEARCH_MARK.to_owned(),
        runs => format!(" {}", thousands(runs)),
    };
    let tone = if failure.harm <= Harm::Fencing { Tone::Bad } else { Tone::Warning };
    (format!("{}{extent}", failure.harm.word()), tone)
}

/// The number of random runs behind each cell of a column, such as `20 runs`.
pub(crate) fn runs(table: &GridTable, column: usize) -> String {
    let runs = || table.locks.iter().filter_map(|lock| lock.cells[column].as_ref()).map(|cell| cell.runs);
    let (least, most) = (runs().min().unwrap_or(0), runs().max().unwrap_or(0));
    format!("{}{}", if least < most { "up to " } else { "" }, counted(most, "run"))
}

/// The meaning of each word that occurs in these tables.
pub(crate) fn legend(tables: &[&GridTable]) -> Vec<(String, String)> {
    let slots = || tables.iter().flat_map(|table| &table.locks).flat_map(|lock| &lock.cells);
    let cells = || slots().flatten();
    let mut entries: Vec<(String, String)> = Vec::new();
    let mut add = |is_used: bool, word: &str, meaning: &str| {
        entries.extend(is_used.then(|| (word.to_owned(), meaning.to_owned())));
    };
    for harm in Harm::all() {
        add(cells().any(|cell| cell.failure(harm).is_some()), harm.word(), harm.meaning());
    }
    let is_rare = cells().flat_map(|cell| &cell.failures).any(|failure| failure.runs == 0);
    add(is_rare, SEARCH_MARK, "only the search found it, by choosing when the faults strike");
    let words: Vec<String> = slots().flat_map(|slot| cell(slot.as_ref())).map(|(word, _)| word).collect();
    let is_used = |word: &str| words.iter().any(|known| known == word);
    for (_, word, meaning) in CellVerdict::ALL {
        add(is_used(word), word, meaning);
    }
    add(is_used(DATA_SAFE), DATA_SAFE, "no data was damaged; the lock does not offer exclusion");
    for (word, meaning) in margin::LEGEND {
        add(cells().filter_map(margin::short).any(|text| text.starts_with(word)), word, meaning);
    }
    add(cells().any(|cell| margin::outage(cell).is_some()), super::short::OUTAGE, margin::OUTAGE_MEANING);
    entries
}

/// Divides columns that do not fit side by side into those for clients and those for servers, each with a heading.
/// They stay together if one of the two would have fewer than two columns.
pub(crate) fn groups(
    table: &GridTable,
    columns: Vec<usize>,
    do_fit: bool,
) -> Vec<(Option<&'static str>, Vec<usize>)> {
    let (servers, clients): (Vec<usize>, Vec<usize>) =
        columns.iter().partition(|index| table.columns[**index].scenario.hits_servers);
    match do_fit || servers.len().min(clients.len()) < 2 {
        true => vec![(None, columns)],
        false => vec![(Some("At clients"), clients), (Some("At servers"), servers)],
    }
}

/// Sentences about cells and locks that the table alone would misrepresent.
pub(crate) fn notes(tables: &[&GridTable]) -> Vec<String> {
    doubts(tables).into_iter().chain(tables.iter().filter_map(|table| unequal_leases(table))).collect()
}

/// The notes without the one on leases. In a job, each lock meets faults that fit its own lease.
pub(crate) fn doubts(tables: &[&GridTable]) -> Vec<String> {
    let cells = || tables.iter().flat_map(|table| table.cells());
    let mut notes = Vec::new();
    if cells().any(|(.., cell)| cell.doubt == Some(Doubt::NotSearched) && !cell.failures.is_empty()) {
        notes.push(
            "There was no search, so more may break than a cell says. `run --grid` makes one.".to_owned(),
        );
    }
    let reason = |cell: &Cell| match &cell.doubt {
        Some(Doubt::Unclear(why)) if hides_doubt(cell) => Some(why.clone()),
        _ => None,
    };
    for why in distinct(cells().filter_map(|(.., cell)| reason(cell))) {
        let places = cells().filter(|(.., cell)| reason(cell).as_ref() == Some(&why));
        let places = places.map(|(lock, column, _)| format!("{}/{}", column.scenario.id, lock.head.variant));
        notes.push(format!("Unclear in {}: {why}.", some_of(places)));
    }
    for word in distinct(cells().flat_map(|(.., cell)| &cell.spared)) {
        let places = cells().filter(|(.., cell)| cell.spared.contains(word));
        let places = places.map(|(lock, column, _)| format!("{}/{}", column.scenario.id, lock.head.variant));
        notes.push(format!("A `{word}` has no target in {}.", some_of(places)));
    }
    for lock in tables.iter().flat_map(|table| &table.locks) {
        if !lock.head.defects.is_empty() {
            notes.push(format!("{} has a bug on purpose: {}.", lock.name, list(&lock.head.defects)));
        }
        if !lock.varying.is_empty() {
            notes.push(format!("{} differs between the scenarios in {}.", lock.name, list(&lock.varying)));
        }
    }
    notes
}

/// Warns that a longer lease outlasts more faults; `None` if all locks of the table have the same.
fn unequal_leases(table: &GridTable) -> Option<String> {
    let leases = distinct(table.locks.iter().filter_map(GridLock::lease));
    let names =
        |lease| some_of(table.locks.iter().filter(|lock| lock.lease() == Some(lease)).map(|lock| &lock.name));
    let groups: Vec<String> = leases.iter().map(|lease| format!("{lease} for {}", names(*lease))).collect();
    (groups.len() > 1)
        .then(|| format!("The leases differ, and a longer one outlasts more faults: {}.", groups.join("; ")))
}

/// Lists up to four names, and counts the others.
pub(crate) fn some_of(names: impl IntoIterator<Item: ToString>) -> String {
    const NAMED: usize = 4;
    let mut names: Vec<String> = names.into_iter().map(|name| name.to_string()).collect();
    if names.len() > NAMED + 1 {
        let others = names.split_off(NAMED).len();
        names.push(format!("{others} more"));
    }
    list(names)
}

/// The failure to show first: one that a lock promises to prevent, or else the worst. Of equal ones, it is
/// the first that random runs show too, and whose cell has a cause to show, such as two holders.
pub(crate) fn first_failure<'a>(
    tables: &[&'a GridTable],
) -> Option<(&'a GridLock, &'a Column, &'a Cell, &'a Failure)> {
    let cells = tables.iter().flat_map(|table| table.cells());
    let failures =
        cells.filter_map(|(lock, column, cell)| Some((lock, column, cell, cell.failures.first()?)));
    failures.min_by_key(|(lock, _, cell, failure)| {
        let is_planted = !lock.head.defects.is_empty();
        let rank = severity(&failure.violation.property, false);
        (
            is_planted,
            !failure.is_inside_claims(),
            rank,
            failure.runs == 0,
            cell.failures.len() == 1,
            failure.seed.is_some(),
        )
    })
}
