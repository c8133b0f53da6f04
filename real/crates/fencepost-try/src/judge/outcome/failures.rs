//! Finds the damage that a reference with the same failure has too: work that is repeated, or follows from an error.

use super::Comparison;
use crate::history::History;
use crate::history::effects::Effect;
use crate::history::interrupted::{Interrupted, has_escaped, survived};
use crate::history::outcome::{difference, part};
use crate::judge::verdict::{Likeness, Verdict};
use fencepost_findings::causes::Note;
use fencepost_findings::facts::{Doubt, Item, ItemKind, Moment, Symptom};
use fencepost_wire::StatementKind;

impl Comparison<'_> {
    /// Judges a run that only a second try explains. After a refusal or a lost reply, the copy could not know better.
    pub(super) fn retried(&self, verdict: &mut Verdict) {
        let Some(strike) = self.run.strike().filter(|it| it.fault.is_failure()) else { return };
        let (progress, attempt) = (&self.progress[strike.attempt], &self.run.attempts[strike.attempt]);
        let once = self
            .known
            .iter()
            .filter(|it| it.0.likeness != Likeness::Retried)
            .min_by_key(|it| self.wrong(it).len());
        let Some(((first, later), once)) = progress.tries.split_first().zip(once) else { return };
        // Timers of one copy may only have changed the order of its effects.
        let is_repeated =
            |it: &&&Effect| later.iter().flatten().any(|again| again.statements == it.statements);
        let first = Vec::from_iter(first.iter().filter(is_repeated));
        let doubled =
            self.wrong(once).into_iter().find(|item| first.iter().any(|it| it.items.contains(item)));
        match (doubled.filter(|_| attempt.is_success()), strike.at) {
            (Some(item), Some((Moment::After, _)))
                if first.iter().any(|it| it.index + 2 >= strike.index && it.items.contains(&item)) =>
            {
                verdict.add(Some(Symptom::Noted(Note::RepeatedWrite, Vec::new())));
            }
            (Some(item), _) => verdict.suspect(Symptom::Doubled(self.difference(&item, &once.1))),
            (None, _) => {}
        }
    }

    /// Finds calls that the run makes more often than the whole work does.
    pub(super) fn repeated_calls(&self, verdict: &mut Verdict) {
        for (item, own) in
            self.found.iter().filter(|(item, part)| item.kind == ItemKind::Calls && part.total() > 1)
        {
            match self.with(Likeness::Whole).map(|it| &it.1).max_by_key(|it| part(it, item).total()) {
                Some(most) if (1..own.total()).contains(&part(most, item).total()) => {
                    verdict.suspect(Symptom::Doubled(self.difference(item, most)));
                }
                most => verdict.is_open |= most.is_none(),
            }
        }
    }

    /// Finds a write of an interrupted request that another has made again, more often than the whole work does. It has
    /// escaped its own transaction, or is in a table that the rest of the work leaves alone, and so is no claim.
    pub(super) fn repeated_writes(&self, verdict: &mut Verdict) {
        let Some(work) = Interrupted::of(self.run, self.baseline) else { return };
        let is_final = |item: &Item| item.kind == ItemKind::Table && work.rest().all(|it| it.1 != item);
        let whole = || self.with(Likeness::Whole);
        for write in work.done.iter().filter(|it| {
            has_escaped(self.run, it) || work.rest().next().is_some() && it.items.iter().all(is_final)
        }) {
            let is_wrong =
                |item: &&Item| self.is_repeated(write) && whole().all(|it| self.wrong(it).contains(item));
            match (write.items.iter().find(is_wrong), whole().next()) {
                (Some(item), Some(known)) => {
                    verdict.suspect(Symptom::Doubled(self.difference(item, &known.1)))
                }
                (_, known) => verdict.is_open |= known.is_none(),
            }
        }
    }

    /// Whether the run has an effect more often than the whole work has it in any order.
    fn is_repeated(&self, write: &Effect) -> bool {
        let count =
            |run: &History<'_>| run.effects.iter().filter(|it| it.statements == write.statements).count();
        self.with(Likeness::Whole).all(|it| (1..count(self.run)).contains(&count(&it.0.history)))
    }

    /// Judges an attempt that succeeds in spite of an error. The reference with the same error explains a failed write
    /// that is missing. It explains no write that is repeated, and nothing that follows from a failed read.
    pub(super) fn ignored_error(&self, verdict: &mut Verdict) {
        let Some(strike) = survived(self.run, self.baseline) else { return };
        let attempt = &self.run.attempts[strike.attempt];
        let is_read = strike.at.is_some_and(|(_, it)| it.kind == StatementKind::Read);
        let usual = self.baseline.paths(attempt.copy).concat();
        // A job may also end with code 0 after it has recorded its failure.
        let is_work =
            |own: &Effect| attempt.form().is_some() || usual.iter().any(|it| it.statements == own.statements);
        let later = self.run.effects_of(strike.attempt).filter(|it| it.index > strike.index && is_work(it));
        let is_lost_reply = strike.at.is_some_and(|(moment, _)| moment == Moment::After);
        let written =
            later.filter(|it| is_read || !is_lost_reply && self.is_repeated(it)).flat_map(|it| &it.items);
        let has_usual_body = attempt.form().is_some()
            && self.baseline.attempts_of(attempt.copy).any(|it| it.2.form() == attempt.form());
        let promised = usual.iter().filter(|_| is_read && has_usual_body).flat_map(|it| &it.items);
        let promised = promised.filter(|item| item.kind == ItemKind::Table);
        let is_whole_turn = |run: &History<'_>| {
            let mut own = run.attempts.iter().enumerate().filter(|(_, it)| it.copy == attempt.copy);
            own.any(|(index, _)| run.steps(index).all(|(_, step)| !step.has_injected_error()))
        };
        let healthy = Vec::from_iter(
            self.known.iter().filter(|it| it.0.history.fault().is_none() && is_whole_turn(&it.0.history)),
        );
        verdict.is_open |= healthy.is_empty();
        if healthy.iter().any(|it| self.wrong(it).is_empty()) {
            return;
        }
        let is_wrong = |item: &&Item| {
            healthy.iter().any(|it| it.1.contains_key(item))
                && healthy.iter().all(|it| self.wrong(it).contains(item))
        };
        let closest = healthy.iter().min_by_key(|it| self.wrong(it).len());
        if let Some((item, (_, expected))) = written.chain(promised).find(is_wrong).zip(closest) {
            match self.baseline.noise.unstable.contains(item) {
                true => verdict.doubts.push(Doubt::Unstable(item.name.clone())),
                false => verdict.suspect(Symptom::ErrorIgnored(difference(item, &self.found, expected, 1))),
            }
        }
    }
}
