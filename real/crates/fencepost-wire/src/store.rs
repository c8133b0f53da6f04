//! Follows a connection to a store of the user, whose data cannot be read.

use crate::http::{self, HttpSession};
use crate::text::{digest, one_line};
use crate::{Fact, Handling, Output, Request, Session, Statement, StatementKind, shape};
use std::collections::BTreeMap;

/// The object of all messages to such a store.
pub const OBJECT: &str = "the store";
/// The most bytes of a message that are kept. A digest stands for the rest.
const MAX_CONTENT: usize = 4096;
/// The number of words that name a message.
const NAME_WORDS: usize = 2;

/// A connection in any protocol. A message is an HTTP request, or else all that the program sends before it waits.
#[derive(Debug, Default)]
pub struct StoreSession {
    has_begun: bool,
    /// `None` unless the first bytes were HTTP/1.x.
    http: Option<HttpSession>,
    /// The content of each HTTP request without an answer, by its id.
    contents: BTreeMap<usize, String>,
    /// The status of the latest HTTP response.
    status: Option<u16>,
}

impl StoreSession {
    /// Replaces the facts of HTTP requests, because they are no calls to the outside.
    fn as_messages(&mut self, mut output: Output) -> Output {
        for (id, facts) in &mut output.answered {
            let content = self.contents.remove(id).unwrap_or_default();
            if !matches!(facts[..], [Fact::Failed { .. }]) {
                *facts = vec![Fact::Sent { content, status: self.status }];
            }
        }
        output
    }
}

impl Session for StoreSession {
    fn receive(&mut self, bytes: &[u8]) -> Vec<Request> {
        let is_first = !std::mem::replace(&mut self.has_begun, true);
        if is_first && http::is_request(bytes) && !bytes.starts_with(b"PRI ") {
            self.http = Some(HttpSession::relay(""));
        }
        let Some(http) = &mut self.http else {
            return vec![Request {
                bytes: bytes.to_vec(),
                statement: Some(message(bytes)),
                ..Request::default()
            }];
        };
        let mut requests = http.receive(bytes);
        for Request { bytes, statement, .. } in &mut requests {
            *statement = statement.take().map(|it| http_request(bytes, it.kind));
        }
        requests
    }

    /// Closes the connection for [`Handling::Fail`] unless it speaks HTTP, because no other error is known.
    fn forward(&mut self, id: usize, request: Request, handling: Handling) -> Output {
        match &mut self.http {
            Some(http) => {
                let (line, _, body) = split_request(&request.bytes);
                let content = content(&[line.as_bytes(), b" ", body].concat());
                self.contents.extend(request.statement.is_some().then_some((id, content)));
                let output = http.forward(id, request, handling);
                self.as_messages(output)
            }
            None if handling == Handling::Fail => Output { closes: true, ..Output::default() },
            None => Output {
                answered: vec![(id, vec![Fact::Sent { content: content(&request.bytes), status: None }])],
                to_server: request.bytes,
                ..Output::default()
            },
        }
    }

    fn answer(&mut self, bytes: &[u8]) -> Output {
        let Some(http) = &mut self.http else {
            return Output { to_program: bytes.to_vec(), ..Output::default() };
        };
        let status = bytes
            .strip_prefix(b"HTTP/1.")
            .and_then(|rest| str::from_utf8(rest.get(2..5)?).ok()?.parse().ok());
        self.status = status.or(self.status);
        let output = http.answer(bytes);
        self.as_messages(output)
    }
}

/// Whether the content of a message is text.
pub fn is_text(content: &str) -> bool {
    !content.contains(|c: char| c.is_ascii_control() && !c.is_ascii_whitespace())
}

/// The bytes of a message, each as one character.
fn content(bytes: &[u8]) -> String {
    let (kept, rest) = bytes.split_at(bytes.len().min(MAX_CONTENT));
    let kept: String = kept.iter().copied().map(char::from).collect();
    if rest.is_empty() { kept } else { format!("{kept} {}", digest(rest)) }
}

/// Names a message by its first words. In binary data, a word needs enough small letters not to be chance.
fn message(bytes: &[u8]) -> Statement {
    let content = content(bytes);
    let is_text = is_text(&content);
    let is_word = |word: &&str| match is_text {
        true => word.contains(|c: char| c.is_ascii_alphabetic()),
        false => word.as_bytes().windows(4).any(|letters| letters.iter().all(u8::is_ascii_lowercase)),
    };
    // A byte next to a word may be a length or part of a number, so only text keeps digits and punctuation.
    let is_gap = |c: char| if is_text { !c.is_ascii_graphic() } else { !c.is_ascii_alphabetic() };
    let words: Vec<&str> = content.split(is_gap).filter(is_word).take(NAME_WORDS).collect();
    let name = if words.is_empty() { "a message".to_owned() } else { one_line(&shape(&words.join(" "))) };
    let text = if is_text { one_line(&content) } else { name.clone() };
    Statement::plain(name, text, StatementKind::Write, OBJECT)
}

/// Names a request by its method and path, and by its operation if a header holds that.
fn http_request(bytes: &[u8], kind: StatementKind) -> Statement {
    let (line, headers, body) = split_request(bytes);
    let names_operation =
        |name: &str| ["-target", "action"].iter().any(|end| name.to_ascii_lowercase().ends_with(end));
    let operation =
        headers.lines().filter_map(|it| it.split_once(':')).find(|(name, _)| names_operation(name));
    let title = operation.and_then(|(_, value)| value.trim().rsplit('.').next()).unwrap_or(&line);
    let name = one_line(&shape(title.split('?').next().unwrap_or_default()));
    Statement::plain(name, one_line(&format!("{title} {}", String::from_utf8_lossy(body))), kind, OBJECT)
}

/// The method with the target, the headers, and the body of an HTTP request.
fn split_request(bytes: &[u8]) -> (String, String, &[u8]) {
    let end = bytes.windows(4).position(|it| it == b"\r\n\r\n").map_or(bytes.len(), |at| at + 4);
    let head = String::from_utf8_lossy(&bytes[..end]);
    let (line, headers) = head.split_once('\n').unwrap_or((&head, ""));
    (line.split(" HTTP/").next().unwrap_or_default().to_owned(), headers.to_owned(), &bytes[end..])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(bytes: &[u8]) -> String {
        StoreSession::default().receive(bytes).remove(0).statement.unwrap().name
    }

    #[test]
    fn a_message_is_named_without_its_values() {
        assert_eq!(name(b"add lock:17 0 5 2\r\nme\r\n"), "add lock:?");
        assert_eq!(name(b"\x9aZq\0\0\x02update\0\x06\0\0\0locks\0\x08ordered\0"), "update locks");
        assert_eq!(name(b"\0\0\0\x08\xff\xfe"), "a message");
        assert_eq!(name(b"PUT /locks/17?ttl=5 HTTP/1.1\r\n\r\n"), "PUT /locks/?");
        assert_eq!(name(b"POST / HTTP/1.1\r\nX-Amz-Target: Store_2012.PutItem\r\n\r\n"), "PutItem");
    }

    #[test]
    fn an_http_request_is_no_call_to_the_outside() {
        let mut session = StoreSession::default();
        let request =
            session.receive(b"PUT /n HTTP/1.1\r\nDate: now\r\nContent-Length: 1\r\n\r\n7").remove(0);
        assert!(session.forward(1, request, Handling::Normal).answered.is_empty());
        let sent = Fact::Sent { content: "PUT /n 7".to_owned(), status: Some(412) };
        assert_eq!(
            session.answer(b"HTTP/1.1 412 No\r\nContent-Length: 0\r\n\r\n").answered,
            [(1, vec![sent])]
        );
    }
}
