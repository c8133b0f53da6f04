//! Write a lock service on tokio, and run the same source in fencepost's simulator and in production.
//!
//! Use [`net`] and [`fs`] in place of tokio's modules of these names. In a simulated run they reach the simulated
//! network and disk. Anywhere else they are tokio's. `spawn`, timers, `select!` and channels are tokio's own.
//!
//! A client implements [`Lock`], and `service` hands it to fencepost together with the server.
//! `fencepost new lock mine --template quorum` writes both, and `docs/own-lock.md` is the guide.
//!
//! A library that connects with `tokio::net` gets the simulated network too, so a published client runs as it is.
//!
//! **Features.** `simulator` is on by default. Turn it off for production, so that no function of libc is replaced.
//! `redis` adds the function of that name, which gives such a client simulated Redis servers.

#[cfg(feature = "simulator")]
macro_rules! either {
    ($value:expr, $it:pat => $use:expr) => {
        match $value {
            $crate::simulated::Either::Real($it) => $use,
            $crate::simulated::Either::Simulated($it) => $use,
        }
    };
}

mod cluster;
#[cfg(feature = "simulator")]
pub mod fs;
#[cfg(feature = "simulator")]
pub mod net;
mod reports;
#[cfg(feature = "simulator")]
mod simulated;

pub use cluster::Cluster;
pub use fencepost_lock::{AcquireRequest, Acquired, Extended, Grant, Lease, Lock, Released};
pub use fencepost_model::{Mode, Mono, Refusal, Token};
pub use reports::{
    report_ack, report_applied, report_freed, report_holder, report_leader, report_log, report_recovered,
    report_snapshot, report_state, report_vote,
};
#[cfg(feature = "redis")]
pub use simulated::redis::{RedisServers, RedisSystem, redis};
#[cfg(feature = "simulator")]
pub use simulated::service;
#[cfg(not(feature = "simulator"))]
pub use tokio::{fs, net};

use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;
use std::time::Duration;
use tokio::time::Instant;

/// Converts a time of tokio or `std` for a [`Grant`] or an [`AcquireRequest`].
pub fn mono(at: impl Into<Instant>) -> Mono {
    Mono(at.into().duration_since(zero()).as_nanos() as u64)
}

/// The inverse of [`mono`].
pub fn instant(at: Mono) -> Instant {
    zero() + Duration::from_nanos(at.0)
}

fn zero() -> Instant {
    static REAL: LazyLock<Instant> = LazyLock::new(Instant::now);
    #[cfg(feature = "simulator")]
    if let Some(machine) = simulated::Machine::current() {
        return machine.zero;
    }
    *REAL
}

/// A random number for one attempt to get a lock. Called in `acquire` itself, it also tells [`report_holder`] whose
/// attempt that is.
pub fn attempt_id() -> u64 {
    let id = RandomState::new().hash_one(());
    #[cfg(feature = "simulator")]
    simulated::name_attempt(id);
    id
}
