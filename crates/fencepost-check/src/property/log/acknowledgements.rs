//! The entries that members have acknowledged. An entry is committed only if a majority has acknowledged it in one
//! term, and none of these members may lose it.

use fencepost_model::{LogChange, NodeId, ProtocolFlaw};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(super) struct Acknowledgements {
    /// By term: the last index that each member has acknowledged.
    sent: BTreeMap<u64, BTreeMap<NodeId, u64>>,
    leaders: BTreeMap<u64, NodeId>,
    /// The last index that any member has applied.
    committed: u64,
    owed: BTreeMap<NodeId, Owed>,
}

/// The entries that a member must still have after a restart.
#[derive(Clone, Copy, Debug, Default)]
struct Owed {
    /// The term and the index of its last acknowledgement. Only a later leader may remove that entry.
    last: (u64, u64),
    /// The last index whose commit relies on it.
    committed: u64,
}

impl Acknowledgements {
    /// Takes in a change at `node`, and returns the rule that it breaks.
    pub fn apply(&mut self, node: NodeId, change: LogChange, majority: usize) -> Option<ProtocolFlaw> {
        match change {
            LogChange::Elected { term } => _ = self.leaders.insert(term, node),
            LogChange::Acknowledged { term, index } => {
                let (sent, owed) = (
                    self.sent.entry(term).or_default().entry(node).or_default(),
                    self.owed.entry(node).or_default(),
                );
                (*sent, owed.last) = (index.max(*sent), owed.last.max((term, index)));
            }
            LogChange::Applied { index, .. } if index > self.committed => {
                self.committed = index;
                let is_safe = self.sent.is_empty() || self.commit(index, majority);
                return (!is_safe).then_some(ProtocolFlaw::AppliedWithoutMajority { index });
            }
            LogChange::Recovered { term, last, .. } => {
                let owed = self.owed.get(&node)?;
                let index = owed.committed.max(if term <= owed.last.0 { owed.last.1 } else { 0 });
                return (last < index).then_some(ProtocolFlaw::ForgotEntry { index });
            }
            LogChange::Damaged => _ = self.owed.remove(&node),
            _ => {}
        }
        None
    }

    /// Finds the latest majority for an entry, and holds its members to it. A leader need not answer itself.
    fn commit(&mut self, index: u64, majority: usize) -> bool {
        for (term, sent) in self.sent.iter().rev() {
            let members = sent.iter().filter(|(_, last)| **last >= index).map(|(member, _)| member);
            if 1 + members.clone().filter(|member| self.leaders.get(term) != Some(member)).count() >= majority
            {
                for member in members {
                    // It may have acknowledged the entry before its disk was damaged.
                    let owed = self.owed.get_mut(member).filter(|owed| owed.last.1 >= index);
                    owed.into_iter().for_each(|owed| owed.committed = index);
                }
                return true;
            }
        }
        false
    }
}
