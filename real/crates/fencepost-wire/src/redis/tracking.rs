//! Lets Redis name the keys that change, through its messages for client-side caching.

use super::client::{Pipeline, Reply, parse};
use super::frame;
use crate::Transport;
use std::collections::BTreeSet;
use std::io;

/// The number of keys that one `SCAN` looks at.
const SCAN_COUNT: &[u8] = b"100000";

/// A connection that is told of each changed key.
#[derive(Clone, Copy, Debug)]
pub struct Listener(usize);

impl Listener {
    pub fn connect(server: &mut dyn Transport) -> io::Result<Listener> {
        let connection = server.connect()?;
        let id = Pipeline::default().add(0, &[b"CLIENT", b"ID"]).run(server, connection)?;
        let track = [b"CLIENT", &b"TRACKING"[..], b"ON", b"BCAST", b"REDIRECT", id[0].bytes()];
        Pipeline::default().add(0, &track).run(server, connection)?;
        Listener(connection).read(server, frame::command(&[b"SUBSCRIBE", b"__redis__:invalidate"]))?;
        Ok(Listener(connection))
    }

    /// Returns the names of the keys that have changed in any database since the last call.
    pub fn changed(self, server: &mut dyn Transport) -> io::Result<BTreeSet<Vec<u8>>> {
        self.read(server, Vec::new())
    }

    fn read(self, server: &mut dyn Transport, command: Vec<u8>) -> io::Result<BTreeSet<Vec<u8>>> {
        let mut bytes = server.exchange(self.0, &[command, frame::command(&[b"PING"])].concat())?;
        while !bytes.ends_with(b"*2\r\n$4\r\npong\r\n$0\r\n\r\n") {
            bytes.extend(server.exchange(self.0, &[])?);
        }
        let (mut rest, mut names) = (&bytes[..], BTreeSet::new());
        while let Some(message) = parse(&mut rest) {
            let keys = message.items().get(2).map(Reply::items).unwrap_or_default();
            names.extend(keys.iter().map(|key| key.bytes().to_vec()));
        }
        Ok(names)
    }
}

/// Returns the names of the streams in a database. Redis sends no message when their groups change.
pub fn streams(server: &mut dyn Transport, connection: usize, database: u32) -> io::Result<Vec<Vec<u8>>> {
    let (mut cursor, mut names) = (b"0".to_vec(), Vec::new());
    loop {
        let scan = [b"SCAN", &cursor[..], b"COUNT", SCAN_COUNT, b"TYPE", b"stream"];
        let replies = Pipeline::default().add(database, &scan).run(server, connection)?;
        let [next, keys] = replies[0].items() else {
            return Err(io::Error::other("Redis: a reply is malformed"));
        };
        names.extend(keys.items().iter().map(|key| key.bytes().to_vec()));
        cursor = next.bytes().to_vec();
        if cursor == b"0" {
            return Ok(names);
        }
    }
}
