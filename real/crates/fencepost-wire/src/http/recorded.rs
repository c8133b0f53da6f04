//! The requests of a session, with the responses that they have got.

use super::ServiceRequest;
use super::encoding::decode;
use super::message::{Event, Expected, Reader};

/// A request that a browser, a list of curl commands or a test has sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Exchange {
    pub request: ServiceRequest,
    /// The host and the port of its URL; `None` if it had only a path.
    pub host: Option<String>,
    /// `None` if it is not known.
    pub response: Option<WholeResponse>,
    /// Whether the client has sent more of a body than `request` has.
    pub lacks_body: bool,
}

/// A response with its headers. The names of the headers are in lower case, and the body is decompressed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WholeResponse {
    pub status: u16,
    pub headers: Vec<(String, String)>,
    pub body: Vec<u8>,
}

impl WholeResponse {
    /// The most bytes of a body that are searched for tokens, and so the most that are worth keeping.
    pub const MAX_BODY: usize = 512 << 10;

    /// The value of the header with this name in lower case; empty if there is none.
    pub fn header(&self, name: &str) -> &str {
        self.headers.iter().find(|(found, _)| found == name).map_or("", |(_, value)| value)
    }

    /// Whether the response begins a WebSocket or a stream of events.
    pub fn is_endless(&self) -> bool {
        self.status == 101
            || self.header("content-type").to_ascii_lowercase().starts_with("text/event-stream")
    }

    /// Reads the final response in these bytes, whose body may be cut short; `None` if there is none.
    pub fn parse(bytes: &[u8]) -> Option<WholeResponse> {
        let (mut reader, mut body) = (Reader::default(), Vec::new());
        reader.push(bytes);
        while let Some(event) = reader.next(Expected::Response) {
            if let Event::End(whole) = event {
                body = whole;
            }
        }
        let mut body =
            decode(&reader.head.clone(), &reader.close().filter(|_| body.is_empty()).unwrap_or(body));
        body.truncate(WholeResponse::MAX_BODY);
        (reader.head.status >= 101).then_some(WholeResponse {
            status: reader.head.status,
            headers: reader.head.headers,
            body,
        })
    }
}
