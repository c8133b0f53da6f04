//! The parts that the transcripts of all protocols share.

mod line;
pub(crate) mod passwords;
pub(crate) mod summary;

use passwords::Passwords;
use std::collections::{BTreeMap, VecDeque};

/// The size in bytes of the largest message that is read.
pub(crate) const MAX_MESSAGE: usize = 1 << 20;
/// The largest number of unanswered commands on one connection.
const MAX_PENDING: usize = 1 << 14;
/// The largest number of entries in a table of scripts or prepared statements.
const MAX_REMEMBERED: usize = 1024;

/// A command, an answer, or a message that the server sent unrequested.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WireMessage {
    /// The command, the command followed by `-reply`, or `push`. It has at most 24 characters of `[a-z0-9_.-]`.
    pub name: String,
    /// One printable line of at most 110 characters.
    pub text: String,
}

/// Reads one protocol. Each method returns the number of bytes that it has used from the start of `unread`.
/// The number is 0 if more bytes are needed, and `None` if the connection cannot be read any further.
pub(crate) trait Conversation: Send {
    fn client(&mut self, unread: &[u8], context: &mut Context) -> Option<usize>;
    fn server(&mut self, unread: &[u8], context: &mut Context) -> Option<usize>;
}

/// The state that all connections share, and the messages of the current call.
#[derive(Default)]
pub(crate) struct Context {
    pub passwords: Passwords,
    /// The commands that each Redis script calls, by its SHA-1 digest.
    pub scripts: BTreeMap<String, String>,
    pub messages: Vec<WireMessage>,
}

impl Context {
    /// Adds a command, and returns the name to pass to [`Self::reply`].
    pub fn command(&mut self, command: &str, text: &str) -> String {
        let name = line::name(command);
        self.add(name.clone(), text);
        name
    }

    pub fn reply(&mut self, command: &str, text: &str) {
        self.add(line::name(command) + "-reply", text);
    }

    pub fn push(&mut self, text: &str) {
        self.add("push".into(), text);
    }

    /// Writes a value without passwords. Binary data become hexadecimal.
    pub fn value(&self, bytes: &[u8]) -> String {
        let text = String::from_utf8_lossy(bytes);
        let hidden = self.passwords.hide(&text);
        if hidden != text || str::from_utf8(bytes).is_ok() {
            return hidden;
        }
        bytes.iter().fold("0x".to_owned(), |text, byte| text + &format!("{byte:02x}"))
    }

    /// Writes a value short enough to share a line with others.
    pub fn argument(&self, bytes: &[u8]) -> String {
        line::fit(&self.value(bytes), line::MAX_ARGUMENT)
    }

    fn add(&mut self, name: String, text: &str) {
        let text = line::fit(self.passwords.hide(text).trim(), line::MAX_LINE);
        self.messages.push(WireMessage { name, text });
    }
}

/// Adds an unanswered command; `None` if there are too many.
pub(crate) fn enqueue<T>(pending: &mut VecDeque<T>, command: T) -> Option<()> {
    (pending.len() < MAX_PENDING).then(|| pending.push_back(command))
}

/// Returns the entry for a key. A full table drops its first entry to make room.
pub(crate) fn remember<K: Ord, V: Default>(table: &mut BTreeMap<K, V>, key: K) -> &mut V {
    if table.len() >= MAX_REMEMBERED && !table.contains_key(&key) {
        table.pop_first();
    }
    table.entry(key).or_default()
}
