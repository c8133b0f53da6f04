//! Saves and restores a Redis server's data across a restart, because the server runs without persistence.

use super::server::{TestServer, ask, ask_one};
use fencepost_machine::host::Host;
use fencepost_wire::redis::frame;
use std::io;

/// Gives a restarted server its data back. In real time, keys live a little longer than before.
pub(super) fn restore(
    store: &mut dyn TestServer,
    host: &mut dyn Host,
    commands: Vec<Vec<u8>>,
) -> io::Result<()> {
    let link = store.connect(host)?;
    for command in commands {
        let answer = ask(store, host, link, &command, 1, &mut Vec::new())?.swap_remove(0);
        if answer.starts_with(b"-") {
            let text = String::from_utf8_lossy(&answer);
            return Err(io::Error::other(format!("Redis did not take its data back: {}", text.trim())));
        }
    }
    store.close(link);
    Ok(())
}

/// The encoded commands that restore all data of the server.
pub(super) fn restore_commands(store: &mut dyn TestServer, host: &mut dyn Host) -> io::Result<Vec<Vec<u8>>> {
    let link = store.connect(host)?;
    let mut ask = |words: &[&[u8]]| ask_one(store, host, link, words);
    let mut restore = Vec::new();
    for database in databases(&ask(&[b"INFO", b"keyspace"])?) {
        ask(&[b"SELECT", database.as_bytes()])?;
        restore.push(frame::command(&[b"SELECT", database.as_bytes()]));
        for key in frame::words(&ask(&[b"KEYS", b"*"])?) {
            let value = frame::words(&array_of_one(&ask(&[b"DUMP", &key])?));
            let expires = frame::integer(&ask(&[b"PTTL", &key])?);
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
