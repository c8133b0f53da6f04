//! Finds the keys that a command names, and reads their values.

use super::{AtomicStep, StoreLink, TestServer, ask};
use crate::frame;
use crate::host::Host;
use crate::locks::is_changed;
use crate::log::{LoggedKeyChange, LoggedValue, StoreKey};
use fencepost_model::{Instant, Span};
use std::collections::BTreeMap;
use std::io;

/// Commands that name no keys.
const WITHOUT_KEYS: &[&str] = &[
    "ACL",
    "AUTH",
    "CLIENT",
    "CLUSTER",
    "COMMAND",
    "CONFIG",
    "DBSIZE",
    "DISCARD",
    "ECHO",
    "EXEC",
    "FUNCTION",
    "HELLO",
    "INFO",
    "KEYS",
    "LASTSAVE",
    "MONITOR",
    "MULTI",
    "PING",
    "PSUBSCRIBE",
    "PUBLISH",
    "PUNSUBSCRIBE",
    "PUBSUB",
    "QUIT",
    "RANDOMKEY",
    "READONLY",
    "READWRITE",
    "RESET",
    "ROLE",
    "SCAN",
    "SCRIPT",
    "SELECT",
    "SENTINEL",
    "SPUBLISH",
    "SSUBSCRIBE",
    "SUBSCRIBE",
    "SUNSUBSCRIBE",
    "TIME",
    "UNSUBSCRIBE",
    "UNWATCH",
    "WAIT",
];

/// Commands whose arguments are all keys.
const ONLY_KEYS: &[&str] =
    &["DEL", "UNLINK", "EXISTS", "TOUCH", "MGET", "WATCH", "RENAME", "RENAMENX", "SINTER", "SUNION", "SDIFF"];

pub fn keys_of(words: &[Vec<u8>]) -> Vec<&[u8]> {
    let Some(name) = words.first().map(|name| String::from_utf8_lossy(name).to_uppercase()) else {
        return Vec::new();
    };
    let rest = words[1..].iter().map(Vec::as_slice);
    match name.as_str() {
        name if WITHOUT_KEYS.contains(&name) => Vec::new(),
        name if ONLY_KEYS.contains(&name) => rest.collect(),
        "MSET" | "MSETNX" => rest.step_by(2).collect(),
        "EVAL" | "EVALSHA" | "EVAL_RO" | "EVALSHA_RO" | "FCALL" | "FCALL_RO" => {
            let count =
                words.get(2).and_then(|count| std::str::from_utf8(count).ok()?.parse().ok()).unwrap_or(0);
            rest.skip(2).take(count).collect()
        }
        "BLPOP" | "BRPOP" | "BZPOPMIN" | "BZPOPMAX" => rest.take(words.len().saturating_sub(2)).collect(),
        _ => rest.take(1).collect(),
    }
}

/// Whether the command runs a script, which may do anything with its keys.
pub fn is_script(words: &[Vec<u8>]) -> bool {
    words.first().is_some_and(|name| {
        let name = name.to_ascii_uppercase();
        name.starts_with(b"EVAL") || name.starts_with(b"FCALL")
    })
}

/// Whether the command sets its keys regardless of their current values.
fn sets_always(words: &[Vec<u8>]) -> bool {
    let name = words.first().map(|name| name.to_ascii_uppercase()).unwrap_or_default();
    let is_conditional =
        words.iter().any(|word| word.eq_ignore_ascii_case(b"NX") || word.eq_ignore_ascii_case(b"XX"));
    let setters: [&[u8]; 7] = [b"SET", b"SETEX", b"PSETEX", b"GETSET", b"MSET", b"HSET", b"HMSET"];
    setters.contains(&name.as_slice()) && !is_conditional
}

/// Whether the key's new value appears in the command's arguments, which means that the program computed it
/// rather than the store.
fn contains_value(words: &[Vec<u8>], key: &StoreKey, value: &LoggedValue) -> bool {
    let name = words.first().map(|name| name.to_ascii_uppercase()).unwrap_or_default();
    let counts: [&[u8]; 4] = [b"INCR", b"DECR", b"HINCR", b"ZINCR"];
    if counts.iter().any(|count| name.starts_with(count)) {
        return false;
    }
    if name == b"HSET" || name == b"HMSET" {
        return true;
    }
    let content = value.content.strip_suffix(b"\r\n").unwrap_or(&value.content);
    let text = content.splitn(2, |byte| *byte == b'\n').nth(1).unwrap_or(content);
    words.iter().skip(2).any(|word| *word != key.name && word == text)
}

/// The possible error of an expiry time in real time, because the store counts whole milliseconds.
const ROUNDING: Span = Span::from_millis(2);
/// The possible error of an expiry time on a busy machine, where the store is slow to answer.
const ERROR: Span = Span::from_millis(100);

/// Reads keys on a separate connection, and remembers their values.
#[derive(Debug, Default)]
pub struct KeyWatch {
    link: Option<StoreLink>,
    is_watching: bool,
    known: BTreeMap<StoreKey, LoggedValue>,
}

/// Commands that read a whole value, one per type. They are tried in this order.
const READS: [&[&[u8]]; 5] = [
    &[b"GET"],
    &[b"HGETALL"],
    &[b"SMEMBERS"],
    &[b"LRANGE", b"0", b"-1"],
    &[b"ZRANGE", b"0", b"-1", b"WITHSCORES"],
];

impl KeyWatch {
    /// Forgets the connection. Call this after a restart of the store.
    pub fn disconnected(&mut self) {
        (self.link, self.is_watching) = (None, false);
    }

    /// Sends `WATCH` for these keys before a script or conditional transaction, so that [`KeyWatch::look`]
    /// can tell whether it wrote to them.
    pub fn watch(
        &mut self,
        store: &mut dyn TestServer,
        host: &mut dyn Host,
        keys: &[StoreKey],
    ) -> io::Result<()> {
        let Some(first) = keys.first() else { return Ok(()) };
        let database = first.database.to_string();
        let names: Vec<&[u8]> =
            [b"WATCH".as_slice()].into_iter().chain(keys.iter().map(|key| key.name.as_slice())).collect();
        let asked = [frame::command(&[b"SELECT", database.as_bytes()]), frame::command(&names)].concat();
        self.ask(store, host, &asked, 2, &mut Vec::new())?;
        self.is_watching = true;
        Ok(())
    }

    /// Whether a watched key was written, even with the same value. Runs a dummy transaction, which fails in
    /// that case.
    fn was_written(
        &mut self,
        store: &mut dyn TestServer,
        host: &mut dyn Host,
        others: &mut Vec<(StoreLink, Option<Vec<u8>>)>,
    ) -> io::Result<bool> {
        let asked: Vec<u8> = [b"MULTI", b"PING ", b"EXEC "]
            .iter()
            .flat_map(|word| frame::command(&[word.trim_ascii()]))
            .collect();
        let replies = self.ask(store, host, &asked, 3, others)?;
        Ok(replies[2].starts_with(b"*-1") || replies[2].starts_with(b"_"))
    }

    /// The keys that existed when they were last read.
    pub fn known(&self) -> Vec<StoreKey> {
        self.known.keys().cloned().collect()
    }

    /// Returns how the keys of a command or transaction have changed since they were last read.
    pub fn look(
        &mut self,
        store: &mut dyn TestServer,
        host: &mut dyn Host,
        step: AtomicStep,
        others: &mut Vec<(StoreLink, Option<Vec<u8>>)>,
    ) -> io::Result<Vec<LoggedKeyChange>> {
        let AtomicStep { commands, keys, is_checked } = step;
        let has_written = std::mem::take(&mut self.is_watching) && self.was_written(store, host, others)?;
        let mut changes = Vec::new();
        for key in keys {
            let after = self.read(store, host, &key, others)?;
            let before = match &after {
                Some(value) => self.known.insert(key.clone(), value.clone()),
                None => self.known.remove(&key),
            };
            let is_over = |value: &LoggedValue| value.expires.is_some_and(|expires| expires < host.now());
            // Redis keeps a key until the end of its last millisecond.
            let is_same = |value: &LoggedValue| after.as_ref().is_some_and(|after| !is_changed(value, after));
            let before = before.filter(|value| !is_over(value) || is_same(value));
            let setter = commands.iter().find(|words| {
                keys_of(words).contains(&key.name.as_slice())
                    && after.as_ref().is_some_and(|after| contains_value(words, &key, after))
            });
            let is_set =
                setter.is_some_and(|words| if is_checked { has_written } else { sets_always(words) });
            let is_written = match (&before, &after) {
                (Some(before), Some(after)) => is_changed(before, after) || is_set,
                (before, after) => before.is_some() != after.is_some(),
            };
            changes.push(LoggedKeyChange {
                key,
                before,
                after,
                is_written,
                is_from_program: setter.is_some(),
                is_checked,
            });
        }
        Ok(changes)
    }

    pub fn all(
        &mut self,
        store: &mut dyn TestServer,
        host: &mut dyn Host,
        database: u32,
        others: &mut Vec<(StoreLink, Option<Vec<u8>>)>,
    ) -> io::Result<Vec<StoreKey>> {
        let select = database.to_string();
        let asked = [frame::command(&[b"SELECT", select.as_bytes()]), frame::command(&[b"KEYS", b"*"])];
        let replies = self.ask(store, host, &asked.concat(), 2, others)?;
        let mut names = replies.last().map(|reply| frame::words(reply)).unwrap_or_default();
        names.sort();
        Ok(names.into_iter().map(|name| StoreKey { database, name }).collect())
    }

    fn read(
        &mut self,
        store: &mut dyn TestServer,
        host: &mut dyn Host,
        key: &StoreKey,
        others: &mut Vec<(StoreLink, Option<Vec<u8>>)>,
    ) -> io::Result<Option<LoggedValue>> {
        let database = key.database.to_string();
        let mut asked = frame::command(&[b"SELECT", database.as_bytes()]);
        asked.extend(frame::command(&[b"PTTL", &key.name]));
        let read = |read: &[&[u8]]| frame::command(&[&[read[0], &key.name], &read[1..]].concat());
        asked.extend(read(READS[0]));
        let asked_at = host.now();
        let mut replies = self.ask(store, host, &asked, 3, others)?;
        for other in &READS[1..] {
            if replies[2].starts_with(b"-") {
                replies[2] = self.ask(store, host, &read(other), 1, others)?.swap_remove(0);
            }
        }
        let left = std::str::from_utf8(&replies[1]).ok().and_then(|reply| reply.strip_prefix(':'));
        let left: i64 = left.and_then(|left| left.trim_end().parse().ok()).unwrap_or(-2);
        if left == -2 {
            return Ok(None);
        }
        let is_value = |reply: &&Vec<u8>| !reply.starts_with(b"-") && !reply.starts_with(b"$-1");
        let content = replies[2..].iter().find(is_value).cloned().unwrap_or_default();
        let left = u64::try_from(left).ok().map(Span::from_millis);
        let expires = left.map(|left| self.expiry(key, asked_at, left, host.now()));
        Ok(Some(LoggedValue { content, expires }))
    }

    /// Computes when a key expires, from the TTL `left` that was queried at `asked`. The result is exact in
    /// virtual time. In real time it errs on the early side, and the previous estimate is kept if the
    /// difference is within the measurement error.
    fn expiry(&self, key: &StoreKey, asked: Instant, left: Span, now: Instant) -> Instant {
        if now == asked {
            return asked + left;
        }
        let expires = asked + left.saturating_sub(ROUNDING);
        let former = self.known.get(key).and_then(|known| known.expires);
        former.filter(|former| former.0.abs_diff(expires.0) <= ERROR.0).unwrap_or(expires)
    }

    fn ask(
        &mut self,
        store: &mut dyn TestServer,
        host: &mut dyn Host,
        commands: &[u8],
        replies: usize,
        others: &mut Vec<(StoreLink, Option<Vec<u8>>)>,
    ) -> io::Result<Vec<Vec<u8>>> {
        // The server may have closed the connection: a sentinel disconnects all clients after a failover.
        if let Some(Ok(answers)) = self.link.map(|link| ask(store, host, link, commands, replies, others)) {
            return Ok(answers);
        }
        let link = *self.link.insert(store.connect(host)?);
        ask(store, host, link, commands, replies, others)
    }
}
