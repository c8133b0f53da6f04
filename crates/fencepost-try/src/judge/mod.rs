//! Judges a run: its outcome is right if the same work gives it without overlap.
//!
//! The judge sees histories, and neither the plan of a run nor the text of a statement. Locks only explain damage.

pub mod cause;
pub mod explanation;
mod holders;
pub mod lock;
mod outcome;
mod progress;

pub use outcome::sorted_labels;

use crate::history::History;
use crate::history::baseline::Baseline;
use crate::history::locks::LockChange;
use crate::record::{Happening, MAX_EVENTS};
use fencepost_report::program::causes::Note;
use fencepost_report::program::facts::{Doubt, Symptom};
use std::collections::BTreeSet;

/// A run without overlap that may explain another one.
#[derive(Debug)]
pub struct Reference<'a> {
    pub history: History<'a>,
    pub likeness: Likeness,
    /// The references with one number do the same work with the same waits, in different orders.
    pub group: usize,
}

/// The work of a reference, measured against the run that it may explain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Likeness {
    /// Each attempt does its whole work.
    Whole,
    /// Each attempt does as much as it did in the run, or meets the same fault.
    Partial,
    /// An attempt also repeats what it repeated in the run.
    Retried,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sign {
    pub symptom: Symptom,
    /// The name of the note that earlier releases made of this damage.
    pub former_name: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// Damage comes first.
    pub signs: Vec<Sign>,
    pub doubts: Vec<Doubt>,
    /// Whether further references could clear the run.
    pub is_open: bool,
}

impl Verdict {
    pub fn has_damage(&self) -> bool {
        self.signs.iter().any(|sign| sign.symptom.is_damage())
    }

    fn add(&mut self, symptom: Option<Symptom>) {
        self.signs.extend(symptom.map(|symptom| Sign { symptom, former_name: None }));
    }

    /// Adds something that only the references at hand have shown.
    fn suspect(&mut self, symptom: Symptom, former_name: Option<String>) {
        self.is_open = true;
        self.signs.push(Sign { symptom, former_name });
    }
}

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
    verdict.signs.sort_by_key(|sign| !sign.symptom.is_damage());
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

fn repeated_job(run: &History<'_>) -> Option<Symptom> {
    let mut done = BTreeSet::new();
    run.events.iter().find_map(|event| match &event.what {
        Happening::Printed { job: Some(job), .. } if !done.insert(job) => {
            Some(Symptom::RepeatedJob(job.clone()))
        }
        _ => None,
    })
}
