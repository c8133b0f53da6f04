//! The ways in which a row asks less than it did in the baseline.

use super::{StoredFault, StoredRow};

/// Describes each fault, target, seed and expectation that today's row lacks. `accepted` are the properties whose
/// violations are told as accepted changes.
pub(super) fn reductions(before: &StoredRow, now: &StoredRow, accepted: &[&str]) -> Vec<String> {
    let questions = before.head.question.as_ref().zip(now.head.question.as_ref());
    let mut all = questions.map(|(old, new)| old.reductions(new, now.head.lease())).unwrap_or_default();
    if all.is_empty() {
        all.extend(
            without_target(before, now).map(|it| format!("the fault `{}` no longer has a target", it.word)),
        );
    }
    if before.head.question.is_none() && now.head.question.is_some() && before.of.digest != now.of.digest {
        all.push(
            "its files have changed, and the baseline's release did not store what they asked".to_owned(),
        );
    }
    let [old_seeds, new_seeds] = [before, now].map(|row| row.head.seeds.count());
    all.extend((new_seeds < old_seeds).then(|| format!("the seeds fall from {old_seeds} to {new_seeds}")));
    if !now.head.expect.ask {
        all.extend(lost_expectations(before, now, accepted));
    }
    all
}

/// The kinds of fault that struck in the baseline, and of which one now misses the lock.
pub(super) fn without_target<'a>(
    before: &'a StoredRow,
    now: &'a StoredRow,
) -> impl Iterator<Item = &'a StoredFault> {
    let is_lost = |old: &&StoredFault| {
        let new = now.faults.iter().find(|it| it.word == old.word);
        let misses = |new: &StoredFault| {
            new.not_offered > 0 && old.not_offered == 0 || new.fired == 0 && now.has_all_seeds()
        };
        old.fired > 0 && new.is_some_and(misses)
    };
    before.faults.iter().filter(is_lost)
}

fn lost_expectations(before: &StoredRow, now: &StoredRow, accepted: &[&str]) -> Vec<String> {
    let (old, new) = (&before.head.expect, &now.head.expect);
    let mut all = Vec::new();
    for property in &before.head.properties {
        let was_required = !old.allows(property) && !old.unasked.contains(property);
        let was_offered = before.property(property).is_some_and(|it| it.not_offered < before.runs);
        if was_required && new.unasked.contains(property) {
            all.push(format!("`{property}` is no longer checked"));
        } else if was_required
            && was_offered
            && new.allows(property)
            && !accepted.contains(&property.as_str())
        {
            all.push(format!("`{property}` may now break"));
        }
    }
    let unwatched = old.sometimes.iter().filter(|event| !new.sometimes.contains(event));
    all.extend(unwatched.map(|event| format!("`{event}` no longer has to happen")));
    if let Some(size) = new.accepted_margin.filter(|size| old.accepted_margin.is_none_or(|old| *size < old))
        && accepted.is_empty()
    {
        all.push(format!("a margin may now shrink to {size}"));
    }
    if old.guards_figures && !new.guards_figures && new.floors.is_empty() {
        all.push("`[floor]` is gone".to_owned());
    }
    if new.allows_bug && !old.allows_bug {
        all.push("the known bugs of the library may now break a guarantee".to_owned());
    }
    all
}
