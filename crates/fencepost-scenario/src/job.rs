//! The job that a user does under a lock. `compare`, `verify` and `advise` all take this one description.

use fencepost_model::Span;

/// Each number is `None` unless the user has given it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Job {
    pub lease: Option<Span>,
    /// The longest work under the lock.
    pub work: Option<Span>,
    /// The time between two renewals in the background.
    pub renew: Option<Span>,
    pub servers: Option<u64>,
    /// The longest time that a message travels one way.
    pub latency: Option<Span>,
    /// The time after which a holder gives up a write to the data.
    pub write_timeout: Option<Span>,
    /// Whether a holder checks its deadline before it writes.
    pub obeys_deadline: bool,
    /// The size that faults have to reach, even if the lease does not call for it.
    pub largest_fault: Option<Span>,
    /// The number of clients that compete for the lock.
    pub clients: Option<u32>,
    /// The name of the workload.
    pub workload: Option<&'static str>,
}
