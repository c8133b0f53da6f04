//! Keys of a Redis server, their values, and their changes.

use fencepost_model::Instant;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StoreKey {
    pub database: u32,
    pub name: Vec<u8>,
}

impl StoreKey {
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.name).into_owned()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoggedValue {
    /// The value, in the form of the store's reply to a command that reads all of it.
    pub content: Vec<u8>,
    pub expires: Option<Instant>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoggedKeyChange {
    pub key: StoreKey,
    /// The key's value before the command; `None` if the key did not exist.
    pub before: Option<LoggedValue>,
    pub after: Option<LoggedValue>,
    /// Whether the command wrote to the key, even if the value stayed the same.
    pub is_written: bool,
}

/// Whether a command changed the value, or moved its expiry by more than the store's rounding.
pub fn is_changed(before: &LoggedValue, after: &LoggedValue) -> bool {
    let moved = match (before.expires, after.expires) {
        (Some(before), Some(after)) => before.0.abs_diff(after.0) > 2_000_000,
        (before, after) => before.is_some() != after.is_some(),
    };
    before.content != after.content || moved
}

/// Whether a key appeared, disappeared or changed.
pub fn differs(before: Option<&LoggedValue>, after: Option<&LoggedValue>) -> bool {
    before.zip(after).map_or(before.is_some() != after.is_some(), |(before, after)| is_changed(before, after))
}

impl LoggedValue {
    pub fn text(&self) -> String {
        let text = String::from_utf8_lossy(&self.content);
        let lines: Vec<&str> = text.lines().filter(|line| !is_length_header(line)).collect();
        lines.join(" ")
    }
}

/// Whether this Redis protocol line is a length header, such as `$5` or `*2`.
fn is_length_header(line: &str) -> bool {
    line.starts_with(['$', '*', '%', '~']) && line[1..].bytes().all(|byte| byte.is_ascii_digit())
}
