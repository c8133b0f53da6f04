//! Redis, or Valkey in its place.

use super::row::{Ready, Row, USUAL};
use fencepost_findings::facts::Store;

pub const ROW: Row = Row {
    name: "Redis",
    option: "redis",
    port: 6379,
    store: Store::Redis,
    files: &["redis-server", "valkey-server"],
    package: Some("redis-server"),
    command: |start| {
        std::fs::write(start.folder.join(CONFIGURATION), "save ''\n")?;
        Ok(start.with(&format!("./{CONFIGURATION} --port {} --bind 127.0.0.1", start.port)))
    },
    ready: Ready::Prints("Ready to accept connections"),
    ..USUAL
};

pub const CONFIGURATION: &str = "redis.conf";
pub const SENTINEL_READY: Ready = Ready::Prints("+slave");
