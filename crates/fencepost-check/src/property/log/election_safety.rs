//! `election-safety`: at most one member leads in a term.

use super::ELECTION_SAFETY;
use super::logs::change_of;
use super::votes::Votes;
use crate::{EventSource, Findings, LockState, Property};
use fencepost_model::{Event, Evidence, LogChange, NodeId, Roster};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub struct ElectionSafety {
    leaders: BTreeMap<u64, NodeId>,
    votes: Votes,
}

impl Property for ElectionSafety {
    fn name(&self) -> &'static str {
        ELECTION_SAFETY
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Store
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        let Some((node, change)) = change_of(event) else { return };
        if let LogChange::Elected { term } = change {
            let first = *self.leaders.entry(term).or_insert(node);
            if first != node {
                let evidence =
                    Evidence::Disagreement { first, second: node, how: "both lead in term", at: term };
                findings.violated(state, evidence, &[]);
            }
        }
        if let Some(flaw) = self.votes.apply(node, change, state.rules().needs.majority()) {
            findings.violated(state, Evidence::Protocol { node, flaw }, &[]);
        }
    }
}
