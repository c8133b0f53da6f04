//! The amount of work that the clients of a run got done, and how long they waited for it.

use crate::Span;
use serde::{Deserialize, Serialize};

/// The jobs and acquires of one run, or of several together. The time before the first election does not count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct WorkFigures {
    /// The time up to the final fault-free period.
    pub measured: Span,
    /// The jobs that got all their locks and did all their steps within that time.
    pub jobs: u64,
    /// The jobs that finished in the final fault-free period.
    pub late_jobs: u64,
    pub acquires: u64,
    /// The acquires that were refused, timed out or got no answer.
    pub failed_acquires: u64,
    /// The longest time that one owner spent in acquires without a grant.
    pub longest_wait: Span,
    /// The number of times that a holder stopped because it had checked its deadline.
    pub deadline_stops: u64,
    /// The number of times that a holder was told that it had lost the lock.
    pub lost_locks: u64,
}

impl WorkFigures {
    pub fn add(&mut self, other: &WorkFigures) {
        self.measured += other.measured;
        self.jobs += other.jobs;
        self.late_jobs += other.late_jobs;
        self.acquires += other.acquires;
        self.failed_acquires += other.failed_acquires;
        self.longest_wait = self.longest_wait.max(other.longest_wait);
        self.deadline_stops += other.deadline_stops;
        self.lost_locks += other.lost_locks;
    }
}
