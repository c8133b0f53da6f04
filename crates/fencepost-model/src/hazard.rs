//! Hazards of everyday operation, and how much of each a lock tolerates if nothing else goes wrong.

use crate::{Quantity, Span};
use serde::{Deserialize, Serialize};
use std::fmt;

named! {
    /// A kind of real-world failure, such as a pause or an outage, whose size users know from their logs and
    /// SLAs.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Hazard {
        /// a client is paused while it holds the lock, and then goes on
        Pause = "pause",
        /// a holder cannot reach the store
        Unreachable = "unreachable",
        /// the store dies, and a replica or its own restart takes over
        Failover = "failover",
        /// the wall clock of a server is set ahead or back
        ClockStep = "clock-step",
        /// the clocks of holder and store run at different rates
        Drift = "drift",
        /// a command is executed, but its reply is lost
        LostReply = "lost-reply",
        /// a holder dies, and the lock has to become free
        Death = "death",
    }
}

impl Hazard {
    /// Whether the hazard only affects timing, as opposed to losing data or killing an owner.
    pub const fn is_about_timing(self) -> bool {
        !matches!(self, Hazard::Failover | Hazard::Death)
    }
}

impl fmt::Display for Hazard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

/// The amount of a hazard that does no harm if nothing else goes wrong at the same time.
///
/// A tolerance is larger than the limit in the lock's claims, which must allow for several kinds of fault at
/// once. It is computed from the settings, and a search by simulation should find the same number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Tolerance {
    pub hazard: Hazard,
    pub limit: ToleratedAmount,
    /// The calculation with its numbers, such as `ttl 30s − renewal every 10s`.
    pub arithmetic: String,
    /// An extra margin that may also be harmless, but that the formula does not rely on.
    pub uncounted: Span,
}

impl Tolerance {
    /// Creates a tolerance that the formula gives exactly, with no extra margin. `why` explains the
    /// calculation.
    pub fn exact(hazard: Hazard, limit: ToleratedAmount, why: &str) -> Tolerance {
        Tolerance { hazard, limit, arithmetic: why.to_owned(), uncounted: Span::ZERO }
    }
}

/// The tolerated amount of a hazard. For the death of a holder, this is how soon somebody else gets
/// the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ToleratedAmount {
    /// Any amount may do harm.
    Nothing,
    UpTo(Quantity),
    /// No amount does harm.
    Everything,
}
