//! Requests to the servers, and their answers.

use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A ZooKeeper transaction id. Later changes have larger ids.
pub type Zxid = u64;

pub type ZooKeeperSessionId = u64;

/// Identifies a request by its session and its sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestId {
    pub session: ZooKeeperSessionId,
    pub xid: u64,
}

/// The path of a sequential znode. Each child of a parent gets a different number.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NodePath {
    pub parent: Arc<str>,
    pub sequence: u64,
}

/// An ephemeral sequential node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Znode {
    pub path: NodePath,
    /// The random id that the client put into the node's name, so that it can find the node after a lost
    /// reply.
    pub id: u64,
    /// The change that created the node (`czxid`).
    pub created: Zxid,
    /// The session whose end deletes the node (`ephemeralOwner`).
    pub owner: ZooKeeperSessionId,
}

/// A request that goes through the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZooKeeperCommand {
    /// Open a session that expires `timeout` after the client was last heard from.
    Open { timeout: Span },
    /// End a session, and delete its nodes.
    Close { session: ZooKeeperSessionId },
    /// End a session that has timed out, and delete its nodes. Only leaders propose this.
    Expire { session: ZooKeeperSessionId },
    /// Create an ephemeral sequential node with `id` in its name.
    Create { request: RequestId, parent: Arc<str>, id: u64 },
    /// Find the child node with `id` in its name. Like `sync` followed by `getChildren`, this sees the
    /// effects of the session's earlier requests. Among several such nodes, the session's own comes first.
    Find { request: RequestId, parent: Arc<str>, id: u64 },
    /// Delete a node, whichever session has created it.
    Delete { request: RequestId, path: NodePath },
}

impl ZooKeeperCommand {
    /// The request's id; `None` for commands that open or end a session.
    pub(super) fn request(&self) -> Option<RequestId> {
        match self {
            Self::Create { request, .. } | Self::Find { request, .. } | Self::Delete { request, .. } => {
                Some(*request)
            }
            Self::Open { .. } | Self::Close { .. } | Self::Expire { .. } => None,
        }
    }
}

/// The result of a write, such as opening a session or creating a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZooKeeperAnswer {
    /// A session was opened with this id.
    Opened { session: ZooKeeperSessionId },
    /// The session has ended, and its nodes are deleted.
    Closed,
    /// The new node, with the sequence number that the server gave it.
    Created(Znode),
    /// The child with the requested id; `None` if there is none.
    Found(Option<Znode>),
    /// The node existed, and was deleted.
    Deleted,
    /// The node to delete does not exist.
    NoNode,
    /// A later request of the session has been carried out already, over a newer connection. Nothing
    /// was done.
    SessionMoved,
    /// The session does not exist or has ended. Nothing was done.
    SessionExpired,
}

/// A request that does not go through the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ZooKeeperQuery {
    /// Keep the session alive. Followers answer this too.
    Ping { session: ZooKeeperSessionId },
    /// Find a znode's position among its siblings (`getChildren`). This also keeps the session alive.
    Place { session: ZooKeeperSessionId, path: NodePath },
    /// List all children (`getChildren`). This also keeps the session alive.
    Children { session: ZooKeeperSessionId, parent: Arc<str> },
    /// Get the child with the lowest sequence number.
    First { parent: Arc<str> },
}

impl ZooKeeperQuery {
    /// The session that this query keeps alive, if any.
    pub(super) fn session(&self) -> Option<ZooKeeperSessionId> {
        match *self {
            Self::Ping { session } | Self::Place { session, .. } | Self::Children { session, .. } => {
                Some(session)
            }
            Self::First { .. } => None,
        }
    }
}

/// The answer to a query or to a watch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ZooKeeperView {
    /// The session was renewed for a full time-out.
    Alive,
    /// The session does not exist or has ended.
    SessionExpired,
    /// The node does not exist.
    NoNode,
    /// The sibling just before the queried znode; `None` if that znode is the first.
    After(Option<NodePath>),
    /// The first child; `None` if there is none.
    First(Option<Znode>),
    /// The children, in the order of their numbers.
    Children(Vec<Znode>),
    /// The watched node is gone.
    Deleted,
}
