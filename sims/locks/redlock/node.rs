//! The requests of Redlock to one node, and what the client knows about its key there.

use super::RedlockLock;
use super::round::Round;
use super::votes::Vote;
use crate::stores::Purpose;
use crate::stores::kv::{CleanUp, Command, Entry, KeyValue, RetryLimit, Silence};
use fencepost_lock::Env;
use fencepost_model::Mono;

/// State of a tenure on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NodeState {
    /// The node confirmed that it has the key.
    Key,
    /// The node does not have the key: it refused, or could not be asked.
    Nothing,
    /// The node did not answer the acquire, which was sent at this time and may still arrive.
    Unanswered(Mono),
}

/// One node's vote on an acquire, with a clean-up guard. Dropping it deletes the key on that node, unless the
/// guard was cancelled.
pub(super) struct NodeOutcome<E: Env, P: KeyValue> {
    pub vote: Vote,
    sent_at: Mono,
    /// When the vote arrived; `None` unless the lock passes on late grants.
    pub voted_at: Option<Mono>,
    clean_up: CleanUp<E, P>,
}

impl<E: Env, P: KeyValue> NodeOutcome<E, P> {
    /// Cancels the clean-up, and returns the state that a release has to deal with.
    pub fn settle(self) -> NodeState {
        self.clean_up.settled();
        match self.vote {
            Vote::Yes => NodeState::Key,
            Vote::No | Vote::NotSent => NodeState::Nothing,
            Vote::Silent => NodeState::Unanswered(self.sent_at),
        }
    }
}

impl<E: Env, P: KeyValue> RedlockLock<E, P> {
    /// Sends a command to one node and waits for its vote until the time-out.
    pub(super) async fn vote(&self, node: &P, purpose: Purpose, command: Command) -> Vote {
        let of_extension = self.settings.extend_timeout.filter(|_| purpose == Purpose::Extend);
        let until = self.env.mono() + of_extension.unwrap_or(self.settings.node_timeout);
        Vote::of(node.run(purpose, command, until).await)
    }

    /// Returns a guard that deletes our key on this node when dropped. `sent_at` is when the acquire was
    /// sent; the guard keeps retrying for one lease from then, in case the acquire arrives late.
    pub(super) fn clean_up(&self, node: &P, entry: &Entry, sent_at: Mono) -> CleanUp<E, P> {
        let limit = RetryLimit::of(self.settings.release_tries, self.settings.retry_min);
        CleanUp::of(&self.env, node, entry.remove(), sent_at, self.settings.pace()).within(limit)
    }

    /// Sends `SET key value NX PX ttl` to one node. A node that has long been silent has to answer a read first.
    pub(super) async fn set_on_node(
        &self,
        node: &P,
        silence: &Silence,
        entry: &Entry,
        round: Option<&Round<'_, E>>,
    ) -> NodeOutcome<E, P> {
        let until = self.env.mono() + self.settings.node_timeout;
        let is_silent = silence.is_long(self.settings.ttl)
            && Round::within(round, Silence::goes_on(node, &entry.key, until)).await.unwrap_or(true);
        let sent_at = self.env.mono();
        let mut clean_up = self.clean_up(node, entry, sent_at).only_if_sent(node.commands_sent());
        let vote = match is_silent {
            true => Vote::NotSent,
            false => {
                let set = entry.set(Some(self.settings.ttl));
                Round::count(round, self.vote(node, Purpose::Acquire, set)).await
            }
        };
        silence.note(is_silent || vote == Vote::Silent);
        match vote {
            Vote::Yes | Vote::No => clean_up.answered(),
            Vote::Silent => {}
            Vote::NotSent => clean_up.forget(),
        }
        NodeOutcome { vote, sent_at, voted_at: self.settings.late_grant.then(|| self.env.mono()), clean_up }
    }

    /// Releases the lock on one node, and returns that node's vote. If a delayed acquire may still arrive
    /// there, the reply proves nothing and counts as `Vote::Silent`.
    pub(super) async fn release_on_node(
        &self,
        node: &P,
        entry: &Entry,
        state: NodeState,
        round: Option<&Round<'_, E>>,
    ) -> Vote {
        let sent_at = if let NodeState::Unanswered(sent_at) = state { sent_at } else { self.env.mono() };
        let mut clean_up = self.clean_up(node, entry, sent_at);
        clean_up.count_own_release();
        match state {
            NodeState::Key => clean_up.answered(),
            NodeState::Nothing => clean_up.forget(),
            NodeState::Unanswered(_) => {}
        }
        let release = match self.settings.owner_check || state == NodeState::Nothing {
            true => entry.remove(),
            false => Command::Delete { key: entry.key.clone() },
        };
        let vote = Round::count(round, self.vote(node, Purpose::Release, release)).await;
        match (state, vote) {
            (NodeState::Unanswered(_), _) => Vote::Silent,
            (_, Vote::Yes | Vote::No) => {
                clean_up.settled();
                vote
            }
            (_, vote) => vote,
        }
    }
}
