//! The settings of the lock on a coordinator.

use super::CoordinatorDefect;
use crate::data_sheet::declare::{DRIFT, LEASE, PART_OF_LEASE, TIMEOUT};
use fencepost_model::Span;

settings! {
    /// The settings of the lock on a coordinator that a scenario file can change.
    pub struct CoordinatorSettings with CoordinatorDefect {
        /// length of the lease after an acquire or an extension
        ttl: Span = Span::from_secs(10), LEASE;
        /// interval at which the lease is renewed in the background; `0s` for never
        renew: Option<Span> = None, PART_OF_LEASE;
        /// with `renew`: whether the owner stops its work when the lease is lost; otherwise it ignores that
        loss_notice: bool = true;
        /// safety margin: how long before the end of the lease the owner has to stop
        reserve: Span = Span::ZERO, PART_OF_LEASE;
        /// clock drift between owner and server that the deadline allows for, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// time-out of a request; after it, nobody knows whether it was executed
        command_timeout: Span = Span::from_millis(500), TIMEOUT;
        /// shortest pause between two attempts to get the lock
        retry_min: Span = Span::from_millis(20), TIMEOUT;
        /// longest pause between two attempts to get the lock
        retry_max: Span = Span::from_millis(60), TIMEOUT;
    }
}

impl CoordinatorSettings {
    /// The time the owner may rely on the lock after sending an acquire or extension: the lease minus the
    /// drift allowance and the safety margin.
    pub fn validity(&self) -> Span {
        self.ttl.saturating_sub(self.ttl.millionths(self.drift_allowance) + self.reserve)
    }

    /// The shortest and the longest pause between two attempts.
    pub fn poll(&self) -> (Span, Span) {
        (self.retry_min, self.retry_max.max(self.retry_min))
    }
}
