//! Finds the keys that a command names, and reads their values.

use super::AtomicStep;
use super::server::{Received, StoreLink, TestServer, ask};
use crate::store::value::{LoggedKeyChange, LoggedValue, StoreKey};
use crate::store::value::{differs, is_changed};
use fencepost_machine::host::Host;
use fencepost_model::{Instant, Span};
use fencepost_wire::redis::frame;
use fencepost_wire::redis::keys::keys_of;
use std::collections::BTreeMap;
use std::io;

/// Whether the command sets its keys regardless of their current values.
fn sets_always(words: &[Vec<u8>]) -> bool {
    let name = frame::name(words);
    let conditions: [&[u8]; 6] = [b"NX", b"XX", b"IFEQ", b"IFNE", b"IFDEQ", b"IFDNE"];
    let is_conditional = words.iter().any(|word| conditions.iter().any(|it| word.eq_ignore_ascii_case(it)));
    let setters: [&[u8]; 7] = [b"SET", b"SETEX", b"PSETEX", b"GETSET", b"MSET", b"HSET", b"HMSET"];
    setters.contains(&name.as_slice()) && !is_conditional
}

/// Whether the key's new value appears in the command's arguments, which means that the program computed it
/// rather than the store.
fn contains_value(words: &[Vec<u8>], key: &StoreKey, value: &LoggedValue) -> bool {
    let name = frame::name(words);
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
const EXPIRY_ROUNDING: Span = Span::from_millis(2);
/// The possible error of an expiry time on a busy machine, where the store is slow to answer.
const MAX_EXPIRY_ERROR: Span = Span::from_millis(100);

/// The state that a [`KeyReader`] keeps between commands: its connection, and the values that it has read.
#[derive(Debug, Default)]
pub struct KeyWatch {
    link: Option<StoreLink>,
    is_watching: bool,
    known: BTreeMap<StoreKey, LoggedValue>,
}

/// Commands that read a whole value, one per type. They are tried in this order.
const READS: [&[&[u8]]; 6] = [
    &[b"GET"],
    &[b"HGETALL"],
    &[b"SMEMBERS"],
    &[b"LRANGE", b"0", b"-1"],
    &[b"ZRANGE", b"0", b"-1", b"WITHSCORES"],
    &[b"XRANGE", b"-", b"+"],
];

/// Reads the keys of a server on a separate connection.
pub struct KeyReader<'a> {
    pub store: &'a mut dyn TestServer,
    pub host: &'a mut dyn Host,
    pub watch: &'a mut KeyWatch,
    /// Data that the server has sent to programs in the meantime.
    pub others: Received,
}

fn select(database: u32) -> Vec<u8> {
    frame::command(&[b"SELECT", database.to_string().as_bytes()])
}

impl KeyReader<'_> {
    /// Sends `WATCH` for these keys before a script or conditional transaction, so that
    /// [`Self::read_changes`] can tell whether it wrote to them.
    pub fn watch(&mut self, keys: &[StoreKey]) -> io::Result<()> {
        let Some(first) = keys.first() else { return Ok(()) };
        let names: Vec<&[u8]> =
            [b"WATCH".as_slice()].into_iter().chain(keys.iter().map(|key| key.name.as_slice())).collect();
        self.ask(&[select(first.database), frame::command(&names)])?;
        self.watch.is_watching = true;
        Ok(())
    }

    /// Whether a watched key was written, even with the same value. Runs a dummy transaction, which fails in
    /// that case.
    fn was_written(&mut self) -> io::Result<bool> {
        let replies = self.ask(&["MULTI", "PING", "EXEC"].map(|name| frame::command(&[name.as_bytes()])))?;
        Ok(replies[2].starts_with(b"*-1") || replies[2].starts_with(b"_"))
    }

    /// Returns how the keys of a command or transaction have changed since they were last read.
    pub fn read_changes(&mut self, step: AtomicStep) -> io::Result<Vec<LoggedKeyChange>> {
        let AtomicStep { commands, keys, is_checked } = step;
        let has_written = std::mem::take(&mut self.watch.is_watching) && self.was_written()?;
        let mut changes = Vec::new();
        for key in keys {
            let after = self.read(&key)?;
            let before = match &after {
                Some(value) => self.watch.known.insert(key.clone(), value.clone()),
                None => self.watch.known.remove(&key),
            };
            let is_over =
                |value: &LoggedValue| value.expires.is_some_and(|expires| expires < self.host.now());
            // Treat an expired previous value as absent, unless it is still there: Redis keeps a key until
            // the end of its last millisecond.
            let is_same = |value: &LoggedValue| after.as_ref().is_some_and(|after| !is_changed(value, after));
            let before = before.filter(|value| !is_over(value) || is_same(value));
            let setter = commands.iter().find(|words| {
                keys_of(words).contains(&key.name.as_slice())
                    && after.as_ref().is_some_and(|after| contains_value(words, &key, after))
            });
            let is_set =
                setter.is_some_and(|words| if is_checked { has_written } else { sets_always(words) });
            let is_written = is_set || differs(before.as_ref(), after.as_ref());
            changes.push(LoggedKeyChange { key, before, after, is_written });
        }
        Ok(changes)
    }

    /// Deletes those of the keys that were read so far which `is_chosen` selects.
    pub fn delete_known(&mut self, is_chosen: impl Fn(&StoreKey) -> bool) -> io::Result<()> {
        let chosen: Vec<StoreKey> = self.watch.known.keys().filter(|key| is_chosen(key)).cloned().collect();
        let delete = |key: &StoreKey| {
            self.ask(&[select(key.database), frame::command(&[b"DEL", &key.name])]).map(drop)
        };
        chosen.iter().try_for_each(delete)
    }

    fn read(&mut self, key: &StoreKey) -> io::Result<Option<LoggedValue>> {
        let read = |read: &[&[u8]]| frame::command(&[&[read[0], &key.name], &read[1..]].concat());
        let asked_at = self.host.now();
        let mut replies =
            self.ask(&[select(key.database), frame::command(&[b"PTTL", &key.name]), read(READS[0])])?;
        for other in &READS[1..] {
            if replies[2].starts_with(b"-") {
                replies[2] = self.ask(&[read(other)])?.swap_remove(0);
            }
        }
        let Some(left @ -1..) = frame::integer(&replies[1]) else { return Ok(None) };
        let is_value = |reply: &&Vec<u8>| !reply.starts_with(b"-") && !reply.starts_with(b"$-1");
        let content = replies[2..].iter().find(is_value).cloned().unwrap_or_default();
        let left = u64::try_from(left).ok().map(Span::from_millis);
        let expires = left.map(|left| self.expiry(key, asked_at, left, self.host.now()));
        Ok(Some(LoggedValue { content, expires }))
    }

    /// Computes when a key expires, from the TTL `left` that was queried at `asked`. The result is exact in
    /// virtual time. In real time it errs on the early side, and the previous estimate is kept if the
    /// difference is within the measurement error.
    fn expiry(&self, key: &StoreKey, asked: Instant, left: Span, now: Instant) -> Instant {
        if now == asked {
            return asked + left;
        }
        let expires = asked + left.saturating_sub(EXPIRY_ROUNDING);
        let former = self.watch.known.get(key).and_then(|known| known.expires);
        former.filter(|former| former.0.abs_diff(expires.0) <= MAX_EXPIRY_ERROR.0).unwrap_or(expires)
    }

    fn ask(&mut self, commands: &[Vec<u8>]) -> io::Result<Vec<Vec<u8>>> {
        let KeyReader { store, host, watch, others } = self;
        let (bytes, replies) = (commands.concat(), commands.len());
        // The server may have closed the connection: a sentinel disconnects all clients after a failover.
        if let Some(Ok(answers)) = watch.link.map(|link| ask(*store, *host, link, &bytes, replies, others)) {
            return Ok(answers);
        }
        let link = *watch.link.insert(store.connect(*host)?);
        ask(*store, *host, link, &bytes, replies, others)
    }
}
