//! `leader-completeness`: an entry that was committed in one term is in the log of every leader of
//! a later term.
//!
//! A member that applies an entry knows that it is committed, in the member's current term or an
//! earlier one. So every leader of a later term must have had the entry at its election, whether it
//! was elected before or after this became known. Entries that a snapshot covers count as present.
//!
//! The checker also reports states in which a member without the entry could win, because runs rarely reach
//! that election.

use super::LEADER_COMPLETENESS;
use super::acknowledgements::Acknowledgements;
use super::logs::{Log, Logs, change_of};
use crate::{EventSource, Findings, LockState, Property};
use fencepost_model::{Event, Evidence, LogChange, NodeId, ProtocolFlaw, Roster};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub struct LeaderCompleteness {
    logs: Logs,
    /// The committed entries by index, each with the digest of the log up to it and the earliest term in
    /// which a member applied it.
    committed: BTreeMap<u64, Committed>,
    /// By term: each leader, with its log at the time of its election.
    leaders: BTreeMap<u64, Vec<(NodeId, Log)>>,
    acknowledgements: Acknowledgements,
    /// Whether a disk was damaged. Its server must then keep out of elections, whatever its log says.
    has_damage: bool,
}

#[derive(Clone, Copy, Debug)]
struct Committed {
    chain: u64,
    within: u64,
    by: NodeId,
}

impl Property for LeaderCompleteness {
    fn name(&self) -> &'static str {
        LEADER_COMPLETENESS
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        source == EventSource::Store
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        let Some((node, change)) = change_of(event) else { return };
        self.logs.apply(node, change);
        let lacking = match change {
            LogChange::Elected { term } => self.elected(node, term),
            LogChange::Applied { index, within, .. } => self.applied(node, index, within),
            _ => None,
        };
        if let Some((by, leader, at)) = lacking {
            let how = "disagree: the second leads without what the first had committed, at place";
            findings.violated(state, Evidence::Disagreement { first: by, second: leader, how, at }, &[]);
        }
        let majority = state.rules().needs.majority();
        let forgotten = self.acknowledgements.apply(node, change, majority).map(|flaw| (node, flaw));
        // Once members have changed, it is not known here whose votes a candidate needs.
        let has_fixed_members = state.rules().needs.fewest_members.is_none();
        let risk = || self.risk_after(node, change, majority).filter(|_| has_fixed_members);
        if let Some((node, flaw)) = forgotten.or_else(risk) {
            findings.violated(state, Evidence::Protocol { node, flaw }, &[]);
        }
    }
}

impl LeaderCompleteness {
    /// A member that lacks the last committed entry, and could be elected by Raft's rule.
    fn risk_after(
        &mut self,
        node: NodeId,
        change: LogChange,
        majority: usize,
    ) -> Option<(NodeId, ProtocolFlaw)> {
        self.has_damage |= change == LogChange::Damaged;
        let (&index, committed) =
            self.committed.last_key_value().filter(|_| !self.has_damage && majority > 1)?;
        match change {
            LogChange::Applied { index: applied, .. } if (applied, node) == (index, committed.by) => {}
            LogChange::Stored { .. } => {}
            _ => return None,
        }
        let votes =
            |candidate: &Log| self.logs.all().filter(|(_, voter)| voter.last() <= candidate.last()).count();
        let (member, _) =
            self.logs.all().find(|(_, log)| !has(log, index, committed.chain) && votes(log) >= majority)?;
        Some((*member, ProtocolFlaw::CouldLeadWithout { index }))
    }

    /// Checks that a new leader has all entries committed in earlier terms. If an entry is missing, returns
    /// the member that applied it, the new leader, and the entry's index.
    fn elected(&mut self, node: NodeId, term: u64) -> Option<(NodeId, NodeId, u64)> {
        let log = self.logs.of(node).cloned().unwrap_or_default();
        let mut earlier = self.committed.iter().filter(|(_, committed)| committed.within < term);
        let lacking = earlier.find(|(index, committed)| !has(&log, **index, committed.chain));
        let lacking = lacking.map(|(index, committed)| (committed.by, node, *index));
        self.leaders.entry(term).or_default().push((node, log));
        lacking
    }

    /// Checks that every leader of a term after `within` had the entry that `node` has applied at `index`. If
    /// a leader lacked it, returns `node`, that leader, and `index`.
    fn applied(&mut self, node: NodeId, index: u64, within: u64) -> Option<(NodeId, NodeId, u64)> {
        let chain = self.logs.of(node)?.at(index)??;
        let committed =
            self.committed.entry(index).or_insert(Committed { chain, within: u64::MAX, by: node });
        if within >= committed.within {
            return None;
        }
        committed.within = within;
        let mut later = self.leaders.range(within + 1..).flat_map(|(_, leaders)| leaders);
        let (leader, _) = later.find(|(_, log)| !has(log, index, chain))?;
        Some((node, *leader, index))
    }
}

fn has(log: &Log, index: u64, chain: u64) -> bool {
    log.covers(index) || log.at(index).is_some_and(|known| known.is_none_or(|it| it == chain))
}
