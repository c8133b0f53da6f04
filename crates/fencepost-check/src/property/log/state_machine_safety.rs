//! `state-machine-safety`: no two members apply different entries at the same index.

use super::STATE_MACHINE_SAFETY;
use super::logs::change_of;
use crate::{EventSource, Findings, LockState, Property};
use fencepost_model::{Event, Evidence, LogChange, NodeId, Roster};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub struct StateMachineSafety {
    /// By index: digest of the entry that was applied first, and the member that applied it.
    first: BTreeMap<u64, (u64, NodeId)>,
}

impl Property for StateMachineSafety {
    fn name(&self) -> &'static str {
        STATE_MACHINE_SAFETY
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Store
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        let Some((node, LogChange::Applied { index, digest, .. })) = change_of(event) else { return };
        let (known, first) = *self.first.entry(index).or_insert((digest, node));
        if known != digest {
            let how = "carried out different entries at place";
            findings.violated(state, Evidence::Disagreement { first, second: node, how, at: index }, &[]);
        }
    }
}
