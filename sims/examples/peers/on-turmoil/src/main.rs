//! The protocol on turmoil. The mode is the tick in milliseconds.

#[path = "../../protocol.rs"]
mod protocol;

use protocol::{CLIENTS, Case, Client, LENGTH};
use std::net::SocketAddr;
use std::time::Duration;
use turmoil::net;

fn run(seed: u64, case: Case, tick: Duration) {
    let mut sim = turmoil::Builder::new()
        .rng_seed(seed)
        .tick_duration(tick)
        .simulation_duration(2 * LENGTH)
        .min_message_latency(Duration::from_millis(1))
        .max_message_latency(Duration::from_millis(10))
        .build();
    let servers = ["a", "b", "c"].map(|name| {
        sim.host(name, || async { Ok(protocol::serve(([0, 0, 0, 0], 7000).into()).await?) });
        SocketAddr::new(sim.lookup(name), 7000)
    });
    for client in 0..=CLIENTS {
        sim.client(client.to_string(), async move {
            Client::new(servers, case).take_turns(client).await;
            Ok(())
        });
    }
    sim.run().unwrap();
}

fn main() {
    protocol::measure(|mode, case| {
        let tick = Duration::from_millis(mode.parse().unwrap());
        move |seed| run(seed, case, tick)
    });
}
