//! Asks the questions of a baseline again, of today's designs. A change cannot hide a weaker lock behind a milder scenario then.

use super::pairing::{Pairing, is_same_design};
use super::{RowHead, StoredRow};
use crate::Catalogue;
use fencepost_model::Gate;
use fencepost_scenario::{Variant, Vocabulary};
use std::path::Path;

/// A row of the baseline whose scenario has changed or is deleted, while its lock may have changed too.
pub struct OldQuestion<'a> {
    pub before: &'a StoredRow,
    /// A row with the design as it is today.
    pub now: &'a RowHead,
}

impl<'a> OldQuestion<'a> {
    pub fn all(catalogue: &Catalogue, before: &'a [StoredRow], now: &'a [StoredRow]) -> Vec<OldQuestion<'a>> {
        let Pairing { pairs, gone } = Pairing::of(before, now);
        let changed = pairs
            .into_iter()
            .filter_map(|(before, now)| Some((before.filter(|it| !asks_all_of(it, now))?, now)));
        // A scenario whose file is still there was only left out of this run.
        let deleted = gone.into_iter().filter(|it| !Path::new(&it.before.of.path).exists());
        let all = changed.chain(deleted.filter_map(|it| Some((it.before, it.design?))));
        // The code of a user's own lock can change without a trace in its settings.
        let may_differ = |it: &OldQuestion<'_>| {
            !is_same_design(&it.before.head, it.now) || !catalogue.is_shipped(&it.now.lock)
        };
        all.map(|(before, now)| OldQuestion { before, now: &now.head }).filter(may_differ).collect()
    }

    /// The earlier scenario with today's lock. `None` if the baseline has not stored its question, or the lock is unknown.
    pub fn scenario(&self, vocabulary: &Vocabulary) -> Option<String> {
        let (StoredRow { head, of, .. }, now) = (self.before, self.now);
        let lock = vocabulary.system(&now.lock)?;
        // The stored defects include a flawed gate.
        let is_of_lock = |name: &&String| lock.defects.iter().any(|defect| defect.name == *name);
        let variant = Variant {
            settings: now.settings.clone(),
            defects: now.defects.iter().filter(is_of_lock).cloned().collect(),
            gate: Gate::of(&now.gate)?,
            commit: now.commit,
            provider: now.provider,
            ..Variant::with_defaults(&now.variant, lock)
        };
        Some(head.question.as_ref()?.scenario(
            head.lease(),
            &of.title,
            of.seeds,
            &variant.to_table(vocabulary),
        ))
    }
}

/// Whether two rows have the same runs, apart from their locks. A row without its question counts as unchanged.
pub(super) fn is_same_question(before: &RowHead, now: &RowHead) -> bool {
    let questions = before.question.as_ref().zip(now.question.as_ref());
    questions.is_none_or(|(old, new)| old.is_same(before.lease(), new, now.lease()))
}

/// Whether today's row has the question of the earlier one, and its file has no fewer seeds.
pub(super) fn asks_all_of(before: &StoredRow, now: &StoredRow) -> bool {
    is_same_question(&before.head, &now.head)
        && (now.of.seeds >= before.of.seeds || before.head.question.is_none())
}
