//! The service that a lock promises its users while no fault is in force.

use crate::{Bounds, Span};

/// The timing that a lock promises while no fault is active. The properties `available`, `usable-lease`,
/// `keeps-renewing` and `bounded-hold` are checked against it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServiceLevel {
    /// The time that an owner can rely on the lock, counted from when it sent the acquire or the renewal.
    pub lease: Span,
    /// The longest pause between two renewals in the background; `None` if there are none.
    pub renewal: Option<Span>,
    /// The interval at which the configured lease is renewed, if `lease` and `renewal` describe another timer.
    #[doc(hidden)]
    pub configured_renewal: Option<Span>,
    /// The longest time from the end of a fault until requests are answered again.
    pub recovery: Span,
    /// The time after which renewal stops; `None` if it goes on until the release.
    pub max_hold: Option<Span>,
    pub after_outage: AfterOutage,
    /// Whether the client removes a lock entry left in the store by an acquire that got no reply.
    pub cleans_up: bool,
    /// Whether a release tells the servers. If not, the lease has to run out.
    pub sends_release: bool,
    /// Time limits for granting and freeing the lock that are valid only until the first failover. Used if
    /// the lock states no limits that are always valid.
    pub bounds_before_failover: Option<Bounds>,
    /// The limit for a hand-over while a fault is in force; `None` if it is the same as without faults.
    pub hand_over_during_faults: Option<Span>,
}

/// The effect on a holder of a store outage that is much shorter than its lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AfterOutage {
    /// Renewal resumes, and the holder keeps the lock.
    Renews,
    /// After a short outage, the holder either keeps the lock or is told, as a precaution, that it lost it.
    MayGiveUp,
    /// Renewal may have ended, so the lock does not claim `keeps-renewing`.
    MayExpire,
}

impl ServiceLevel {
    /// The service level of a lease without background renewal.
    pub const fn of_lease(lease: Span, recovery: Span) -> ServiceLevel {
        ServiceLevel {
            lease,
            renewal: None,
            configured_renewal: None,
            recovery,
            max_hold: None,
            after_outage: AfterOutage::Renews,
            cleans_up: true,
            sends_release: true,
            bounds_before_failover: None,
            hand_over_during_faults: None,
        }
    }

    /// A lock that lasts as long as its session or process.
    pub const WITHOUT_LEASE: ServiceLevel = ServiceLevel::of_lease(Span::LONGEST, Span::ZERO);

    /// Whether the lock ends by itself unless it is renewed.
    pub fn has_lease(&self) -> bool {
        self.lease < Span::LONGEST
    }

    /// Adds background renewal at this interval.
    #[must_use]
    pub const fn renewed_every(self, interval: Span) -> ServiceLevel {
        ServiceLevel { renewal: Some(interval), ..self }
    }

    /// The names of the properties that a lock with this service level claims.
    pub fn claimed(&self) -> impl Iterator<Item = &'static str> + use<> {
        use crate::property_name::{AVAILABLE, BOUNDED_HOLD, KEEPS_RENEWING, USABLE_LEASE};
        let claims = [
            self.cleans_up.then_some(AVAILABLE),
            Some(USABLE_LEASE),
            (self.after_outage != AfterOutage::MayExpire).then_some(KEEPS_RENEWING),
            (self.renewal.is_none() || self.max_hold.is_some()).then_some(BOUNDED_HOLD),
        ];
        let has_lease = self.has_lease();
        claims.into_iter().flatten().filter(move |property| has_lease || *property == AVAILABLE)
    }
}
