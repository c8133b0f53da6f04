//! Follows the state of one connection to Redis, to know when a command takes effect and on which keys.

use super::{is_script, keys_of};
use crate::store::value::StoreKey;
use fencepost_wire::redis::frame;
use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub struct RedisSession {
    /// The number of the database that the program has selected.
    pub database: u32,
    /// The commands since `MULTI`; `None` outside of a transaction.
    queued: Option<Vec<Vec<Vec<u8>>>>,
    is_watching: bool,
}

/// Commands that Redis executes in one step.
#[derive(Debug, Default)]
pub struct AtomicStep {
    pub commands: Vec<Vec<Vec<u8>>>,
    pub keys: Vec<StoreKey>,
    /// Whether the writes are conditional: the step contains a script, or is a transaction with `WATCH`.
    pub is_checked: bool,
}

impl RedisSession {
    /// Returns the commands that Redis executes on receiving this one: none if it is queued after `MULTI`,
    /// and the whole transaction on `EXEC`.
    pub fn step(&mut self, words: Vec<Vec<u8>>) -> AtomicStep {
        let name = frame::name(&words);
        let is_watched = self.is_watching && name == b"EXEC";
        match name.as_slice() {
            b"SELECT" => {
                let number = words.get(1).and_then(|number| std::str::from_utf8(number).ok()?.parse().ok());
                self.database = number.unwrap_or(self.database);
            }
            b"WATCH" => self.is_watching = true,
            b"UNWATCH" | b"EXEC" => self.is_watching = false,
            b"DISCARD" => (self.queued, self.is_watching) = (None, false),
            b"MULTI" => self.queued = Some(Vec::new()),
            _ => {}
        }
        let commands = match &mut self.queued {
            Some(_) if name == b"EXEC" => self.queued.take().unwrap_or_default(),
            Some(queued) => {
                queued.push(words);
                Vec::new()
            }
            None => vec![words],
        };
        let names: BTreeSet<&[u8]> = commands.iter().flat_map(|words| keys_of(words)).collect();
        let key = |name: &[u8]| StoreKey { database: self.database, name: name.to_vec() };
        let is_checked = is_watched || commands.iter().any(|words| is_script(words));
        AtomicStep { keys: names.into_iter().map(key).collect(), commands, is_checked }
    }
}
