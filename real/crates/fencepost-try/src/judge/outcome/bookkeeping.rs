//! Explains the differences in what a program records about its requests, such as counters, limits and audit logs.

use super::Comparison;
use crate::history::History;
use crate::history::effects::Effect;
use crate::history::items::named_items;
use crate::history::outcome::{Outcome, differing, part};
use crate::judge::verdict::Verdict;
use crate::record::Step;
use fencepost_findings::causes::Note;
use fencepost_findings::facts::{Item, ItemKind, KEY_COLUMN, Role, Symptom};
use fencepost_model::Span;
use fencepost_wire::{StatementKind, Verb, shape};
use std::collections::{BTreeMap, BTreeSet};

/// Requests that are further apart than this may fall into different windows of time.
const APART: Span = Span::from_millis(500);

/// The steps with which an effect has written an item.
fn writes<'a>(run: &History<'a>, effect: &Effect, item: &Item) -> Vec<&'a Step> {
    let start = run.effects_of(effect.attempt).rfind(|it| it.index < effect.index && it.items.contains(item));
    let own = run
        .steps(effect.attempt)
        .filter(|(index, _)| Some(*index) > start.map(|it| it.index) && *index <= effect.index);
    let is_write = |it: &&Step| {
        it.statement.kind == StatementKind::Write && effect.statements.contains(&it.statement.name)
    };
    own.map(|(_, step)| step).filter(is_write).filter(|it| named_items(it).contains(item)).collect()
}

fn effects_on<'a>(run: &'a History<'_>, item: &'a Item) -> impl Iterator<Item = &'a Effect> {
    run.effects.iter().filter(move |it| it.items.contains(item))
}

impl Comparison<'_> {
    /// The items that an attempt has written although it has declined its work, as it does when it works. No reference
    /// can have exactly these effects, because a copy is refused only by an overlap. An item is left out if an attempt
    /// has written it more or less often than usual, or may have written what it had read too early.
    pub(super) fn routine_items(&self) -> BTreeMap<Item, Option<BTreeSet<String>>> {
        let routine = || self.progress.iter().flat_map(|it| &it.routine);
        let judged = |item: &Item| {
            let own = || routine().filter(|it| it.items.contains(item));
            let steps = Vec::from_iter(own().flat_map(|it| writes(self.run, it, item)));
            let all =
                |is_wanted: fn(&Step) -> bool| !steps.is_empty() && steps.iter().all(|it| is_wanted(it));
            let is_update = all(|it| it.statement.verb == Verb::Update && !it.statement.assigned.is_empty());
            let assigned = || steps.iter().flat_map(|it| &it.statement.assigned);
            let is_increment = is_update && assigned().all(|(column, value)| value.contains(column.as_str()));
            let has_begun = own().any(|effect| {
                let work = self.progress[effect.attempt].without_routine();
                work.tries.iter().flatten().any(|it| it.items.contains(item))
            });
            let is_stale = self.stale_reads().any(|it| {
                it.item == *item
                    || self.progress[it.reader].routine.is_empty()
                        && it.reaches(self.run, &[item.clone()].into())
            });
            let is_sound =
                is_increment || !is_stale && (!has_begun || all(|it| it.statement.verb == Verb::Add));
            let columns = is_update.then(|| assigned().map(|(column, _)| column.clone()).collect());
            (is_sound && self.is_written_as_often_as_usual(item)).then(|| (item.clone(), columns))
        };
        BTreeSet::from_iter(routine().flat_map(|it| &it.items)).into_iter().filter_map(judged).collect()
    }

    /// Whether no attempt has written an item more often than its copy ever does, and none that claims its work less often.
    fn is_written_as_often_as_usual(&self, item: &Item) -> bool {
        self.progress.iter().enumerate().all(|(index, progress)| {
            let paths = self.baseline.paths(self.run.attempts[index].copy);
            let usual = || paths.iter().map(|path| path.iter().filter(|it| it.items.contains(item)).count());
            let own = Some(effects_on(self.run, item).filter(|it| it.attempt == index).count());
            own <= usual().max() && (own >= usual().min() || !progress.claims_its_work)
        })
    }

    /// Whether an item differs from a reference only in what refused requests have written.
    pub(super) fn differs_by_routine(&self, item: &Item, expected: &Outcome) -> bool {
        let Some(Some(set)) = self.routine.get(item) else { return self.routine.contains_key(item) };
        let [own, usual] = [&self.found, expected].map(|outcome| {
            let mut columns = part(outcome, item).columns();
            columns.retain(|name, _| !name.split('.').next().is_some_and(|it| set.contains(it)));
            columns
        });
        own == usual
    }

    /// Names what refused requests have written, if no reference has the same.
    pub(super) fn note_routine(&self, verdict: &mut Verdict) {
        for item in self.routine.keys().filter(|it| self.baseline.roles.of(it).0 == Role::Data) {
            let is_new = self.known.iter().all(|it| differing(&self.found, &it.1).contains(item));
            verdict.add(is_new.then(|| Symptom::Noted(Note::SideWrite, vec![item.name.clone()])));
        }
    }

    /// Whether a run in which time has passed has the same writes to an item as a reference, but has spread them over
    /// other keys or rows, as a counter for each minute does. None of them may rest on a stale read.
    pub(super) fn differs_by_time(&self, item: &Item, reference: &History<'_>, expected: &Outcome) -> bool {
        let times = Vec::from_iter(effects_on(self.run, item).map(|it| self.run.at(it.index)));
        let spread = times.last().zip(times.first()).map(|(last, first)| last.since(*first));
        if spread.max(self.run.delay().map(|(_, length)| length)) <= Some(APART) {
            return false;
        }
        let [own, usual] = [&self.found, expected].map(|it| part(it, item));
        let is_elsewhere = match item.kind {
            ItemKind::Keys => {
                let is_masked =
                    self.baseline.noise.columns.contains_key(&(item.clone(), KEY_COLUMN.to_owned()));
                let [names, usual_names] =
                    [own, usual].map(|it| it.columns().remove(KEY_COLUMN).unwrap_or_default());
                !names.keys().eq(usual_names.keys())
                    || is_masked && (own.total() != usual.total() || own.endings() > 0)
            }
            _ => own.total() != usual.total(),
        };
        let creates = |step: &&Step| match item.kind {
            ItemKind::Keys => {
                step.keys.iter().all(|key| key.after.is_some() || shape(&key.name) != item.name)
            }
            _ => step.statement.verb == Verb::Upsert,
        };
        let statements = |run: &History<'_>| {
            let steps = Vec::from_iter(effects_on(run, item).flat_map(|it| writes(run, it, item)));
            // A key may get its expiry only when it is new.
            let counted = steps.iter().filter(|it| it.statement.verb != Verb::Expire);
            let mut names = Vec::from_iter(counted.map(|it| it.statement.name.clone()));
            names.sort();
            (!names.is_empty() && steps.iter().all(creates)).then_some(names)
        };
        is_elsewhere
            && statements(self.run).is_some_and(|own| Some(own) == statements(reference))
            && !self.is_stale(&[item.clone()].into())
    }
}
