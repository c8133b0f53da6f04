//! A store in which each node is a Paxos acceptor, with one register for each key.
//!
//! Locks use a node through the trait [`Registers`]. [`RegisterServer`] is the simulated server, and
//! [`SimRegisters`] implements the trait by sending requests to it.

mod acceptor;
mod log;
mod port;
mod server;
mod version;

pub use acceptor::{Acceptor, BallotCheck, RegisterState};
pub use port::{RegisterAnswer, RegisterRequest, Registers, SimRegisters};
pub use server::{RegisterServer, SyncPolicy};
pub use version::{AcceptedVersion, Ballot, Version};
