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

/// How much of a hazard a lock tolerates if nothing else goes wrong, such as the longest safe pause.
///
/// It is computed from the lock's settings, and simulation should measure the same number. It is larger than
/// the limit in the lock's claims, which must allow for several kinds of fault at once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Tolerance {
    pub hazard: Hazard,
    pub limit: ToleratedAmount,
    /// How much more the lock may tolerate in practice than its formula guarantees, for example because
    /// waiters only poll at intervals.
    pub uncounted: Span,
}

impl Tolerance {
    /// Creates a tolerance that the formula gives exactly, with no extra margin.
    pub fn exact(hazard: Hazard, limit: ToleratedAmount) -> Tolerance {
        Tolerance { hazard, limit, uncounted: Span::ZERO }
    }
}

/// How much of a hazard a lock tolerates. For the hazard "a holder dies", it is instead the time until
/// another owner gets the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ToleratedAmount {
    /// Even the smallest amount of the hazard may do harm.
    Nothing,
    UpTo(Quantity),
    /// The hazard is harmless, however large it is.
    Everything,
}
