//! The data of a server apart from its connections: databases, subscriptions and tracked keys.

use super::database::RedisDatabase;
use super::reply::{Bytes, CommandResult, Failure, Protocol, RespReply};
use super::server::ClientId;
use super::subscriptions::Subscriptions;
use super::table::{CommandSpec, Handler};
use super::tracking::Tracking;
use fencepost_model::Wall;

/// Number of databases, as in Redis' default configuration.
const DATABASES: usize = 16;

#[derive(Clone, Debug, Default)]
pub struct Dataset {
    pub databases: Box<[RedisDatabase; DATABASES]>,
    /// The wall clock when the current command began.
    pub now: Wall,
    pub subscriptions: Subscriptions,
    pub tracking: Tracking,
    /// Messages that the current command published, with their receivers.
    pub published: Vec<(ClientId, RespReply)>,
}

/// The connection or script on whose behalf a command runs.
#[derive(Clone, Debug, Default)]
pub struct Caller {
    pub connection: ClientId,
    /// The number of the selected database.
    pub database: usize,
    pub protocol: Protocol,
}

impl Dataset {
    /// Returns a database, with its clock set to the current time.
    pub fn database(&mut self, number: usize) -> &mut RedisDatabase {
        let now = self.now.as_millis();
        let database = &mut self.databases[number];
        database.now = now;
        database
    }

    pub fn swap(&mut self, first: usize, second: usize) {
        // A swap changes every key in both databases, so mark them all.
        let both = [first, second];
        let keys: Vec<Bytes> = both.iter().flat_map(|it| self.databases[*it].keys().cloned()).collect();
        self.databases.swap(first, second);
        both.iter().for_each(|it| self.databases[*it].touch(&keys));
    }

    /// Ends the subscriptions and the tracking of a connection that is closed or reset.
    pub fn disconnect(&mut self, connection: ClientId) {
        self.subscriptions.disconnect(connection);
        self.tracking.stop(connection);
    }

    /// Runs a command that needs no connection state. A blocking command returns at once instead of waiting.
    pub fn run(&mut self, caller: &mut Caller, command: &CommandSpec, arguments: &[Bytes]) -> CommandResult {
        let outcome = match command.run {
            Handler::Keys(run) => run(self.database(caller.database), arguments),
            Handler::Dataset(run) => run(self, caller, arguments),
            Handler::Blocking(run) => run(arguments)?.try_once(self.database(caller.database)),
            Handler::Server(_) => Err(Failure::new("ERR This Redis command is not allowed from script")),
        };
        if !self.tracking.trackers.is_empty() {
            self.record_changes(Some(caller.connection));
            if command.has_flag("readonly") {
                self.tracking.read(caller.connection, command.keys_of(arguments));
            }
        }
        outcome
    }

    /// Records the keys that `author` has changed, for clients that track keys.
    pub fn record_changes(&mut self, author: Option<ClientId>) {
        for database in self.databases.iter_mut() {
            self.tracking.change(author, database.take_unreported());
        }
    }
}
