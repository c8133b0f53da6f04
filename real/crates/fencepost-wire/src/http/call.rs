//! Describes an HTTP request as a call and as a statement.

use super::encoding::decode;
use super::message::Head;
use crate::text::{self, digest, one_line, without_boundaries};
use crate::{Call, Statement, StatementKind, shape};
use serde_json::{Map, Value};

/// Describes a request. `default_host` counts only if the request names no host.
pub fn describe(head: &Head, bytes: &[u8], default_host: &str) -> Call {
    let absolute = ["http://", "https://"].iter().find_map(|scheme| head.target.strip_prefix(scheme));
    let (host, target) = match absolute {
        Some(rest) => rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len())),
        None if head.header("host").is_empty() => (default_host, head.target.as_str()),
        None => (head.header("host"), head.target.as_str()),
    };
    let host = host.strip_suffix(":80").or(host.strip_suffix(":443")).unwrap_or(host).to_ascii_lowercase();
    let target = if target.starts_with('/') { target.to_owned() } else { format!("/{target}") };
    let body = content(head, &decode(head, bytes));
    let key = stated_key(head, &target, &body).or_else(|| {
        let is_idempotent = head.method == "PUT" || head.method == "DELETE";
        is_idempotent.then(|| format!("{} {target} {:.16}", head.method, digest(body.to_string().as_bytes())))
    });
    Call { method: head.method.clone(), host, target, body, key, status: None }
}

pub fn statement(call: &Call) -> Statement {
    let Call { method, host, target, body, .. } = call;
    let body = body.as_str().map_or_else(|| body.to_string(), str::to_owned);
    Statement {
        name: format!("{method} {host}{}", shape(path(target))),
        text: one_line(&format!("{method} {host}{target} {body}")),
        kind: if is_read(call) { StatementKind::Read } else { StatementKind::Write },
        objects: vec![host.clone()],
        ..Statement::default()
    }
}

pub fn is_read(call: &Call) -> bool {
    matches!(call.method.as_str(), "GET" | "HEAD" | "OPTIONS") || call.method == "POST" && is_query(call)
}

/// Whether a standard says that this POST may be repeated freely: a GraphQL query, the introspection of a token
/// (RFC 7662), or a client's request for a token of its own (RFC 6749, section 4.4).
fn is_query(call: &Call) -> bool {
    let field = |name: &str| call.body.get(name).and_then(Value::as_str);
    let is_at = |word: &str| path(&call.target).to_ascii_lowercase().contains(word);
    let only_asks = |document: &str| document.contains('{') && !document.contains("mutation");
    is_at("graphql") && field("query").is_some_and(only_asks)
        || is_at("introspect") && field("token").is_some()
        || field("grant_type") == Some("client_credentials")
}

/// The target without its query.
pub fn path(target: &str) -> &str {
    target.split_once('?').map_or(target, |(path, _)| path)
}

/// The idempotency key in a header, in the body or in the query.
fn stated_key(head: &Head, target: &str, body: &Value) -> Option<String> {
    let is_key = |name: &str| name.to_ascii_lowercase().contains("idempoten");
    let header = head.headers.iter().find(|(name, value)| {
        !value.is_empty()
            && (is_key(name) || name == "paypal-request-id" || name == "repeatability-request-id")
    });
    header.map(|(_, value)| value.clone()).or_else(|| {
        let query = form(target.split_once('?').map_or("", |(_, query)| query));
        let fields = body.as_object().into_iter().flatten().chain(&query);
        fields.filter(|(name, _)| is_key(name)).find_map(|(_, value)| match value {
            Value::String(text) if !text.is_empty() => Some(text.clone()),
            Value::Number(number) => Some(number.to_string()),
            _ => None,
        })
    })
}

/// Parses a body as JSON or as a form. Binary data give their length and their digest.
fn content(head: &Head, bytes: &[u8]) -> Value {
    match text::content(bytes) {
        Value::String(text) if text.as_bytes() != bytes || text.is_empty() => text.into(),
        Value::String(text) if head.has("content-type", "x-www-form-urlencoded") => form(&text).into(),
        Value::String(text) => without_boundaries(head.header("content-type"), &text).into(),
        json => json,
    }
}

/// The fields of a form or a query. A repeated name gives an array.
pub(super) fn form(text: &str) -> Map<String, Value> {
    let mut fields = Map::new();
    for field in text.split('&').filter(|field| !field.is_empty()) {
        let (name, value) = field.split_once('=').unwrap_or((field, ""));
        let value = Value::from(percent_decode(value));
        match fields.entry(percent_decode(name)).or_insert(Value::Null) {
            slot @ Value::Null => *slot = value,
            Value::Array(values) => values.push(value),
            slot => *slot = vec![slot.take(), value].into(),
        }
    }
    fields
}

fn percent_decode(text: &str) -> String {
    percent_encoding::percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_post_is_a_read_only_if_a_standard_says_so() {
        let cases = [
            ("/graphql", json!({"query": "query Q { order { id } }"}), true),
            ("/graphql", json!({"query": "query Q { id } mutation M { pay }"}), false),
            ("/graphql", json!({"query": "", "id": "stored-operation"}), false),
            ("/sql", json!({"query": "insert into t values ('{}')"}), false),
            ("/oauth/introspect", json!({"token": "abc"}), true),
            ("/charges?after=introspect", json!({"token": "abc"}), false),
            ("/token", json!({"grant_type": "client_credentials"}), true),
            ("/token", json!({"grant_type": "refresh_token"}), false),
        ];
        for (target, body, expected) in cases {
            let call = Call { method: "POST".into(), target: target.into(), body, ..Call::default() };
            assert_eq!(is_read(&call), expected, "{call:?}");
        }
    }
}
