//! The settings of the leader election.

use super::KubernetesDefect;
use crate::data_sheet::declare::{DRIFT, LEASE, PAUSE, SERVERS, TIMEOUT};
use crate::stores::log::{LogDefects, LogSettings, ReadMode};
use fencepost_model::Span;

/// The time-outs of the etcd behind the API server, with etcd's defaults.
pub(super) const ELECTION_TIMEOUT: Span = Span::from_secs(1);
const HEARTBEAT: Span = Span::from_millis(100);

settings! {
    /// The settings of Kubernetes' leader election that a scenario file can change.
    pub struct KubernetesSettings with KubernetesDefect {
        /// number of etcd servers
        members: u64 = 3, SERVERS;
        /// `LeaseDuration`: time without an update after which a candidate takes over
        ttl: Span = Span::from_secs(15), LEASE;
        /// `RenewDeadline`: how long a holder tries to renew before it stops working
        renew_deadline: Span = Span::from_secs(10), LEASE;
        /// `RetryPeriod`: interval between renewals; candidates wait 1 to 2.2 times as long between attempts
        renew: Span = Span::from_secs(2), LEASE;
        /// `ReleaseOnCancel`: whether a holder that stops releases the lease; otherwise it has to expire
        release: bool = true;
        /// whether a holder that cannot renew tries to release the lease before its work is stopped
        release_first: bool = false;
        /// whether the program stops its work in `OnStoppedLeading`; otherwise it only logs the loss
        loss_notice: bool = true;
        /// clock drift that the lock promises to tolerate, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// time-out of a request to the API server
        command_timeout: Span = Span::from_secs(5), TIMEOUT;
        /// time-out of the update that takes the lease, whose answer may come after the end of that lease; `0s` for
        /// `command-timeout`
        acquire_timeout: Option<Span> = None, PAUSE;
    }
}

impl KubernetesSettings {
    /// Whether a leader stops working as soon as its renew deadline passes, without first trying to release.
    pub fn stops_at_once(&self) -> bool {
        self.loss_notice && !self.release_first
    }

    /// The shortest and the longest pause of a candidate between two attempts.
    pub fn poll(&self) -> (Span, Span) {
        (self.renew, self.renew + Span(self.renew.0 / 5 * 6))
    }

    /// The longest time that a holder keeps working after its last update: a slow reply, the pause before the
    /// next renewal, and the failed attempts to renew.
    pub fn longest_without_update(&self) -> Span {
        self.slowest_answer() + self.renew + self.renew_deadline
    }

    /// The longest time for which a candidate waits for an answer.
    pub(super) fn slowest_answer(&self) -> Span {
        self.command_timeout.max(self.acquire_timeout.unwrap_or_default())
    }

    pub fn log(&self) -> LogSettings {
        LogSettings {
            heartbeat: HEARTBEAT,
            election_timeout: ELECTION_TIMEOUT,
            reads: ReadMode::Index,
            takeover_grace: Span::ZERO,
            watch_timeout: Span::ZERO,
            drift_allowance: self.drift_allowance,
            snapshot_every: 10_000,
            defects: LogDefects::default(),
        }
    }
}
