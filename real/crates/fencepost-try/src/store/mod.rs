//! The servers of a run: real ones, or a model of Redis.

mod cluster;
mod keys;
mod kinds;
mod model;
mod process;
mod recipe;
mod replicated;
mod saved;
mod server;
mod session;
pub mod value;

pub use cluster::answer as cluster_answer;
pub use fencepost_wire::redis::keys::{is_script, keys_of};
pub use keys::{KeyReader, KeyWatch};
pub use kinds::ServerKind;
pub(crate) use kinds::usual_server;
pub use model::RedisModel;
pub use process::ServerProcess;
pub use replicated::Replication;
pub use server::{Received, StoreLink, TestServer};
pub use session::{AtomicStep, RedisSession};

use crate::program_socket::FULL_SOCKET_BYTES;
use fencepost_machine::host::{Footprint, Host};
use std::io;

/// Whether the server may be blocked with more to send.
pub(crate) fn has_large_reply(received: &Received) -> bool {
    received.iter().flat_map(|(_, bytes)| bytes).any(|bytes| bytes.len() >= FULL_SOCKET_BYTES)
}

/// Starts a server, with its replica if it has one. With `uses_model`, the model stands in for Redis.
/// Fails if it is not installed or does not become ready.
pub fn start(
    kind: ServerKind,
    replication: Option<&Replication>,
    uses_model: bool,
    host: &mut dyn Host,
) -> io::Result<Box<dyn TestServer>> {
    Ok(match (kind, replication) {
        (_, Some(replication)) => Box::new(replicated::ReplicatedRedis::start(host, replication)?),
        (ServerKind::Redis, None) if uses_model => Box::new(RedisModel::start(host)),
        (kind, None) => Box::new(ServerProcess::start(host, kind.into())?),
    })
}

/// Returns the files outside their own folders that these servers have changed since the last call.
pub(crate) fn take_changed_files<'a>(
    servers: impl Iterator<Item = &'a dyn TestServer>,
    host: &mut dyn Host,
) -> Footprint {
    let programs = servers.flat_map(TestServer::programs);
    Footprint {
        files: programs.flat_map(|it| host.take_footprint(it).files).collect(),
        ..Footprint::default()
    }
}
