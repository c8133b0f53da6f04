//! `log-matching`: two logs that have an entry with the same index and term are identical up to it.

use super::LOG_MATCHING;
use super::logs::{Logs, change_of};
use crate::{EventSource, Findings, LockState, Property};
use fencepost_model::{Event, Evidence, LogChange, NodeId, Roster};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub struct LogMatching {
    logs: Logs,
    /// The first member that had an entry, by index and term.
    first: BTreeMap<(u64, u64), NodeId>,
}

impl Property for LogMatching {
    fn name(&self) -> &'static str {
        LOG_MATCHING
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Store
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        let Some((node, change)) = change_of(event) else { return };
        let differs = self.logs.apply(node, change);
        let LogChange::Appended { index, term, .. } = change else { return };
        let first = *self.first.entry((index, term)).or_insert(node);
        if differs {
            let how = "have different histories behind the same entry at place";
            findings.violated(state, Evidence::Disagreement { first, second: node, how, at: index }, &[]);
        }
    }
}
