//! Redlock: the same key with the same random value on a majority of N independent Redis nodes.
//!
//! - **Acquire.** Note the time, then send `SET key value NX PX ttl` to every node, with a fresh random value and a
//!   short time-out. The attempt wins if N/2 + 1 of all configured nodes have set the key before the deadline.
//! - **Deadline.** The owner may rely on the lock for `ttl`, less an allowance for clock drift and a reserve. That
//!   time counts from before the first request, so collecting the votes uses up a part of it.
//! - **Failure.** A failed attempt is released on every node that was asked, whatever it answered. The next attempt
//!   follows after a random pause, until the caller's time is up.
//! - **Token.** There is none, because the nodes share no counter.
//! - **Extend.** Every node runs `if GET key == value then PEXPIRE key ttl`. This too needs a majority in time, and
//!   gives a deadline that counts from before its first request. With `renew`, a background task calls it.
//! - **Release.** Every node runs `if GET key == value then DEL key`.
//!
//! Source: the Redis page on distributed locks. The requests to one node are in `node.rs`, the habits of client
//! libraries in `library.rs`, and planted bugs in `defective.rs`.

use super::RedlockSettings;
use super::broadcast::ask_all;
use super::node::{NodeOutcome, NodeState};
use super::round::Round;
use super::votes::{Vote, VoteCount};
use crate::stores::Purpose;
use crate::stores::kv::{Entry, KeyValue, Silence};
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released};
use fencepost_model::{Mono, StoreValue};
use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

/// Redlock has no status query: replies from different nodes at different times do not show who holds the lock.
impl<E: Env, P: KeyValue> Lock for RedlockLock<E, P> {
    type Proof = RedlockProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<RedlockProof> {
        if self.settings.acquires_like_a_library() {
            return Box::pin(self.acquire_like_a_library(ask)).await;
        }
        loop {
            let began = self.env.mono();
            // The value is fresh: the clean-up of a failed attempt must not delete the keys of the next one.
            let count = match self.try_acquire(&ask.name, self.env.holder_id()).await {
                Ok(grant) => return Acquired::Granted(grant),
                Err(failed) => self.roll_back(failed),
            };
            if self.env.mono() >= ask.wait_until {
                return count.refusal(&self.settings);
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
        let has_failed_before = proof.is_in_doubt.replace(true);
        if has_failed_before && self.settings.has_deadline() && began >= proof.deadline.get() {
            return Extended::Unreachable;
        }
        let votes = if self.settings.has_deadline() {
            let round = Round::begin(&self.env, &self.settings);
            let keep = |node| self.vote(node, Purpose::Extend, self.extension(&proof.entry));
            let requests = self.nodes.iter().map(|node| Round::count(round.as_ref(), keep(node)));
            ask_all(self.settings.asks, requests).await
        } else {
            self.extend_on_majority(&proof.entry).await
        };
        // This leads to `count_extension`, below.
        self.conclude_extension(proof, began, &votes)
    }

    async fn release(&self, proof: &RedlockProof) -> Released {
        let nodes = self.nodes.iter().zip(&proof.states);
        let round = Round::begin(&self.env, &self.settings);
        let requests =
            nodes.map(|(node, state)| self.release_on_node(node, &proof.entry, *state, round.as_ref()));
        match VoteCount::of(ask_all(self.settings.asks, requests).await) {
            count if count.is_majority(&self.settings) => Released::Released,
            count if count.is_denied(&self.settings) => Released::NotHeld,
            count if count.is_unreachable(&self.settings) => Released::Unreachable,
            _ => Released::Unknown,
        }
    }
}

impl<E: Env, P: KeyValue> RedlockLock<E, P> {
    /// Makes one attempt with this value. It fails if it wins no majority, or takes too long.
    pub(super) async fn try_acquire(
        &self,
        key: &Arc<str>,
        value: u64,
    ) -> Result<Grant<RedlockProof>, Attempt<E, P>> {
        let entry = Entry { key: key.clone(), value: StoreValue::Opaque(value) };
        let began = self.env.mono();
        let nodes = self.nodes.iter().zip(&*self.silences);
        let round = Round::begin(&self.env, &self.settings);
        let requests = nodes.map(|(node, silence)| self.set_on_node(node, silence, &entry, round.as_ref()));
        let outcomes = ask_all(self.settings.asks, requests).await;
        let count = VoteCount::of(outcomes.iter().map(|outcome| outcome.vote));
        let attempt = Attempt { entry, began, outcomes, count };
        match self.deadline_if_won(count, began) {
            Some(until) => Ok(attempt.grant(until)),
            None => Err(attempt),
        }
    }

    /// The deadline of an acquire or an extension; `None` if it has no majority, or if that deadline has passed.
    /// It counts from `began`, because the first node may have set its key right away.
    fn deadline_if_won(&self, count: VoteCount, began: Mono) -> Option<Mono> {
        if !count.wins(&self.settings) {
            return None;
        }
        let now = self.env.mono();
        let until = self.lease_start(began, now) + self.settings.validity();
        (now < until).then_some(until)
    }

    /// Counts the votes on an extension, and moves the deadline if it has won.
    pub(super) fn count_extension(&self, proof: &RedlockProof, began: Mono, votes: &[Vote]) -> Extended {
        let count = VoteCount::of(votes.iter().copied());
        if let Some(until) = self.deadline_if_won(count, began) {
            proof.extended.set(proof.extended.get() + 1);
            proof.deadline.set(until);
            proof.is_in_doubt.set(false);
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
}

/// An attempt whose votes are counted. Dropping it deletes its keys in the background.
pub(super) struct Attempt<E: Env, P: KeyValue> {
    entry: Entry,
    pub began: Mono,
    pub outcomes: Vec<NodeOutcome<E, P>>,
    pub count: VoteCount,
}

impl<E: Env, P: KeyValue> Attempt<E, P> {
    /// Keeps the keys, and hands them to the owner.
    pub fn grant(self, until: Mono) -> Grant<RedlockProof> {
        let proof = RedlockProof {
            entry: self.entry,
            states: self.outcomes.into_iter().map(NodeOutcome::settle).collect(),
            extended: Cell::new(0),
            first_deadline: until,
            deadline: Cell::new(until),
            is_in_doubt: Cell::new(false),
        };
        Grant::new(proof, Lease::until(Some(until)), None)
    }
}

/// Redlock: a client holds the lock while a majority of independent Redis nodes have its key.
#[derive(Clone)]
pub struct RedlockLock<E, P> {
    pub(super) env: E,
    pub(super) nodes: Rc<[P]>,
    silences: Rc<[Silence]>,
    pub(super) settings: Rc<RedlockSettings>,
}

impl<E: Env, P: KeyValue> RedlockLock<E, P> {
    /// Creates the lock's code for one client process, with a port for each node.
    pub fn new(env: E, nodes: Vec<P>, settings: RedlockSettings) -> RedlockLock<E, P> {
        let silences = nodes.iter().map(|_| Silence::default()).collect();
        RedlockLock { env, nodes: nodes.into(), silences, settings: Rc::new(settings) }
    }
}

/// The data that a client needs to extend and release a tenure.
pub struct RedlockProof {
    pub(super) entry: Entry,
    /// State of the tenure on each node, as far as this client knows.
    pub(super) states: Vec<NodeState>,
    /// Number of extensions so far.
    pub(super) extended: Cell<u64>,
    /// The deadline of the grant, before any extension.
    pub(super) first_deadline: Mono,
    /// The deadline after the last successful extension.
    deadline: Cell<Mono>,
    /// Whether the last extension has failed.
    is_in_doubt: Cell<bool>,
}
