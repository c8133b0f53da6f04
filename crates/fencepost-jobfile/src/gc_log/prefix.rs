//! Extracts the original log line from the output of a container runtime or a log shipper.
//!
//! Most add a prefix, which can stay, because stops are found anywhere in a line. Examples are
//! `app-1  | `, `2025-03-01T10:00:00.123Z stdout F ` and `Mar  1 10:00:00 host java[7]: `.
//! Others write a JSON object.

use super::lines::cleaned;
use serde_json::Value;
use std::borrow::Cow;

/// The JSON keys under which log shippers store the original line.
const KEYS: [&str; 6] = ["log", "message", "msg", "MESSAGE", "textPayload", "line"];
/// The maximum nesting depth: one log shipper may wrap the output of another.
const MAX_DEPTH: usize = 3;

pub(super) fn message(line: &str) -> Cow<'_, str> {
    let mut text = Cow::Borrowed(line.trim_end());
    for _ in 0..MAX_DEPTH {
        let Some(inner) = text.find('{').and_then(|at| in_object(&text[at..])) else { break };
        text = Cow::Owned(cleaned(inner.into()).trim_end().to_owned());
    }
    text
}

fn in_object(text: &str) -> Option<String> {
    let object: Value = text.ends_with('}').then(|| serde_json::from_str(text).ok())??;
    KEYS.iter().find_map(|key| object.get(key)?.as_str().map(str::to_owned))
}
