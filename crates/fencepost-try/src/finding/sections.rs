//! Judges a lock by the lines that the copies print when they enter and leave their critical sections.

use super::ProgramFinding;
use crate::fault::InjectedFault;
use crate::log::Observation;
use crate::output_lines::LineMeaning;
use crate::run::{RunOutcome, StopReason};
use fencepost_model::Instant;
use std::collections::BTreeSet;

/// Finds two copies that are inside at once, although no fault has hit one of them or a server.
pub(super) fn two_holders(outcome: &RunOutcome) -> Option<ProgramFinding> {
    let (mut inside, mut hit) = (BTreeSet::new(), BTreeSet::new());
    for entry in &outcome.log {
        match entry.what {
            Observation::FaultInjected { fault: InjectedFault::SetClock(_), .. } => return None,
            Observation::FaultInjected { fault, .. } if fault.affects_server() => return None,
            Observation::FaultInjected { copy, .. } => drop(hit.insert(copy)),
            Observation::Printed { copy, meaning: LineMeaning::Inside, .. } => drop(inside.insert(copy)),
            Observation::Printed { copy, meaning: LineMeaning::Outside, .. }
            | Observation::Ended { copy, .. } => {
                inside.remove(&copy);
            }
            _ => {}
        }
        if inside.difference(&hit).count() > 1 {
            return Some(ProgramFinding::TwoHolders);
        }
    }
    None
}

/// The number of critical sections that began before this time.
pub(crate) fn entered_before(outcome: &RunOutcome, end: Instant) -> usize {
    outcome.log.iter().filter(|entry| entry.at < end && entry.entering_copy().is_some()).count()
}

/// Whether several copies were still running at the end, and none was inside during the second half of the run.
pub(crate) fn has_stalled(outcome: &RunOutcome) -> bool {
    let last = outcome.log.iter().rev().find_map(|entry| match &entry.what {
        Observation::Printed { meaning: meaning @ (LineMeaning::Inside | LineMeaning::Outside), .. } => {
            Some((entry.at, meaning))
        }
        _ => None,
    });
    let is_early = |at: Instant| outcome.end == StopReason::Deadlock || at.0 < outcome.ended_at.0 / 2;
    outcome.end != StopReason::Complete
        && (0..outcome.copies).filter(|copy| outcome.ended(*copy).is_none()).count() > 1
        && last.is_some_and(|(at, meaning)| *meaning == LineMeaning::Outside && is_early(at))
}
