//! Compares two sweeps: what got worse, and what got better.
//!
//! In each scenario variant, a property has one of three levels: it held, it broke outside the claims, or it
//! broke inside them. It got worse if the level rose on a seed that both sweeps ran. A violation that only
//! additional seeds reveal is reported, but does not count as worse. Likewise, it got better only if the
//! seed that broke it was run again. A variant without runs is not compared. The number of broken runs is reported
//! but not judged, because any small change to the simulation shifts it.

use super::FigureTrend;
use super::count::{StoredProperty, StoredRow};
use super::old_runs::{NEWER_PROPERTIES, current_id};
use super::{FigureChange, MarginChange, MarginTrend, RowChanges, is_safety};
use crate::Exit;
use crate::{Harm, Partition, StandingKind};
use fencepost_model::lock_name;
use fencepost_model::partition::row_digest;
use fencepost_model::{Standing, property_name};

/// How badly a property broke in one scenario variant, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BreakLevel {
    Held,
    /// The property broke, but only in runs that the lock's claims do not cover.
    Outside,
    /// The property broke in a run in which all of the lock's assumptions held.
    Inside,
}

/// How the result for one property of one scenario variant changed between two sweeps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PropertyChange {
    /// The case id of the first run that shows the new result; `None` if the property held.
    pub case: Option<String>,
    pub scenario: String,
    pub variant: String,
    pub property: String,
    pub kind: ChangeKind,
    /// Broken runs and all runs, first in the older sweep and then in the newer one.
    pub counts: [(u64, u64); 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ChangeKind {
    /// The result got worse, from the first level to the second.
    Worse(BreakLevel, BreakLevel),
    /// The result looks worse, but only on a seed that the older sweep did not run.
    Uncovered(BreakLevel, BreakLevel),
    Better(BreakLevel, BreakLevel),
    /// The severity is not known to have changed, but a different number of runs broke the property.
    Moved,
    /// The property now breaks outside the claims, and the scenario was changed to allow that.
    Accepted,
}

/// The differences between the results of an older and a newer sweep.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Comparison {
    /// The changed properties, in the order of the newer sweep.
    pub changes: Vec<PropertyChange>,
    /// Scenario variants that only the older sweep has.
    pub gone: Vec<String>,
    /// Scenario variants that only the newer sweep has.
    pub new: Vec<String>,
    /// Scenarios whose text has changed.
    pub edited: Vec<String>,
    /// The number of scenario variants that both sweeps ran with the same seed, or both searched.
    pub compared: u64,
    /// The scenario variants whose settings, margins or figures have changed.
    pub rows: Vec<RowChanges>,
}

impl Comparison {
    pub fn of(before: &[StoredRow], now: &[StoredRow]) -> Comparison {
        Comparison::of_parts((before, None), (now, None))
    }

    /// Like [`of`](Comparison::of), for rows that may come from one part of a split sweep.
    pub fn of_parts(
        before: (&[StoredRow], Option<Partition>),
        now: (&[StoredRow], Option<Partition>),
    ) -> Comparison {
        let (parts, before, now) = ([before.1, now.1], before.0, now.0);
        let mut comparison = Comparison::default();
        let name = |row: &StoredRow| format!("{}/{}", row.head.scenario, row.head.variant);
        for row in now.iter().filter(|row| has_runs(row)) {
            let Some(older) = same_variant(before, row) else {
                comparison.new.push(name(row));
                continue;
            };
            comparison.compared += u64::from(have_common_run(older, row, parts));
            let id = &row.head.scenario;
            if older.of.digest != row.of.digest && !comparison.edited.contains(id) {
                comparison.edited.push(id.clone());
            }
            comparison.changes.extend(row.properties.iter().filter_map(|property| {
                let in_runs = change(older, row, property, parts);
                let is_worse = in_runs.as_ref().is_some_and(|it| matches!(it.kind, ChangeKind::Worse(..)));
                let change = worse_in_search(older, row, property).filter(|_| !is_worse).or(in_runs)?;
                let kind = if is_accepted(&change, older, row) { ChangeKind::Accepted } else { change.kind };
                Some(PropertyChange { kind, ..change })
            }));
            comparison.rows.extend(RowChanges::of(older, row));
        }
        let gone = before.iter().filter(|row| has_runs(row) && same_variant(now, row).is_none());
        comparison.gone = gone.map(name).collect();
        comparison
    }

    pub fn worse(&self) -> impl Iterator<Item = &PropertyChange> {
        self.changes.iter().filter(|change| change.is_worse())
    }

    /// A change for the worse is unexpected. A margin that got lost, or a baseline without a row in common, is unclear.
    pub fn exit(&self) -> Exit {
        let is_worse = self.worse().next().is_some()
            || self.margins(MarginTrend::Smaller).next().is_some()
            || self.figures().any(|(_, figure)| figure.trend == FigureTrend::Worse);
        if is_worse {
            Exit::Unexpected
        } else if self.compared == 0 || self.margins(MarginTrend::Unknown).next().is_some() {
            Exit::Unclear
        } else {
            Exit::AsExpected
        }
    }

    pub fn figures(&self) -> impl Iterator<Item = (&RowChanges, &FigureChange)> {
        self.rows.iter().flat_map(|row| row.figures.iter().map(move |figure| (row, figure)))
    }

    #[doc(hidden)]
    pub fn margins(&self, trend: MarginTrend) -> impl Iterator<Item = (&RowChanges, &MarginChange)> {
        let all = self.rows.iter().flat_map(|row| row.margins.iter().map(move |margin| (row, margin)));
        all.filter(move |(_, margin)| margin.trend == trend)
    }
}

fn is_accepted(change: &PropertyChange, before: &StoredRow, now: &StoredRow) -> bool {
    let allows = |row: &StoredRow| {
        row.head.expect.broken.contains(&change.property)
            || row.head.expect.may_break.contains(&change.property)
    };
    let is_new_limit = change.is_worse() && matches!(change.kind, ChangeKind::Worse(_, BreakLevel::Outside));
    is_new_limit && allows(now) && !allows(before) && !now.head.expect.ask
}

impl PropertyChange {
    pub fn is_worse(&self) -> bool {
        matches!(self.kind, ChangeKind::Worse(..)) && is_safety(&self.property)
    }
}

/// Finds the row of another sweep that has runs of the same scenario and variant.
fn same_variant<'a>(rows: &'a [StoredRow], row: &StoredRow) -> Option<&'a StoredRow> {
    let (scenario, variant) = (row.head.scenario.as_str(), row.head.variant.as_str());
    let is_renamed = |other: &&StoredRow| {
        current_id(&other.head.scenario) == current_id(scenario)
            && lock_name::stored(&other.head.variant) == lock_name::stored(variant)
    };
    let with_runs = || rows.iter().filter(|other| has_runs(other));
    let same = with_runs().find(|other| other.head.scenario == scenario && other.head.variant == variant);
    same.or_else(|| with_runs().find(is_renamed))
}

fn has_runs(row: &StoredRow) -> bool {
    row.runs + row.crashes > 0 || row.lost.is_some()
}

fn have_common_run(
    before: &StoredRow,
    now: &StoredRow,
    [old_part, new_part]: [Option<Partition>; 2],
) -> bool {
    let made = |row: &StoredRow, part: Option<Partition>| {
        let digest = row_digest(&row.head.scenario, &row.head.variant);
        let seeds = (row.head.seeds.from..row.head.seeds.to)
            .filter(move |seed| part.is_none_or(|it| it.takes(digest, *seed)));
        seeds.take((row.runs + row.crashes) as usize).chain(row.lost)
    };
    let mut older = made(before, old_part).peekable();
    let is_common = |seed| {
        while older.next_if(|old| *old < seed).is_some() {}
        older.peek() == Some(&seed)
    };
    before.search.is_some() && now.search.is_some() || made(now, new_part).any(is_common)
}

/// Whether a sweep ran this seed. Seeds are run in order, so a sweep that ended early has the first ones.
fn has_run(row: &StoredRow, part: Option<Partition>, seed: u64) -> bool {
    let digest = row_digest(&row.head.scenario, &row.head.variant);
    let is_taken = |seed: &u64| part.is_none_or(|part| part.takes(digest, *seed));
    let is_reached = || match row.lost {
        Some(lost) => seed <= lost,
        None if row.missing == 0 => true,
        None => (row.head.seeds.from..seed)
            .filter(is_taken)
            .nth((row.runs + row.crashes).saturating_sub(1) as usize)
            .is_none(),
    };
    row.head.seeds.contains(seed) && is_taken(&seed) && is_reached()
}

fn change(
    before: &StoredRow,
    now: &StoredRow,
    property: &StoredProperty,
    [old_part, new_part]: [Option<Partition>; 2],
) -> Option<PropertyChange> {
    // A property that the older sweep could not judge has not got worse.
    let name = &property.property;
    let is_newer = NEWER_PROPERTIES.iter().chain(&property_name::ON_REQUEST).any(|newer| newer == name);
    let is_newly_observed = now.head.expect.unasked.contains(name)
        && before.property(name).is_none_or(|it| it.not_offered == before.runs);
    if is_newer && !before.head.properties.contains(name) || is_newly_observed {
        return None;
    }
    let empty = StoredProperty::empty(&property.property);
    let older = before.property(&property.property).unwrap_or(&empty);
    let ((was, old_seed), (is, seed)) = (break_level(older), break_level(property));
    let kind = if is > was {
        let both_ran = seed.is_some_and(|seed| has_run(before, old_part, seed));
        if both_ran { ChangeKind::Worse(was, is) } else { ChangeKind::Uncovered(was, is) }
    } else if is < was && old_seed.is_some_and(|seed| has_run(now, new_part, seed)) {
        ChangeKind::Better(was, is)
    } else if (older.broken, before.runs) != (property.broken, now.runs) && was > BreakLevel::Held {
        ChangeKind::Moved
    } else {
        return None;
    };
    Some(PropertyChange {
        case: seed.map(|seed| now.typed(seed)),
        scenario: now.head.scenario.clone(),
        variant: now.head.variant.clone(),
        property: property.property.clone(),
        kind,
        counts: [(older.broken, before.runs), (property.broken, now.runs)],
    })
}

/// A violation in the newer sweep's search that is worse than anything in the older sweep. `None` unless both searched.
fn worse_in_search(before: &StoredRow, now: &StoredRow, property: &StoredProperty) -> Option<PropertyChange> {
    let name = &property.property;
    let searched = |row: &StoredRow| {
        let found = row.search.as_ref()?.found.iter().filter(|found| found.property == *name);
        let level = |is_inside| if is_inside { BreakLevel::Inside } else { BreakLevel::Outside };
        Some(found.map(|found| level(found.standing == Standing::Inside)).max().unwrap_or(BreakLevel::Held))
    };
    // A search ends at its first lost update, so it says nothing about the other properties then.
    let has_ended_early =
        before.search.as_ref()?.found.iter().any(|found| found.property == property_name::NO_LOST_UPDATE);
    let older = before.property(name).filter(|_| !has_ended_early)?;
    let (was, is) = (searched(before)?.max(break_level(older).0), searched(now)?);
    (is > was).then(|| PropertyChange {
        case: Some(now.story(Harm::of_property(name))),
        scenario: now.head.scenario.clone(),
        variant: now.head.variant.clone(),
        property: name.clone(),
        kind: ChangeKind::Worse(was, is),
        counts: [(older.broken, before.runs), (property.broken, now.runs)],
    })
}

/// How badly a property broke, and the first seed that shows it.
fn break_level(property: &StoredProperty) -> (BreakLevel, Option<u64>) {
    let inside = property.standings.iter().find(|one| one.standing == StandingKind::Inside);
    match (inside, property.first) {
        (Some(inside), _) => (BreakLevel::Inside, Some(inside.example.seed)),
        (None, Some(first)) => (BreakLevel::Outside, Some(first)),
        (None, None) => (BreakLevel::Held, None),
    }
}
