//! The settings of Redlock.

use super::RedlockDefect;
use crate::data_sheet::declare::{
    DRIFT, LEASE, PART_OF_LEASE, PAUSE, SERVERS, TIMEOUT, joined_without, number,
};
use crate::data_sheet::unused::Unused;
use crate::redis_failover::ReplicaSettings;
use crate::shared::background_renewal::{RenewalRetries, renewed};
use crate::stores::kv::Eviction;
use crate::stores::kv::{Pace, Persistence};
use fencepost_lock::{AnyLock, Env};
use fencepost_model::{SettingSpec, Settings, Span, UnusedValue};
use std::rc::Rc;

words! {
    /// The order in which nodes are asked.
    pub enum RequestOrder {
        /// all servers at the same time, as the documentation of Redlock recommends
        AtOnce = "at-once",
        /// one server after the other
        InTurn = "in-turn",
    }
}

words! {
    /// The data that a node keeps across a restart.
    pub enum NodePersistence {
        /// a restart loses every key, and the server votes again at once
        None = "none",
        /// `appendonly yes` with `appendfsync everysec`: a power cut loses up to one second of writes, a kill loses nothing
        EverySecond = "aof-everysec",
        /// `appendonly yes` with `appendfsync always`: a restart loses nothing that was acknowledged
        Always = "aof-always",
        /// a restarted node has lost every key, and answers nobody for a little more than the ttl
        Silent = "silent",
    }
}

settings! {
    /// The settings of Redlock that a scenario file can change.
    pub struct RedlockSettings with RedlockDefect {
        /// number of independent servers; a majority of all of them is needed, whether they are up or not
        nodes: u64 = 3, SERVERS;
        /// number of replicas of each of these servers; replication is asynchronous, and each server fails over by itself
        replicas: u64 = 0, number(0, 2);
        /// in which order the servers are asked
        asks: RequestOrder = RequestOrder::AtOnce;
        /// length of the lease after an acquire or an extension
        ttl: Span = Span::from_secs(10), LEASE;
        /// time-out of one server; short compared with `ttl`, so that a dead server costs little time
        node_timeout: Span = Span::from_millis(50), TIMEOUT;
        /// time-out of one server in an extension; `0s` for `node-timeout`
        extend_timeout: Option<Span> = None, PAUSE;
        /// interval at which the lease is renewed in the background; `0s` for never
        renew: Option<Span> = None, PART_OF_LEASE;
        /// with `renew`: whether the owner stops its work when the lease is lost; otherwise it ignores that
        loss_notice: bool = true;
        /// with `renew`: whether a deadline and a timer end the lease; otherwise only a failed renewal does
        timer: bool = true;
        /// without `timer`: number of retries before a renewal has failed
        renewal_retries: u64 = 0, number(0, 100);
        /// safety margin: how long before the end of the lease the owner has to stop
        reserve: Span = Span::ZERO, PART_OF_LEASE;
        /// clock drift between owner and servers that the deadline allows for, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// what survives a restart of a server
        persistence: NodePersistence = NodePersistence::None;
        /// what a server evicts when its memory is full
        eviction: Eviction = Eviction::Never;
        /// how often a lease may be extended, so that nobody keeps the lock for ever
        extensions: u64 = 1_000, number(0, 1_000_000);
        /// shortest pause between two attempts
        retry_min: Span = Span::from_millis(20), TIMEOUT;
        /// longest pause between two attempts; it must be much longer than an attempt, or clients keep
        /// colliding
        retry_max: Span = Span::from_millis(120), TIMEOUT;
        /// whether all attempts of an acquire write one value, and each failed one is released, as in redsync;
        /// unsafe, because a late release deletes the key of a later attempt
        reuse_value: bool = false;
        /// whether a grant is passed on to the owner even if its answer arrives after the end of the lease, as
        /// in most libraries
        late_grant: bool = false;
        /// whether a request waits for every server; if not, it ends a hundredth of `ttl` after a majority has agreed or
        /// refused, as in node-redlock 5
        waits_for_all: bool = true;
        /// whether a release checks whose key it is; if not, it is a plain `DEL`, and a late one frees the lock
        /// of the next holder
        owner_check: bool = true;
        /// how often a release is tried, also the one that undoes a failed acquire; after that, the key stays until it
        /// expires; 0 for no limit
        release_tries: u64 = 0, number(0, 101);
    }
    adjust RedlockSettings::with_ordered_pauses
}

/// The settings of `redis-failover` that apply to the replicas of each node.
pub(super) const OF_REPLICAS: [SettingSpec; ReplicaSettings::SPECS.len() - 5] = joined_without(
    &[],
    ReplicaSettings::SPECS,
    &["replicas", "wait", "wait-timeout", "wait-if-alone", "fence-epoch"],
);

/// All settings for scenario files.
pub(super) const SPECS: [SettingSpec; RedlockSettings::SPECS.len() + OF_REPLICAS.len()] =
    joined_without(RedlockSettings::SPECS, &OF_REPLICAS, &[]);

impl NodePersistence {
    pub const fn of_server(self) -> Persistence {
        match self {
            NodePersistence::None | NodePersistence::Silent => Persistence::None,
            NodePersistence::EverySecond => Persistence::AofEverySecond,
            NodePersistence::Always => Persistence::AofAlways,
        }
    }
}

impl RedlockSettings {
    fn with_ordered_pauses(self) -> RedlockSettings {
        RedlockSettings { retry_max: self.retry_max.max(self.retry_min), ..self }
    }

    /// Adds the background renewal that these settings ask for. Redlock and your own lock on its nodes have none
    /// by themselves.
    pub fn with_renewal(&self, env: impl Env, lock: Rc<dyn AnyLock>) -> Rc<dyn AnyLock> {
        renewed(lock, env, self.renew, self.loss_notice, self.retries())
    }

    /// The retry schedule for renewals without an expiry timer; `None` if the owner has a deadline instead.
    pub(super) fn retries(&self) -> Option<RenewalRetries> {
        let lead = self.validity().saturating_sub(self.renew?);
        let pause = Span((self.retry_min + self.retry_max).0 / 2);
        (!self.has_deadline())
            .then(|| RenewalRetries { lead, pauses: vec![pause; self.renewal_retries as usize] })
    }

    pub(super) const fn has_deadline(&self) -> bool {
        self.timer || self.renew.is_none()
    }

    /// Whether a request ends without the answers of a minority.
    pub(super) fn ends_with_majority(&self) -> bool {
        !self.waits_for_all && self.asks == RequestOrder::AtOnce
    }

    /// The quorum size: a majority of all configured nodes, reachable or not.
    pub const fn quorum(&self) -> u64 {
        self.nodes / 2 + 1
    }

    /// The time the owner may rely on the lock, counted from its first request to a node: `ttl` less the
    /// drift allowance and the reserve. The time spent on collecting votes runs within this period.
    pub fn validity(&self) -> Span {
        let drift = if self.has(RedlockDefect::NoDriftMargin) { 0 } else { self.drift_allowance };
        self.ttl.saturating_sub(self.ttl.millionths(drift)).saturating_sub(self.reserve)
    }

    /// Time for which a restarted node stays silent; `None` if it answers at once. It is the
    /// longest lease that the node may have forgotten, and a little more.
    pub fn silence(&self) -> Option<Span> {
        let is_silent = self.persistence == NodePersistence::Silent;
        is_silent.then(|| self.ttl + self.ttl.millionths(1_000) + Span::from_millis(1))
    }

    /// The number of requests that an attempt sends one after the other. Each may take up to `node_timeout`.
    pub const fn sequential_requests(&self) -> u64 {
        match self.asks {
            RequestOrder::AtOnce => 1,
            RequestOrder::InTurn => self.nodes,
        }
    }

    /// Longest time from the start of an attempt to its grant.
    pub const fn longest_acquire(&self) -> Span {
        self.node_timeout.saturating_mul(self.sequential_requests())
    }

    /// Timing of the clean-up after an attempt. Retries back off, so that the clean-ups of many attempts do
    /// not flood an unreachable node.
    pub fn pace(&self) -> Pace {
        let slowest = self.node_timeout.max(Span::from_secs(1)).max(Span(self.ttl.0 / 1_000));
        Pace { timeout: self.node_timeout, slowest, lease: self.ttl }
    }

    /// Whether contenders that collided try again at different times.
    pub fn has_random_retries(&self) -> bool {
        self.retry_max > self.retry_min
    }
}

/// The settings that the lock ignores or replaces.
#[cfg(feature = "simulator")]
pub(super) fn unused(settings: &Settings) -> Vec<UnusedValue> {
    let (redlock, replication) = (RedlockSettings::of(settings), super::topology::replication(settings));
    let unused = ReplicaSettings::add_all_unused(Unused::of(settings), replication.is_none());
    replication
        .iter()
        .fold(unused, |unused, replication| replication.add_unused(unused))
        .idle_without_renewal(settings, &["loss-notice", "timer", "renewal-retries"])
        .idle(redlock.timer, &["renewal-retries"], "a `timer` ends the lease")
        .idle(redlock.nodes == 1, &["asks", "waits-for-all"], "there is only one node")
        .idle(redlock.asks == RequestOrder::InTurn, &["waits-for-all"], "the nodes are asked in turn")
        .list()
}
