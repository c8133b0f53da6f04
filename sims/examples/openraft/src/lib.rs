//! A lock service on three nodes of the unchanged crate openraft, with three bugs that can be switched on.

mod bug;
mod client;
mod journal;
mod report;
mod rpc;
mod server;
mod table;
mod types;

pub use bug::Bug;

use fencepost::sim::Service;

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
