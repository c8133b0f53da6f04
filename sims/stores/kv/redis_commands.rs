//! Runs arbitrary Redis commands, including Lua scripts, on the keys of the simulated server.
//!
//! The commands are those of [`resp`](fencepost_resp). What they change is reported like any
//! other change, so persistence, replicas and projections work for them too.

use super::{Answer, KeyState, Keyspace, KvServer, text_of, value_of};
use fencepost_model::{EndReason, StoreValue, Wall};
use fencepost_resp::{DatabaseEntry, RespReply, SingleCommands, Text, Value, format_double};
use sha1::{Digest, Sha1};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The server's interpreter for Redis commands and Lua, with its script cache. It is created on first use,
/// and lost when the process dies, as in Redis.
#[derive(Default)]
pub(super) struct RedisCommands(Option<Box<SingleCommands>>);

impl KvServer {
    pub(super) fn run_redis(&mut self, words: &[Vec<u8>], now: Wall) -> Answer {
        let commands = self.redis_commands.0.get_or_insert_with(|| Box::new(SingleCommands::new(now)));
        let effect = commands.run(words, self.keys.entries(), self.subscriptions.channels(), now);
        for place in effect.messages {
            self.answers.extend(self.subscriptions.deliver(place));
        }
        self.keys.take_over(&effect.changed, effect.entries, now.as_millis());
        if effect.changed.is_empty() {
            self.keys.note_untouched(words);
        }
        answer(effect.reply)
    }
}

/// The `KEYS` of a script; empty for other commands.
fn keys_of_script(words: &[Vec<u8>]) -> &[Vec<u8>] {
    let count = words.get(2).and_then(|count| std::str::from_utf8(count).ok()?.parse::<usize>().ok());
    let is_script = words[0].to_ascii_lowercase().starts_with(b"eval");
    words.get(3..3 + count.unwrap_or(0)).filter(|_| is_script).unwrap_or_default()
}

fn name(key: &[u8]) -> Arc<str> {
    String::from_utf8_lossy(key).into()
}

impl Keyspace {
    /// Notes that a script has left its keys as they were.
    pub(super) fn note_untouched(&mut self, words: &[Vec<u8>]) {
        for key in keys_of_script(words) {
            self.untouched(&name(key), Answer::Nil);
        }
    }

    /// All keys in the form in which Redis stores them.
    pub(super) fn entries(&self) -> BTreeMap<Vec<u8>, DatabaseEntry> {
        let entry = |row: &KeyState| DatabaseEntry { value: row.redis_value(), expires_at: row.expires_at };
        self.rows().iter().map(|(key, row)| (key.as_bytes().to_vec(), entry(row))).collect()
    }

    /// Copies the keys that a Redis command changed from the interpreter's `entries` into this keyspace.
    /// Counters are copied first, so that a fencing token is reported before its grant.
    pub(super) fn take_over(
        &mut self,
        changed: &[Vec<u8>],
        mut entries: BTreeMap<Vec<u8>, DatabaseEntry>,
        now: i64,
    ) {
        let mut rows: Vec<(Arc<str>, Option<KeyState>)> = Vec::new();
        for key in changed {
            let key_name = name(key);
            if rows.iter().all(|(known, _)| *known != key_name) {
                let entry = entries.remove(key);
                let row = entry.map(|entry| KeyState::of_entry(entry, self.row(&key_name)));
                rows.push((key_name, row));
            }
        }
        for (key, _) in &rows {
            if self.row(key).is_some_and(|before| before.is_expired(now)) {
                self.remove(key, EndReason::Expired);
            }
        }
        let is_counter = |row: &KeyState| matches!(row.value, StoreValue::Integer(_));
        rows.sort_by_key(|(_, row)| !row.as_ref().is_some_and(is_counter));
        rows.into_iter().for_each(|(key, row)| self.copy(&key, row, now));
    }
}

impl KeyState {
    fn redis_value(&self) -> Value {
        match (&self.content, self.value) {
            (Some(content), _) => Value::clone(content),
            (None, value) if self.holds == 1 => Value::String(Text(text_of(value))),
            (None, value) => {
                let count = self.holds.to_string().into_bytes();
                Value::Hash([(text_of(value), count)].into_iter().collect())
            }
        }
    }

    /// Converts a Redis database entry. `before` is the key's previous state.
    fn of_entry(entry: DatabaseEntry, before: Option<&KeyState>) -> KeyState {
        let expires_at = entry.expires_at;
        if let Some(before) = before.filter(|before| before.redis_value() == entry.value) {
            return KeyState { expires_at, ..before.clone() };
        }
        let number = match &entry.value {
            Value::String(Text(text)) => value_of(text),
            _ => None,
        };
        let value = number.unwrap_or_else(|| identity(&entry.value));
        let content = if number.is_some() { None } else { Some(Arc::new(entry.value)) };
        KeyState { value, content, holds: 1, expires_at }
    }
}

/// Hashes a value to identify the lock's owner. Ignores scores and integer hash values, such as Redisson's
/// hold count, because they change while the owner stays the same.
fn identity(value: &Value) -> StoreValue {
    let is_number = |text: &Vec<u8>| matches!(value_of(text), Some(StoreValue::Integer(_)));
    let strings: Vec<Vec<u8>> = match value {
        Value::Hash(fields) => {
            let fields =
                fields.iter().flat_map(|(name, it)| [Some(name), Some(it).filter(|it| !is_number(it))]);
            fields.flatten().cloned().collect()
        }
        Value::SortedSet(set) => set.members().iter().map(|(_, member)| member.clone()).collect(),
        _ => value.to_strings(),
    };
    let mut digest = Sha1::new();
    for text in &strings {
        digest.update((text.len() as u64).to_le_bytes());
        digest.update(text);
    }
    let digest = digest.finalize();
    StoreValue::Opaque(u64::from_le_bytes(digest[..8].try_into().expect("a digest has 20 bytes")))
}

fn answer(reply: RespReply) -> Answer {
    let text = |bytes: Vec<u8>| Answer::Text(String::from_utf8_lossy(&bytes).into());
    let list = |items: Vec<RespReply>| Answer::List(items.into_iter().map(answer).collect());
    match reply {
        RespReply::Status(status) if status == "OK" => Answer::Ok,
        RespReply::Status(status) => Answer::Text((*status).into()),
        RespReply::Error(failure) => Answer::Error((*failure.0).into()),
        RespReply::Integer(number) => Answer::Integer(number),
        RespReply::Double(number) => Answer::Text(format_double(number).into()),
        RespReply::Bulk(bytes) => text(bytes),
        RespReply::Verbatim(written) => Answer::Text(written.into()),
        RespReply::Null | RespReply::NullArray => Answer::Nil,
        RespReply::Boolean(yes) => Answer::Integer(yes.into()),
        RespReply::Array(items)
        | RespReply::Set(items)
        | RespReply::Push(items)
        | RespReply::Several(items) => list(items),
        RespReply::Map(pairs) | RespReply::Pairs(pairs) => {
            list(pairs.into_iter().flat_map(|(first, second)| [first, second]).collect())
        }
    }
}
