//! Finds passwords, and hides them wherever they appear again.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use regex::Regex;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::LazyLock;

pub const HIDDEN: &str = "***";
/// The largest number of spellings that are remembered. Tokens may fill only half, because they change often.
const MAX_KNOWN: usize = 512;
/// The number of characters that are remembered of each.
const MAX_LENGTH: usize = 4096;
/// The number of characters by which a long password is recognised. Servers truncate the arguments that they echo.
const PREFIX: usize = 24;
const URL_ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

static IN_URL: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"://[^\s:/]*:([^\s/]+)@|://[^\s:/]*:([0-9]*[^\s0-9/,"'][^\s@"]*)@|[?&;](?i-u:[\w.-]*(?:password|passwd|pwd|secret))=([^\s&"']+)"#)
        .expect("a valid pattern")
});
/// The name of a field in a query, a form or JSON, up to the start of its value.
static FIELD: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(?-u)([\w.%\[\]-]+)(?:=|\\*["']\s*:\s*|: +)"#).expect("a valid pattern"));

/// Whether a setting or column with this name holds a password.
pub fn is_password_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let endings = [
        "password",
        "passwd",
        "passphrase",
        "pwd",
        "-pass",
        "_pass",
        "requirepass",
        "masterauth",
        "primaryauth",
    ];
    endings.iter().any(|ending| name.ends_with(ending))
}

/// Whether an HTTP field or header with this name holds a password or another credential.
pub fn is_secret_name(name: &str) -> bool {
    let letters = name.to_ascii_lowercase().replace(['-', '_', '.'], "");
    let parts = [
        "passw",
        "secret",
        "token",
        "apikey",
        "accesskey",
        "privatekey",
        "credential",
        "authorization",
        "signature",
    ];
    is_password_name(name)
        || matches!(&*letters, "pass" | "auth" | "jwt" | "sig")
        || parts.iter().any(|part| letters.contains(part))
}

#[derive(Default)]
pub struct Passwords(BTreeSet<String>);

impl Passwords {
    /// Remembers a password, also as it is escaped in URLs, SQL, JSON and errors of Redis.
    pub fn learn(&mut self, password: &str) {
        let plain = prefix(password, MAX_LENGTH);
        let in_url = utf8_percent_encode(plain, URL_ESCAPED).to_string();
        let in_json = plain.replace('\\', r"\\").replace('"', "\\\"");
        for form in
            [plain.into(), in_url, plain.replace('\'', "''"), in_json, plain.replace(['\r', '\n'], " ")]
        {
            if !form.trim().is_empty() && plain != HIDDEN && self.0.len() < MAX_KNOWN {
                self.0.insert(form);
            }
        }
    }

    /// Remembers a credential, unless it may be a fencing token or an ordinary word.
    pub fn learn_token(&mut self, token: &str) {
        if token.len() >= 8 && token.parse::<f64>().is_err() && self.0.len() < MAX_KNOWN / 2 {
            self.learn(token);
        }
    }

    /// Hides the known passwords and those in URLs.
    pub fn hide(&self, text: &str) -> String {
        let in_urls = IN_URL.captures_iter(text).filter_map(|found| found.iter().flatten().last());
        let mut ranges: Vec<_> = in_urls.map(|password| password.range()).collect();
        for password in &self.0 {
            for (start, _) in text.match_indices(prefix(password, PREFIX)) {
                let common = text[start..].chars().zip(password.chars()).take_while(|(a, b)| a == b);
                let end = start + common.map(|(c, _)| c.len_utf8()).sum::<usize>();
                let is_in_word = text[..start].ends_with(char::is_alphanumeric)
                    || text[end..].starts_with(char::is_alphanumeric);
                if password.len() >= 4 || !is_in_word {
                    ranges.push(start..end);
                }
            }
        }
        mask(text, ranges)
    }

    /// Hides and remembers the values of secret fields in a query, a form or JSON. The text may be malformed.
    pub fn hide_fields(&mut self, text: &str) -> String {
        let (mut ranges, mut at) = (Vec::new(), 0);
        while let Some(field) = FIELD.captures_at(text, at) {
            at = field.get_match().end();
            let name = percent_decode_str(&field[1]).decode_utf8_lossy();
            if !is_secret_name(&name) {
                continue;
            }
            let (length, value) = field_value(&text[at..], field[0].ends_with('='));
            if is_password_name(&name) {
                self.learn(&value)
            } else {
                self.learn_token(&value)
            }
            ranges.push(at..at + length);
            at += length;
        }
        mask(text, ranges)
    }
}

/// The length of the value that `text` begins with, and its content if it is a string. A malformed value takes all the text.
fn field_value(text: &str, is_form: bool) -> (usize, String) {
    if is_form {
        let value = text.split('&').next().unwrap_or_default();
        return (value.len(), percent_decode_str(&value.replace('+', " ")).decode_utf8_lossy().into());
    }
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<serde_json::Value>();
    match values.next() {
        Some(Ok(value)) => (values.byte_offset(), value.as_str().unwrap_or_default().into()),
        _ => (text.len(), String::new()),
    }
}

/// Replaces ranges, which may overlap, with `***`.
pub fn mask(text: &str, mut ranges: Vec<Range<usize>>) -> String {
    ranges.sort_by_key(|range| range.start);
    let (mut masked, mut end) = (String::new(), 0);
    for range in ranges {
        if range.start >= end {
            masked.extend([&text[end..range.start], HIDDEN]);
        }
        end = end.max(range.end);
    }
    masked + &text[end..]
}

fn prefix(text: &str, characters: usize) -> &str {
    text.char_indices().nth(characters).map_or(text, |(end, _)| &text[..end])
}
