//! TLS in a process that has not chosen a crypto provider.
//!
//! The crate `redis` always uses the provider of the process. If there is none, rustls installs one for good, or
//! panics. So until the program installs its own, this module opens the connections, with ring.

use crate::SetupError;
use redis::ConnectionAddr;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, RootCertStore};
use std::io;
use std::sync::{Arc, OnceLock};
use tokio::net::TcpStream;
use tokio_rustls::{TlsConnector, client::TlsStream};

/// Installs ring only for certificates or options from the program's code, and only if it has chosen no provider. The
/// crate `redis` alone can apply those, and would panic without one.
#[allow(
    deprecated,
    reason = "ring lacks post-quantum algorithms, but a program can install another provider"
)]
pub(super) fn prepare_tls(address: &ConnectionAddr) -> Result<(), SetupError> {
    if !matches!(address, ConnectionAddr::TcpTls { insecure: false, tls_params: None, .. }) {
        rustls::crypto::ring::default_provider().install_default().ok();
    }
    Ok(())
}

/// Opens a stream with ring; `None` if the address has no TLS, or the process has a provider.
pub(super) async fn open_with_ring(address: &ConnectionAddr) -> io::Result<Option<TlsStream<TcpStream>>> {
    let (ConnectionAddr::TcpTls { host, port, .. }, None) = (address, CryptoProvider::get_default()) else {
        return Ok(None);
    };
    let name = ServerName::try_from(host.clone()).map_err(io::Error::other)?;
    let stream = TcpStream::connect((host.as_str(), *port)).await?;
    stream.set_nodelay(true)?;
    Box::pin(connector()?.connect(name, stream)).await.map(Some)
}

/// Reads the system's certificates once, because that blocks the lock's thread.
#[allow(
    deprecated,
    reason = "ring lacks post-quantum algorithms, but a program can install another provider"
)]
fn connector() -> io::Result<&'static TlsConnector> {
    static CONNECTOR: OnceLock<TlsConnector> = OnceLock::new();
    if let Some(connector) = CONNECTOR.get() {
        return Ok(connector);
    }
    let (found, mut roots) = (rustls_native_certs::load_native_certs(), RootCertStore::empty());
    roots.add_parsable_certificates(found.certs);
    if roots.is_empty() {
        let why = found.errors.first().map_or("set `SSL_CERT_FILE`".to_owned(), ToString::to_string);
        return Err(io::Error::other(format!("no trusted certificate was found: {why}")));
    }
    let config = ClientConfig::builder_with_provider(rustls::crypto::ring::default_provider().into())
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_root_certificates(roots)
        .with_no_client_auth();
    Ok(CONNECTOR.get_or_init(|| Arc::new(config).into()))
}
