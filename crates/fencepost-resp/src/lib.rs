//! A Redis server that speaks the real protocol, for unmodified programs.
//!
//! The simulated server in `sims/stores/kv` adds disks, replicas and failover. It runs
//! the same commands and scripts, through [`SingleCommands`], or through [`RespServer::load_keys`] for clients with connections.

mod commands;
mod database;
mod dataset;
mod glob;
mod long_double;
mod number;
mod reply;
mod request;
mod scripts;
mod server;
mod session;
mod shared_keys;
mod single_commands;
mod sorted_set;
mod subscriptions;
mod table;
#[cfg(test)]
mod tests;
mod tracking;
mod value;
mod waiting;

pub use database::{DatabaseEntry, is_expired};
pub use number::format_double;
pub use reply::RespReply;
pub use request::next_command;
pub use server::{ClientId, RespServer, ServerOutput};
pub use single_commands::{SingleCommands, check_single_command};
pub use value::{Text, Value};
