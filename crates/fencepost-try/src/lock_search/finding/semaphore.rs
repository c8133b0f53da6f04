//! Judges a semaphore, which limits the number of its holders and protects no data.

use super::ProgramFinding;
use crate::lock_search::history::History;

/// Adapts a run's findings to a semaphore: drops those that assume a single holder, and adds one if there
/// were more holders than permits.
pub(super) fn revise(findings: &mut Vec<ProgramFinding>, history: &History, permits: usize) {
    use ProgramFinding::{CheckFailed, DoneAgain, GaveUp, NeverEnds, NotDone};
    findings.retain(|it| matches!(it, CheckFailed(_) | DoneAgain { .. } | NotDone(_) | NeverEnds | GaveUp));
    let holders = history.timeline.most_holders;
    findings.extend((holders > permits).then_some(ProgramFinding::OverCapacity { holders, permits }));
}
