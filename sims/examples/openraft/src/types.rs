//! The commands in the log, and the types that openraft is generic over.

use serde::{Deserialize, Serialize};
use std::io::Cursor;

openraft::declare_raft_types!(pub Types: D = Command, R = Option<u64>, Node = openraft::BasicNode);

pub type Stored<T> = Result<T, openraft::StorageError<u64>>;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Command {
    pub lock: String,
    /// A random number that identifies one acquire.
    pub holder: u64,
    pub verb: Verb,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verb {
    Take,
    Extend,
    Release,
    /// Ends the lease, unless it was extended after this index.
    Expire(u64),
}
