//! The protocol on madsim. All runs share one thread, which is faster than `#[madsim::test]`.

#[path = "../../protocol.rs"]
mod protocol;

use protocol::{CLIENTS, Case, Client};
use std::net::SocketAddr;
use tokio::net;

fn run(seed: u64, case: Case) {
    // The default latency is 1 to 10 ms.
    let runtime = madsim::runtime::Runtime::with_seed_and_config(seed, madsim::Config::default());
    let servers = [1, 2, 3].map(|last| SocketAddr::from(([10, 0, 0, last], 7000)));
    for server in servers {
        runtime.create_node().ip(server.ip()).build().spawn(protocol::serve(server));
    }
    let clients = Vec::from_iter((0..=CLIENTS).map(|client| {
        let node = runtime.create_node().ip([10, 0, 1, client as u8].into()).build();
        node.spawn(Client::new(servers, case).take_turns(client))
    }));
    runtime.block_on(async {
        for client in clients {
            client.await.unwrap();
        }
    });
}

fn main() {
    protocol::measure(|_, case| move |seed| run(seed, case));
}
