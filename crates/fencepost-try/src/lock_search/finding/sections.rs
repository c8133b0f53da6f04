//! Judges a lock by the lines that the copies print when they enter and leave their critical sections.

use super::ProgramFinding;
use crate::fault::InjectedFault;
use crate::lock_search::log::{LogEntry, Observation};
use crate::lock_search::run::{RunOutcome, StopReason};
use crate::output_lines::LineMeaning;
use fencepost_model::Instant;
use std::collections::BTreeSet;

/// Finds two copies that are inside at once, although no fault has hit one of them or a server.
pub(super) fn two_holders(log: &[LogEntry]) -> Option<ProgramFinding> {
    let (mut inside, mut hit) = (BTreeSet::new(), BTreeSet::new());
    for entry in log {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lock_search::log::NextAction;

    /// Judges a log in which the third copy enters after this fault, while the first is inside.
    fn after(fault: InjectedFault, copy: usize) -> Option<ProgramFinding> {
        let enters = |copy| Observation::Printed { copy, line: String::new(), meaning: LineMeaning::Inside };
        let fault =
            Observation::FaultInjected { copy, place: 1, fault, next_action: NextAction::Receive(None) };
        two_holders(&[enters(0), fault, enters(2)].map(|what| LogEntry { at: Instant::START, what }))
    }

    #[test]
    fn only_a_fault_on_a_holder_or_a_server_excuses_two_holders() {
        assert_eq!(after(InjectedFault::Kill, 1), Some(ProgramFinding::TwoHolders));
        assert_eq!(after(InjectedFault::Cut, 0), None);
        assert_eq!(after(InjectedFault::Restart { keeps_data: false }, 1), None);
    }
}
