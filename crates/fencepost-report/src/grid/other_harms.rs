//! Names the harms that the short grid leaves out because they are not damage to the data.

use super::margin;
use super::settings::without_twins;
use super::short::{OtherHarm, ShortCell, ShortGrid};
use crate::formatting::{distinct, list};
use fencepost_explore::grid::{FaultFamily, GridLock, Harm, Outage};
use fencepost_job::unsafe_harms;
use fencepost_model::property_name::EXCLUSIVE_GRANT;
use fencepost_sweep::store::is_longer_outage;

pub(crate) const OTHER_HARMS: &str = "What else can go wrong?";

const NO_FAULT: &str = "without a fault";

/// The heading of a line, and the sentence that ends it.
#[derive(Clone, Copy, PartialEq)]
struct Label {
    name: &'static str,
    explanation: &'static str,
}

/// One line for each harm, with the locks that have it and their margins.
pub(crate) fn other_harms(grid: &ShortGrid<'_>) -> Vec<(&'static str, String)> {
    let mut all: Vec<(Harm, Label, &str, String)> = Vec::new();
    for (row, lock) in grid.locks.iter().enumerate() {
        for (family, cells) in &grid.columns {
            let shown = cells[row].others.iter().filter(|other| {
                is_shown(lock, &cells[row], other) || is_longer(other.stall, grid.outages[row])
            });
            all.extend(shown.map(|other| (other.harm, label(other), &*lock.name, cause(*family, other))));
        }
    }
    all.sort_by_key(|(harm, ..)| *harm);
    let line = |label: Label| {
        let causes_of = |lock: &str| {
            let causes = distinct(all.iter().filter(|it| (it.1, it.2) == (label, lock)).map(|it| &*it.3));
            if causes.contains(&NO_FAULT) { NO_FAULT.to_owned() } else { list(causes) }
        };
        let locks = distinct(all.iter().filter(|it| it.1 == label).map(|it| it.2));
        let clause = |causes: String| {
            let same = Vec::from_iter(locks.iter().copied().filter(|lock| causes_of(lock) == causes));
            format!("{}: {causes}", without_twins(&same))
        };
        let clauses = distinct(locks.iter().map(|lock| causes_of(lock))).into_iter().map(clause);
        (label.name, Vec::from_iter(clauses).join("; ") + label.explanation)
    };
    distinct(all.iter().map(|it| it.1)).into_iter().map(line).collect()
}

/// Two holders are news only if nothing guards the data, and if they begin clearly before its damage does.
fn is_shown(lock: &GridLock, cell: &ShortCell<'_>, other: &OtherHarm<'_>) -> bool {
    match other.harm {
        Harm::Exclusion if !unsafe_harms(lock).contains(&Harm::Exclusion) => false,
        Harm::Exclusion => cell.worst.is_none() || begins_sooner(other, cell),
        // Old tokens matter only where they are checked, and a skipped job is told as the price of its fix.
        Harm::Fencing => unsafe_harms(lock).contains(&Harm::Fencing),
        Harm::Skipped => false,
        Harm::Progress => other.margin.is_some_and(|(margin, _)| margin.fault.is_none()),
        _ => true,
    }
}

/// A stall is news if it lasts clearly longer than the outage in the table.
fn is_longer(stall: Option<Outage>, in_table: Option<Outage>) -> bool {
    match (stall, in_table) {
        (Some(Outage::Lasts(stall)), Some(Outage::Lasts(in_table))) => is_longer_outage(in_table, stall),
        _ => stall > in_table,
    }
}

fn begins_sooner(other: &OtherHarm<'_>, cell: &ShortCell<'_>) -> bool {
    other.margin.zip(cell.margin).is_some_and(|((own, _), (of_data, _))| own.begins_before(of_data))
}

fn label(other: &OtherHarm<'_>) -> Label {
    let (name, explanation) = match other.harm {
        Harm::Fencing => ("refused holders", ". A holder gets an old token, which the database refuses"),
        Harm::Exclusion if other.margin.is_some_and(|(it, _)| it.property == EXCLUSIVE_GRANT) => {
            ("granted twice", ", while the first lease still runs")
        }
        Harm::Exclusion => ("exclusion violated", ", so two clients hold the lock"),
        Harm::Progress if other.margin.is_some_and(|(it, _)| it.fault.is_none()) => {
            ("slow hand-over", ", a client waits although nobody uses the lock")
        }
        Harm::Progress => ("outages", ""),
        _ => ("wrong replies", ""),
    };
    Label { name, explanation }
}

fn cause(family: FaultFamily, other: &OtherHarm<'_>) -> String {
    if let Some(stall) = other.stall.filter(|_| other.margin.is_none_or(|(it, _)| it.fault.is_some())) {
        return format!("{stall} after a server's {}", family.label());
    }
    let Some((found, _)) = other.margin else { return format!("{}, of unknown size", family.label()) };
    match margin::plain(found) {
        None => NO_FAULT.to_owned(),
        Some(text) if family == FaultFamily::LateWrite => format!("{text} from the data too"),
        Some(text) => text,
    }
}
