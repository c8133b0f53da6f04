//! Judges a semaphore, which limits the number of its holders and protects no data.

use super::ProgramFinding;
use crate::history::History;
use fencepost_model::{ClientEvent, EventKind};

/// Replaces the findings that assume a single holder with a count of the holders.
pub(super) fn revise(findings: &mut Vec<ProgramFinding>, history: &History, permits: usize) {
    use ProgramFinding::{CheckFailed, DoneAgain, GaveUp, NeverEnds, NotDone};
    findings.retain(|it| matches!(it, CheckFailed(_) | DoneAgain { .. } | NotDone(_) | NeverEnds | GaveUp));
    let (mut inside, mut holders) = (0, 0);
    for event in &history.events {
        match event.kind {
            EventKind::Client(ClientEvent::BeliefStarted { .. }) => inside += 1,
            EventKind::Client(ClientEvent::BeliefEnded { .. }) => inside -= 1,
            _ => {}
        }
        holders = holders.max(inside);
    }
    findings.extend((holders > permits).then_some(ProgramFinding::OverCapacity { holders, permits }));
}
