//! Reads the address of a server, and keeps its password out of errors.

#[cfg(feature = "tls")]
use super::tls::prepare_tls;
use crate::SetupError;
use redis::{ConnectionAddr, ConnectionInfo, IntoConnectionInfo};
use std::fmt::Display;

/// Parses the address of a server. The error does not repeat it, because it may contain a password.
pub(crate) fn address(server: impl IntoConnectionInfo) -> Result<ConnectionInfo, SetupError> {
    let help = match cfg!(feature = "tls") {
        true => "write it like `redis://127.0.0.1:6379`",
        false => {
            "write it like `redis://127.0.0.1:6379`; `rediss://` needs the feature `tls` of fencepost-tokio"
        }
    };
    let server = server.into_connection_info();
    let server = server.map_err(|error| SetupError(format!("bad server address: {error}; {help}")))?;
    if matches!(server.addr(), ConnectionAddr::TcpTls { .. }) {
        prepare_tls(server.addr())?;
    }
    Ok(server)
}

#[cfg(not(feature = "tls"))]
fn prepare_tls(_: &ConnectionAddr) -> Result<(), SetupError> {
    Err(SetupError(
        "`rediss://` needs the feature `tls` of fencepost-tokio, which brings a crypto provider".into(),
    ))
}

/// Names the server and its error. Redis repeats the arguments of a command that it does not know, even of `AUTH`.
pub(super) fn error_at(server: &ConnectionInfo, error: impl Display) -> String {
    let text = error.to_string();
    let text = text.split(", with args beginning with").next().unwrap_or_default();
    let password = server.redis_settings().password().filter(|it| !it.is_empty());
    format!("{}: {}", server.addr(), password.map_or(text.to_owned(), |it| text.replace(it, "***")))
}
