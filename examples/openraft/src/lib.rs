//! A lock service on three nodes of the unchanged crate openraft, with three bugs that can be switched on.

mod client;
mod journal;
mod rpc;
mod server;
mod table;

use fencepost::sim::Service;
use std::io::Cursor;

openraft::declare_raft_types!(Types: D = table::Command, R = Option<u64>, Node = openraft::BasicNode);

type Stored<T> = Result<T, openraft::StorageError<u64>>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// The log acknowledges entries without a sync.
    NoSync,
    /// An extension does not restart the servers' timers.
    KeepsOldTimer,
    /// The client counts its lease from the answer, and not from the request.
    CountsFromAnswer,
}

/// Each lock of this example with its name.
pub const LOCKS: [(&str, Option<Bug>); 4] = [
    ("openraft", None),
    ("no-sync", Some(Bug::NoSync)),
    ("keeps-old-timer", Some(Bug::KeepsOldTimer)),
    ("counts-from-answer", Some(Bug::CountsFromAnswer)),
];

pub fn system(bug: Option<Bug>) -> Service {
    let serve = move |cluster, index, folder| server::serve(cluster, index, folder, bug);
    fencepost_io::service(3, serve, move |cluster| client::Client::new(cluster, bug))
        .with_tokens()
        .with_leader()
}
