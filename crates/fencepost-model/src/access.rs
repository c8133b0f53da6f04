//! Operations that an owner performs while it holds a lock, at the resource or at a provider.

use crate::Site;
use serde::Serialize;

/// An operation at the resource that a lock protects, or at an external provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "access")]
pub enum Access {
    Read {
        version: u64,
    },
    /// Writes a new version, based on `parent`.
    Write {
        /// The version that the writer had read.
        parent: u64,
        /// The new version, or the current one if the write was refused.
        version: u64,
    },
    /// Writes a new version in a transaction. Others cannot see it before the transaction is
    /// committed.
    Stage {
        /// The version that the writer had read.
        parent: u64,
        /// The version that the write creates, or the current one if the write was refused.
        version: u64,
    },
    /// Commits a transaction's writes, which counts as one update. A commit never counts as a stale write,
    /// because the resource checked each write when it arrived.
    Commit {
        /// The version on which the transaction's first write was based.
        parent: u64,
        /// The version that is now current.
        version: u64,
    },
    /// Asks the external provider to do a job, such as charging a card.
    Charge {
        /// Identifies the job by the version of the data that the owner had read from the resource.
        job: u64,
        /// The number of jobs that the provider has done, this one included if it was accepted.
        number: u64,
    },
}

impl Access {
    /// The name used in reports.
    pub const fn word(&self) -> &'static str {
        match self {
            Access::Read { .. } => "read",
            Access::Write { .. } | Access::Stage { .. } => "write",
            Access::Commit { .. } => "commit",
            Access::Charge { .. } => "charge",
        }
    }

    /// Whether the operation changes data, either immediately or when its transaction commits.
    pub const fn is_write(&self) -> bool {
        matches!(self, Access::Write { .. } | Access::Stage { .. } | Access::Charge { .. })
    }

    /// The version on which a completed update or job was based; `None` for a read or an uncommitted write.
    pub const fn completed_from(&self) -> Option<u64> {
        match *self {
            Access::Write { parent, .. }
            | Access::Commit { parent, .. }
            | Access::Charge { job: parent, .. } => Some(parent),
            Access::Read { .. } | Access::Stage { .. } => None,
        }
    }

    pub const fn site(&self) -> Site {
        match self {
            Access::Charge { .. } => Site::Provider,
            _ => Site::Resource,
        }
    }
}
