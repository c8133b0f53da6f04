//! Plays an outside HTTP server, or relays calls to the user's mock of it.

use super::message::{Event, Expected, Head, Reader};
use super::{Stub, call};
use crate::{Call, Fact, Failure, Handling, Output, Request, Session, Statement, StatementKind};
use std::collections::VecDeque;
use std::mem::take;

/// A connection on which a program calls the outside with HTTP/1.x.
#[derive(Debug, Default)]
pub struct HttpSession {
    host: String,
    /// `None` if the user's mock answers.
    stubs: Option<Vec<Stub>>,
    requests: Reader,
    /// Whether the program has sent something other than HTTP/1.x.
    is_opaque: bool,
    /// The meaning of each request that has not been forwarded yet.
    received: VecDeque<Received>,
    responses: Reader,
    /// The answers that the program waits for, in order.
    awaited: VecDeque<Awaited>,
}

#[derive(Debug)]
enum Received {
    /// The program waits for `100 Continue` before it sends the body.
    Expectation,
    /// The program asks a proxy for a tunnel.
    Tunnel {
        starts_tls: bool,
    },
    Call(Box<Head>, Call),
    Http2,
    /// The first bytes that are not HTTP.
    Invalid,
    /// Further bytes that are not HTTP.
    Rest,
}

#[derive(Debug)]
enum Awaited {
    /// An answer of the session itself, which waits for earlier answers of the mock.
    Own(Output),
    Mock {
        id: usize,
        call: Call,
    },
}

impl HttpSession {
    /// Plays the server. The first matching stub answers a call, and the default answer is `200 {}`.
    pub fn new(host: &str, stubs: Vec<Stub>) -> Self {
        Self { stubs: Some(stubs), ..Self::relay(host) }
    }

    /// Passes calls on to the user's mock.
    pub fn relay(host: &str) -> Self {
        Self { host: host.to_owned(), ..Self::default() }
    }

    fn request(&mut self, event: Event) -> Option<Request> {
        let Reader { head, raw, .. } = &mut self.requests;
        let (received, bytes, statement) = match event {
            Event::Head if head.has("expect", "100-continue") => {
                // The header is removed, so that a mock does not send a second `100 Continue`.
                let lines = raw.split_inclusive(|byte| *byte == b'\n');
                let kept = lines.filter(|line| !line.to_ascii_lowercase().starts_with(b"expect:"));
                *raw = kept.flatten().copied().collect();
                (Received::Expectation, Vec::new(), None)
            }
            Event::Head => return None,
            Event::End(_) if head.method == "CONNECT" => {
                self.host.clone_from(&head.target);
                (Received::Tunnel { starts_tls: !head.target.ends_with(":80") }, take(raw), None)
            }
            Event::End(body) => {
                let call = call::describe(head, &body, &self.host);
                let statement = call::statement(&call);
                (Received::Call(take(head).into(), call), take(raw), Some(statement))
            }
            Event::Invalid => {
                self.is_opaque = true;
                let (received, title) = if raw.starts_with(b"PRI * HTTP/2") {
                    (Received::Http2, "HTTP/2")
                } else {
                    (Received::Invalid, "unknown data")
                };
                let name = format!("{title} to {}", self.host);
                let statement = Statement::plain(name.clone(), name, StatementKind::Write, &self.host);
                (received, take(raw), Some(statement))
            }
        };
        self.received.push_back(received);
        Some(Request { bytes, statement, ..Request::default() })
    }

    fn add_due_answers(&mut self, output: &mut Output) {
        while let Some(Awaited::Own(own)) = self.awaited.front_mut() {
            output.to_program.append(&mut own.to_program);
            output.answered.append(&mut own.answered);
            output.starts_tls |= own.starts_tls;
            output.closes |= own.closes;
            self.awaited.pop_front();
        }
    }
}

impl Session for HttpSession {
    fn receive(&mut self, bytes: &[u8]) -> Vec<Request> {
        let mut requests = Vec::new();
        self.requests.push(bytes);
        while let Some(event) = self.requests.next(Expected::Request) {
            requests.extend(self.request(event));
        }
        if self.is_opaque && !self.requests.raw.is_empty() {
            self.received.push_back(Received::Rest);
            requests.push(Request { bytes: take(&mut self.requests.raw), ..Request::default() });
        }
        requests
    }

    fn forward(&mut self, id: usize, request: Request, handling: Handling) -> Output {
        let mut output = Output::default();
        let plain = |text: &str| Output { to_program: text.into(), ..Output::default() };
        let opaque = || vec![(id, vec![Fact::Opaque])];
        let awaited = match (self.received.pop_front().unwrap_or(Received::Rest), &self.stubs) {
            (Received::Expectation, _) => Awaited::Own(plain("HTTP/1.1 100 Continue\r\n\r\n")),
            (Received::Tunnel { starts_tls }, _) => {
                Awaited::Own(Output { starts_tls, ..plain("HTTP/1.1 200 OK\r\n\r\n") })
            }
            (Received::Call(head, _), _) if handling == Handling::Fail => {
                let (code, message) = ("503".to_owned(), "Service Unavailable".to_owned());
                let fact = Fact::Failed { kind: Failure::Injected, code, message };
                Awaited::Own(respond(
                    &head,
                    503,
                    &[],
                    r#"{"error": {"message": "Service Unavailable"}}"#,
                    (id, fact),
                ))
            }
            (Received::Call(head, call), Some(stubs)) => {
                let stub = stubs.iter().find(|stub| stub.matches(&call));
                let (status, body) = stub.map_or((200, "{}"), |stub| (stub.status, &stub.body));
                Awaited::Own(respond(
                    &head,
                    status,
                    stub.map_or(&[], |stub| &stub.headers),
                    body,
                    (id, fact(call, status)),
                ))
            }
            (Received::Call(_, call), None) => {
                output.to_server = request.bytes;
                Awaited::Mock { id, call }
            }
            (Received::Http2, _) => {
                Awaited::Own(Output { answered: opaque(), closes: true, ..output.clone() })
            }
            (Received::Invalid, Some(_)) => {
                let refusal =
                    plain("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
                Awaited::Own(Output { answered: opaque(), closes: true, ..refusal })
            }
            (Received::Invalid, None) => {
                return Output { to_server: request.bytes, answered: opaque(), ..output };
            }
            (Received::Rest, None) => return Output { to_server: request.bytes, ..output },
            (Received::Rest, Some(_)) => return output,
        };
        self.awaited.push_back(awaited);
        self.add_due_answers(&mut output);
        output
    }

    fn answer(&mut self, bytes: &[u8]) -> Output {
        let mut output = Output::default();
        self.responses.push(bytes);
        loop {
            let front = match self.awaited.front() {
                Some(Awaited::Mock { id, call }) => Some((*id, call)),
                _ => None,
            };
            let is_head = front.is_some_and(|(_, call)| call.method == "HEAD");
            let event =
                self.responses.next(if is_head { Expected::ResponseToHead } else { Expected::Response });
            output.to_program.append(&mut self.responses.raw);
            let status = self.responses.head.status;
            match (event, front) {
                (None, _) => return output,
                // The head decides, because a session is not told when a body ends with its connection.
                (Some(Event::Head), Some((id, call))) if status >= 200 || status == 101 => {
                    output.answered.push((id, vec![fact(call.clone(), status)]));
                }
                (Some(Event::End(_)), Some(_)) if status >= 200 => {
                    self.responses.head = Head::default();
                    self.awaited.pop_front();
                    self.add_due_answers(&mut output);
                }
                (Some(Event::Invalid), Some((id, _))) if status < 200 => {
                    output.answered.push((id, vec![Fact::Opaque]))
                }
                _ => {}
            }
        }
    }
}

/// The fact of a call that has reached the outside, whatever the status.
fn fact(call: Call, status: u16) -> Fact {
    if call::is_read(&call) {
        Fact::Read { object: call.host, result: status.to_string(), cells: Vec::new() }
    } else {
        Fact::Called(Call { status: Some(status), ..call })
    }
}

fn respond(request: &Head, status: u16, headers: &[String], body: &str, (id, fact): (usize, Fact)) -> Output {
    let reason = match status {
        200..300 => "OK",
        300..400 => "Redirect",
        503 => "Service Unavailable",
        _ => "Error",
    };
    let closes = request.closes();
    let connection = if closes { "close" } else { "keep-alive" };
    let mut text = format!("HTTP/1.1 {status} {reason}\r\nConnection: {connection}\r\n");
    let is_named = |line: &str, name: &str| line.to_ascii_lowercase().starts_with(name);
    let is_framing = |line: &str| {
        ["connection:", "content-length:", "transfer-encoding:"].iter().any(|it| is_named(line, it))
    };
    text.extend(headers.iter().filter(|line| !is_framing(line)).flat_map(|line| [line, "\r\n"]));
    if matches!(status, 204 | 304) {
        text += "\r\n";
    } else {
        let kind = match serde_json::from_str::<serde_json::Value>(body) {
            Ok(_) => "application/json",
            Err(_) if body.starts_with('<') => "application/xml",
            Err(_) => "text/plain; charset=utf-8",
        };
        if !headers.iter().any(|line| is_named(line, "content-type:")) {
            text += &format!("Content-Type: {kind}\r\n");
        }
        text += &format!("Content-Length: {}\r\n\r\n", body.len());
        text += if request.method == "HEAD" { "" } else { body };
    }
    Output { to_program: text.into(), answered: vec![(id, vec![fact])], closes, ..Output::default() }
}
