//! Describes the requests and responses of an HTTP/1 connection, without their headers.
//!
//! In a stream of JSON lines or server-sent events, the first record is the answer and each further one is a push.

use super::encoding::decode;
use super::message::{Event, Expected, Head, Reader};
use crate::transcribing::passwords::{HIDDEN, Passwords, is_secret_name};
use crate::transcribing::{Context, Conversation, MAX_MESSAGE, enqueue};
use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::percent_decode_str;
use std::collections::VecDeque;
use std::mem::take;

#[derive(Default)]
pub struct Transcript {
    requests: Reader,
    responses: Reader,
    /// The methods of the unanswered requests.
    pending: VecDeque<String>,
    /// Whether the status of the current response has been reported.
    is_answered: bool,
    is_stream: bool,
    /// The offset of the last line in the body of the current response.
    line_start: usize,
}

impl Conversation for Transcript {
    fn client(&mut self, unread: &[u8], context: &mut Context) -> Option<usize> {
        let length = feed(&mut self.requests, unread)?;
        while let Some(event) = self.requests.next(Expected::Request) {
            let head = &self.requests.head;
            match event {
                Event::Invalid => return None,
                Event::Head => {
                    learn_headers(head, &mut context.passwords);
                    enqueue(&mut self.pending, format!("{:.24}", head.method))?;
                }
                Event::End(body) => {
                    let target = describe_target(&head.target, &mut context.passwords);
                    let body = describe_body(head, &body, context);
                    context.command(&head.method, &format!("{} {target} {body}", head.method));
                    self.requests.raw.clear();
                }
            }
        }
        Some(length)
    }

    fn server(&mut self, unread: &[u8], context: &mut Context) -> Option<usize> {
        let length = feed(&mut self.responses, unread)?;
        loop {
            let method = self.pending.front().map_or("", String::as_str);
            let expected = if method == "HEAD" { Expected::ResponseToHead } else { Expected::Response };
            let Some(event) = self.responses.next(expected) else { break };
            let head = &self.responses.head;
            match event {
                Event::Invalid => return None,
                Event::Head if head.status == 101 || method == "CONNECT" => {
                    self.report(&[], context);
                    return None;
                }
                _ if head.status < 200 => {}
                Event::Head => {
                    self.is_answered = false;
                    self.is_stream = head.header("content-length").is_empty()
                        && head.header("content-encoding").is_empty();
                    if self.responses.reads_until_close() {
                        self.report(&[], context);
                    }
                }
                Event::End(body) => self.report(&body, context),
            }
        }
        let line = &self.responses.body[self.line_start..];
        if self.is_stream && line.ends_with(b"\n") {
            self.line_start += line.len();
            if line.starts_with(b"data:") || line.starts_with(b"{") && line.trim_ascii_end().ends_with(b"}") {
                let record = take(&mut self.responses.body);
                self.report(&record, context);
            }
        }
        Some(length)
    }
}

impl Transcript {
    fn report(&mut self, body: &[u8], context: &mut Context) {
        let body = describe_body(&self.responses.head, body, context);
        if !self.is_answered {
            let text = format!("{} {body}", self.responses.head.status);
            match self.pending.pop_front() {
                Some(method) => context.reply(&method, &text),
                None => context.push(&text),
            }
        } else if !body.is_empty() {
            context.push(&body);
        }
        (self.is_answered, self.line_start) = (true, 0);
        self.responses.raw.clear();
    }
}

/// Passes at most one line to the reader, and returns its length; `None` if the message is too long.
fn feed(reader: &mut Reader, unread: &[u8]) -> Option<usize> {
    let room = MAX_MESSAGE.saturating_sub(reader.raw.len()).min(unread.len());
    let line = unread[..room].split_inclusive(|byte| *byte == b'\n').next()?;
    reader.push(line);
    Some(line.len())
}

fn learn_headers(head: &Head, passwords: &mut Passwords) {
    for (_, value) in head.headers.iter().filter(|(name, _)| is_secret_name(name)) {
        let (scheme, token) = value.split_once(' ').unwrap_or(("", value));
        passwords.learn_token(token);
        if scheme.eq_ignore_ascii_case("basic")
            && let Ok(login) = BASE64_STANDARD.decode(token)
            && let Some((_, password)) = String::from_utf8_lossy(&login).split_once(':')
        {
            passwords.learn(password);
        }
    }
}

fn describe_target(target: &str, passwords: &mut Passwords) -> String {
    let after_scheme = target.split_once("://").map_or(target, |(_, rest)| rest);
    let authority = after_scheme.split('/').next().unwrap_or_default();
    let Some((userinfo, _)) = authority.rsplit_once('@') else { return describe_form(target, passwords) };
    if let Some((_, password)) = userinfo.split_once(':') {
        passwords.learn(&percent_decode_str(password).decode_utf8_lossy());
    }
    describe_form(&target.replace(&format!("{userinfo}@"), &format!("{HIDDEN}@")), passwords)
}

/// Hides secret fields before and after decoding, because a value may itself hold JSON or a URL.
fn describe_form(form: &str, passwords: &mut Passwords) -> String {
    let hidden = passwords.hide_fields(form);
    passwords.hide_fields(&percent_decode_str(&passwords.hide(&hidden)).decode_utf8_lossy())
}

fn describe_body(head: &Head, body: &[u8], context: &mut Context) -> String {
    let body = decode(head, body);
    // Secret fields are not found in these formats.
    let is_opaque = ["multipart", "xml", "proto", "grpc"].iter().any(|kind| head.has("content-type", kind));
    let text = match str::from_utf8(&body).ok().filter(|_| !is_opaque && body.len() <= MAX_MESSAGE) {
        Some(form) if head.has("content-type", "urlencoded") => describe_form(form, &mut context.passwords),
        Some(text) => context.passwords.hide_fields(text),
        None if body.is_empty() => String::new(),
        None => format!("<{} bytes>", body.len()),
    };
    context.passwords.hide(&text).split_ascii_whitespace().collect::<Vec<_>>().join(" ")
}
