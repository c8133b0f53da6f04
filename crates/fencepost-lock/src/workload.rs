//! Workloads, which define what owners do with a lock.

use crate::{ObservedEnv, Owner};
use fencepost_model::WorkloadSpec;
use std::future::Future;
use std::pin::Pin;

/// A boxed future that is polled on the thread that made it.
pub type LocalBoxFuture<T> = Pin<Box<dyn Future<Output = T>>>;

/// The behaviour of the owners in a run. Every workload works with every lock.
pub trait Workload<E: ObservedEnv>: Send + Sync {
    fn spec(&self) -> WorkloadSpec;

    /// Runs one owner's part of the workload. Returns when the owner has done its planned work, or when the
    /// run's final fault-free period forbids further acquires.
    fn owner(&self, owner: Owner<E>) -> LocalBoxFuture<()>;

    /// Whether the workload uses nothing outside its run: no statics, thread-locals, C libraries, or clocks
    /// and random generators of `std`. Such runs are faster, and a search can save and restore them.
    fn is_self_contained(&self) -> bool {
        false
    }
}
