//! The settings of the lock on Consul.

use super::ConsulDefect;
use crate::data_sheet::declare::{DRIFT, HOUR, LEASE, PAUSE, SERVERS, TIMEOUT, number, span};
use crate::data_sheet::unused::Unused;
use crate::shared::session::{SessionRules, SilenceLimit};
use crate::stores::consul::SessionOptions;
use crate::stores::log::{LogDefects, LogSettings, ReadMode};
use fencepost_model::{Settings, Span};

words! {
    /// What happens to the key of a session that has ended without a release.
    pub enum EndOfSession {
        /// the key stays, and its `LockIndex` goes on
        Release = "release",
        /// the key is deleted, and its `LockIndex` starts again
        Delete = "delete",
    }
}

settings! {
    /// The settings of Consul's lock that a scenario file can change.
    pub struct ConsulSettings with ConsulDefect {
        /// number of servers; a majority of them has to be up and connected
        members: u64 = 3, SERVERS;
        /// `SessionTTL`: how long a session lasts at least after its last renewal; the servers wait twice as
        /// long
        ttl: Span = Span::from_secs(15), LEASE;
        /// `serfHealth`: how long a node may be silent before its health check fails, and ends its sessions
        node_check: Span = Span::from_secs(6), LEASE;
        /// `LockDelay`: how long nobody gets a lock whose session has ended without a release
        lock_delay: Span = Span::from_secs(15), span(Span::ZERO, Span::from_secs(60));
        /// `Behavior`: what happens to the key of a session that has ended without a release
        behavior: EndOfSession = EndOfSession::Release;
        /// how long the owner's client hears nothing before it takes that for an error
        monitor_timeout: Span = Span::from_secs(5), TIMEOUT;
        /// `MonitorRetries`: how many errors in a row do not count as a loss of the lock
        monitor_retries: u64 = 0, number(0, 1_000);
        /// `MonitorRetryTime`: the pause before each of the `MonitorRetries`
        monitor_retry_time: Span = Span::from_secs(2), TIMEOUT;
        /// whether the program stops its work when the channel returned by `Lock` closes
        loss_notice: bool = true;
        /// the pause of a contender that met a lock-delay; 5s in Consul's Go client
        delayed_retry: Span = Span::from_secs(5), TIMEOUT;
        /// the difference between clock rates that the claims allow for, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// time between two heartbeats of the leader
        heartbeat: Span = Span::from_millis(100), span(Span::from_millis(2), HOUR);
        /// how long a follower waits for a sign of the leader; drawn between this and twice this
        election_timeout: Span = Span::from_secs(1), span(Span::from_millis(4), HOUR);
        /// number of entries after which a server takes a snapshot and drops the log before it
        snapshot_every: u64 = 16_384, number(4, 1_000_000);
        /// how long one server may take to answer before another one is asked
        command_timeout: Span = Span::from_secs(1), TIMEOUT;
        /// how long the request that locks the key waits for its answer, which may come after the end of the session;
        /// `0s` for `command-timeout`
        acquire_timeout: Option<Span> = None, PAUSE;
        /// how long a call other than an acquire may take before its outcome is unknown
        call_timeout: Span = Span::from_secs(3), TIMEOUT;
        /// the pause after a failed attempt, and after a server that knows no leader
        retry: Span = Span::from_millis(25), TIMEOUT;
    }
}

impl ConsulSettings {
    /// Whether the end of a session deletes its keys.
    pub fn deletes(&self) -> bool {
        self.behavior == EndOfSession::Delete
    }

    /// A third of the health check's time-out, so that one lost heartbeat does not end a session.
    pub fn node_heartbeat_interval(&self) -> Span {
        Span((self.node_check.0 / 3).max(1))
    }

    /// The longest time from the servers' last confirmation of the lock until the owner learns that they are
    /// unreachable.
    pub fn longest_silence(&self) -> Span {
        let retries = (self.monitor_retry_time + self.monitor_timeout).saturating_mul(self.monitor_retries);
        self.command_timeout + self.monitor_timeout + retries
    }

    /// The longest time from a grant until its owner gets the answer.
    pub(super) fn latest_grant(&self) -> Span {
        self.acquire_timeout.unwrap_or(self.command_timeout)
    }

    pub(super) fn session_options(&self) -> SessionOptions {
        SessionOptions {
            ttl: self.ttl,
            check: self.node_check,
            lock_delay: self.lock_delay,
            deletes: self.deletes(),
        }
    }

    /// The client's session timing: it renews after half the TTL, and gives up after the full TTL. Only the
    /// task that monitors the key tells the owner of a loss.
    pub(super) fn session_rules(&self) -> SessionRules {
        let silence =
            SilenceLimit { warning: None, end: self.ttl, renewal_checks: Span(1), end_checks: Span(1) };
        SessionRules {
            validity: self.ttl,
            tells_deadline: false,
            tells_loss: false,
            renewal: Span(self.ttl.0 / 2),
            silence: Some(silence),
            call_timeout: self.call_timeout,
            retry: self.retry,
        }
    }

    pub fn log(&self) -> LogSettings {
        LogSettings {
            heartbeat: self.heartbeat,
            election_timeout: self.election_timeout,
            reads: ReadMode::Index,
            takeover_grace: Span::ZERO,
            watch_timeout: Span(self.command_timeout.0 / 2),
            drift_allowance: self.drift_allowance,
            snapshot_every: self.snapshot_every,
            defects: LogDefects::default(),
        }
    }
}

/// The settings that the lock ignores or replaces.
pub(super) fn unused(settings: &Settings) -> Unused {
    let consul = ConsulSettings::of(settings);
    let unused = Unused::of(settings).idle(
        consul.monitor_retries == 0,
        &["monitor-retry-time"],
        "there are no `monitor-retries`",
    );
    let of_monitor = ["monitor-retries", "monitor-retry-time", "drift-allowance"];
    unused.idle(!consul.loss_notice, &of_monitor, "the program does not stop when the lock is lost")
}
