//! Makes names and texts short and safe to print.

use regex::{Captures, Regex};
use std::sync::LazyLock;

pub const MAX_LINE: usize = 110;
pub const MAX_ARGUMENT: usize = 44;
const MAX_COMMAND: usize = 24 - "-reply".len();

/// A UUID, whose version is the first group, or a long hexadecimal number.
static RANDOM: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i-u)[0-9a-f]{8}-[0-9a-f]{4}-([0-9a-f])[0-9a-f-]{21}|(?:0x)?[0-9a-f]{32,}")
        .expect("a valid pattern")
});

pub fn name(command: &str) -> String {
    let allowed = command.chars().filter(|c| c.is_ascii_alphanumeric() || "_.-".contains(*c));
    let name: String = allowed.take(MAX_COMMAND).collect();
    if name.is_empty() { "command".into() } else { name.to_ascii_lowercase() }
}

/// Abbreviates random values, escapes unprintable characters, and cuts the middle out of a text that is still too long.
pub fn fit(text: &str, limit: usize) -> String {
    let mut line = Vec::new();
    for character in RANDOM.replace_all(text, abbreviate).chars() {
        match character {
            ' '..='~' => line.push(character),
            _ => line.extend(character.escape_debug()),
        }
    }
    if line.len() > limit {
        // The end of a text that was cut before may hold the start of a password.
        let tail = if text.trim_end_matches('\'').ends_with('…') { 0 } else { limit / 3 };
        line.splice(limit - tail - 1..line.len() - tail, ['…']);
    }
    line.into_iter().collect()
}

/// Keeps the first digits. A value that may begin with a time, a header or padding also keeps the last ones.
fn abbreviate(found: &Captures) -> String {
    let value = &found[0];
    let keeps_end = value.starts_with("0x")
        || value.starts_with("0000")
        || found.get(1).is_some_and(|version| matches!(version.as_str(), "6" | "7"));
    format!("{value:.8}…{}", if keeps_end { &value[value.len() - 6..] } else { "" })
}
