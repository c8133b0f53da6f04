//! Says which setting sets each margin and the longest outage, by what a run with another value has shown.

use crate::formatting::{distinct, list};
use crate::grid::margin::tolerated;
use crate::setting_changes::changes_in_words;
use fencepost_explore::grid::{FaultFamily, GridTable};
use fencepost_job::{GuardedHarm, JobAnswer, RowAnswer, ShorterOutage, Tolerated};

const NO_HELP: &str = "no setting was found that helps";

/// The lines of each named lock, with its name before the first. Lines that all locks share come last.
pub(super) fn rows(table: &GridTable, job: &JobAnswer) -> Vec<(String, String)> {
    let named = job.rows.iter().filter(|row| row.cure_of.is_none());
    let mut groups = Vec::from_iter(named.map(|row| (&*row.name, lines(table, row))));
    if let [(_, first), _, ..] = &groups[..] {
        let shared =
            Vec::from_iter(first.iter().filter(|line| groups.iter().all(|it| it.1.contains(line))).cloned());
        groups.iter_mut().for_each(|(_, lines)| lines.retain(|line| !shared.contains(line)));
        groups.push(("each lock", shared));
    }
    groups.into_iter().flat_map(|(name, lines)| labelled(name, lines)).collect()
}

/// The lines, with the name before the first.
pub(super) fn labelled(name: &str, lines: Vec<String>) -> impl Iterator<Item = (String, String)> {
    [name.to_owned()].into_iter().chain(std::iter::repeat(String::new())).zip(lines)
}

/// The margins that a shorter lease narrows even if the data stays safe.
pub(super) fn of_two_holders(job: &JobAnswer) -> Vec<(&str, String)> {
    let margins = |row: &RowAnswer| {
        let columns = row
            .limits
            .columns
            .iter()
            .filter(|it| it.harm == GuardedHarm::TwoHolders && is_harmful(it.faults, &it.tolerated));
        list(columns.map(|it| result(it.faults, &it.tolerated)))
    };
    let safe = job.rows.iter().filter(|row| row.limits.is_safe());
    safe.map(|row| (&*row.name, margins(row))).filter(|(_, text)| !text.is_empty()).collect()
}

pub(super) fn of_two_leaders(job: &JobAnswer) -> Vec<(&str, String)> {
    let margins = |row: &RowAnswer| {
        let harmful = row.two_holders.iter().filter(|it| is_harmful(it.faults, &it.tolerated));
        list(distinct(harmful.map(|it| with_partition(it.faults, &it.tolerated))))
    };
    // A check at the data does not change who leads.
    let rows = job.rows.iter().filter(|row| row.cure_of.is_none() || row.guarded_by.is_none());
    rows.map(|row| (&*row.name, margins(row))).filter(|(_, text)| !text.is_empty()).collect()
}

fn lines(table: &GridTable, row: &RowAnswer) -> Vec<String> {
    let mut all = Vec::new();
    for changes in distinct(row.widenings.iter().map(|it| &it.changes)) {
        let mut same = Vec::from_iter(row.widenings.iter().filter(|it| it.changes == *changes));
        same.sort_by_key(|it| it.tolerated == Tolerated::All);
        let same = same.into_iter();
        all.push(match changes.is_empty() {
            true => format!("{}: {NO_HELP}", list(same.map(|it| it.faults.label()))),
            false => format!(
                "{} gives {}",
                changes_in_words(changes),
                list(same.map(|it| result(it.faults, &it.tolerated)))
            ),
        });
    }
    all.extend(row.shorter_outage.as_ref().map(|it| outage(table, it)));
    all
}

/// Whether these faults do the harm. A pair counts only if it needs both of its faults.
pub(super) fn is_harmful(faults: FaultFamily, found: &Tolerated) -> bool {
    if faults.is_pair() { found.size_beside_another().is_some() } else { *found != Tolerated::All }
}

/// The words of a cell and, for a pair, its partition.
pub(super) fn with_partition(faults: FaultFamily, found: &Tolerated) -> String {
    let cell = tolerated(found);
    if faults.is_pair() { format!("{cell} in a partition") } else { cell }
}

pub(super) fn result(faults: FaultFamily, found: &Tolerated) -> String {
    let (column, cell) = (faults.label(), with_partition(faults, found));
    match (found, faults) {
        (Tolerated::All, _) if faults.is_pair() => format!("no such harm after a {column}"),
        (Tolerated::All, _) => format!("no damage under {column}"),
        (_, FaultFamily::LateWrite | FaultFamily::Other) => format!("{cell} under {column}"),
        _ => cell,
    }
}

fn outage(
    table: &GridTable,
    ShorterOutage { scenario, changes, outage, narrowed }: &ShorterOutage,
) -> String {
    let column = table.columns.iter().find(|column| column.scenario.id == *scenario);
    let cause = column.map_or(&**scenario, |it| &it.scenario.title).to_lowercase();
    let cause = cause.split([',', '(']).next().unwrap_or_default().trim_end();
    let price = narrowed.as_ref().map(|it| format!(", but {}", tolerated(it))).unwrap_or_default();
    match changes.is_empty() {
        true => format!("outage ({cause}): {NO_HELP}"),
        false => format!("outage ({cause}): {} gives {outage}{price}", changes_in_words(changes)),
    }
}
