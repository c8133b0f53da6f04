//! Judges what the clients were told: a success promises the work, and a refusal that it was not done.

use super::{Comparison, Known, sorted_labels};
use crate::history::History;
use crate::history::locks::LockChange;
use crate::history::outcome::{differing, part};
use crate::history::routine::works_as_if_refused;
use crate::judge::verdict::{Likeness, Verdict};
use crate::record::{Answer, Attempt, Condition, Step};
use fencepost_findings::causes::Note;
use fencepost_findings::facts::{Ending, Item, ItemKind, Role, Symptom};
use fencepost_wire::{Fact, StatementKind};
use serde_json::Value;
use std::collections::BTreeSet;

/// A longer text is more than a confirmation.
const LONGEST_CONFIRMATION: usize = 100;

impl Comparison<'_> {
    /// Compares the answers of a run whose data are right. A success that no reference has is damage if it
    /// has gained something.
    pub(super) fn answers(&self, verdict: &mut Verdict) {
        let run = self.run;
        let usual_endings: BTreeSet<Ending> = self.baseline.usual.iter().flat_map(History::endings).collect();
        let successes = |run: &History<'_>| {
            let count = |it: &Attempt| match it.statuses.iter().filter(|status| **status < 400).count() {
                _ if it.statuses.is_empty() => {
                    usize::from(it.is_success() && usual_endings.contains(&it.ending()))
                }
                count => count,
            };
            run.attempts.iter().map(count).sum::<usize>()
        };
        let mut whole = self.with(Likeness::Whole).map(|it| it.0.history.endings());
        let usual = whole.clone().find(|it| *it == run.endings()).or(whole.next()).unwrap_or_default();
        let found = run.endings();
        // After a stale read, the reference that explains the data has to explain the successes too.
        let has_same_data = |known: &&Known<'_>| self.wrong(known).is_empty();
        let is_strict = run.fault().is_none()
            && self.with(Likeness::Whole).any(|it| has_same_data(&it))
            && self.stale_reads().next().is_some();
        let fitting = self.known.iter().filter(|it| !is_strict || has_same_data(it));
        let most = fitting.map(|it| successes(&it.0.history)).max();
        if most < Some(successes(run)) {
            let empty = (0..found.len()).filter(|it| self.is_empty_success(*it)).count();
            let is_harmless =
                most >= Some(successes(run).saturating_sub(empty)) && self.does_not_matter_who_wins();
            let symptom = match is_harmless {
                true => Symptom::Noted(Note::ExtraSuccess, vec![sorted_labels(&found)]),
                false => Symptom::MoreSuccesses { found, usual },
            };
            return verdict.suspect(symptom);
        }
        // A copy that finds the lock taken, or loses against another, has a reason to answer otherwise.
        let has_lost = |(_, step): (usize, &Step)| {
            step.facts.iter().any(|fact| matches!(fact, Fact::Unmatched { .. } | Fact::Failed { .. }))
        };
        let has_reason = run.locks.iter().any(|it| it.change == LockChange::Refused)
            || (0..found.len()).any(|it| !run.attempts[it].is_success() && run.steps(it).any(has_lost));
        let answers = ItemKind::Answers.named("answers");
        let sorted = |run: &History<'_>| sorted_labels(&run.endings());
        let is_usual = |it: &Known<'_>| {
            sorted(&it.0.history) == sorted(run)
                && (self.baseline.noise.unstable.contains(&answers)
                    || part(&it.1, &answers).rows == part(&self.found, &answers).rows)
        };
        let is_other =
            run.fault().is_none() && !has_reason && !usual.is_empty() && !self.known.iter().any(is_usual);
        verdict.add(is_other.then_some(Symptom::OtherAnswers { found, usual }));
    }

    /// Whether a request has succeeded with no more effects than a refusal has, and with an answer that only confirms.
    /// A write that computes a number has promised more than a state, even if it has changed nothing.
    fn is_empty_success(&self, index: usize) -> bool {
        let attempt = &self.run.attempts[index];
        let Some(Answer::Http { status: ..400, body }) = attempt.answer() else { return false };
        let steps = || self.run.steps(index).map(|(_, step)| step);
        let is_effect =
            |step: &Step| self.run.effects_of(index).any(|it| it.statements.contains(&step.statement.name));
        let computes = |step: &Step| {
            let mut assigned = step.statement.assigned.iter();
            assigned.any(|(column, value)| {
                value.contains(column.as_str()) || value.trim_matches('\'').parse::<f64>().is_ok()
            }) || step.is_function_call()
                || step.keys.iter().any(|key| key.condition == Condition::Unknown)
        };
        let mut in_vain = steps().filter(|it| it.statement.kind == StatementKind::Write && !is_effect(it));
        attempt.statuses.is_empty()
            && !attempt.has_token
            && works_as_if_refused(self.run, index, self.baseline)
            && !in_vain.any(computes)
            && only_confirms(body, &steps().flat_map(read_values).flat_map(words).collect())
    }

    /// Whether each copy has the same effects when it is first, and leaves the same data. Then what one was told is
    /// true if another has done the work.
    fn does_not_matter_who_wins(&self) -> bool {
        let Some(first) = self.baseline.first() else { return false };
        let is_data = |it: &Item| it.kind != ItemKind::Answers && self.baseline.roles.of(it).0 == Role::Data;
        let expected = self.baseline.outcome(first);
        self.baseline.complete().all(|run| {
            run.does_the_same_as(first)
                && !differing(&self.baseline.outcome(run), &expected).iter().any(is_data)
        })
    }

    /// Finds a refused request that leaves the beginning of its work, although the same refusal without overlap does not.
    pub(super) fn refused_work(&self, verdict: &mut Verdict) {
        let attempts = self.run.attempts.iter().zip(&self.progress).filter(|_| self.run.fault().is_none());
        for (attempt, progress) in attempts.filter(|it| matches!(it.0.ending(), Ending::Status(400..500))) {
            let is_refused = |it: &Attempt| it.copy == attempt.copy && !it.is_success();
            let alike = Vec::from_iter(
                self.with(Likeness::Whole).filter(|it| it.0.history.attempts.iter().any(is_refused)),
            );
            let is_left = |item: &&Item| {
                let mut refusals = self.baseline.attempts_of(attempt.copy).filter(|it| is_refused(it.2));
                !part(&self.found, item).expires
                    && alike.iter().all(|it| self.wrong(it).contains(item))
                    && !refusals
                        .any(|(run, index, _)| run.effects_of(index).any(|it| it.items.contains(item)))
            };
            let progress = progress.without_routine();
            // Any other write may take the work back, or record that it has failed.
            let begun =
                progress.tries.iter().flatten().filter(|_| progress.strays.len() == progress.routine.len());
            if let Some((item, known)) = begun.flat_map(|it| &it.items).find(is_left).zip(alike.first()) {
                verdict.suspect(Symptom::RefusedWork(self.difference(item, &known.1), attempt.ending()));
            }
        }
    }
}

/// The values that a step has read from a table or a key.
fn read_values(step: &Step) -> impl Iterator<Item = &str> {
    let cells = step.facts.iter().flat_map(|fact| match fact {
        Fact::Read { cells, .. } => cells.as_slice(),
        _ => &[],
    });
    let keys = step.keys.iter().filter_map(|key| key.before.as_ref());
    cells.map(|(_, value)| value.as_str()).chain(keys.map(|it| it.text.as_str()))
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it: char| !it.is_alphanumeric()).filter(|word| !word.is_empty())
}

/// Whether a body has nothing but flags and a few plain words, none of which the request has read.
fn only_confirms(body: &Value, read: &BTreeSet<&str>) -> bool {
    let is_plain = |word: &str| {
        !word.contains(char::is_numeric)
            && word.len() < 16
            && fencepost_wire::shape(word) == word
            && !read.contains(word)
    };
    match body {
        Value::Null | Value::Bool(_) => true,
        Value::Number(_) => false,
        Value::String(text) => {
            text.len() <= LONGEST_CONFIRMATION && !text.contains('/') && words(text).all(is_plain)
        }
        Value::Array(all) => all.iter().all(|it| only_confirms(it, read)),
        Value::Object(all) => all.values().all(|it| only_confirms(it, read)),
    }
}
