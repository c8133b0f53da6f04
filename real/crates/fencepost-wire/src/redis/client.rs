//! A blocking client that sends many Redis commands in one round trip.

use super::frame;
use crate::Transport;
use std::io;

/// A reply in version 2 of the protocol.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reply {
    /// A string, a status or the digits of an integer. A null reply is empty.
    Text(Vec<u8>),
    List(Vec<Reply>),
    Error(String),
}

impl Reply {
    pub fn bytes(&self) -> &[u8] {
        if let Reply::Text(bytes) = self { bytes } else { &[] }
    }

    pub fn items(&self) -> &[Reply] {
        if let Reply::List(items) = self { items } else { &[] }
    }

    pub fn number(&self) -> i64 {
        String::from_utf8_lossy(self.bytes()).parse().unwrap_or(0)
    }

    /// The first error in this reply, at any depth.
    pub fn error(&self) -> Option<&str> {
        if let Reply::Error(text) = self { Some(text) } else { self.items().iter().find_map(Reply::error) }
    }
}

/// The argument of the `ECHO` that ends each pipeline. Replies are parsed only once it has come back.
const END: &str = "end of the pipeline";

#[derive(Clone, Debug, Default)]
pub struct Pipeline {
    bytes: Vec<u8>,
    /// For each command, whether the caller wants its reply.
    is_wanted: Vec<bool>,
    database: Option<u32>,
}

impl Pipeline {
    /// Adds a command that runs in the given database.
    pub fn add(&mut self, database: u32, words: &[&[u8]]) -> &mut Pipeline {
        if self.database.replace(database) != Some(database) {
            self.bytes.extend(frame::command(&[b"SELECT", database.to_string().as_bytes()]));
            self.is_wanted.push(false);
        }
        self.bytes.extend(frame::command(words));
        self.is_wanted.push(true);
        self
    }

    /// Sends the commands and returns their replies, including errors.
    pub fn try_run(&mut self, server: &mut dyn Transport, connection: usize) -> io::Result<Vec<Reply>> {
        if self.is_wanted.is_empty() {
            return Ok(Vec::new());
        }
        self.bytes.extend(frame::command(&[b"ECHO", END.as_bytes()]));
        let (mut buffer, end) = (server.exchange(connection, &self.bytes)?, format!("{END}\r\n"));
        loop {
            // A server that is busy or loading answers the `ECHO` with an error too.
            let last_line = buffer.trim_ascii_end().rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
            if buffer.ends_with(end.as_bytes()) || last_line.starts_with(b"-") {
                let mut rest = &buffer[..];
                let replies: Option<Vec<_>> = (0..=self.is_wanted.len()).map(|_| parse(&mut rest)).collect();
                if let Some(replies) = replies {
                    let replies = replies.into_iter().zip(&self.is_wanted);
                    return Ok(replies
                        .filter(|(it, wanted)| **wanted || it.error().is_some())
                        .map(|it| it.0)
                        .collect());
                }
            }
            buffer.extend(server.exchange(connection, &[])?);
        }
    }

    /// Sends the commands and returns their replies. Fails if one of them is an error.
    pub fn run(&mut self, server: &mut dyn Transport, connection: usize) -> io::Result<Vec<Reply>> {
        let replies = self.try_run(server, connection)?;
        match replies.iter().find_map(Reply::error) {
            Some(error) => Err(io::Error::other(format!("Redis: {error}"))),
            None => Ok(replies),
        }
    }
}

/// Takes one reply from the front of the bytes; `None` if it is incomplete.
pub fn parse(bytes: &mut &[u8]) -> Option<Reply> {
    let (line, rest) = bytes.split_at(bytes.iter().position(|byte| *byte == b'\n')? + 1);
    let text = line.get(1..line.len().checked_sub(2)?)?;
    let size = || std::str::from_utf8(text).ok()?.parse::<usize>().ok();
    *bytes = rest;
    Some(match line[0] {
        b'*' => Reply::List((0..size().unwrap_or(0)).map(|_| parse(bytes)).collect::<Option<_>>()?),
        b'$' => {
            let Some(size) = size() else { return Some(Reply::Text(Vec::new())) };
            *bytes = rest.get(size + 2..)?;
            Reply::Text(rest[..size].to_vec())
        }
        b'-' => Reply::Error(String::from_utf8_lossy(text).into_owned()),
        _ => Reply::Text(text.to_vec()),
    })
}
