//! The settings of the quorum lock.

use super::QuorumDefect;
use crate::data_sheet::declare::{LEASE, PART_OF_LEASE, SERVERS, TIMEOUT, number};
use fencepost_model::Span;

/// The limit of the exponential back-off: the pause between failed proposals doubles at most this often.
const DOUBLINGS: u32 = 3;

words! {
    /// What survives a restart of a node.
    pub enum Durability {
        /// a restart loses everything
        None = "none",
        /// a restart loses nothing that was acknowledged
        Always = "always",
    }
}

settings! {
    /// The settings of the quorum lock that a scenario file can change.
    pub struct QuorumSettings with QuorumDefect {
        /// number of servers; a majority of them has to be up
        nodes: usize = 3, SERVERS;
        /// length of the lease after an acquire or an extension
        ttl: Span = Span::from_secs(10), LEASE;
        /// interval at which the lease is renewed in the background; `0s` for never
        renew: Option<Span> = None, PART_OF_LEASE;
        /// with `renew`: whether the owner stops its work when the lease is lost; otherwise it ignores that
        loss_notice: bool = true;
        /// safety margin: how long before the end of the lease the owner has to stop
        reserve: Span = Span::ZERO, PART_OF_LEASE;
        /// clock drift between clients that the lock allows for, in parts per million
        drift_allowance: u64 = 1_000, number(0, 250_000);
        /// what survives a restart of a server
        durability: Durability = Durability::Always;
        /// time-out of a request; after it, nobody knows whether it was executed
        command_timeout: Span = Span::from_millis(500), TIMEOUT;
        /// shortest pause between two attempts to get the lock
        retry_min: Span = Span::from_millis(20), TIMEOUT;
        /// longest pause between two attempts to get the lock; it doubles up to three times while attempts collide
        retry_max: Span = Span::from_millis(60), TIMEOUT;
    }
    adjust QuorumSettings::with_ordered_pauses
}

impl QuorumSettings {
    fn with_ordered_pauses(self) -> QuorumSettings {
        QuorumSettings { retry_max: self.retry_max.max(self.retry_min), ..self }
    }

    /// The quorum size: a majority of all configured nodes, reachable or not.
    pub fn majority(&self) -> usize {
        self.nodes / 2 + 1
    }

    /// Time from sending a proposal to the deadline of its lease: `ttl` less the drift allowance
    /// and the reserve.
    pub fn validity(&self) -> Span {
        self.ttl.saturating_sub(self.ttl.millionths(self.drift_allowance)).saturating_sub(self.reserve)
    }

    /// The time for which a contender must see the same version before it may take the lock over. It is `ttl`
    /// plus twice the drift allowance, because the holder's clock may be slow while the contender's is fast.
    pub fn lease_expiry_wait(&self) -> Span {
        self.ttl + self.ttl.millionths(2 * self.drift_allowance)
    }

    /// The upper limit of the back-off before the next attempt, after `failures` failed proposals in a row.
    pub fn longest_pause(&self, failures: u32) -> Span {
        self.retry_max.saturating_mul(1 << failures.min(DOUBLINGS))
    }
}
