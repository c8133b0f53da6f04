//! The port `KeyValue` on the crate `redis`.

mod address;
mod commands;
mod connection;
mod pipeline;
mod renewal;
mod sentinel;
mod server;
mod subscription;
#[cfg(feature = "tls")]
mod tls;

pub(crate) use address::address;
pub use sentinel::{Sentinels, TokioFailoverKeyValue};
pub use server::TokioKeyValue;
pub use subscription::TokioSubscription;
