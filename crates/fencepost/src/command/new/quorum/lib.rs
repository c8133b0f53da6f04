//! A lock with fencing tokens on three servers of its own. Servers and client are ordinary code on tokio.
//!
//! Change it as you like. `cargo test` and `cargo run -- verify` look for its bugs.
//! `cargo run --example real` runs the same code on real sockets and files.

pub mod client;
pub mod protocol;
pub mod server;

/// The lock as the simulator runs it.
#[cfg(feature = "simulator")]
pub fn system() -> fencepost::sim::Service {
    fencepost_io::service(3, server::serve, client::Client::new).with_tokens()
}
