//! Describes the commands and answers on connections to Redis, PostgreSQL, MySQL and HTTP/1 servers, without passwords.
//!
//! The reader of each protocol is the `transcript` module next to that protocol's parser.

pub use crate::transcribing::WireMessage;
pub use crate::transcribing::summary::Summary;
use crate::transcribing::{Context, Conversation, MAX_MESSAGE};
use crate::{http, mysql, postgres, redis};
use std::collections::BTreeMap;
use std::mem::take;

/// The connections of one run. They share what is known about scripts and passwords.
///
/// A connection gives no further messages after an unknown protocol, invalid data, or a message of more than 1 MiB.
pub struct Transcripts<K: Ord> {
    /// `None` for a connection that cannot be read.
    connections: BTreeMap<K, Option<Connection>>,
    context: Context,
}

impl<K: Ord> Default for Transcripts<K> {
    fn default() -> Self {
        Self { connections: BTreeMap::new(), context: Context::default() }
    }
}

impl<K: Ord> Transcripts<K> {
    /// Returns the commands that these bytes complete.
    pub fn client_sent(&mut self, connection: K, bytes: &[u8]) -> Vec<WireMessage> {
        self.read(connection, Side::Client, bytes)
    }

    /// Returns the answers and unrequested messages that these bytes complete.
    pub fn server_sent(&mut self, connection: K, bytes: &[u8]) -> Vec<WireMessage> {
        self.read(connection, Side::Server, bytes)
    }

    /// Frees the state of a connection. Its scripts and passwords stay known.
    pub fn forget(&mut self, connection: &K) {
        self.connections.remove(connection);
    }

    /// Replaces each password seen on any connection so far, and those in URLs, with `***`.
    ///
    /// A password of fewer than four bytes is replaced only where it is a whole word.
    pub fn hide_passwords(&self, text: &str) -> String {
        self.context.passwords.hide(text)
    }

    fn read(&mut self, key: K, side: Side, bytes: &[u8]) -> Vec<WireMessage> {
        let entry = self.connections.entry(key).or_insert_with(|| Some(Connection::default()));
        if let Some(connection) = entry
            && bytes.chunks(MAX_MESSAGE).any(|part| connection.read(side, part, &mut self.context).is_none())
        {
            *entry = None;
        }
        take(&mut self.context.messages)
    }
}

#[derive(Clone, Copy)]
enum Side {
    Client,
    Server,
}

#[derive(Default)]
struct Connection {
    /// `None` until the protocol is recognised.
    conversation: Option<Box<dyn Conversation>>,
    /// One buffer for each [`Side`].
    unread: [Vec<u8>; 2],
}

impl Connection {
    fn read(&mut self, side: Side, bytes: &[u8], context: &mut Context) -> Option<()> {
        let unread = &mut self.unread[side as usize];
        unread.extend_from_slice(bytes);
        let conversation = match &mut self.conversation {
            Some(conversation) => conversation,
            unknown => unknown.insert(match (side, unread[0]) {
                (Side::Server, _) => Box::<mysql::transcript::Transcript>::default(),
                (_, 0) => Box::<postgres::transcript::Transcript>::default(),
                (_, first) if first != b'*' && !first.is_ascii_alphabetic() => return None,
                _ if !bytes.contains(&b'\n') => return (unread.len() < MAX_MESSAGE).then_some(()),
                _ if http::is_request(unread) => Box::<http::transcript::Transcript>::default(),
                _ if redis::transcript::recognises(unread) => Box::<redis::transcript::Transcript>::default(),
                _ => return None,
            }),
        };
        let mut used = 0;
        while used < unread.len() {
            // The window makes the size limit independent of how the bytes were split.
            let window = &unread[used..unread.len().min(used + MAX_MESSAGE)];
            let length = match side {
                Side::Client => conversation.client(window, context)?,
                Side::Server => conversation.server(window, context)?,
            };
            if length == 0 {
                break;
            }
            used += length;
        }
        unread.drain(..used);
        (unread.len() < MAX_MESSAGE).then_some(())
    }
}
