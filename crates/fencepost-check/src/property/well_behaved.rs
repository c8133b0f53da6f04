//! `well-behaved`: the code of the lock and of its servers does not panic, spin, flood or hang.

use super::{EventSource, Property};
use crate::{Findings, LockState};
use fencepost_model::{ClientEvent, Event, EventKind, Evidence, Roster, property_name};

/// Turns each report of a panic, a busy loop or a hang in the lock's code into a violation.
#[derive(Clone, Copy, Debug, Default)]
pub struct WellBehaved;

impl Property for WellBehaved {
    fn name(&self) -> &'static str {
        property_name::WELL_BEHAVED
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Owner
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if let EventKind::Client(ClientEvent::Misbehaved { owner, finding }) = &event.kind {
            let evidence = Evidence::Misbehaviour { owner: *owner, finding: finding.clone() };
            findings.violated(state, evidence, &[]);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::{Evidence, Finding, property_name::WELL_BEHAVED};

    #[test]
    fn a_finding_about_the_code_is_a_violation() {
        let judged = HistoryBuilder::new().at("1s").misbehaves("a", Finding::Spun).judged();
        let violation = judged.violation(WELL_BEHAVED);
        assert!(
            matches!(violation.evidence, Evidence::Misbehaviour { finding: Finding::Spun, .. }),
            "{violation:?}"
        );
        HistoryBuilder::new().at("1s").granted("a1").judged().holds(WELL_BEHAVED);
    }
}
