//! The settings of the lock on a replicated log.

use super::RaftDefect;
use crate::data_sheet::declare::{DRIFT, HOUR, LEASE, PART_OF_LEASE, SERVERS, TIMEOUT, number, span};
use crate::data_sheet::unused::Unused;
use crate::stores::log::{LogDefects, LogSettings, ReadMode};
use fencepost_model::{Mono, Settings, Span, UnusedValue};

words! {
    /// What the length of a lease is counted in.
    pub enum LeaseUnit {
        /// in time: the lease lasts for `ttl`, and the owner stops before it ends
        Time = "time",
        /// in log entries: the lease ends after `ttl-entries` more entries, so it has no deadline
        Entries = "entries",
    }
}

words! {
    /// What an acquire does while somebody else has the lock.
    pub enum Waiting {
        /// clients are served in the order in which they asked
        Queue = "queue",
        /// clients ask again after a pause
        Polling = "poll",
    }
}

settings! {
    /// The settings of the lock on a replicated log that a scenario file can change.
    pub struct RaftSettings with RaftDefect {
        /// number of servers; a majority of them has to be up and connected
        members: u64 = 3, SERVERS;
        /// length of the lease after an acquire or an extension
        ttl: Span = Span::from_secs(10), LEASE;
        /// how the length of a lease is measured
        lease_in: LeaseUnit = LeaseUnit::Time;
        /// with `lease-in = "entries"`: number of log entries after which a lease ends
        ttl_entries: u64 = 100, number(1, 1_000_000);
        /// interval at which the lease is renewed in the background; `0s` for never
        renew: Option<Span> = None, PART_OF_LEASE;
        /// with `renew`: whether the owner stops its work when the lease is lost; otherwise it ignores that
        loss_notice: bool = true;
        /// safety margin: how long before the end of the lease the owner has to stop
        reserve: Span = Span::ZERO, PART_OF_LEASE;
        /// clock drift that the lock allows for, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// how clients wait while somebody else holds the lock
        waiting: Waiting = Waiting::Queue;
        /// time without a message after which a waiting client loses its place in the queue
        waiter_timeout: Span = Span::from_secs(2), span(Span::from_millis(600), HOUR);
        /// whether an owner can take the lock again while it holds it
        reentrant: bool = false;
        /// how the leader makes sure that it reads the newest state
        reads: ReadMode = ReadMode::Index;
        /// interval between two heartbeats of the leader
        heartbeat: Span = Span::from_millis(100), span(Span::from_millis(2), HOUR);
        /// time without a heartbeat after which a follower starts an election; random, between this and twice
        /// this
        election_timeout: Span = Span::from_millis(500), span(Span::from_millis(4), HOUR);
        /// number of log entries between two snapshots
        snapshot_every: u64 = 200, number(4, 1_000_000);
        /// time-out of one server, after which the next one is asked
        command_timeout: Span = Span::from_secs(1), TIMEOUT;
        /// time after which a grant is too slow to use, and is renewed first; `0s` for no limit, which `compare`
        /// replaces by `command-timeout`
        grant_timeout: Option<Span> = None, PART_OF_LEASE;
        /// time-out of a call other than acquire; after it, nobody knows whether it was executed
        call_timeout: Span = Span::from_secs(3), TIMEOUT;
        /// shortest pause between two attempts
        retry_min: Span = Span::from_millis(20), TIMEOUT;
        /// longest pause between two attempts
        retry_max: Span = Span::from_millis(60), TIMEOUT;
    }
    adjust RaftSettings::with_ordered_pauses
}

impl RaftSettings {
    fn with_ordered_pauses(self) -> RaftSettings {
        RaftSettings { retry_max: self.retry_max.max(self.retry_min), ..self }
    }

    /// The length of a lease in log entries; `None` if it is measured in time.
    pub fn lease_entries(&self) -> Option<u64> {
        (self.lease_in == LeaseUnit::Entries).then_some(self.ttl_entries)
    }

    /// Time from sending the command that granted or extended a tenure to its deadline.
    pub fn validity(&self) -> Span {
        self.ttl.saturating_sub(self.ttl.millionths(self.drift_allowance)).saturating_sub(self.reserve)
    }

    /// The deadline of a tenure that was granted or extended by a command sent at `sent_at`. `None`
    /// if the lease is counted in log entries, because no owner can predict those.
    pub fn deadline(&self, sent_at: Mono) -> Option<Mono> {
        self.lease_entries().is_none().then(|| sent_at + self.validity())
    }

    /// The promised length of a grant or an extension; `None` if the lease is counted in log
    /// entries.
    pub fn promised_ttl(&self) -> Option<Span> {
        self.lease_entries().is_none().then_some(self.ttl)
    }

    /// Time after which a leader ends a lease, on its own clock.
    pub fn server_lease(&self) -> Span {
        self.ttl + self.ttl.millionths(self.drift_allowance)
    }

    pub fn log(&self) -> LogSettings {
        LogSettings {
            heartbeat: self.heartbeat,
            election_timeout: self.election_timeout,
            reads: self.reads,
            takeover_grace: Span::ZERO,
            watch_timeout: Span::from_millis(500),
            drift_allowance: self.drift_allowance,
            snapshot_every: self.snapshot_every,
            defects: LogDefects {
                vote_not_durable: self.has(RaftDefect::VoteNotDurable),
                starts_without_sync: self.has(RaftDefect::NoSyncAtStart),
                reads_from_memory: self.has(RaftDefect::LeaderLeaseStaleRead),
                forgets_sessions: self.has(RaftDefect::ReentryDoubleCount),
                deposed_keeps_timers: self.has(RaftDefect::DeposedLeaderRevokes),
                ..LogDefects::default()
            },
        }
    }
}

/// The settings that the lock ignores or replaces.
pub(super) fn unused(settings: &Settings) -> Vec<UnusedValue> {
    let raft = RaftSettings::of(settings);
    Unused::of(settings)
        .idle_without_renewal(settings, &["loss-notice"])
        .idle(raft.lease_in == LeaseUnit::Time, &["ttl-entries"], "the lease is counted in time")
        .idle(
            raft.lease_in == LeaseUnit::Entries,
            &["ttl", "reserve", "drift-allowance"],
            "the lease is counted in log entries",
        )
        .idle(raft.waiting == Waiting::Polling, &["waiter-timeout"], "clients poll, so there is no queue")
        .list()
}
