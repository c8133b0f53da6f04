//! Acquire, extend and release of Redlock.

use super::broadcast::ask_all;
use super::votes::{Vote, VoteCount};
use super::{RedlockDefect, RedlockSettings};
use crate::stores::Purpose;
use crate::stores::kv::{CleanUp, Command, Entry, KeyValue, Silence};
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Notify, Released};
use fencepost_model::{Mono, Refusal, StoreValue};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// The lock on independent nodes: the same random value under the same key on a majority of them.
///
/// Source: the section on Redlock of the Redis page on distributed locks. Its steps ask the
/// nodes one after the other, but it recommends to ask them at the same time; the setting
/// `asks` offers both. The page waits for all answers before it counts them, and so does this
/// lock.
#[derive(Clone)]
pub struct RedlockLock<E, P> {
    env: E,
    nodes: Rc<[P]>,
    silences: Rc<[Silence]>,
    settings: Rc<RedlockSettings>,
}

/// The data that a client needs to extend and release a tenure.
pub struct RedlockProof {
    entry: Entry,
    /// State of the tenure on each node, as far as this client knows.
    states: Vec<NodeState>,
    /// Number of extensions so far.
    extended: Cell<u64>,
    /// The deadline of the grant, before any extension.
    first_deadline: Mono,
    /// The deadline after the last successful extension.
    deadline: Cell<Mono>,
    /// Whether the last extension has failed.
    is_in_doubt: Cell<bool>,
}

/// State of a tenure on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NodeState {
    /// The node confirmed that it has the key.
    Key,
    /// The node does not have the key: it refused, or could not be asked.
    Nothing,
    /// The node did not answer the acquire, which was sent at this time and may still arrive.
    Unanswered(Mono),
}

/// One node's vote on an acquire, with a clean-up guard. Dropping it deletes the key on that node, unless the
/// guard was cancelled.
struct NodeOutcome<E: Env, P: KeyValue> {
    vote: Vote,
    sent_at: Mono,
    /// When the vote arrived; `None` unless the lock passes on late grants.
    voted_at: Option<Mono>,
    clean_up: CleanUp<E, P>,
}

impl<E: Env, P: KeyValue> RedlockLock<E, P> {
    /// Creates the lock's code for one client process, with a port for each node.
    pub fn new(env: E, nodes: Vec<P>, settings: RedlockSettings) -> RedlockLock<E, P> {
        let silences = nodes.iter().map(|_| Silence::default()).collect();
        RedlockLock { env, nodes: nodes.into(), silences, settings: Rc::new(settings) }
    }

    /// Sends a command to one node and waits for its vote for up to `node_timeout`.
    async fn vote(&self, node: &P, purpose: Purpose, command: Command) -> Vote {
        let until = self.env.mono() + self.settings.node_timeout;
        Vote::of(node.run(purpose, command, until).await)
    }

    /// Returns a guard that deletes our key on this node when dropped. `sent_at` is when the acquire was
    /// sent; the guard keeps retrying for one lease from then, in case the acquire arrives late.
    fn clean_up(&self, node: &P, entry: &Entry, sent_at: Mono) -> CleanUp<E, P> {
        CleanUp::of(&self.env, node, entry.remove(), sent_at, self.settings.pace())
    }

    async fn cast_vote(&self, node: &P, silence: &Silence, entry: &Entry) -> NodeOutcome<E, P> {
        let is_silent = silence.is_long(self.settings.ttl)
            && Silence::goes_on(node, &entry.key, self.env.mono() + self.settings.node_timeout).await;
        let sent_at = self.env.mono();
        let mut clean_up = self.clean_up(node, entry, sent_at).only_if_sent(node.commands_sent());
        let vote = match is_silent {
            true => Vote::NotSent,
            false => self.vote(node, Purpose::Acquire, entry.set(Some(self.settings.ttl))).await,
        };
        silence.note(is_silent || vote == Vote::Silent);
        match vote {
            Vote::Yes | Vote::No => clean_up.answered(),
            Vote::Silent => {}
            Vote::NotSent => clean_up.forget(),
        }
        NodeOutcome { vote, sent_at, voted_at: self.settings.late_grant.then(|| self.env.mono()), clean_up }
    }

    /// Makes one attempt, with a fresh random value: the clean-up of a failed attempt must not delete the
    /// keys that the next one sets. An error means that the attempt won no majority or took too long. Its
    /// keys are then deleted on all nodes that were asked, including those that refused or did not answer.
    ///
    /// `reused` replaces the fresh value, for `reuse-value` and the defect `retry-reuses-value`. With that setting,
    /// the clean-ups wait in `unsettled`, by node, until the acquire is over.
    async fn try_acquire(
        &self,
        key: &Arc<str>,
        reused: Option<u64>,
        unsettled: &mut BTreeMap<usize, NodeOutcome<E, P>>,
    ) -> Result<Grant<RedlockProof>, VoteCount> {
        let entry = Entry {
            key: key.clone(),
            value: StoreValue::Opaque(reused.unwrap_or_else(|| self.env.holder_id())),
        };
        let began = self.env.mono();
        let requests = self
            .nodes
            .iter()
            .zip(&*self.silences)
            .map(|(node, silence)| self.cast_vote(node, silence, &entry));
        let outcomes = ask_all(self.settings.asks, requests).await;
        let count = VoteCount::of(outcomes.iter().map(|outcome| outcome.vote));
        if count.wins(&self.settings)
            && let Some(until) = self.valid_until(began).or_else(|| self.late_deadline(began, &outcomes))
        {
            return Ok(grant(entry, outcomes, std::mem::take(unsettled), until));
        }
        if self.settings.has(RedlockDefect::AcquireNoRollback) {
            outcomes.into_iter().for_each(|outcome| outcome.clean_up.settled());
        } else if self.settings.reuse_value {
            for (node, outcome) in outcomes.into_iter().enumerate() {
                // One clean-up for each node is enough. That of an unanswered request lasts longest.
                let is_needed = outcome.vote == Vote::Silent
                    || outcome.vote == Vote::Yes && !unsettled.contains_key(&node);
                let spare = if is_needed { unsettled.insert(node, outcome) } else { Some(outcome) };
                spare.into_iter().for_each(|outcome| outcome.clean_up.settled());
            }
        }
        Err(count)
    }

    /// Releases a failed attempt once on each node. After a time-out, the release may still arrive.
    async fn release_attempt(&self, key: &Arc<str>, value: u64) {
        let entry = Entry { key: key.clone(), value: StoreValue::Opaque(value) };
        let requests = self.nodes.iter().map(|node| self.vote(node, Purpose::Release, entry.remove()));
        ask_all(self.settings.asks, requests).await;
    }

    /// Returns the deadline of a request that began at `began`, or `None` if it has passed. The
    /// deadline counts from the start, because the first node may have set its key right away.
    fn valid_until(&self, began: Mono) -> Option<Mono> {
        let now = self.env.mono();
        let counts_from = if self.settings.has(RedlockDefect::TtlFromResponse) { now } else { began };
        let until = counts_from + self.settings.validity();
        (now < until).then_some(until)
    }

    /// With `late-grant`, returns the past deadline of an attempt whose majority came only after it. An attempt that
    /// is late only because it waited for a further node still fails: libraries that pass on late grants do not wait.
    fn late_deadline(&self, began: Mono, outcomes: &[NodeOutcome<E, P>]) -> Option<Mono> {
        let until = began + self.settings.validity();
        let in_time = outcomes.iter().filter(|it| it.voted_at.is_some_and(|at| at < until)).map(|it| it.vote);
        (self.settings.late_grant && !VoteCount::of(in_time).wins(&self.settings)).then_some(until)
    }

    /// Returns the time of the next attempt after one that began at `began`. The pause is random,
    /// so that contenders that split the votes do not do it again.
    fn next_try(&self, began: Mono) -> Mono {
        if self.settings.has(RedlockDefect::SynchronisedRetryLivelock) {
            return began + self.settings.retry_max;
        }
        self.env.mono() + self.env.random_span(self.settings.retry_min, self.settings.retry_max)
    }

    /// Releases the lock on one node, and returns that node's vote. If a delayed acquire may still arrive
    /// there, the reply proves nothing and counts as `Vote::Silent`.
    async fn release_on_node(&self, node: &P, entry: &Entry, state: NodeState) -> Vote {
        let sent_at = if let NodeState::Unanswered(sent_at) = state { sent_at } else { self.env.mono() };
        let mut clean_up = self.clean_up(node, entry, sent_at);
        match state {
            NodeState::Key => clean_up.answered(),
            NodeState::Nothing => clean_up.forget(),
            NodeState::Unanswered(_) => {}
        }
        let release = match self.settings.owner_check || state == NodeState::Nothing {
            true => entry.remove(),
            false => Command::Delete { key: entry.key.clone() },
        };
        let vote = self.vote(node, Purpose::Release, release).await;
        match (state, vote) {
            (NodeState::Unanswered(_), _) => Vote::Silent,
            (_, Vote::Yes | Vote::No) => {
                clean_up.settled();
                vote
            }
            (_, vote) => vote,
        }
    }

    /// The command that extends the key on one node.
    fn extension(&self, entry: &Entry) -> Command {
        let factor = if self.settings.has(RedlockDefect::ExtendInSeconds) { 1_000 } else { 1 };
        entry.keep(self.settings.ttl.saturating_mul(factor))
    }

    /// Asks all nodes for an extension, and returns as soon as a majority agrees or too many have failed.
    async fn extend_on_majority(&self, entry: &Entry) -> Vec<Vote> {
        let tally = Rc::new((RefCell::new(vec![None; self.nodes.len()]), Notify::default()));
        for place in 0..self.nodes.len() {
            let (lock, tally, keep) = (self.clone(), tally.clone(), self.extension(entry));
            self.env.spawn(async move {
                let vote = lock.vote(&lock.nodes[place], Purpose::Extend, keep).await;
                tally.0.borrow_mut()[place] = Some(vote);
                tally.1.notify_all();
            });
        }
        let assuming = |open| Vec::from_iter(tally.0.borrow().iter().map(|vote| vote.unwrap_or(open)));
        let wins_if = |open| VoteCount::of(assuming(open)).is_majority(&self.settings);
        while wins_if(Vote::Yes) && !wins_if(Vote::No) {
            tally.1.notified().await;
        }
        assuming(Vote::Silent)
    }

    /// The defect `extend-failure-releases`: treats a failed extension like a failed acquire, and
    /// deletes the keys.
    fn undo(&self, proof: &RedlockProof) {
        for node in &*self.nodes {
            self.clean_up(node, &proof.entry, self.env.mono()).answered();
        }
    }
}

fn grant<E: Env, P: KeyValue>(
    entry: Entry,
    outcomes: Vec<NodeOutcome<E, P>>,
    earlier: BTreeMap<usize, NodeOutcome<E, P>>,
    until: Mono,
) -> Grant<RedlockProof> {
    let settle = |outcome: NodeOutcome<E, P>| {
        outcome.clean_up.settled();
        match outcome.vote {
            Vote::Yes => NodeState::Key,
            Vote::No | Vote::NotSent => NodeState::Nothing,
            Vote::Silent => NodeState::Unanswered(outcome.sent_at),
        }
    };
    let mut states: Vec<_> = outcomes.into_iter().map(settle).collect();
    // The release also has to remove what earlier attempts with this value have left.
    for (node, outcome) in earlier {
        states[node] = match (settle(outcome), states[node]) {
            (_, latest @ NodeState::Unanswered(_)) => latest,
            (left, _) => left,
        };
    }
    let proof = RedlockProof {
        entry,
        states,
        extended: Cell::new(0),
        first_deadline: until,
        deadline: Cell::new(until),
        is_in_doubt: Cell::new(false),
    };
    Grant::new(proof, Lease::until(Some(until)), None)
}

/// Redlock has no status query: replies from different nodes at different times do not show who holds the lock.
impl<E: Env, P: KeyValue> Lock for RedlockLock<E, P> {
    type Proof = RedlockProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<RedlockProof> {
        let reuses = self.settings.reuse_value || self.settings.has(RedlockDefect::RetryReusesValue);
        let (reused, mut unsettled) = (reuses.then(|| self.env.holder_id()), BTreeMap::new());
        loop {
            let began = self.env.mono();
            let count = match self.try_acquire(&ask.name, reused, &mut unsettled).await {
                Ok(grant) => return Acquired::Granted(grant),
                Err(count) => count,
            };
            if let Some(value) = reused
                && self.settings.reuse_value
                && self.env.mono() < ask.wait_until
            {
                Box::pin(self.release_attempt(&ask.name, value)).await;
            }
            if self.env.mono() >= ask.wait_until {
                return match count {
                    count if count.is_unreachable(&self.settings) => Acquired::Refused(Refusal::Unreachable),
                    count if count.may_be_majority(&self.settings) => Acquired::Unknown,
                    _ => Acquired::Refused(Refusal::NoMajority),
                };
            }
            self.env.sleep_until_retry(self.next_try(began).min(ask.wait_until)).await;
        }
    }

    async fn extend(&self, proof: &RedlockProof) -> Extended {
        if proof.extended.get() >= self.settings.extensions {
            return Extended::Unreachable;
        }
        let began = self.env.mono();
        // Give up at the deadline. Failing extensions would keep a minority of the keys in everybody's way for ever.
        if proof.is_in_doubt.replace(true) && self.settings.has_deadline() && began >= proof.deadline.get() {
            return Extended::Unreachable;
        }
        let keep = || self.extension(&proof.entry);
        let requests = self.nodes.iter().map(|node| self.vote(node, Purpose::Extend, keep()));
        let votes = match self.settings.has_deadline() {
            true => ask_all(self.settings.asks, requests).await,
            false => self.extend_on_majority(&proof.entry).await,
        };
        let count = VoteCount::of(votes.iter().copied());
        if self.settings.has(RedlockDefect::ExtendFailureReleases)
            && count.yes + count.no < self.settings.nodes
        {
            self.undo(proof);
            return Extended::Unknown;
        }
        if count.wins(&self.settings)
            && let Some(until) = self.valid_until(began)
        {
            proof.extended.set(proof.extended.get() + 1);
            proof.deadline.set(until);
            proof.is_in_doubt.set(false);
            if self.settings.has(RedlockDefect::ExtendAddsToDeadline) {
                let added = self.settings.validity().saturating_mul(proof.extended.get());
                return Extended::Until(Some(proof.first_deadline + added));
            }
            return Extended::Until(Some(until));
        }
        // A node that did not answer the acquire may still get the key, so its "no" proves nothing.
        let reported = votes.iter().zip(&proof.states).map(|(vote, state)| match (vote, state) {
            (Vote::No, NodeState::Unanswered(_)) => Vote::Silent,
            _ => *vote,
        });
        match VoteCount::of(reported) {
            count if count.is_denied(&self.settings) => Extended::NotHeld,
            count if count.is_unreachable(&self.settings) => Extended::Unreachable,
            _ => Extended::Unknown,
        }
    }

    async fn release(&self, proof: &RedlockProof) -> Released {
        let nodes = self.nodes.iter().zip(&proof.states);
        let requests = nodes.map(|(node, state)| self.release_on_node(node, &proof.entry, *state));
        match VoteCount::of(ask_all(self.settings.asks, requests).await) {
            count if count.is_majority(&self.settings) => Released::Released,
            count if count.is_denied(&self.settings) => Released::NotHeld,
            count if count.is_unreachable(&self.settings) => Released::Unreachable,
            _ => Released::Unknown,
        }
    }
}
