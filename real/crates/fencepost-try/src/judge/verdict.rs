//! The input and the result of the judge.

use crate::history::History;
use fencepost_findings::causes::Cause;
use fencepost_findings::facts::{Doubt, Symptom};
use fencepost_model::Span;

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

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// Damage comes first.
    pub symptoms: Vec<Symptom>,
    pub doubts: Vec<Doubt>,
    /// Whether further references could clear the run.
    pub is_open: bool,
    /// `None` unless the copies never end.
    pub course: Option<Course>,
}

impl Verdict {
    pub fn has_damage(&self) -> bool {
        self.symptoms.iter().any(Symptom::is_damage)
    }

    pub(super) fn add(&mut self, symptom: Option<Symptom>) {
        self.symptoms.extend(symptom);
    }

    /// Adds something that only the references at hand have shown.
    pub(super) fn suspect(&mut self, symptom: Symptom) {
        self.is_open = true;
        self.symptoms.push(symptom);
    }
}

/// The way of a worker's job through a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Course {
    /// `None` if there is no damage.
    pub cause: Option<Cause>,
    /// The index of the event that does the damage; `None` unless the damage is something that happens.
    pub damage: Option<usize>,
    /// Whether the victim had begun the job before the fault.
    pub has_claim: bool,
    /// The index of the event in which another copy took over; `None` if none did.
    pub takeover: Option<usize>,
    /// The index of the event in which another copy began the job after the fault; `None` if none did.
    pub rerun: Option<usize>,
    /// Whether data of `--before` that the job's run removes are still there, untouched.
    pub is_still_queued: bool,
    /// The longest time without a tick, and the number of missing ticks; `None` if none is missing.
    pub gap: Option<(Span, u64)>,
    /// The event in which a copy removed the lock of another, and the key.
    pub removed_lock: Option<(usize, String)>,
    /// The event from which on a copy kept the lock of an ended one alive, or in which that one took
    /// it without an expiry, and the key.
    pub stuck_lock: Option<(usize, String)>,
}
