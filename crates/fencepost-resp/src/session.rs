//! The state of one connection.

use super::dataset::Caller;
use super::reply::Bytes;
use super::server::ClientId;
use super::table::CommandSpec;
use super::waiting::Blocked;

#[derive(Clone, Default)]
pub struct ClientSession {
    pub caller: Caller,
    /// The name that the client gave itself.
    pub name: Bytes,
    /// Bytes that are not yet a whole command, or that wait because the connection is blocked.
    pub input: Bytes,
    /// The commands since `MULTI`; `None` outside a transaction.
    pub transaction: Option<QueuedCommands>,
    /// The keys that must not change before `EXEC`, each with the number of its database.
    pub watched: Vec<(usize, Bytes)>,
    /// Whether a key under `WATCH` has changed.
    pub watch_failed: bool,
    /// The blocking command that the client waits for.
    pub blocked: Option<Blocked>,
    pub replies: ReplyMode,
    /// Whether the server closes the connection after the next reply.
    pub is_closing: bool,
}

/// The commands between `MULTI` and `EXEC`.
#[derive(Clone, Debug, Default)]
pub struct QueuedCommands {
    pub commands: Vec<(&'static CommandSpec, Vec<Bytes>)>,
    /// Whether one of the commands was refused, so that `EXEC` will be refused too.
    pub has_errors: bool,
}

/// The setting of `CLIENT REPLY`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReplyMode {
    #[default]
    On,
    Off,
    /// The next command is not answered.
    SkipNext,
    /// The current command is not answered.
    Skip,
}

impl ClientSession {
    pub fn new(connection: ClientId) -> ClientSession {
        ClientSession { caller: Caller { connection, ..Caller::default() }, ..ClientSession::default() }
    }

    pub fn unwatch(&mut self) {
        self.watched.clear();
        self.watch_failed = false;
    }
}
