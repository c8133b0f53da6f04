//! One server of items that are changed by compare-and-swap.

mod port;
mod server;

pub(crate) use port::{Expected, Items, Swap};
pub(crate) use server::ItemServer;
