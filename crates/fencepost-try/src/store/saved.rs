//! Saves and restores a Redis server's data across a restart, because the server runs without persistence.

use super::{StoreLink, TestServer, ask};
use crate::frame;
use crate::host::Host;
use std::io;

/// The commands that restore all data of the server. Time must stand still until they are used, or
/// keys live a little longer.
pub(super) fn commands(store: &mut dyn TestServer, host: &mut dyn Host) -> io::Result<Vec<Vec<u8>>> {
    let link = store.connect(host)?;
    let mut restore = Vec::new();
    for database in databases(&one(store, host, link, &[b"INFO", b"keyspace"])?) {
        let select = frame::command(&[b"SELECT", database.as_bytes()]);
        one_of(store, host, link, &select)?;
        restore.push(select);
        for key in frame::words(&one(store, host, link, &[b"KEYS", b"*"])?) {
            let value = frame::words(&array_of_one(&one(store, host, link, &[b"DUMP", &key])?));
            let expires = integer(&one(store, host, link, &[b"PTTL", &key])?);
            let (Some(value), Some(expires @ -1..)) = (value.first(), expires) else { continue };
            // `RESTORE` takes a TTL of 0 to mean no expiry. So map -1 (no expiry) to 0, and 0 (about to
            // expire) to 1.
            let expires = if expires < 0 { 0 } else { expires.max(1) }.to_string();
            restore.push(frame::command(&[b"RESTORE", &key, expires.as_bytes(), value]));
        }
    }
    store.close(link);
    Ok(restore)
}

pub(super) fn restore(
    store: &mut dyn TestServer,
    host: &mut dyn Host,
    link: StoreLink,
    commands: &[Vec<u8>],
) -> io::Result<()> {
    for command in commands {
        let answer = one_of(store, host, link, command)?;
        if answer.starts_with(b"-") {
            let text = String::from_utf8_lossy(&answer);
            return Err(io::Error::other(format!("Redis did not take its data back: {}", text.trim())));
        }
    }
    Ok(())
}

pub(super) fn one(
    store: &mut dyn TestServer,
    host: &mut dyn Host,
    link: StoreLink,
    words: &[&[u8]],
) -> io::Result<Vec<u8>> {
    one_of(store, host, link, &frame::command(words))
}

fn one_of(
    store: &mut dyn TestServer,
    host: &mut dyn Host,
    link: StoreLink,
    command: &[u8],
) -> io::Result<Vec<u8>> {
    // Data for other connections can be discarded, because the programs are disconnected.
    Ok(ask(store, host, link, command, 1, &mut Vec::new())?.swap_remove(0))
}

/// The numbers of the databases with data, from lines such as `db0:keys=1,expires=0`.
fn databases(info: &[u8]) -> Vec<String> {
    let text = String::from_utf8_lossy(info);
    let number = |line: &str| Some(line.strip_prefix("db")?.split_once(':')?.0.to_owned());
    text.lines().filter_map(number).collect()
}

/// Wraps a reply in a one-element array, so that [`frame::words`] can parse it.
fn array_of_one(answer: &[u8]) -> Vec<u8> {
    [b"*1\r\n", answer].concat()
}

fn integer(answer: &[u8]) -> Option<i64> {
    std::str::from_utf8(answer).ok()?.strip_prefix(':')?.trim_end().parse().ok()
}
