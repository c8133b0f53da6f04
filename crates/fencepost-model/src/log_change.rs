//! Changes of a replicated log, in terms that all consensus protocols with a log share.

use crate::NodeId;
use serde::Serialize;

/// A change of one member's copy of a replicated log. Indexes count from 1, and later leaders have
/// larger terms. A digest stands for the bytes of an entry.
///
/// The terms are those of Ongaro and Ousterhout, "In Search of an Understandable Consensus
/// Algorithm" (2014), figure 3. So its properties can be checked from these events alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "log")]
pub enum LogChange {
    /// The member became leader.
    Elected { term: u64 },
    /// The member appended an entry at `index`, discarding any later entries.
    Appended {
        index: u64,
        /// The term of the leader that created the entry.
        term: u64,
        digest: u64,
    },
    /// A member restarted and loaded its log from disk. An `Appended` event follows for each entry. Entries
    /// without such an event are lost, and entries that had been overwritten may reappear.
    Found {
        /// The index just before the first entry of the log on disk; 0 if that log starts at index 1.
        index: u64,
        /// The term of the entry just before the first one in the log on disk.
        term: u64,
    },
    /// A snapshot replaced the member's whole log.
    Installed {
        /// The last index that the snapshot covers.
        index: u64,
        /// The term of the last entry that the snapshot covers.
        term: u64,
    },
    /// The member applied an entry that it knows to be committed.
    Applied {
        index: u64,
        digest: u64,
        /// The member's current term. The entry was committed in this term or an earlier one.
        within: u64,
    },
    /// The member is about to send its vote. `candidate` is `None` if the term decides who may lead.
    Voted { term: u64, candidate: Option<NodeId> },
    /// The member is about to tell the leader of `term` that it has stored the entry at `index`.
    Acknowledged { term: u64, index: u64 },
    /// The member has started with this term and vote, and with a log that ends at the index `last`.
    Recovered { term: u64, vote: Option<NodeId>, last: u64 },
    /// The member has reported all changes of its log, which now ends at the index `last`.
    Stored { last: u64 },
    /// The member begins to save a snapshot.
    Snapshotted,
    /// A fault has damaged or emptied the member's disk.
    Damaged,
    /// The member has applied a change of members or begins to hand over its leadership, in a cluster of this size.
    Reconfigured { members: usize },
}
