//! The lines of JSON that a client reads and prints.

use fencepost_model::{Call, Span, Token};
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;

/// An owner's number within its client, and the name of a lock.
pub(crate) type OwnerAndLock = (u32, Arc<str>);

/// `owner` is `None` for a client that has only one, and `wait` for an acquire without a time-out.
pub(crate) fn request(
    id: u64,
    owner: Option<u32>,
    call: Call,
    lock: &str,
    ttl: Span,
    wait: Option<Span>,
) -> String {
    let mut line = json!({ "id": id, "op": call, "lock": lock });
    if matches!(call, Call::Acquire | Call::Enter | Call::Extend) {
        line["ttl_ms"] = ttl.as_millis().into();
    }
    if let (Call::Acquire | Call::Enter, Some(wait)) = (call, wait) {
        line["wait_ms"] = wait.as_millis().into();
    }
    if let Some(owner) = owner {
        line["owner"] = owner.into();
    }
    line.to_string()
}

/// Cancels the acquire with this id.
pub(crate) fn cancel(id: u64) -> String {
    json!({ "id": id, "op": "cancel" }).to_string()
}

/// A line of a client's standard output.
#[derive(Debug, PartialEq)]
pub(crate) enum Said {
    Answer(u64, Answer),
    /// A lock was renewed for the time `valid`, or lost if that is `None`.
    Notice {
        lock: String,
        owner: Option<u32>,
        valid: Option<Span>,
    },
}

#[derive(Debug, PartialEq)]
pub(crate) enum Answer {
    Yes { token: Option<Token>, valid: Option<Span>, is_leased: bool },
    No,
    Error(String),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fields {
    id: Option<u64>,
    ok: Option<bool>,
    token: Option<u64>,
    valid_ms: Option<f64>,
    leased: Option<bool>,
    owner: Option<u32>,
    error: Option<String>,
    lost: Option<String>,
    renewed: Option<String>,
}

/// The longest validity that is told apart from a longer one: 100 years.
const LONGEST_MS: f64 = 3.2e12;

/// Fails with the reason why the line is neither an answer nor a notice.
pub(crate) fn read(line: &str) -> Result<Said, String> {
    if !line.trim_start().starts_with('{') {
        return Err("it is no object of JSON; print other text to standard error".to_owned());
    }
    let Fields { id, ok, token, valid_ms, leased, owner, error, lost, renewed } =
        serde_json::from_str(line).map_err(|error| error.to_string())?;
    let (token, valid) =
        (token.map(Token), valid_ms.map(|ms| Span((ms.clamp(0.0, LONGEST_MS) * 1e6) as u64)));
    match (id, ok, error, lost, renewed, valid) {
        (Some(id), Some(true), None, None, None, _) => {
            Ok(Said::Answer(id, Answer::Yes { token, valid, is_leased: leased == Some(true) }))
        }
        (Some(id), Some(false), None, None, None, _) => Ok(Said::Answer(id, Answer::No)),
        (Some(id), None | Some(false), Some(error), None, None, _) => {
            Ok(Said::Answer(id, Answer::Error(error)))
        }
        (None, None, None, Some(lock), None, None) | (None, None, None, None, Some(lock), Some(_)) => {
            Ok(Said::Notice { lock, owner, valid })
        }
        _ => Err("it needs `id` with `ok` or `error`, or `lost`, or `renewed` with `valid_ms`".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn null_counts_as_absent_and_a_validity_may_be_any_number() {
        let granted = |valid| Ok(Said::Answer(1, Answer::Yes { token: None, valid, is_leased: false }));
        assert_eq!(read(r#"{"id": 1, "ok": true, "token": null, "error": null}"#), granted(None));
        assert_eq!(read(r#"{"id": 1, "ok": true, "valid_ms": 1.5}"#), granted(Some(Span(1_500_000))));
        assert_eq!(read("{\"id\": 1, \"ok\": true, \"valid_ms\": -3}\r"), granted(Some(Span::ZERO)));
    }

    #[test]
    fn a_line_that_is_not_understood_in_full_is_refused() {
        for line in [
            "connected",
            "[1, true]",
            r#"{"id": 1}"#,
            r#"{"id": 1, "ok": "true"}"#,
            r#"{"id": 1, "ok": true, "valid": 5}"#,
            r#"{"id": 1, "ok": true, "error": "no"}"#,
            r#"{"id": 1, "ok": true, "token": -1}"#,
            r#"{"id": 1, "ok": true} {"lost": "a"}"#,
            r#"{"renewed": "a"}"#,
        ] {
            assert!(read(line).is_err(), "{line}");
        }
    }
}
