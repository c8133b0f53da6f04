//! The port `KeyValue` on the crate `redis`.

mod commands;
mod connection;
mod pipeline;
mod sentinel;
mod server;
mod subscription;

pub use sentinel::{Sentinels, TokioFailoverKeyValue};
pub use server::TokioKeyValue;
pub use subscription::TokioSubscription;

use crate::SetupError;
use redis::{ConnectionInfo, IntoConnectionInfo};

/// Parses the address of a server. The error does not repeat it, because it may contain a password.
pub(crate) fn address(server: impl IntoConnectionInfo) -> Result<ConnectionInfo, SetupError> {
    let help = "write it like `redis://127.0.0.1:6379`";
    server.into_connection_info().map_err(|error| SetupError(format!("bad server address: {error}; {help}")))
}
