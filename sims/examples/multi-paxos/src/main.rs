//! The command line of fencepost, with a lock service on Multi-Paxos and its planted bugs.

mod bug;
mod client;
mod leader;
mod main_loop;
mod node;
mod protocol;
mod replica;
mod server;
mod storage;
mod transport;

use bug::Bug;
use fencepost::sim::Service;

fn service(bug: Option<Bug>) -> Service {
    let serve = move |cluster, index, folder| main_loop::serve(cluster, index, folder, bug);
    fencepost_io::service(protocol::SERVERS, serve, move |cluster| client::Client::new(cluster, bug))
        .with_tokens()
        .with_leader()
}

fn main() -> std::process::ExitCode {
    let correct = fencepost::catalogue().with("multi-paxos", service(None));
    let add = |all: fencepost::Catalogue, (name, bug)| all.with(name, service(Some(bug)));
    fencepost::run_cli(bug::LOCKS.into_iter().fold(correct, add))
}
