//! Judges a run: its outcome is right if the same work gives it without overlap.
//!
//! The judge sees histories, and neither the plan of a run nor the text of a statement. Locks only explain damage.

pub mod cause;
pub mod explanation;
mod holders;
pub mod job;
pub mod lock;
mod outcome;
mod progress;
mod verdict;

pub use outcome::sorted_labels;
pub use verdict::{Course, Likeness, Reference, Verdict};

use crate::history::History;
use crate::history::baseline::Baseline;
use crate::history::items::{call_item, is_made};
use crate::history::locks::LockChange;
use crate::history::roles::Roles;
use crate::record::{Happening, MAX_EVENTS, RunRecord};
use fencepost_findings::causes::Note;
use fencepost_findings::facts::{Doubt, Role, Symptom};
use fencepost_wire::{Call, Fact};
use std::collections::BTreeSet;

/// Judges a run. One without overlap has no references.
pub fn judge(run: &History<'_>, baseline: &Baseline<'_>, references: Option<&[Reference<'_>]>) -> Verdict {
    let mut verdict = Verdict::default();
    check(run, baseline, references.unwrap_or_default(), &mut verdict);
    verdict.add(repeated_job(run));
    if run.events.len() > MAX_EVENTS {
        verdict.doubts.push(Doubt::Overfull(MAX_EVENTS));
    } else {
        progress::judge(run, baseline, &mut verdict);
    }
    holders::judge(run, baseline, &mut verdict);
    if let Some(references) = references {
        outcome::judge(run, baseline, references, &mut verdict);
        verdict.add(progress::failure(run, baseline));
    } else if let Some(renewal) = lock::fails_by_renewal(run) {
        let (copy, line) = (run.attempts[0].copy, run.attempts[0].last_line.clone());
        verdict.add(Some(Symptom::DroppedLock { copy, lock: renewal.lock.clone(), line }));
        verdict.doubts.push(Doubt::FailsAlone);
    }
    let removed = run.locks.iter().find(|it| it.change == LockChange::RemovedForeign);
    verdict.add(removed.map(|event| Symptom::Noted(Note::RemovedLock, vec![event.lock.clone()])));
    verdict.symptoms.sort_by_key(|symptom| !symptom.is_damage());
    verdict
}

/// Reports the failure of the user's check. A check that expects one attempt of each copy cannot judge further ones.
fn check(run: &History<'_>, baseline: &Baseline<'_>, references: &[Reference<'_>], verdict: &mut Verdict) {
    let Some(line) = run.failed_check() else { return };
    let has_extra_attempts = baseline.first().is_some_and(|usual| run.attempts.len() > usual.attempts.len())
        && run.attempts.iter().all(|attempt| attempt.is_success());
    let whole = references.iter().find(|it| it.likeness == Likeness::Whole).filter(|_| has_extra_attempts);
    verdict.is_open |= has_extra_attempts && whole.is_none();
    verdict.add(
        whole
            .is_none_or(|it| it.history.failed_check().is_none())
            .then(|| Symptom::CheckFailed(line.clone())),
    );
}

/// A refused call has no effect. But if the outside refuses it in every reference too, then the mock may only lack its
/// address, and nothing says that it would be harmless to send it more often.
pub fn refused_repeats<'a>(
    run: &RunRecord,
    references: impl Iterator<Item = &'a RunRecord>,
    roles: &Roles,
) -> Vec<Doubt> {
    fn calls(run: &RunRecord) -> impl Iterator<Item = &Call> {
        let mut keys = BTreeSet::new();
        let all =
            run.facts().filter_map(|fact| if let Fact::Called(call) = fact { Some(call) } else { None });
        all.filter(move |call| call.key.as_ref().is_none_or(|key| keys.insert((call_item(call), key))))
    }
    let mut refused: BTreeSet<_> = calls(run).filter(|call| !is_made(call)).map(call_item).collect();
    for reference in references {
        refused.retain(|item| {
            let [own, usual] =
                [run, reference].map(|run| Vec::from_iter(calls(run).filter(|it| call_item(it) == *item)));
            own.len() > usual.len().max(1) && !usual.into_iter().any(is_made)
        });
    }
    refused
        .into_iter()
        .filter(|item| roles.of(item).0 == Role::Data)
        .map(|item| Doubt::RefusedCall(item.name))
        .collect()
}

fn repeated_job(run: &History<'_>) -> Option<Symptom> {
    let mut done = BTreeSet::new();
    run.events.iter().find_map(|event| match &event.what {
        Happening::Printed { job: Some(job), .. } if !done.insert(job) => {
            Some(Symptom::RepeatedJob(job.clone()))
        }
        _ => None,
    })
}
