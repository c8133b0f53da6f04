//! The settings of the DynamoDB lock client.

use super::DynamoDbDefect;
use crate::data_sheet::declare::{LEASE, PART_OF_LEASE, TIMEOUT, number};
use fencepost_model::{Span, WorkloadPlan};

settings! {
    /// The settings of the DynamoDB lock client that a scenario file can change.
    pub struct DynamoDbSettings with DynamoDbDefect {
        /// `leaseDuration`: how long a contender has to see the same version before it takes over
        ttl: Span = Span::from_secs(20), LEASE;
        /// `heartbeatPeriod`: interval between two heartbeats in the background; `0s` for none
        renew: Option<Span> = Some(Span::from_secs(5)), PART_OF_LEASE;
        /// whether a session monitor stops the work at the deadline
        loss_notice: bool = false;
        /// safety margin: how long before the end of the lease the owner has to stop
        reserve: Span = Span::ZERO, PART_OF_LEASE;
        /// clock drift that the lock allows for, in parts per million; the library allows for none
        drift_allowance: u64 = 1_000, number(0, 250_000);
        /// time-out of a request; after it, nobody knows whether it was executed
        command_timeout: Span = Span::from_millis(500), TIMEOUT;
        /// shortest pause between two attempts to get the lock
        retry_min: Span = Span::from_millis(20), TIMEOUT;
        /// longest pause between two attempts to get the lock
        retry_max: Span = Span::from_millis(60), TIMEOUT;
    }
}

impl DynamoDbSettings {
    /// Whether the application checks for an expired lease. The DynamoDB library does not: its acquire
    /// succeeds even if the lease ran out before the reply arrived.
    pub fn checks_expiry(&self, workload: &WorkloadPlan) -> bool {
        self.loss_notice || workload.obeys_deadline
    }

    /// The time the owner may rely on the lock after sending an acquire or heartbeat: the lease minus the
    /// drift allowance and the safety margin.
    pub fn validity(&self) -> Span {
        self.ttl.saturating_sub(self.ttl.millionths(self.drift_allowance) + self.reserve)
    }

    /// The time the lock's record version must stay unchanged before a contender may take over: the lease,
    /// plus an allowance for clock drift.
    pub fn takeover_wait(&self) -> Span {
        self.ttl + self.ttl.millionths(2 * self.drift_allowance)
    }

    /// The shortest and the longest pause between two attempts.
    pub fn poll(&self) -> (Span, Span) {
        (self.retry_min, self.retry_max.max(self.retry_min))
    }
}
