//! A single-server key-value store with compare-and-swap, used by the coordinator and DynamoDB locks.

mod port;
mod server;

pub(crate) use port::{Expected, Items, Swap};
pub(crate) use server::ItemServer;
