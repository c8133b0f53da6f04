//! The configuration of a service.

use std::net::SocketAddr;
use std::time::Duration;

/// The configuration that each server and client gets. In production, it comes from your own settings.
#[derive(Clone, Debug)]
pub struct Cluster {
    pub servers: Vec<SocketAddr>,
    /// The length of a lease.
    pub ttl: Duration,
}
