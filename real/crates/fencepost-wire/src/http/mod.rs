//! HTTP/1.x: the calls of a program to the outside, and the requests that are sent to a service.

mod call;
mod encoding;
mod message;
mod recorded;
mod service;
mod session;
mod stub;
mod tap;
mod tokens;
pub(crate) mod transcript;

pub use recorded::{Exchange, WholeResponse};
pub use service::{HttpResponse, ResponseReader, ServiceRequest};
pub use session::HttpSession;
pub use stub::Stub;
pub use tap::RequestReader;
pub use tokens::Tokens;

/// Whether the first bytes of a connection are an HTTP request, or the preface of HTTP/2.
pub fn is_request(first_bytes: &[u8]) -> bool {
    let line = first_bytes.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let words: Vec<_> = line.splitn(3, |byte| *byte == b' ').collect();
    match words[..] {
        [_, _, version] if version.starts_with(b"HTTP/") => true,
        // A complete line without a version is something else, such as an inline command of Redis.
        [method, target, ..] if line.len() == first_bytes.len() => {
            !method.is_empty()
                && method.iter().all(u8::is_ascii_uppercase)
                && (target.starts_with(b"/") || target.starts_with(b"http://"))
        }
        _ => false,
    }
}
