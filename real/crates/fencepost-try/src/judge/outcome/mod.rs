//! Compares the outcome of a run with its references. One of them has to explain all of it.

mod answers;
mod bookkeeping;
mod failures;

use super::verdict::{Likeness, Reference, Verdict};
use crate::history::History;
use crate::history::baseline::Baseline;
use crate::history::conflicts::{self, Conflict};
use crate::history::locks::{self, LockChange};
use crate::history::noise::new_values;
use crate::history::outcome::{Outcome, difference, differing, part, relinked};
use crate::history::pairs::paired;
use crate::history::work::Progress;
use fencepost_findings::causes::Note;
use fencepost_findings::facts::{
    Difference, Doubt, Ending, Evidence, Item, ItemKind, MASKED, Role, Symptom, Wrong,
};
use fencepost_wire::Fact;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

type Known<'a> = (&'a Reference<'a>, Outcome);

struct Comparison<'a> {
    run: &'a History<'a>,
    baseline: &'a Baseline<'a>,
    found: Outcome,
    known: Vec<Known<'a>>,
    progress: Vec<Progress<'a>>,
    conflicts: OnceCell<Vec<Conflict>>,
    /// The items that refused requests write too, each with the columns that they set; `None` for all of them.
    routine: BTreeMap<Item, Option<BTreeSet<String>>>,
}

pub(super) fn judge(
    run: &History<'_>,
    baseline: &Baseline<'_>,
    references: &[Reference<'_>],
    verdict: &mut Verdict,
) {
    let mut it = Comparison {
        run,
        baseline,
        found: baseline.outcome(run),
        known: references.iter().map(|reference| (reference, baseline.outcome(&reference.history))).collect(),
        progress: (0..run.attempts.len()).map(|attempt| Progress::of(run, attempt, baseline)).collect(),
        conflicts: OnceCell::new(),
        routine: BTreeMap::new(),
    };
    it.routine = it.routine_items();
    let explaining: Vec<Likeness> =
        it.known.iter().filter(|known| it.wrong(known).is_empty()).map(|it| it.0.likeness).collect();
    let damage_before = verdict.symptoms.len();
    if explaining.is_empty() {
        verdict.is_open = true;
        it.without_explanation(verdict);
    } else if explaining.iter().all(|it| *it == Likeness::Retried) {
        it.retried(verdict);
    }
    if !explaining.is_empty() {
        it.stale_keys(verdict);
    }
    it.locks_and_caches(verdict);
    let is_right = |verdict: &Verdict| !verdict.symptoms[damage_before..].iter().any(|it| it.is_damage());
    if !explaining.is_empty() && is_right(verdict) {
        it.ignored_error(verdict);
    }
    if !explaining.contains(&Likeness::Whole) && is_right(verdict) {
        it.repeated_calls(verdict);
        it.repeated_writes(verdict);
        it.short_work(verdict);
        it.refused_work(verdict);
    }
    if is_right(verdict) {
        it.answers(verdict);
        it.note_routine(verdict);
    }
}

impl Comparison<'_> {
    /// The data in which the run differs from a reference.
    fn wrong(&self, (reference, expected): &Known<'_>) -> BTreeSet<Item> {
        let is_data = |item: &Item| {
            // A value that has expired may count the polls of a waiter, so it matters only after a stale read.
            let [own, usual] = [&self.found, expected].map(|it| part(it, item));
            let is_over = own.endings() > 0 && own.live_rows().eq(usual.live_rows());
            item.kind != ItemKind::Answers
                && self.is_comparable(item, expected)
                && (!is_over || self.is_stale(&[item.clone()].into()))
                && self.baseline.roles.of(item).0 == Role::Data
                && !self.differs_by_routine(item, expected)
                && !self.differs_by_time(item, &reference.history, expected)
        };
        differing(&self.found, expected).into_iter().filter(is_data).collect()
    }

    /// Whether a reference says something about an item. Keys with an expiry have to end as often in it as in the run.
    fn is_comparable(&self, item: &Item, expected: &Outcome) -> bool {
        [&self.found, expected].iter().any(|it| it.get(item).is_some_and(|part| !part.expires))
            || part(&self.found, item).endings() == part(expected, item).endings()
                && !self.baseline.noise.unstable.contains(item)
    }

    /// Judges the expiring keys that were written after a stale read. A reference that is not comparable excuses nothing.
    fn stale_keys(&self, verdict: &mut Verdict) {
        for item in self.found.keys().filter(|item| self.baseline.roles.of(item).0 == Role::Data) {
            let (like, unlike): (Vec<_>, Vec<_>) =
                self.known.iter().partition(|it| self.is_comparable(item, &it.1));
            if unlike.is_empty()
                || !like.iter().all(|known| self.wrong(known).contains(item))
                || !self.is_stale(&[item.clone()].into())
            {
                continue;
            }
            verdict.is_open = true;
            match like.first() {
                Some((_, expected)) => verdict.suspect(Symptom::WrongData(self.difference(item, expected))),
                None => verdict.doubts.push(Doubt::ExpiredKey(item.name.clone())),
            }
        }
    }

    fn with(&self, likeness: Likeness) -> impl Iterator<Item = &Known<'_>> + Clone {
        self.known.iter().filter(move |it| it.0.likeness == likeness)
    }

    fn difference(&self, item: &Item, expected: &Outcome) -> Difference {
        let writers: BTreeSet<usize> =
            self.run.effects.iter().filter(|it| it.items.contains(item)).map(|it| it.attempt).collect();
        difference(item, &self.found, expected, writers.len())
    }

    /// Whether somebody changed one of these items because of a stale read.
    fn is_stale(&self, items: &BTreeSet<Item>) -> bool {
        self.stale_reads().any(|it| it.reaches(self.run, items))
    }

    /// The reads that another copy has overtaken, so that no order of the two explains both.
    fn stale_reads(&self) -> impl Iterator<Item = &Conflict> {
        self.conflicts.get_or_init(|| conflicts::of(self.run)).iter().filter(|it| it.is_cycle && it.is_plain)
    }

    /// Judges a run that no single reference explains. It is harmless only if steps have passed each other, or a copy
    /// has recorded that it met another.
    fn without_explanation(&self, verdict: &mut Verdict) {
        let groups: BTreeSet<usize> = self.known.iter().map(|it| it.0.group).collect();
        let judged = groups.into_iter().filter_map(|group| {
            let group: Vec<&Known<'_>> = self.known.iter().filter(|it| it.0.group == group).collect();
            let closest = *group.iter().min_by_key(|known| self.wrong(known).len())?;
            let (asides, mut wrong): (BTreeSet<Item>, BTreeSet<Item>) =
                self.wrong(closest).into_iter().partition(|item| self.is_aside(item, &closest.1));
            let varying: BTreeSet<Item> =
                &group.iter().flat_map(|known| self.wrong(known)).collect() - &asides;
            let has_passed = wrong.iter().all(|item| self.is_mixed(item, &group))
                && (wrong.is_empty() || !self.is_stale(&varying) && !self.has_split(&group, &varying));
            let is_mixed = !wrong.is_empty()
                && wrong.iter().all(|item| group.iter().any(|it| !self.wrong(it).contains(item)));
            if !has_passed && !is_mixed {
                wrong.retain(|item| group.iter().all(|it| self.wrong(it).contains(item)));
            }
            // The report compares with the work that the copies have accepted.
            let distance = closest.0.history.effects.len().abs_diff(self.run.effects.len());
            let names: Vec<String> = varying.into_iter().map(|item| item.name).collect();
            Some(((!has_passed, distance, wrong.len()), closest, wrong, asides, names))
        });
        let Some(((is_wrong, ..), closest, wrong, asides, names)) = judged.min_by_key(|it| it.0) else {
            return;
        };
        if !is_wrong {
            verdict.add((!wrong.is_empty()).then_some(Symptom::Noted(Note::MixedOrders, names)));
            return asides
                .into_iter()
                .for_each(|item| verdict.add(Some(Symptom::Noted(Note::SideWrite, vec![item.name]))));
        }
        for item in wrong {
            let mut difference = self.difference(&item, &closest.1);
            if let Some(other) = self.never_sent_with(&item) {
                difference.wrong = Wrong::SentWith(other.name.clone());
            }
            if self.baseline.noise.unstable.contains(&item) && !self.is_stale(&[item.clone()].into()) {
                verdict.doubts.push(Doubt::Unstable(item.name));
            } else {
                verdict.suspect(Symptom::WrongData(difference));
            }
        }
    }

    /// Another call of this run that the references make too, but never together with this one.
    fn never_sent_with(&self, item: &Item) -> Option<&Item> {
        let has = |item: &Item| Vec::from_iter(self.known.iter().map(|it| it.1.contains_key(item)));
        let is_apart = |other: &&Item| {
            has(other).contains(&true) && has(other).iter().zip(has(item)).all(|(a, b)| !(*a && b))
        };
        let is_sent = item.kind.is_sent() && self.found.contains_key(item) && has(item).contains(&true);
        self.found.keys().filter(|other| is_sent && other.kind.is_sent()).find(is_apart)
    }

    /// Whether the copies write an item equally often in each order, and each of its columns is as one order leaves it.
    fn is_mixed(&self, item: &Item, group: &[&Known<'_>]) -> bool {
        let writes =
            |run: &History<'_>| run.effects.iter().filter(|effect| effect.items.contains(item)).count();
        let (own, mut parts) = (part(&self.found, item), group.iter().map(|it| part(&it.1, item)));
        let has_column =
            |(name, values): (&&str, &_)| parts.clone().any(|it| it.columns().get(name) == Some(values));
        let is_linked = group.iter().any(|it| part(&it.1, item).links == own.links)
            || group.iter().all(|it| relinked(&self.found, &it.1, item).is_none());
        let all_columns = own.columns().iter().all(has_column)
            && parts.clone().flat_map(|it| it.columns().into_keys()).all(|name| {
                own.columns().contains_key(name) || parts.clone().any(|it| !it.columns().contains_key(name))
            });
        // The columns of several rows could also be right in the wrong rows.
        let is_one_row = own.rows.values().filter(|count| **count > 0).sum::<i64>() <= 1;
        (parts.clone().any(|it| it.rows == own.rows) || is_one_row && all_columns && !item.kind.is_sent())
            && is_linked
            && parts.any(|it| own.distant_column(it).is_none())
            && group.iter().all(|it| {
                writes(&it.0.history) == writes(self.run) && part(&it.1, item).total() == own.total()
            })
    }

    /// Whether two items share a value in each order, another one from order to order, and none in this run.
    fn has_split(&self, group: &[&Known<'_>], items: &BTreeSet<Item>) -> bool {
        let columns = items
            .iter()
            .flat_map(|item| part(&self.found, item).columns().into_keys().map(move |it| (item, it)));
        let columns: Vec<(&Item, &str)> = columns.collect();
        let mut pairs =
            columns.iter().flat_map(|one| columns.iter().filter(|it| it.0 > one.0).map(move |it| [one, it]));
        pairs.any(|pair| {
            let shared = |outcome: &Outcome| -> BTreeSet<String> {
                let [one, other] = pair.map(|(item, column)| new_values(part(outcome, item), column));
                one.intersection(&other).filter(|it| **it != MASKED).map(|it| (*it).to_owned()).collect()
            };
            let usual: BTreeSet<_> = group.iter().map(|it| shared(&it.1)).collect();
            usual.len() > 1 && usual.iter().all(|it| !it.is_empty()) && shared(&self.found).is_empty()
        })
    }

    /// Whether an item differs only by what a copy writes when it meets another: no reference writes the item at all,
    /// or a copy that gave up has added rows of a new kind.
    fn is_aside(&self, item: &Item, expected: &Outcome) -> bool {
        let (own, usual) = (part(&self.found, item), part(expected, item));
        let is_known = |row| self.known.iter().any(|it| part(&it.1, item).rows.get(row) > Some(&0));
        let is_new_item = self.known.iter().all(|it| !it.1.contains_key(item));
        let surplus = own.surplus(usual);
        let adds_new_rows = own.total() >= usual.total()
            && !surplus.is_empty()
            && !surplus.iter().any(is_known)
            && own.rows.iter().filter(|it| *it.1 < 0).eq(usual.rows.iter().filter(|it| *it.1 < 0));
        self.progress.iter().zip(self.run.attempts).any(|(progress, attempt)| {
            progress.strays.iter().any(|effect| effect.items.contains(item))
                && (is_new_item
                    || adds_new_rows && progress.done() < progress.most && !progress.claims_its_work)
                && (!attempt.is_success() || !self.is_stale(&[item.clone()].into()))
        })
    }

    /// Compares what need not fit the order of the data: a cache may be missing, and a lock may still be taken.
    fn locks_and_caches(&self, verdict: &mut Verdict) {
        let is_taken = |item: &Item| locks::held(&self.run.locks).iter().any(|it| it.lock == item.name);
        for (item, own) in self.found.iter().filter(|(item, _)| !self.baseline.noise.unstable.contains(item))
        {
            let is_known = |row| self.known.iter().any(|it| part(&it.1, item).rows.contains_key(row));
            let is_new = !own.rows.iter().all(|(row, count)| *count < 0 || is_known(row));
            let is_left = !own.expires || self.known.iter().any(|it| it.1.contains_key(item));
            let Some((_, expected)) = self.known.first().filter(|_| is_new) else { continue };
            let damage = Symptom::WrongData(self.difference(item, expected));
            match self.baseline.roles.of(item) {
                (Role::Cache, _) => verdict.suspect(damage),
                // What a fault leaves of a lock is a matter of progress.
                (Role::Lock, Evidence::Guessed)
                    if self.run.fault().is_none() && is_left && !is_taken(item) =>
                {
                    if self.is_stale(&[item.clone()].into()) {
                        verdict.suspect(damage);
                    } else {
                        verdict.is_open = true;
                        verdict.doubts.push(Doubt::GuessedLock(item.name.clone()));
                    }
                }
                _ => {}
            }
        }
    }

    /// Judges the attempts that have done less than usual. It is damage if one answers as usual although another has
    /// overtaken it, and no lock has sent it away.
    fn short_work(&self, verdict: &mut Verdict) {
        let (run, strike) = (self.run, self.run.strike());
        for (index, progress) in self.progress.iter().enumerate().filter(|(_, it)| it.is_short()) {
            let (attempt, paths) = (&run.attempts[index], self.baseline.paths(run.attempts[index].copy));
            let done = progress.tries.last().map_or(&[][..], Vec::as_slice);
            let pairs = paths.iter().flat_map(|path| paired(path, done));
            let rest = pairs.filter(|(_, own)| own.is_none()).flat_map(|(usual, _)| &usual.items);
            let is_written = |item: &Item| run.effects_of(index).any(|it| it.items.contains(item));
            let expires = |item: &Item| self.known.iter().any(|it| part(&it.1, item).expires);
            let Some(item) = rest.min_by_key(|item| (is_written(item), expires(item))).cloned() else {
                continue;
            };
            let is_refused = run.locks_of(index).any(|it| it.change == LockChange::Refused);
            if let Some(strike) = strike {
                let is_cut_short =
                    strike.attempt == index && strike.fault.is_failure() && progress.done() > 0;
                verdict.add(is_cut_short.then(|| Symptom::Noted(Note::LeftHalfDone, vec![item.name])));
            } else if attempt.is_success() && !is_refused {
                let is_overtaken = conflicts::of(run).iter().any(|it| it.reader == index && it.is_plain)
                    || conflicts::early_job(run).is_some();
                let lost = self.with(Likeness::Whole).filter(|_| is_overtaken && progress.claims_its_work);
                let lost = lost.map(|it| (self.wrong(it), &it.1)).min_by_key(|it| it.0.len());
                match lost.filter(|(wrong, _)| wrong.contains(&item)) {
                    Some((_, whole)) => verdict.suspect(Symptom::WrongData(self.difference(&item, whole))),
                    None => verdict.add(Some(Symptom::Noted(Note::DroppedWrite, vec![item.name]))),
                }
            }
        }
        let is_idle = |it: &usize| run.attempts[*it].is_success() && run.effects_of(*it).next().is_none();
        let mut steps = (0..run.attempts.len()).filter(is_idle).flat_map(|attempt| run.steps(attempt));
        let opaque = steps.find(|(_, step)| step.facts.contains(&Fact::Opaque));
        verdict.doubts.extend(opaque.map(|(_, step)| Doubt::Opaque(step.statement.name.clone())));
    }
}

/// The answers as they stand in the name of a finding, such as `200+409`.
pub fn sorted_labels(endings: &[Ending]) -> String {
    let mut labels: Vec<String> = endings.iter().map(|ending| ending.label()).collect();
    labels.sort();
    labels.join("+")
}
