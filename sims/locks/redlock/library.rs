//! The habits of client libraries, where they depart from the algorithm: `reuse-value`, `late-grant`, and renewal
//! without a timer.

use super::broadcast::ask_all;
use super::lock::Attempt;
use super::node::{NodeOutcome, NodeState};
use super::votes::{Vote, VoteCount};
use super::{RedlockDefect, RedlockLock, RedlockProof, RedlockSettings};
use crate::stores::Purpose;
use crate::stores::kv::{Entry, KeyValue};
use fencepost_lock::{AcquireRequest, Acquired, Env, Grant, Notify};
use fencepost_model::StoreValue;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// With `reuse-value`, the clean-ups of failed attempts wait here, by node, until the acquire is over.
type Deferred<E, P> = BTreeMap<usize, NodeOutcome<E, P>>;

impl RedlockSettings {
    pub(super) fn acquires_like_a_library(&self) -> bool {
        self.has_one_value() || self.late_grant
    }

    /// Whether all attempts of an acquire write the same value.
    fn has_one_value(&self) -> bool {
        self.reuse_value || self.has(RedlockDefect::RetryReusesValue)
    }
}

impl<E: Env, P: KeyValue> RedlockLock<E, P> {
    /// Makes attempts like `acquire`, but they may share their value, and may win after their deadline.
    pub(super) async fn acquire_like_a_library(&self, ask: AcquireRequest) -> Acquired<RedlockProof> {
        let reused = self.settings.has_one_value().then(|| self.env.holder_id());
        let mut deferred = Deferred::new();
        loop {
            let began = self.env.mono();
            let value = reused.unwrap_or_else(|| self.env.holder_id());
            let tried = self.try_acquire(&ask.name, value).await;
            let count = match tried.or_else(|failed| self.grant_late(failed)) {
                Ok(grant) => return Acquired::Granted(with_earlier_keys(grant, deferred)),
                Err(failed) if self.settings.reuse_value && self.settings.rolls_back() => {
                    defer(failed, &mut deferred)
                }
                Err(failed) => self.roll_back(failed),
            };
            if self.settings.reuse_value && self.env.mono() < ask.wait_until {
                self.release_attempt(&ask.name, value).await;
            }
            if self.env.mono() >= ask.wait_until {
                return count.refusal(&self.settings);
            }
            self.env.sleep_until_retry(self.next_try(began).min(ask.wait_until)).await;
        }
    }

    /// With `late-grant`, grants an attempt whose majority came only after its deadline. An attempt that is late only
    /// because it waited for a further node still fails: libraries that pass on late grants do not wait.
    fn grant_late(&self, failed: Attempt<E, P>) -> Result<Grant<RedlockProof>, Attempt<E, P>> {
        let until = failed.began + self.settings.validity();
        let in_time = failed.outcomes.iter().filter(|it| it.voted_at.is_some_and(|at| at < until));
        let won_in_time = VoteCount::of(in_time.map(|it| it.vote)).wins(&self.settings);
        let won_late = failed.count.wins(&self.settings) && !won_in_time;
        if self.settings.late_grant && won_late { Ok(failed.grant(until)) } else { Err(failed) }
    }

    /// Releases a failed attempt once on each node. After a time-out, the release may still arrive.
    async fn release_attempt(&self, key: &Arc<str>, value: u64) {
        let entry = Entry { key: key.clone(), value: StoreValue::Opaque(value) };
        let requests = self.nodes.iter().map(|node| self.vote(node, Purpose::Release, entry.remove()));
        ask_all(self.settings.asks, requests).await;
    }

    /// Asks all nodes for an extension, and returns as soon as a majority agrees or too many have failed.
    pub(super) async fn extend_on_majority(&self, entry: &Entry) -> Vec<Vote> {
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
}

/// Keeps the clean-ups of a failed attempt for later, and returns its votes.
fn defer<E: Env, P: KeyValue>(failed: Attempt<E, P>, deferred: &mut Deferred<E, P>) -> VoteCount {
    for (node, outcome) in failed.outcomes.into_iter().enumerate() {
        // One clean-up for each node is enough. That of an unanswered request lasts longest.
        let is_needed =
            outcome.vote == Vote::Silent || outcome.vote == Vote::Yes && !deferred.contains_key(&node);
        let spare = if is_needed { deferred.insert(node, outcome) } else { Some(outcome) };
        if let Some(spare) = spare {
            spare.settle();
        }
    }
    failed.count
}

/// Makes the release also remove what earlier attempts with this value have left.
fn with_earlier_keys<E: Env, P: KeyValue>(
    mut grant: Grant<RedlockProof>,
    earlier: Deferred<E, P>,
) -> Grant<RedlockProof> {
    for (node, outcome) in earlier {
        let left = outcome.settle();
        let state = &mut grant.proof.states[node];
        if !matches!(state, NodeState::Unanswered(_)) {
            *state = left;
        }
    }
    grant
}
