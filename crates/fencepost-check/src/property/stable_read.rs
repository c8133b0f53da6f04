//! `stable-read`: the data does not change between two reads of a tenure that has written nothing.

use super::{EventSource, Property};
use crate::{Findings, LockState, Rules};
use fencepost_model::{Access, Event, Evidence, OwnerId, Roster, TenureId, property_name};

/// Checks that a reader sees the same version of the data for as long as it holds the lock.
#[derive(Default)]
pub struct StableRead {
    /// For each tenure, the version of its last read; `None` if it has written since.
    seen: Vec<Option<u64>>,
    /// For each lock, the tenure and the owner that wrote the current version of its data.
    writers: Vec<Option<(TenureId, OwnerId)>>,
}

impl Property for StableRead {
    fn name(&self) -> &'static str {
        property_name::STABLE_READ
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.has_readers
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Resource
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        let Some((tag, tenure, lock, access)) = event.accepted() else { return };
        self.seen.resize(self.seen.len().max(tenure.index() + 1), None);
        self.writers.resize(state.roster().locks.len(), None);
        let before = self.seen[tenure.index()].take();
        match access {
            Access::Read { version } => {
                self.seen[tenure.index()] = Some(version);
                if before.is_some_and(|before| before != version)
                    && let Some((written_under, writer)) = self.writers[lock.index()]
                {
                    let tenures = [tenure, written_under];
                    let evidence = Evidence::ChangedRead { lock, tenures, reader: tag.owner, writer };
                    findings.violated(state, evidence, &tenures);
                }
            }
            Access::Write { .. } | Access::Commit { .. } => {
                self.writers[lock.index()] = Some((tenure, tag.owner))
            }
            Access::Stage { .. } | Access::Charge { .. } => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::property_name::STABLE_READ;

    #[test]
    fn only_the_write_of_another_tenure_spoils_a_read() {
        let read = || {
            HistoryBuilder::new()
                .rules(|rules| rules.has_readers = true)
                .believes("a1")
                .believes("b1")
                .reads("a1", 0)
        };
        assert!(read().writes("b1", 0).reads("a1", 1).judged().verdict(STABLE_READ).is_violated());
        read().writes("a1", 0).reads("a1", 1).judged().holds(STABLE_READ);
        read().reads("a1", 0).writes("b1", 0).judged().holds(STABLE_READ);
    }
}
