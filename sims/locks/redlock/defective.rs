//! The steps that planted bugs change. Without a bug, each step does what its comment says.
//!
//! The bugs in counting a majority are in `votes.rs`.

use super::lock::Attempt;
use super::votes::{Vote, VoteCount};
use super::{RedlockDefect, RedlockLock, RedlockProof, RedlockSettings};
use crate::stores::kv::{Command, Entry, KeyValue};
use fencepost_lock::{Env, Extended};
use fencepost_model::Mono;

impl RedlockSettings {
    /// Whether a failed attempt deletes its keys.
    pub(super) fn rolls_back(&self) -> bool {
        !self.has(RedlockDefect::AcquireNoRollback)
    }
}

impl<E: Env, P: KeyValue> RedlockLock<E, P> {
    /// The time from which a lease counts: when its first request was sent.
    pub(super) fn lease_start(&self, began: Mono, now: Mono) -> Mono {
        if self.settings.has(RedlockDefect::TtlFromResponse) { now } else { began }
    }

    /// Drops a failed attempt, which deletes its keys, and returns its votes.
    pub(super) fn roll_back(&self, failed: Attempt<E, P>) -> VoteCount {
        if !self.settings.rolls_back() {
            for outcome in failed.outcomes {
                outcome.settle();
            }
        }
        failed.count
    }

    /// Returns the time of the next attempt after one that began at `began`. The pause is random,
    /// so that contenders that split the votes do not do it again.
    pub(super) fn next_try(&self, began: Mono) -> Mono {
        if self.settings.has(RedlockDefect::SynchronisedRetryLivelock) {
            return began + self.settings.retry_max;
        }
        self.env.mono() + self.env.random_span(self.settings.retry_min, self.settings.retry_max)
    }

    /// The command that extends the key on one node by `ttl`.
    pub(super) fn extension(&self, entry: &Entry) -> Command {
        let factor = if self.settings.has(RedlockDefect::ExtendInSeconds) { 1_000 } else { 1 };
        entry.keep(self.settings.ttl.saturating_mul(factor))
    }

    /// Returns the result of `count_extension`.
    pub(super) fn conclude_extension(&self, proof: &RedlockProof, began: Mono, votes: &[Vote]) -> Extended {
        let answers = || votes.iter().filter(|vote| matches!(vote, Vote::Yes | Vote::No)).count() as u64;
        if self.settings.has(RedlockDefect::ExtendFailureReleases) && answers() < self.settings.nodes {
            for node in &*self.nodes {
                self.clean_up(node, &proof.entry, self.env.mono()).answered();
            }
            return Extended::Unknown;
        }
        match self.count_extension(proof, began, votes) {
            Extended::Until(_) if self.settings.has(RedlockDefect::ExtendAddsToDeadline) => {
                let added = self.settings.validity().saturating_mul(proof.extended.get());
                Extended::Until(Some(proof.first_deadline + added))
            }
            extended => extended,
        }
    }
}
