//! The interfaces for writing a lock, and for using one in a workload.
//!
//! A lock is ordinary async Rust that implements [`Lock`]. It uses two small interfaces: its environment
//! ([`Env`]: clocks, sleep, randomness, tasks) and a store's client interface, called a port.
//! `fencepost-catalogue` has a port for each kind of store. The same code runs in the simulator and, with
//! `fencepost-tokio`, against real Redis servers.
//!
//! The smallest possible lock grants every request, so it protects nothing:
//!
//! ```
//! use fencepost_lock::{Acquired, AcquireRequest, ErasedLock, Extended, Grant, Lease, Lock, Released};
//!
//! struct Free;
//!
//! impl Lock for Free {
//!     type Proof = ();
//!
//!     async fn acquire(&self, _ask: AcquireRequest) -> Acquired<()> {
//!         Acquired::Granted(Grant::new((), Lease::default(), None))
//!     }
//!
//!     async fn extend(&self, _proof: &()) -> Extended {
//!         Extended::Until(None)
//!     }
//!
//!     async fn release(&self, _proof: &()) -> Released {
//!         Released::Released
//!     }
//! }
//!
//! let for_workloads = ErasedLock::boxed(Free);
//! # drop(for_workloads);
//! ```
//!
//! `fencepost new lock NAME` writes a lock that works, based on Redis.
//!
//! A workload implements [`Workload`]. It uses locks only through the instrumented handles
//! [`Owner`] and [`Guard`], which report every call and its result to the observer.
//!
//! The [`Resource`] is the data that the lock protects. It can check each operation, for example by its
//! fencing token. All operations under one guard can form a [`Transaction`].
//!
//! This crate names no async runtime, reads no real clock and draws no random numbers by itself.

mod channel;
mod combinators;
mod env;
mod guard;
mod lease;
mod lock;
mod owner;
mod probe;
mod random;
mod reply;
mod resource;
mod transaction;
mod workload;

pub use channel::{Notify, Receiver, Sender, channel};
pub use combinators::{Either, join_all, race, timeout};
pub use env::{DrawnTime, Env, ObservedEnv, TaskHandle};
pub use guard::{Guard, LockLost};
pub use lease::{Lease, LeaseChange};
pub use lock::{
    AcquireRequest, Acquired, AnyLock, AnyProof, DataAccess, ErasedLock, Extended, Grant, Lock,
    ReentryResult, Released, Status,
};
pub use owner::{AcquireError, Owner};
pub use probe::probe;
pub use random::EnvRng;
pub use reply::Reply;
pub use resource::{
    CheckResult, Decision, Resource, ResourceOperation, ResourceReply, ResourceRequest, ResourceResult,
    Ticket, TransactionId,
};
pub use transaction::Transaction;
pub use workload::{LocalBoxFuture, Workload};
