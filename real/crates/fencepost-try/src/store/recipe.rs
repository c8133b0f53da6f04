//! The configuration of one real server.

use super::kinds::row::{Ready, Start, words};
use super::kinds::{ServerKind, redis};
use std::io;
use std::path::Path;

/// The kind and configuration of a real server that is to be started.
#[derive(Debug, Default)]
pub struct ServerRecipe {
    pub(super) kind: ServerKind,
    /// Further options of Redis, separated by spaces.
    pub(super) options: String,
    /// The configuration of a sentinel; `None` for every other server.
    pub(super) sentinel: Option<String>,
    /// Port redirections for this server's connections to other servers: the port that it dials, and the port
    /// that it reaches.
    pub(super) peers: Vec<(u16, u16)>,
    /// The distance of the server's wall clock from the true time, in nanoseconds.
    pub(super) clock_error: i64,
}

impl From<ServerKind> for ServerRecipe {
    fn from(kind: ServerKind) -> ServerRecipe {
        ServerRecipe { kind, ..ServerRecipe::default() }
    }
}

impl ServerRecipe {
    /// Prepares the folder in which the server runs, and returns its command line.
    pub(super) fn command(&self, folder: &Path, port: u16) -> io::Result<Vec<String>> {
        let command = (self.kind.row().command)(&Start { program: &self.kind.installed()?, folder, port })?;
        self.sentinel.iter().try_for_each(|text| std::fs::write(folder.join(redis::CONFIGURATION), text))?;
        Ok(command.into_iter().chain(words(&self.options)).collect())
    }

    pub(super) const fn ready(&self) -> Ready {
        if self.sentinel.is_some() { redis::SENTINEL_READY } else { self.kind.row().ready }
    }
}
