//! The nodes and sessions of ZooKeeper, as a state machine on a replicated log.

mod command;
mod tree;

pub use command::{
    NodePath, RequestId, Znode, ZooKeeperAnswer, ZooKeeperCommand, ZooKeeperQuery, ZooKeeperSessionId,
    ZooKeeperView, Zxid,
};
pub use tree::Tree;
