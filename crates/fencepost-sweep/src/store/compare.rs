//! Compares two sweeps: what got worse, and what got better.
//!
//! In each scenario variant, a property has one of three levels: it held, it broke outside the claims, or it
//! broke inside them. It got worse if the level rose on a seed that both sweeps ran. A violation that only
//! additional seeds reveal is reported, but does not count as worse. Likewise, it got better only if the
//! seed that broke it was run again. A variant without runs is not compared. The number of broken runs is reported
//! but not judged, because any small change to the simulation shifts it.
//!
//! Answers are compared only for the same question. The earlier version of a changed scenario decides.

use super::FigureTrend;
use super::count::{StoredProperty, StoredRow};
use super::old_questions::{asks_all_of, is_same_question};
use super::old_runs::NEWER_PROPERTIES;
use super::pairing::{GoneRow, Pairing, is_same_design, name};
use super::reductions::{reductions, without_target};
use super::{FigureChange, Head, MarginChange, MarginTrend, RowChanges, is_safety};
use crate::Exit;
use crate::{Harm, Partition, StandingKind};
use fencepost_model::partition::row_digest;
use fencepost_model::{Span, Standing, property_name};
use std::collections::BTreeMap;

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
    /// Whether the property must not get worse.
    pub is_guarded: bool,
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

/// Something that a row no longer tests or requires.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reduction {
    pub scenario: String,
    pub variant: String,
    pub sentence: String,
}

/// The differences between the results of an older and a newer sweep.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Comparison {
    /// The changed properties, in the order of the newer sweep.
    pub changes: Vec<PropertyChange>,
    /// Scenario variants that only the older sweep has.
    pub gone: Vec<String>,
    /// Scenario variants that only the newer sweep has.
    pub new: Vec<String>,
    /// The command of the older sweep, if it selected other scenarios or locks. The rows in `new` may then be old ones.
    pub other_selection: Option<String>,
    /// The earlier and the new name of each variant that has got another.
    pub renamed: Vec<(String, String)>,
    /// The ways in which rows ask less than before.
    pub reductions: Vec<Reduction>,
    /// The rows of the older sweep's scenarios with today's locks, and with today's expectations.
    pub asked_again: Vec<StoredRow>,
    /// Scenario variants whose lock and question have both changed, and whose older question was not asked again.
    pub not_asked_again: Vec<String>,
    /// The number of scenario variants that both sweeps ran with the same seed, or both searched.
    pub compared: u64,
    /// The scenario variants whose settings, margins or figures have changed.
    pub rows: Vec<RowChanges>,
}

/// The part of a split sweep that the older rows come from, and that of the newer ones.
type Parts = [Option<Partition>; 2];

impl Comparison {
    pub fn of(before: &[StoredRow], now: &[StoredRow]) -> Comparison {
        Comparison::of_parts(before, now, &[], [None, None])
    }

    /// Like [`of`](Comparison::of), for rows that may come from a part or a selection of a suite. `answers` are the rows of
    /// the [old questions](super::OldQuestion).
    pub fn of_sweeps(
        before: (&Head, &[StoredRow]),
        now: (&Head, &[StoredRow]),
        answers: &[StoredRow],
    ) -> Comparison {
        let mut comparison =
            Comparison::of_parts(before.1, now.1, answers, [before.0.partition, now.0.partition]);
        let [old, new] =
            [before.0, now.0].map(|head| (&head.asked.what, &head.asked.lock, &head.asked.scenario));
        comparison.other_selection =
            (old != new && !comparison.new.is_empty()).then(|| before.0.asked.command());
        comparison
    }

    fn of_parts(before: &[StoredRow], now: &[StoredRow], answers: &[StoredRow], parts: Parts) -> Comparison {
        let Pairing { pairs, gone } = Pairing::of(before, now);
        let answers = BTreeMap::from_iter(answers.iter().map(|row| (name(row), row)));
        let mut comparison = Comparison::default();
        for (older, row) in pairs {
            match older {
                Some(older) => comparison.add_pair(older, row, answers.get(&name(row)).copied(), parts),
                None => comparison.new.push(full_name(row)),
            }
        }
        for GoneRow { before, design } in gone {
            comparison.gone.push(full_name(before));
            let answer =
                design.and_then(|it| Some((it, answers.get(&(&before.head.scenario, &it.head.variant))?)));
            if let Some((today, answer)) = answer {
                let mut answer = expected_like(answer, before);
                answer.head.design.clone_from(&today.head.design);
                comparison.add_answer(before, answer, parts);
            }
        }
        comparison
    }

    fn add_pair(&mut self, older: &StoredRow, row: &StoredRow, answer: Option<&StoredRow>, parts: Parts) {
        let names = (older.head.variant.clone(), row.head.variant.clone());
        if names.0 != names.1 && !self.renamed.contains(&names) {
            self.renamed.push(names);
        }
        let (known_changes, known_rows) = (self.changes.len(), self.rows.len());
        match answer {
            Some(answer) => self.add_answer(older, expected_like(answer, row), parts),
            None if !asks_all_of(older, row) && !is_same_design(&older.head, &row.head) => {
                self.not_asked_again.push(full_name(row));
                self.rows.extend(RowChanges::of(older, row, false));
            }
            None if is_same_question(&older.head, &row.head) => self.add_results(older, row, parts, false),
            None => {
                self.compared += 1;
                self.rows.extend(RowChanges::of(older, row, false));
            }
        }
        let properties = self.changes[known_changes..].iter().filter(|it| it.kind == ChangeKind::Accepted);
        let margins = self.rows[known_rows..].iter().flat_map(|it| &it.margins);
        let margins =
            margins.filter(|it| it.trend == MarginTrend::Accepted).map(|it| it.before.property.as_str());
        let accepted = Vec::from_iter(properties.map(|it| it.property.as_str()).chain(margins));
        let (scenario, variant) = (&row.head.scenario, &row.head.variant);
        let reduction =
            |sentence| Reduction { scenario: scenario.clone(), variant: variant.clone(), sentence };
        self.reductions.extend(reductions(older, row, &accepted).into_iter().map(reduction));
    }

    fn add_answer(&mut self, older: &StoredRow, answer: StoredRow, parts: Parts) {
        self.add_results(older, &answer, parts, true);
        self.asked_again.push(answer);
    }

    /// Compares two answers to one question. Nothing else judges one that `is_asked_again`, so any violation that its
    /// file does not allow counts.
    fn add_results(&mut self, older: &StoredRow, row: &StoredRow, parts: Parts, is_asked_again: bool) {
        self.compared += u64::from(have_common_run(older, row, parts));
        let has_all_faults = without_target(older, row).next().is_none();
        let judged = |property: &StoredProperty| {
            let in_runs = change(older, row, property, parts);
            let is_worse = in_runs.as_ref().is_some_and(|it| matches!(it.kind, ChangeKind::Worse(..)));
            let mut change = worse_in_search(older, row, property).filter(|_| !is_worse).or(in_runs)?;
            let expect = &row.head.expect;
            let is_unexpected =
                !expect.allows(&change.property) && !expect.unasked.contains(&change.property);
            change.is_guarded |= is_asked_again && is_unexpected;
            if is_accepted(&change, older, row) {
                change.kind = ChangeKind::Accepted;
            }
            (has_all_faults || !matches!(change.kind, ChangeKind::Better(..) | ChangeKind::Moved))
                .then_some(change)
        };
        self.changes.extend(row.properties.iter().filter_map(judged));
        self.rows.extend(RowChanges::of(older, row, has_all_faults));
    }

    /// The row whose results were compared under this name, if it is not one of today's.
    pub fn answer(&self, scenario: &str, variant: &str) -> Option<&StoredRow> {
        self.asked_again.iter().find(|row| name(row) == (scenario, variant))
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
        } else if self.compared == 0
            || self.margins(MarginTrend::Unknown).next().is_some()
            || !self.not_asked_again.is_empty()
        {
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

fn full_name(row: &StoredRow) -> String {
    format!("{}/{}", row.head.scenario, row.head.variant)
}

/// The answer to an old question, with the expectations and the files of another row.
fn expected_like(answer: &StoredRow, other: &StoredRow) -> StoredRow {
    let mut answer = answer.clone();
    answer.of.path.clone_from(&other.of.path);
    answer.head.question.clone_from(&other.head.question);
    answer.expect_as(other.head.clone());
    answer
}

/// Whether the files were changed to accept a violation: they allow it for the first time, they name the variant for it
/// for the first time, or `accept-margin` covers it.
fn is_accepted(change: &PropertyChange, before: &StoredRow, now: &StoredRow) -> bool {
    let (old, new, property) = (&before.head.expect, &now.head.expect, &change.property);
    let covers_margin = |least: Span| {
        let mut margins = now.search.iter().flat_map(|search| &search.margins);
        let margin = margins.find(|it| it.harm() == Harm::of_property(property));
        least == Span::ZERO
            || old.accepted_margin != Some(least) && margin.is_some_and(|it| !it.falls_short_of(least.0))
    };
    let is_edited = !old.allows(property)
        || new.allows_by_name(property) && !old.allows_by_name(property)
        || new.accepted_margin.is_some_and(covers_margin);
    change.can_be_accepted() && new.allows(property) && is_edited && !new.ask
}

impl PropertyChange {
    pub fn is_worse(&self) -> bool {
        matches!(self.kind, ChangeKind::Worse(..)) && self.is_guarded
    }

    /// Whether it fails the comparison, and breaks no promise of the lock.
    pub fn can_be_accepted(&self) -> bool {
        self.is_guarded && matches!(self.kind, ChangeKind::Worse(_, BreakLevel::Outside))
    }
}

fn have_common_run(before: &StoredRow, now: &StoredRow, [old_part, new_part]: Parts) -> bool {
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
    [old_part, new_part]: Parts,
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
    // A random run may meet by chance what the older search had found. The margins decide then.
    let was_known = now.search.is_some() && level_in_search(before, name) >= Some(is);
    let kind = if is > was && was_known {
        ChangeKind::Moved
    } else if is > was {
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
        is_guarded: is_safety(name),
    })
}

/// A violation in the newer sweep's search that is worse than anything in the older sweep. `None` unless both searched.
fn worse_in_search(before: &StoredRow, now: &StoredRow, property: &StoredProperty) -> Option<PropertyChange> {
    let name = &property.property;
    // A search ends at its first lost update, so it says nothing about the other properties then.
    let has_ended_early =
        before.search.as_ref()?.found.iter().any(|found| found.property == property_name::NO_LOST_UPDATE);
    let older = before.property(name).filter(|_| !has_ended_early)?;
    let (was, is) = (level_in_search(before, name)?.max(break_level(older).0), level_in_search(now, name)?);
    (is > was).then(|| PropertyChange {
        case: Some(now.story(Harm::of_property(name))),
        scenario: now.head.scenario.clone(),
        variant: now.head.variant.clone(),
        property: name.clone(),
        kind: ChangeKind::Worse(was, is),
        counts: [(older.broken, before.runs), (property.broken, now.runs)],
        is_guarded: is_safety(name),
    })
}

/// How badly a property broke in the search of a row; `None` if it was not searched.
fn level_in_search(row: &StoredRow, property: &str) -> Option<BreakLevel> {
    let found = row.search.as_ref()?.found.iter().filter(|found| found.property == property);
    let level = |is_inside| if is_inside { BreakLevel::Inside } else { BreakLevel::Outside };
    Some(found.map(|found| level(found.standing == Standing::Inside)).max().unwrap_or(BreakLevel::Held))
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
