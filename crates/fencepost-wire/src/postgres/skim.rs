//! Reads single requests and answers of PostgreSQL, for callers that relay a connection without a session.

use super::message::{Frame, frame};
use super::requests::{GSS_REQUEST, SSL_REQUEST};
use std::collections::BTreeMap;

/// The statements that a request executes, including those that were prepared earlier.
pub fn executed(request: &[u8], prepared: &mut BTreeMap<String, String>) -> Vec<String> {
    let mut executed = Vec::new();
    for (kind, body) in messages(request) {
        let mut parts = body.split(|byte| *byte == 0).map(text);
        let (first, second) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
        match kind {
            b'Q' => executed.push(first),
            b'P' => drop(prepared.insert(first, second)),
            // Clients bind a prepared statement and execute it in the same request.
            b'B' => executed.extend(prepared.get(&second).cloned()),
            _ => {}
        }
    }
    executed
}

/// Whether the database answers this request at once. Steps of an extended query are answered only when the
/// client asks.
pub fn expects_answer(request: &[u8]) -> bool {
    messages(request).last().is_none_or(|(kind, _)| b"QSHpcf".contains(kind))
}

pub fn asks_for_encryption(bytes: &[u8]) -> bool {
    let code = |code: u32| [8_u32.to_be_bytes(), code.to_be_bytes()].concat();
    [SSL_REQUEST, GSS_REQUEST].into_iter().any(|it| bytes == code(it))
}

/// Makes the first message of a connection name this database. `None` if the message is not complete yet.
pub fn with_database(bytes: &[u8], database: &str) -> Option<Vec<u8>> {
    let length = u32::from_be_bytes(*bytes.first_chunk()?) as usize;
    let (message, rest) = bytes.split_at_checked(length.max(8))?;
    // Other first messages, such as a request to cancel, do not begin with the protocol's version.
    if message[4..6] != [0, 3] {
        return Some(bytes.to_vec());
    }
    let fields: Vec<&[u8]> = message[8..].split(|byte| *byte == 0).collect();
    let others =
        fields.chunks_exact(2).take_while(|pair| !pair[0].is_empty()).filter(|pair| pair[0] != b"database");
    let own: [&[u8]; 4] = [b"database", database.as_bytes(), b"", b""];
    let body = others.flatten().copied().chain(own).collect::<Vec<_>>().join(&0);
    Some([&(body.len() as u32 + 8).to_be_bytes(), &message[4..8], &body, rest].concat())
}

/// Whether the session is still in a transaction after this complete answer.
pub fn is_in_transaction(answer: &[u8]) -> bool {
    messages(answer).last().is_some_and(|(kind, status)| *kind == b'Z' && *status != b"I")
}

/// Splits bytes into messages of the protocol, each with its type and its body.
fn messages(bytes: &[u8]) -> Vec<(u8, &[u8])> {
    let (mut messages, mut rest) = (Vec::new(), bytes);
    while let Frame::Complete(message) = frame(rest, true) {
        messages.push((message[0], &message[5..]));
        rest = &rest[message.len()..];
    }
    messages
}

/// Whether the database waits for the client: for the next request, or for authentication.
pub fn is_complete(answer: &[u8]) -> bool {
    let messages = messages(answer);
    let length: usize = messages.iter().map(|(_, body)| body.len() + 5).sum();
    let asks = |body: &[u8]| body.get(..4).is_some_and(|kind| kind != [0; 4] && kind != 12_u32.to_be_bytes());
    length == answer.len()
        && messages.last().is_some_and(|(kind, body)| match kind {
            b'Z' | b'G' => true,
            b'R' => asks(body),
            _ => false,
        })
}

fn text(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(body.split(|byte| *byte == 0).next().unwrap_or_default());
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The texts of the statements in a request. The first message of a connection contains none.
pub fn statements(request: &[u8]) -> Vec<String> {
    let statement = |(kind, body): (u8, &[u8])| match kind {
        b'Q' => Some(text(body)),
        // The name of a prepared statement comes before its text.
        b'P' => body.split(|byte| *byte == 0).nth(1).map(text),
        _ => None,
    };
    messages(request).into_iter().filter_map(statement).filter(|text| !text.is_empty()).collect()
}

/// The number of changed rows; 0 if a fenced write found no row that it may change.
pub fn changed_rows(answer: &[u8]) -> u64 {
    let tags = messages(answer).into_iter().filter(|(kind, _)| *kind == b'C').map(|(_, body)| text(body));
    let changes =
        tags.filter(|tag| ["INSERT", "UPDATE", "DELETE", "MERGE"].iter().any(|it| tag.starts_with(it)));
    changes.filter_map(|tag| tag.rsplit(' ').next()?.parse::<u64>().ok()).sum()
}

#[cfg(test)]
mod tests {
    use super::super::message::encode as message;
    use super::*;

    #[test]
    fn statements_are_found_in_both_forms_of_a_query() {
        let simple = message(b'Q', b"update stock\n set n = 1\0");
        assert_eq!(statements(&simple), ["update stock set n = 1"]);
        let prepared = [message(b'P', b"name\0select 1\0\0\0"), message(b'S', b"")].concat();
        assert_eq!(statements(&prepared), ["select 1"]);
        assert_eq!(statements(&[0, 0, 0, 9, 0, 3, 0, 0, 0]), [""; 0], "a greeting");
    }

    #[test]
    fn an_answer_says_what_was_changed_and_when_it_is_complete() {
        let done = message(b'C', b"UPDATE 2\0");
        assert_eq!(changed_rows(&done), 2);
        assert_eq!(changed_rows(&message(b'C', b"UPDATE 0\0")), 0);
        assert_eq!(changed_rows(&message(b'C', b"SELECT 2\0")), 0);
        assert!(!is_complete(&done));
        assert!(is_complete(&[done, message(b'Z', b"I")].concat()));
        assert!(is_complete(&message(b'R', &10_u32.to_be_bytes())), "it asks for a password");
        assert!(!is_complete(&message(b'R', &0_u32.to_be_bytes())), "more follows");
    }

    #[test]
    fn a_connection_reaches_only_the_named_database() {
        let start =
            |fields: &[u8]| [&(fields.len() as u32 + 8).to_be_bytes(), &[0, 3, 0, 0], fields].concat();
        let wanted = start(b"user\0database\0database\0test\0\0");
        for fields in [&b"database\0app\0user\0database\0\0"[..], b"user\0database\0\0"] {
            assert_eq!(with_database(&start(fields), "test"), Some(wanted.clone()));
            assert_eq!(with_database(&start(fields)[..12], "test"), None);
        }
    }

    #[test]
    fn a_request_for_encryption_is_declined_here() {
        assert!(asks_for_encryption(&[0, 0, 0, 8, 4, 210, 22, 47]));
        assert!(!asks_for_encryption(&message(b'Q', b"select 1\0")));
    }
}
