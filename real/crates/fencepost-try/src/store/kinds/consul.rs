//! A single server of Consul.

use super::row::{Ready, Row, Start, USUAL, free_port};
use std::io;

pub const ROW: Row = Row {
    name: "Consul",
    option: "consul",
    port: 8500,
    files: &["consul"],
    command,
    ready: Ready::Answers("GET /v1/health/state/passing HTTP/1.0\r\n\r\n", "serfHealth"),
    ..USUAL
};

fn command(start: &Start<'_>) -> io::Result<Vec<String>> {
    let (port, server, serf) = (start.port, free_port()?, free_port()?);
    Ok(start.with(&format!(
        "agent -server -bootstrap -node test -data-dir data -bind 127.0.0.1 -http-port {port} \
         -server-port {server} -serf-lan-port {serf} -serf-wan-port -1 -dns-port -1 \
         -hcl disable_update_check=true -hcl performance{{raft_multiplier=1}}"
    )))
}
