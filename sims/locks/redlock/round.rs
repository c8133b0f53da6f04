//! The votes on one request to all nodes. Without `waits-for-all`, the round ends soon after a majority.

use super::RedlockSettings;
use super::votes::{Vote, VoteCount};
use fencepost_lock::{Either, Env, Notify, race};
use fencepost_model::Span;
use std::cell::RefCell;

pub(super) struct Round<'a, E> {
    env: &'a E,
    settings: &'a RedlockSettings,
    votes: RefCell<Vec<Vote>>,
    has_voted: Notify,
}

impl<'a, E: Env> Round<'a, E> {
    /// `None` if requests wait for every node.
    pub fn begin(env: &'a E, settings: &'a RedlockSettings) -> Option<Round<'a, E>> {
        let round = || Round { env, settings, votes: RefCell::default(), has_voted: Notify::new() };
        settings.ends_with_majority().then(round)
    }

    /// Waits for the answer of one node; `None` if the round ends first.
    pub async fn within<T>(round: Option<&Self>, answer: impl Future<Output = T>) -> Option<T> {
        let end = async {
            match round {
                Some(round) => round.end().await,
                None => std::future::pending().await,
            }
        };
        match race(answer, end).await {
            Either::First(answer) => Some(answer),
            Either::Second(()) => None,
        }
    }

    /// Waits for the vote of one node, and counts it.
    pub async fn count(round: Option<&Self>, vote: impl Future<Output = Vote>) -> Vote {
        let vote = Round::within(round, vote).await.unwrap_or(Vote::Silent);
        if let Some(round) = round {
            round.votes.borrow_mut().push(vote);
            round.has_voted.notify_all();
        }
        vote
    }

    async fn end(&self) {
        while !self.is_decided() {
            self.has_voted.notified().await;
        }
        // A node that is only a little slower gets its answer in, and needs no clean-up.
        self.env.sleep(Span(self.settings.ttl.0 / 100)).await;
    }

    /// A split vote is not decided, so it waits for a silent node.
    fn is_decided(&self) -> bool {
        let count = VoteCount::of(self.votes.borrow().iter().copied());
        count.is_majority(self.settings) || count.no + count.not_sent >= self.settings.quorum()
    }
}
