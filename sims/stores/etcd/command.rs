//! Requests to the store, and their answers.

use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The store-wide change counter. All changes in one transaction share a revision.
pub type Revision = u64;

pub type LeaseId = u64;

/// A request that goes through the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EtcdCommand {
    /// Create a lease that ends `ttl` after it was last kept alive.
    Grant { ttl: Span },
    /// End a lease, and delete its keys.
    Revoke { lease: LeaseId },
    /// End a lease that was not kept alive, and delete its keys. Only leaders propose this.
    Expire { lease: LeaseId },
    /// Check a condition, and read or change keys in the same step.
    Transact(EtcdTransaction),
}

/// Operations that take effect in one step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EtcdTransaction {
    pub when: KeyCondition,
    /// The operations to run if the transaction's condition, `when`, is true.
    pub then: Vec<KeyOperation>,
    /// The operations to run if the transaction's condition, `when`, is false.
    pub otherwise: Vec<KeyOperation>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyCondition {
    /// The transaction has no condition.
    Always,
    /// True if the key was created at revision `at`. With `at` = 0, true if the key does not exist.
    Created { key: Arc<str>, at: Revision },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyOperation {
    /// Create a key that is deleted when the lease ends.
    Put { key: Arc<str>, lease: LeaseId },
    /// Delete a key, if it exists.
    Delete { key: Arc<str> },
    /// Read a key, and add it to the transaction's answer.
    Get(KeySelection),
}

/// Selects at most one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeySelection {
    /// The key with exactly this name.
    Key(Arc<str>),
    /// The key with this prefix that was created first.
    First { prefix: Arc<str> },
    /// Among the keys with this prefix that were created before `revision`, the newest.
    LastBefore { prefix: Arc<str>, revision: Revision },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EtcdKey {
    pub key: Arc<str>,
    /// Revision at which the key was created.
    pub created: Revision,
    pub lease: LeaseId,
}

/// The answer to a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EtcdAnswer {
    /// A lease was created with this id.
    Granted { lease: LeaseId },
    /// The lease and its keys are gone.
    Revoked,
    /// The lease does not exist or has ended. Nothing was changed.
    NoLease,
    Transacted {
        /// Whether the transaction's condition was true (`succeeded` in etcd).
        held: bool,
        /// Revision after the transaction.
        revision: Revision,
        /// The result of each [`KeyOperation::Get`]; `None` if there is no such key.
        found: Vec<Option<EtcdKey>>,
    },
}

/// A request that does not go through the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EtcdQuery {
    /// Read a key from the newest state.
    Get(KeySelection),
    /// Restart the lease's TTL.
    KeepAlive { lease: LeaseId },
}

/// A watch that is answered when a key is deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyDeletion {
    pub key: Arc<str>,
    /// Revision at which the key was created.
    pub created: Revision,
}

/// The answer to a query or to a watch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EtcdView {
    /// The selected key; `None` if there is none.
    Found(Option<EtcdKey>),
    /// The lease was renewed for a full `ttl`.
    Alive,
    /// The lease does not exist or has ended.
    NoLease,
    /// The watched key is gone.
    Deleted,
}
