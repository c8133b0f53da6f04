//! Counts the nodes' answers and says what they mean together.

use super::{RedlockDefect, RedlockSettings};
use crate::stores::kv::Answer;
use fencepost_lock::{Acquired, Reply};
use fencepost_model::Refusal;

/// The answer of one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Vote {
    /// The node did what it was asked.
    Yes,
    /// The node rejected the command, because the lock's key is missing or has another value.
    No,
    /// The node did not answer, so the outcome is unknown.
    Silent,
    /// The request was not sent, because there was no connection.
    NotSent,
}

impl Vote {
    /// Reads the vote from the answer to `SET NX`, or to a script that compares the key's value.
    pub fn of(reply: Reply<Answer>) -> Vote {
        match reply {
            Reply::Done(Answer::Ok | Answer::Integer(1)) => Vote::Yes,
            Reply::Done(_) => Vote::No,
            Reply::Refused => Vote::NotSent,
            Reply::Unknown => Vote::Silent,
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct VoteCount {
    pub yes: u64,
    pub no: u64,
    pub silent: u64,
    pub not_sent: u64,
}

impl VoteCount {
    pub fn of(votes: impl IntoIterator<Item = Vote>) -> VoteCount {
        let mut count = VoteCount::default();
        for vote in votes {
            *match vote {
                Vote::Yes => &mut count.yes,
                Vote::No => &mut count.no,
                Vote::Silent => &mut count.silent,
                Vote::NotSent => &mut count.not_sent,
            } += 1;
        }
        count
    }

    /// Whether an acquire has won. It needs a majority of all configured nodes, not only of those
    /// that answered.
    pub fn wins(&self, settings: &RedlockSettings) -> bool {
        if settings.has(RedlockDefect::MajorityOfReachable) {
            let reachable = self.yes + self.no;
            return self.yes > reachable / 2;
        }
        let quorum = settings.quorum() - u64::from(settings.has(RedlockDefect::MajorityOffByOne));
        self.yes >= quorum
    }

    /// The answer to a caller whose last attempt has failed with these votes.
    pub fn refusal<P>(&self, settings: &RedlockSettings) -> Acquired<P> {
        if self.is_unreachable(settings) {
            Acquired::Refused(Refusal::Unreachable)
        } else if self.may_be_majority(settings) {
            Acquired::Unknown
        } else {
            Acquired::Refused(Refusal::NoMajority)
        }
    }

    pub const fn is_majority(&self, settings: &RedlockSettings) -> bool {
        self.yes >= settings.quorum()
    }

    /// Whether a majority may have said yes, counting silent nodes as a possible yes.
    pub const fn may_be_majority(&self, settings: &RedlockSettings) -> bool {
        self.yes + self.silent >= settings.quorum()
    }

    /// Whether so many nodes said no that a majority cannot have our key.
    pub const fn is_denied(&self, settings: &RedlockSettings) -> bool {
        self.no > settings.nodes - settings.quorum()
    }

    /// Whether no node could be asked.
    pub const fn is_unreachable(&self, settings: &RedlockSettings) -> bool {
        self.not_sent == settings.nodes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Vote::{No, NotSent, Silent, Yes};
    use fencepost_model::Settings;

    fn settings(nodes: u64) -> RedlockSettings {
        let defaults = RedlockSettings::of(&Settings::default());
        RedlockSettings { nodes, ..defaults }
    }

    fn with(defect: &str) -> RedlockSettings {
        settings(5).with(super::super::RedlockDefect::switches(&[defect.to_owned()]))
    }

    /// An acquire needs a majority of all configured nodes, not only of those that answered.
    #[test]
    fn a_majority_counts_all_configured_nodes() {
        let two_of_three = VoteCount::of([Yes, Yes, No, Silent, NotSent]);
        assert!(!two_of_three.wins(&settings(5)));
        assert!(two_of_three.wins(&with("majority-of-reachable")));
        assert!(two_of_three.wins(&with("majority-off-by-one")));
        assert!(two_of_three.may_be_majority(&settings(5)), "the silent one may have done it");
        for (nodes, enough) in [(3, 2), (5, 3), (7, 4)] {
            assert!(VoteCount::of(vec![Yes; enough]).wins(&settings(nodes)), "{enough} of {nodes}");
            assert!(!VoteCount::of(vec![Yes; enough - 1]).wins(&settings(nodes)), "{enough} of {nodes}");
        }
    }

    #[test]
    fn a_denial_leaves_no_majority() {
        assert!(VoteCount::of([No, No, No]).is_denied(&settings(5)));
        assert!(!VoteCount::of([No, No, Silent, Silent, Silent]).is_denied(&settings(5)));
        assert!(!VoteCount::of([NotSent, NotSent, Silent]).is_unreachable(&settings(3)));
    }
}
