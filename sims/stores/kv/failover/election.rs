//! The election logic of sentinels, without I/O. In each epoch, a sentinel votes once, for the first
//! candidate that asks. It persists its vote before announcing it.
//!
//! Source: the chapter on configuration epochs of the Sentinel documentation, and `sentinelVoteLeader`.

use fencepost_model::ProcessId;

/// The state that a sentinel must not forget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ElectionState {
    /// The highest epoch that this sentinel has seen.
    pub epoch: u64,
    /// The candidate that this sentinel last voted for, and the epoch of that vote.
    pub vote: Option<(ProcessId, u64)>,
    pub primary: ProcessId,
    /// The epoch in which the current primary was elected.
    pub since: u64,
}

impl ElectionState {
    pub fn new(primary: ProcessId) -> ElectionState {
        ElectionState { epoch: 0, vote: None, primary, since: 0 }
    }

    /// Handles a candidate's request for a vote. Returns whether the vote is given now.
    pub fn vote_for(&mut self, candidate: ProcessId, epoch: u64) -> bool {
        self.epoch = self.epoch.max(epoch);
        let may = self.vote.is_none_or(|(_, voted)| voted < epoch) && self.epoch <= epoch;
        if may {
            self.vote = Some((candidate, epoch));
        }
        may
    }

    /// Adopts the primary that another sentinel reports, if it is newer. Returns whether it was adopted.
    pub fn learn_primary(&mut self, epoch: u64, primary: ProcessId, since: u64) -> bool {
        self.epoch = self.epoch.max(epoch);
        let is_newer = since > self.since;
        if is_newer {
            (self.primary, self.since) = (primary, since);
        }
        is_newer
    }

    /// The content of the configuration file.
    pub fn to_bytes(self) -> Vec<u8> {
        let (voted_for, voted) = self.vote.map_or((u64::MAX, 0), |(who, epoch)| (u64::from(who.0), epoch));
        let words = [self.epoch, voted_for, voted, u64::from(self.primary.0), self.since];
        words.iter().flat_map(|word| word.to_le_bytes()).collect()
    }

    /// Reads a configuration file; `None` if it was never written.
    pub fn of_bytes(bytes: &[u8]) -> Option<ElectionState> {
        let word = |index: usize| {
            let bytes = bytes.get(8 * index..8 * (index + 1))?;
            Some(u64::from_le_bytes(bytes.try_into().ok()?))
        };
        let (voted_for, voted) = (word(1)?, word(2)?);
        let vote = (voted_for != u64::MAX).then_some((ProcessId(voted_for as u32), voted));
        Some(ElectionState { epoch: word(0)?, vote, primary: ProcessId(word(3)? as u32), since: word(4)? })
    }
}

/// The winner of an epoch. It needs the votes of a majority of all sentinels, and at least `quorum`
/// votes.
pub(super) fn leader(
    votes: impl Iterator<Item = Option<(ProcessId, u64)>>,
    epoch: u64,
    sentinels: usize,
    quorum: usize,
) -> Option<ProcessId> {
    let mut counts: Vec<(ProcessId, usize)> = Vec::new();
    for (who, _) in votes.flatten().filter(|(_, voted)| *voted == epoch) {
        match counts.iter_mut().find(|(counted, _)| *counted == who) {
            Some((_, count)) => *count += 1,
            None => counts.push((who, 1)),
        }
    }
    let needed = quorum.max(sentinels / 2 + 1);
    counts.into_iter().find(|(_, count)| *count >= needed).map(|(who, _)| who)
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: ProcessId = ProcessId(1);
    const B: ProcessId = ProcessId(2);

    #[test]
    fn a_sentinel_votes_once_in_an_epoch() {
        let mut election = ElectionState::new(ProcessId(0));
        assert!(election.vote_for(A, 1));
        assert!(!election.vote_for(B, 1));
        assert_eq!(election.vote, Some((A, 1)));
        assert!(election.vote_for(B, 2));
        assert!(!election.vote_for(A, 1), "an epoch that is over");
    }

    #[test]
    fn the_newer_configuration_wins() {
        let mut election = ElectionState::new(ProcessId(0));
        assert!(election.learn_primary(3, A, 2));
        assert!(!election.learn_primary(3, B, 1));
        assert_eq!((election.primary, election.epoch), (A, 3));
        assert!(!election.vote_for(B, 2), "behind the epoch that it knows");
    }

    #[test]
    fn the_state_survives_serialization() {
        let mut election = ElectionState::new(A);
        assert_eq!(ElectionState::of_bytes(&[]), None);
        assert_eq!(ElectionState::of_bytes(&election.to_bytes()), Some(election));
        election.vote_for(B, 7);
        assert_eq!(ElectionState::of_bytes(&election.to_bytes()), Some(election));
    }

    #[test]
    fn a_majority_of_all_and_the_quorum_elect() {
        let votes = |votes: &[(ProcessId, u64)]| votes.iter().map(|vote| Some(*vote)).collect::<Vec<_>>();
        let leader = |of: &[(ProcessId, u64)], quorum| leader(votes(of).into_iter(), 5, 3, quorum);
        assert_eq!(leader(&[(A, 5), (B, 5)], 1), None);
        assert_eq!(leader(&[(A, 5), (A, 4)], 1), None, "a vote in another epoch");
        assert_eq!(leader(&[(A, 5), (A, 5)], 2), Some(A));
        assert_eq!(leader(&[(A, 5), (A, 5)], 3), None, "less than the quorum");
    }
}
