//! Encodes the requests that fencepost sends to a service, and reads the responses.

use super::call::form;
use super::encoding::decode;
use super::message::{Event, Expected, Reader};
use crate::text::content;
use serde_json::{Map, Value};

/// The greatest number of bytes that is kept of a body that is not JSON.
const MAX_TEXT: usize = 4096;

/// A request to the service under test.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceRequest {
    pub method: String,
    pub target: String,
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

impl ServiceRequest {
    /// Whether its method promises that it changes nothing.
    pub fn is_safe(&self) -> bool {
        ["GET", "HEAD", "OPTIONS"].contains(&self.method.as_str())
    }

    /// The fields of a body that is a JSON object or a form; empty for other bodies.
    pub fn fields(&self) -> Map<String, Value> {
        let text = std::str::from_utf8(&self.body).unwrap_or_default();
        let is_form = text.contains('=') && !text.contains(char::is_whitespace);
        serde_json::from_str(text).unwrap_or_else(|_| if is_form { form(text) } else { Map::new() })
    }

    /// Encodes the request, and adds the usual headers that it lacks.
    pub fn encode(&self, host: &str) -> Vec<u8> {
        let lacks = |name: &str| !self.headers.iter().any(|(given, _)| given.eq_ignore_ascii_case(name));
        let length = self.body.len().to_string();
        let mut usual = vec![("Host", host), ("Accept", "*/*"), ("Connection", "close")];
        if lacks("Transfer-Encoding") {
            usual.push(("Content-Length", &length));
        }
        if !self.body.is_empty() {
            let is_json = serde_json::from_slice::<Value>(&self.body).is_ok();
            usual.push((
                "Content-Type",
                if is_json { "application/json" } else { "application/x-www-form-urlencoded" },
            ));
        }
        usual.retain(|(name, _)| lacks(name));
        usual.extend(self.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())));
        let headers: String = usual.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
        [format!("{} {} HTTP/1.1\r\n{headers}\r\n", self.method, self.target).as_bytes(), &self.body].concat()
    }
}

/// The final response of a service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpResponse {
    pub status: u16,
    /// Parsed JSON, text of at most 4 KB, or the length and the digest of binary data.
    pub body: Value,
    /// Whether a header may hand the client a value, as a new cookie does.
    pub has_token: bool,
}

/// Whether a header is a cookie that is not being removed, an address with an id or a query, or called a credential.
fn may_be_token((name, value): &(String, String)) -> bool {
    match name.as_str() {
        "set-cookie" => {
            let value = value.to_ascii_lowercase();
            let content = value.split(';').next().and_then(|it| it.split_once('=')).map_or("", |it| it.1);
            let is_removed = ["max-age=0", "max-age=-", "1970"]
                .iter()
                .any(|it| value.split(';').skip(1).any(|part| part.contains(it)));
            !content.trim_matches(['"', ' ']).is_empty() && !is_removed
        }
        "location" => {
            let path =
                value.split_once("//").map_or(value.as_str(), |it| it.1.trim_start_matches(|c| c != '/'));
            crate::shape(path).contains(['?', '#'])
        }
        name => {
            ["token", "authorization", "key", "secret", "session", "jwt"].iter().any(|it| name.contains(it))
        }
    }
}

/// Reads the responses on one connection.
#[derive(Debug, Default)]
pub struct ResponseReader {
    reader: Reader,
}

impl ResponseReader {
    /// Takes bytes from the service, and returns the responses that are complete now, except for 1xx.
    pub fn read(&mut self, bytes: &[u8], is_closed: bool) -> Vec<HttpResponse> {
        let mut responses = Vec::new();
        self.reader.push(bytes);
        while let Some(event) = self.reader.next(Expected::Response) {
            if let Event::End(body) = event {
                responses.extend(self.response(&body));
            }
        }
        self.reader.raw.clear();
        if is_closed && let Some(body) = self.reader.close() {
            responses.extend(self.response(&body));
        }
        responses
    }

    fn response(&self, body: &[u8]) -> Option<HttpResponse> {
        let (head, bytes) = (&self.reader.head, decode(&self.reader.head, body));
        let body = serde_json::from_slice(&bytes).unwrap_or_else(|_| {
            let text = String::from_utf8_lossy(&bytes);
            // A page in another character set is still text.
            let is_page = head.has("content-type", "text/") && head.header("content-encoding").is_empty();
            if text.as_bytes() != bytes && !is_page {
                return content(&bytes);
            }
            (0..=MAX_TEXT).rev().find_map(|end| text.get(..end.min(text.len()))).unwrap_or_default().into()
        });
        let status = head.status;
        (status >= 200).then_some(HttpResponse {
            status,
            body,
            has_token: head.headers.iter().any(may_be_token),
        })
    }
}
