//! The ways in which a call can fail.

use fencepost_model::Refusal;
use std::fmt;

/// An address or a setting cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetupError(pub(crate) String);

/// The reason why an acquire returned no guard. The caller need not clean up.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AcquireError {
    /// The lock was not granted. `cause` is the last error of a server or a connection during the call.
    Refused { reason: Refusal, cause: Option<String> },
    /// A server did not answer. If it has granted the lock, that is undone in the background.
    Unknown { cause: Option<String> },
    /// The lock's code has panicked, or its runtime has shut down.
    Stopped,
    /// With `fencing`, the name is the key that counts the tokens of the lock `counter_of`. Nothing was sent.
    ReservedName { counter_of: String },
}

/// The reason why a holder cannot rely on its lock any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LockLost {
    DeadlinePassed,
    /// A renewal or an extension found that the lock is gone.
    Notified,
    /// The guard was released or dropped.
    Released,
    /// The lock's code has panicked, or its runtime has shut down.
    Stopped,
}

const STOPPED: &str = "the lock's code has panicked, or its runtime has shut down";

impl fmt::Display for SetupError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.0)
    }
}

impl fmt::Display for AcquireError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (what, cause) = match self {
            AcquireError::Refused { reason, cause } => {
                let what = match reason {
                    Refusal::Held => "somebody else holds the lock",
                    Refusal::NoMajority => "no majority of the servers granted the lock",
                    Refusal::Unreachable => "no server took the request for the lock",
                    _ => "the lock was not granted in time",
                };
                (what, cause)
            }
            AcquireError::Unknown { cause } => ("the request for the lock got no answer", cause),
            AcquireError::Stopped => (STOPPED, &None),
            AcquireError::ReservedName { counter_of } => {
                return write!(
                    out,
                    "the name is reserved for the token counter of the lock `{counter_of}`; choose another prefix"
                );
            }
        };
        out.write_str(what)?;
        cause.iter().try_for_each(|cause| write!(out, " ({cause})"))
    }
}

impl fmt::Display for LockLost {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            LockLost::DeadlinePassed => "the lease of the lock has ended",
            LockLost::Notified => "the lock is lost",
            LockLost::Released => "the lock was released",
            LockLost::Stopped => STOPPED,
        })
    }
}

impl std::error::Error for SetupError {}
impl std::error::Error for AcquireError {}
impl std::error::Error for LockLost {}
