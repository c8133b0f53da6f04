//! Runs individual Redis commands on keys that the caller stores.

use super::database::{DatabaseEntry, RedisDatabase};
use super::reply::{Bytes, RespReply};
use super::server::{ClientId, RespServer};
use super::subscriptions::SubscriptionKind;
use super::table::{self, Handler};
use fencepost_model::Wall;
use std::collections::BTreeMap;
use std::mem::take;

/// Runs commands and scripts without a client connection. Only loaded scripts persist between commands.
pub struct SingleCommands {
    server: RespServer,
    client: ClientId,
}

/// The result of one command.
pub struct CommandEffect {
    pub reply: RespReply,
    /// The names of changed keys, some more than once, in the order of the changes.
    pub changed: Vec<Bytes>,
    /// All keys as they are after the command.
    pub entries: BTreeMap<Bytes, DatabaseEntry>,
    /// The subscribers that the command published a message to, as indexes into the `channels` passed to
    /// `run`.
    pub messages: Vec<usize>,
}

/// Returns an error if the command blocks or uses connection state, so that `SingleCommands` cannot run it.
pub fn check_single_command(words: &[Bytes]) -> Result<(), String> {
    let Some(name) = words.first().map(|name| String::from_utf8_lossy(name).into_owned()) else {
        return Err("a Redis command needs at least its name".to_owned());
    };
    let (command, _) = table::find(words).map_err(|unknown| match unknown.has_wrong_arity {
        true => format!("`{name}` has the wrong number of arguments"),
        false => format!("the simulated Redis does not know the command `{name}`"),
    })?;
    let name = name.to_uppercase();
    match command.run {
        Handler::Keys(_) => Ok(()),
        Handler::Dataset(_) if ["select", "swapdb", "move"].contains(&command.name) => {
            Err(format!("the simulated Redis has one database, so it cannot run `{name}`"))
        }
        Handler::Dataset(_) => Ok(()),
        Handler::Blocking(_) => {
            Err(format!("the simulated Redis cannot run `{name}`, which waits: ask again after a pause"))
        }
        Handler::Server(_) if command.name.starts_with("eval") || command.name.starts_with("script|") => {
            Ok(())
        }
        Handler::Server(_) => Err(format!(
            "the simulated Redis cannot run `{name}`, because a lock has no connection of its own: use a script"
        )),
    }
}

impl SingleCommands {
    pub fn new(now: Wall) -> SingleCommands {
        let mut server = RespServer::new(now);
        let client = server.connect();
        SingleCommands { server, client }
    }

    /// Runs a command on these keys. `channels` has the channel of each subscriber.
    pub fn run<'a>(
        &mut self,
        words: &[Bytes],
        entries: BTreeMap<Bytes, DatabaseEntry>,
        channels: impl Iterator<Item = &'a str>,
        now: Wall,
    ) -> CommandEffect {
        let dataset = &mut self.server.dataset;
        dataset.now = now;
        dataset.databases[0] = RedisDatabase::of(entries);
        dataset.subscriptions = Default::default();
        for (index, channel) in channels.enumerate() {
            let subscriber = ClientId(self.client.0 + 1 + index as u64);
            dataset.subscriptions.subscribe(subscriber, SubscriptionKind::Channel, channel.as_bytes());
        }
        let reply = self.server.run_words(self.client, words);
        let dataset = &mut self.server.dataset;
        let index = |subscriber: ClientId| (subscriber.0 - self.client.0 - 1) as usize;
        let messages = take(&mut dataset.published).into_iter().map(|(subscriber, _)| index(subscriber));
        let mut database = take(&mut dataset.databases[0]);
        CommandEffect {
            reply,
            changed: database.take_changed(),
            messages: messages.collect(),
            entries: database.into_entries(),
        }
    }
}
