//! Tells when a PostgreSQL that runs in real time has answered, and redirects its connections to one database.

use super::message::{Frame, frame};

/// Whether the database answers this request at once. Steps of an extended query are answered only when the
/// client asks.
pub fn expects_answer(request: &[u8]) -> bool {
    messages(request).last().is_none_or(|(kind, _)| b"QSHpcf".contains(kind))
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
    let pairs = fields.as_chunks().0.iter().take_while(|[name, _]| !name.is_empty());
    let others = pairs.filter(|[name, _]| name != b"database");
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

#[cfg(test)]
mod tests {
    use super::super::message::encode as message;
    use super::*;

    #[test]
    fn an_answer_says_when_it_is_complete() {
        let done = message(b'C', b"UPDATE 2\0");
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
}
