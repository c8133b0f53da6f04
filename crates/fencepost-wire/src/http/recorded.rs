//! The requests of a session, with the responses that they have got.

use super::ServiceRequest;

/// A request that a browser, a list of curl commands or a test has sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Exchange {
    pub request: ServiceRequest,
    /// The host and the port of its URL; `None` if it had only a path.
    pub host: Option<String>,
    /// `None` if it is not known.
    pub response: Option<WholeResponse>,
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
}
