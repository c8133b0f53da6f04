//! The job that a user does under a lock. `compare` and `verify` both take this one description.

use crate::Vocabulary;
use fencepost_model::{Span, UseCase};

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
    /// The name of a workload, or one of [`JOB_WORKLOADS`].
    pub workload: Option<&'static str>,
    pub mistake: Option<Mistake>,
    /// The [effort](crate::SearchSettings::effort) of the search for margins.
    pub effort: Option<u64>,
}

impl Job {
    /// The times that are given, each with the name that it has as an option and in a job file.
    pub fn times(&self) -> impl Iterator<Item = (&'static str, Span)> {
        let times = [
            ("lease", self.lease),
            ("work", self.work),
            ("renew", self.renew),
            ("latency", self.latency),
            ("write-timeout", self.write_timeout),
        ];
        times.into_iter().filter_map(|(name, time)| Some((name, time?)))
    }
}

/// The names that only a job can have, each with the workload that simulates it.
pub const JOB_WORKLOADS: [(&str, &str); 2] = [("row", "register"), ("steps", "transfer")];

fencepost_model::named! {
    /// A way to use a lock that no lock survives.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Mistake {
        /// the job reads its data before it has the lock, or from a cache or an old snapshot
        ReadBeforeLock = "read-before-lock",
        /// the job commits after it has released the lock
        CommitAfterRelease = "commit-after-release",
        /// some other code writes the data without this lock
        WriterWithoutLock = "writer-without-lock",
        /// a holder lives on, and never releases the lock
        NeverReleases = "never-releases",
    }
}

impl Vocabulary {
    /// The values that [`Job::workload`] can have.
    pub fn job_workloads(&self) -> Vec<&'static str> {
        // A job asks for that workload with the floor `keeps-lock`.
        let usable =
            self.workloads.iter().map(|it| it.name).filter(|name| *name != UseCase::Uninterrupted.word());
        JOB_WORKLOADS.iter().map(|(name, _)| *name).chain(usable).collect()
    }
}
