//! Tells on which keys a request takes effect, and what it checks before it writes.

use super::frame;
use super::keys::keys_of;
use std::collections::BTreeSet;

/// The commands that Redis executes when it gets a request: none while it queues them, and all of them for `EXEC`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyAccess {
    /// The words of the request itself.
    pub words: Vec<Vec<u8>>,
    pub commands: Vec<Vec<Vec<u8>>>,
    /// The number of the selected database.
    pub database: u32,
    /// Whether the writes are conditional, as in a script or in a transaction with `WATCH`.
    pub is_checked: bool,
}

impl KeyAccess {
    pub fn keys(&self) -> BTreeSet<&[u8]> {
        self.commands.iter().flat_map(|words| keys_of(words)).collect()
    }

    /// Whether a command writes only if its key is missing.
    pub fn is_if_missing(&self) -> bool {
        self.commands.iter().any(|words| {
            let name = frame::name(words);
            name.ends_with(b"SETNX")
                || name == b"SET" && words.iter().skip(3).any(|word| word.eq_ignore_ascii_case(b"NX"))
        })
    }

    /// Whether a command sets a score without a condition. Redis counts no write if the score stays the same.
    pub fn sets_scores(&self) -> bool {
        self.commands.iter().any(|words| {
            frame::name(words) == b"ZADD"
                && words.get(2).is_some_and(|score| score.iter().any(u8::is_ascii_digit))
        })
    }
}
