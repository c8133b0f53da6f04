//! The kinds of servers that fencepost starts. Each is one file here, and one row of [`ServerKind::row`].
//!
//! All settings that affect locks keep their defaults, which for MariaDB are those of MySQL. Syncing is off, because no power is cut.

mod consul;
mod etcd;
mod mariadb;
mod postgres;
pub(super) mod redis;
pub(super) mod row;
mod zookeeper;

use crate::scratch;
use fencepost_findings::facts::Store;
use row::Row;
use std::io;
use std::path::PathBuf;
use std::process::Command;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ServerKind {
    #[default]
    Redis,
    Etcd,
    Zookeeper,
    Consul,
    Postgres,
    /// MariaDB, which speaks the protocol of MySQL.
    Mysql,
}

impl ServerKind {
    const ALL: [ServerKind; 6] =
        [Self::Redis, Self::Etcd, Self::Zookeeper, Self::Consul, Self::Postgres, Self::Mysql];

    pub(crate) const fn row(self) -> &'static Row {
        match self {
            ServerKind::Redis => &redis::ROW,
            ServerKind::Etcd => &etcd::ROW,
            ServerKind::Zookeeper => &zookeeper::ROW,
            ServerKind::Consul => &consul::ROW,
            ServerKind::Postgres => &postgres::ROW,
            ServerKind::Mysql => &mariadb::ROW,
        }
    }

    /// Whether fencepost can neither read nor restore this server's data.
    pub const fn is_opaque(self) -> bool {
        matches!(self.row().store, Store::Other)
    }

    pub const fn name(self) -> &'static str {
        self.row().name
    }

    /// The kind of server that speaks the protocol with this name; `None` if fencepost itself answers.
    pub fn named(protocol: &str) -> Option<ServerKind> {
        ServerKind::ALL.into_iter().find(|it| it.name() == protocol)
    }

    /// Finds the server's program or archive. The error says what to install.
    pub fn installed(self) -> io::Result<PathBuf> {
        self.row().installed()
    }

    /// The name and version of the installed server, such as `Redis 7.0.15`.
    pub fn version(self) -> io::Result<String> {
        let words = (self.row().version)(self.installed()?.display().to_string());
        let text = scratch::stdout_of(&Command::new(&words[0]).args(&words[1..]).output()?)?;
        let mut numbers = text.split(|c: char| !c.is_ascii_digit() && c != '.');
        Ok(format!("{} {}", self.name(), numbers.find(|it| it.contains('.')).unwrap_or("of unknown version")))
    }
}

/// The name and the option of the server that usually listens on this port; `None` for other ports, and for that of
/// Redis, which is always there.
pub(crate) fn usual_server(port: u16) -> Option<(&'static str, &'static str)> {
    let mut rows = ServerKind::ALL.into_iter().filter(|it| *it != ServerKind::Redis).map(ServerKind::row);
    let sentinel = (port == 26379).then_some(("Redis Sentinel", "sentinel"));
    rows.find(|row| row.port == port).map(|row| (row.name, row.option)).or(sentinel)
}
