//! The commands that locks send to a key-value server, and their replies.

use fencepost_model::{Span, StoreValue};
use std::sync::Arc;

/// A command, which the server executes as one step.
///
/// [`Command::redis`] and [`Command::script`] make any command of Redis. The others are short forms
/// of the few commands that most locks need. They run faster, because their values are numbers.
/// `lives` is a time to live in whole milliseconds; `None` means that the key does not expire.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// `SET key value NX [PX lives]`: [`Answer::Ok`], or [`Answer::Nil`] if the key exists.
    SetIfAbsent { key: Arc<str>, value: StoreValue, lives: Option<Span> },
    /// `SET key value [PX lives]`: [`Answer::Ok`]. Replaces whatever was there.
    Set { key: Arc<str>, value: StoreValue, lives: Option<Span> },
    /// `PEXPIRE key lives`: [`Answer::Integer`] 1, or 0 if there is no such key.
    Expire { key: Arc<str>, lives: Span },
    /// `GET key`: [`Answer::Value`], or [`Answer::Nil`].
    Get { key: Arc<str> },
    /// `DEL key`: [`Answer::Integer`] with the number of keys that were removed.
    Delete { key: Arc<str> },
    /// A built-in script. To run your own Lua code, use [`Command::script`].
    Eval(Script),
    /// Any Redis command, as its name and arguments: see [`Command::redis`].
    Redis(Arc<[Vec<u8>]>),
}

/// A script, which the server runs as one step. `lives` is a time to live in whole milliseconds,
/// and `counter` the key of a counter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Script {
    /// Sets an absent key and increments a counter: [`Answer::Integer`] with the counter, or
    /// [`Answer::Nil`] if the key exists.
    SetIfAbsentAndCount { key: Arc<str>, value: StoreValue, lives: Option<Span>, counter: Arc<str> },
    /// A retry-safe `SET NX`, or [`Script::SetIfAbsentAndCount`] if there is a counter. Also succeeds if an
    /// earlier try has already set the key to this value.
    SetIfAbsentOrEqual {
        key: Arc<str>,
        value: StoreValue,
        /// The time to live. It is not renewed if the key already has this value.
        lives: Option<Span>,
        counter: Option<Arc<str>>,
    },
    /// Does the same as [`Script::SetIfAbsentOrEqual`]. If the key has another value, the answer is
    /// its remaining time to live.
    SetOrReturnTtl {
        key: Arc<str>,
        value: StoreValue,
        /// The time to live. It is not renewed if the key already has this value.
        lives: Option<Span>,
        counter: Option<Arc<str>>,
    },
    /// Does the same as [`Script::DeleteIfEqual`], and publishes a message if it deleted the key.
    DeleteIfEqualAndPublish { key: Arc<str>, value: StoreValue, channel: Arc<str> },
    /// Deletes the key if it has this value: [`Answer::Integer`] with the number of keys that were
    /// removed.
    DeleteIfEqual { key: Arc<str>, value: StoreValue },
    /// Increments the hold count of a key that has this value, and renews its time to live:
    /// [`Answer::Integer`] with the new count, or [`Answer::Nil`] if the key has another value.
    IncrementHolds {
        key: Arc<str>,
        value: StoreValue,
        /// The new time to live; `None` leaves the expiry as it is.
        lives: Option<Span>,
    },
    /// Lowers the hold count of a key that has this value, and renews its time to live:
    /// [`Answer::Integer`] with the new count. At 0 it deletes the key and publishes a message.
    /// [`Answer::Nil`] if the key has another value.
    DecrementHolds {
        key: Arc<str>,
        value: StoreValue,
        /// How much to decrease the hold count. It stops at zero.
        holds: u32,
        /// The new time to live if holds remain; `None` leaves the expiry as it is.
        lives: Option<Span>,
        /// Channel of the message; `None` to publish none.
        channel: Option<Arc<str>>,
    },
    /// Gives a key that has this value a new time to live: [`Answer::Integer`] 1, or 0 if it has
    /// another value.
    ExpireIfEqual { key: Arc<str>, value: StoreValue, lives: Span },
    /// Does the same as [`Script::ExpireIfEqual`], but sets the key if it is absent.
    ExpireIfEqualOrSet { key: Arc<str>, value: StoreValue, lives: Span },
    /// Replaces the value of a key that has the value `old`, and increments the counter if there is
    /// one: [`Answer::Integer`] with the counter, or 1. [`Answer::Nil`] if the key has another
    /// value. Afterwards the key does not expire.
    ReplaceIfEqual { key: Arc<str>, old: StoreValue, value: StoreValue, counter: Option<Arc<str>> },
    /// Like [`Script::SetIfAbsentOrEqual`], but answers [`Answer::Nil`] if the limit on keys in `room` has
    /// been reached.
    SetIfRoom { key: Arc<str>, value: StoreValue, lives: Option<Span>, room: Arc<KeyLimit> },
}

/// A limit on the number of keys with certain prefixes, which [`Script::SetIfRoom`] checks before it sets a
/// key.
#[derive(Debug, PartialEq, Eq)]
pub struct KeyLimit {
    /// The key may be set only if fewer than `limit` existing keys have one of these prefixes.
    pub prefixes: Vec<String>,
    pub limit: usize,
    /// If this key exists, the limit is ignored. A writer passes its own key here to downgrade to a read
    /// lock.
    pub pass: Option<Arc<str>>,
    /// A key that marks the caller as waiting, with its TTL. It is set if the limit refuses the caller, and
    /// deleted otherwise.
    pub mark: Option<(Arc<str>, Span)>,
}

impl Command {
    /// Builds any Redis command from its name and arguments.
    ///
    /// ```
    /// use fencepost_catalogue::stores::kv::Command;
    ///
    /// let acquire = Command::redis(&["SET", "orders", "some-random-text", "NX", "PX", "10000"]);
    /// ```
    ///
    /// # Panics
    ///
    /// Panics if the simulated server cannot run the command. The message says why.
    #[track_caller]
    pub fn redis(words: &[&str]) -> Command {
        let words: Vec<Vec<u8>> = words.iter().map(|word| word.as_bytes().to_vec()).collect();
        #[cfg(feature = "simulator")]
        if let Err(why) = fencepost_resp::check_single_command(&words) {
            panic!("{why}");
        }
        Command::Redis(words.into())
    }

    /// `EVAL`: runs a script in Lua, as Redis does.
    ///
    /// ```
    /// use fencepost_catalogue::stores::kv::Command;
    ///
    /// const RELEASE: &str =
    ///     "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
    /// let release = Command::script(RELEASE, &["orders"], &["some-random-text"]);
    /// ```
    #[track_caller]
    pub fn script(text: &str, keys: &[&str], arguments: &[&str]) -> Command {
        let count = keys.len().to_string();
        Command::redis(&[&["EVAL", text, &count], keys, arguments].concat())
    }

    /// The key of a granted acquire that can be retried; `None` for other commands. A retry writes this key again.
    #[cfg(feature = "simulator")]
    pub(super) fn rewritten(&self, answer: &Answer) -> Option<&Arc<str>> {
        let Command::Eval(script) = self else { return None };
        match script {
            _ if !matches!(answer, Answer::Ok | Answer::Integer(_)) => None,
            Script::SetIfAbsentOrEqual { key, .. }
            | Script::SetOrReturnTtl { key, .. }
            | Script::SetIfRoom { key, .. } => Some(key),
            _ => None,
        }
    }

    /// The channel on which this command announces a lock's release. `None` if it has no channel, or if
    /// `answer` shows that it did not delete the key.
    pub(super) fn published(&self, answer: &Answer) -> Option<&Arc<str>> {
        let Command::Eval(script) = self else { return None };
        match (script, answer) {
            (Script::DeleteIfEqualAndPublish { channel, .. }, Answer::Integer(1)) => Some(channel),
            (Script::DecrementHolds { channel, .. }, Answer::Integer(0)) => channel.as_ref(),
            _ => None,
        }
    }
}

/// The answer to a command. [`Answer::Text`], [`Answer::List`] and [`Answer::Error`] only answer
/// [`Command::redis`] and [`Command::script`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    Ok,
    /// The null reply, which a script gets for `nil` and `false`.
    Nil,
    Integer(i64),
    /// The value of a key, for [`Command::Get`].
    Value(StoreValue),
    Text(Box<str>),
    List(Box<[Answer]>),
    /// An error reply, with its code: `ERR syntax error`.
    Error(Box<str>),
    /// Remaining time to live of a key, in whole milliseconds; `None` if the key does not expire.
    TimeToLive(Option<Span>),
    /// `READONLY`: this server is a replica, and did nothing.
    ReadOnly,
    /// The command was carried out but may be lost, because too few replicas have it so far.
    TooFewCopies,
}
