//! Plays a mail server.

use super::mail::Mail;
use crate::{Call, Fact, Failure, Handling, Output, Request, Session};
use std::collections::VecDeque;
use std::mem::take;

const ACCEPTED: &str = "250 2.0.0 OK";
const AUTHENTICATED: &str = "235 2.7.0 Authentication successful";
const ASK_PASSWORD: &str = "334 UGFzc3dvcmQ6";

/// A connection to a mail server that accepts any login and any mail.
#[derive(Debug, Default)]
pub struct SmtpSession {
    host: String,
    /// The bytes of the next request.
    bytes: Vec<u8>,
    /// The start of the last line in `bytes`.
    line_start: usize,
    state: State,
    is_encrypted: bool,
    mail: Mail,
    /// The answer to each request that has not been forwarded yet, with its mail if it ends one.
    answers: VecDeque<(Output, Option<Call>)>,
}

/// The meaning of the next line.
#[derive(Clone, Copy, Debug, Default)]
enum State {
    #[default]
    Command,
    User,
    Password,
    Content,
}

impl SmtpSession {
    pub fn new(host: &str) -> Self {
        Self { host: host.to_owned(), ..Self::default() }
    }

    /// Handles a line; `None` if it does not end a request.
    fn read_line(&mut self, line: &str) -> Option<Request> {
        let (mut statement, mut call) = (None, None);
        let output = match take(&mut self.state) {
            State::Command => self.command(line),
            State::User => self.enter(State::Password, ASK_PASSWORD),
            State::Password => reply(AUTHENTICATED),
            State::Content if line == "." => {
                (statement, call) = Some(take(&mut self.mail).describe(&self.host)).unzip();
                reply(ACCEPTED)
            }
            State::Content => {
                self.state = State::Content;
                self.mail.content.extend([line.strip_prefix('.').unwrap_or(line), "\n"]);
                return None;
            }
        };
        self.answers.push_back((output, call));
        Some(Request { bytes: take(&mut self.bytes), statement, ..Request::default() })
    }

    fn command(&mut self, line: &str) -> Output {
        let capitals = line.to_ascii_uppercase();
        match capitals.split_whitespace().collect::<Vec<_>>()[..] {
            ["EHLO", ..] => {
                self.mail = Mail::default();
                let tls = if self.is_encrypted { "" } else { "250-STARTTLS\r\n" };
                let features =
                    "250-PIPELINING\r\n250-8BITMIME\r\n250-SMTPUTF8\r\n250 AUTH PLAIN LOGIN XOAUTH2";
                reply(&format!("250-{}\r\n{tls}{features}", self.host))
            }
            ["STARTTLS"] if !self.is_encrypted => {
                self.is_encrypted = true;
                Output { starts_tls: true, ..reply("220 2.0.0 Ready to start TLS") }
            }
            ["AUTH", "LOGIN"] => self.enter(State::User, "334 VXNlcm5hbWU6"),
            ["AUTH", "LOGIN", _] => self.enter(State::Password, ASK_PASSWORD),
            // The challenge is `<1@fencepost>`.
            ["AUTH", "CRAM-MD5"] => self.enter(State::Password, "334 PDFAZmVuY2Vwb3N0Pg=="),
            ["AUTH", _] => self.enter(State::Password, "334 "),
            ["AUTH", _, ..] => reply(AUTHENTICATED),
            ["MAIL", ..] => {
                self.mail = Mail { from: address(line), ..Mail::default() };
                reply(ACCEPTED)
            }
            ["RCPT", ..] => {
                self.mail.recipients.push(address(line));
                reply(ACCEPTED)
            }
            ["DATA"] if self.mail.recipients.is_empty() => reply("503 5.5.1 The mail has no recipient"),
            ["DATA"] => self.enter(State::Content, "354 End the mail with a single dot"),
            ["HELO" | "RSET", ..] => {
                self.mail = Mail::default();
                reply(ACCEPTED)
            }
            ["NOOP" | "VRFY", ..] => reply(ACCEPTED),
            ["QUIT"] => Output { closes: true, ..reply("221 2.0.0 Bye") },
            _ => reply("502 5.5.2 Unknown command"),
        }
    }

    fn enter(&mut self, state: State, text: &str) -> Output {
        self.state = state;
        reply(text)
    }
}

impl Session for SmtpSession {
    fn greeting(&mut self) -> Vec<u8> {
        reply(&format!("220 {} ESMTP", self.host)).to_program
    }

    fn receive(&mut self, bytes: &[u8]) -> Vec<Request> {
        let mut requests = Vec::new();
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.bytes.extend(part);
            if part.ends_with(b"\n") {
                let line = String::from_utf8_lossy(&self.bytes[self.line_start..]).into_owned();
                requests.extend(self.read_line(line.trim_end_matches(['\r', '\n'])));
                self.line_start = self.bytes.len();
            }
        }
        requests
    }

    fn forward(&mut self, id: usize, _: Request, handling: Handling) -> Output {
        match self.answers.pop_front().unwrap_or_default() {
            (output, None) => output,
            (_, Some(_)) if handling == Handling::Fail => {
                let (code, message) = ("451".to_owned(), "4.3.0 Try again later".to_owned());
                let output = reply(&format!("{code} {message}"));
                Output {
                    answered: vec![(id, vec![Fact::Failed { kind: Failure::Injected, code, message }])],
                    ..output
                }
            }
            (output, Some(call)) => Output { answered: vec![(id, vec![Fact::Called(call)])], ..output },
        }
    }

    fn answer(&mut self, _: &[u8]) -> Output {
        Output::default()
    }
}

fn reply(text: &str) -> Output {
    Output { to_program: format!("{text}\r\n").into(), ..Output::default() }
}

/// The address in a line such as `RCPT TO:<a@example.com> NOTIFY=NEVER`.
fn address(line: &str) -> String {
    let rest = line.split_once(':').map_or("", |(_, rest)| rest);
    rest.split_whitespace().next().unwrap_or_default().trim_matches(['<', '>']).to_owned()
}
