//! The votes that members have sent. One leader for each term follows from three rules: a member votes once in a
//! term, it never returns to an earlier term, and a leader has a majority.

use fencepost_model::{LogChange, NodeId, ProtocolFlaw};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(super) struct Votes {
    /// By term: each voter, and its candidate.
    cast: BTreeMap<u64, Vec<(NodeId, Option<NodeId>)>>,
    /// The last term in which each member has voted or acknowledged, and its vote in that term.
    promised: BTreeMap<NodeId, (u64, Option<NodeId>)>,
}

impl Votes {
    /// Takes in a change at `node`, and returns the rule that it breaks.
    pub fn apply(&mut self, node: NodeId, change: LogChange, majority: usize) -> Option<ProtocolFlaw> {
        match change {
            LogChange::Voted { term, candidate } => {
                let cast = self.cast.entry(term).or_default();
                if cast.contains(&(node, candidate)) {
                    return None;
                }
                cast.push((node, candidate));
                self.promise(node, term, candidate)
            }
            LogChange::Acknowledged { term, .. } => self.promise(node, term, None),
            LogChange::Recovered { term, vote, .. } => {
                let (promised, cast) = *self.promised.get(&node)?;
                let forgot = term < promised || term == promised && cast.is_some() && vote != cast;
                forgot.then_some(ProtocolFlaw::ForgotVote { term: promised })
            }
            LogChange::Elected { term } => {
                // A first leader may be appointed, and votes need not be reported.
                self.cast.range(..=term).next()?;
                let cast = self.cast.get(&term).into_iter().flatten();
                let votes =
                    1 + cast.filter(|(voter, to)| *voter != node && to.is_none_or(|to| to == node)).count();
                (votes < majority).then_some(ProtocolFlaw::LedWithoutMajority { term, votes })
            }
            LogChange::Damaged => {
                self.promised.remove(&node);
                None
            }
            _ => None,
        }
    }

    fn promise(&mut self, node: NodeId, term: u64, candidate: Option<NodeId>) -> Option<ProtocolFlaw> {
        let (promised, vote) = self.promised.entry(node).or_default();
        if term < *promised {
            return Some(ProtocolFlaw::WentBack { term, promised: *promised });
        }
        let earlier = vote.filter(|_| term == *promised);
        (*promised, *vote) = (term, earlier.or(candidate));
        (candidate.is_some() && candidate != *vote).then_some(ProtocolFlaw::VotedTwice { term })
    }
}
