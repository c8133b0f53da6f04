//! Listens in on a connection to the service under test.

use super::message::{Event, Expected, Reader};
use super::{Exchange, ServiceRequest};

/// The headers that belong to one connection, and not to the request.
const HOP_BY_HOP: [&str; 6] =
    ["connection", "keep-alive", "transfer-encoding", "content-length", "expect", "host"];

/// Reads the requests on one connection.
#[derive(Debug, Default)]
pub struct RequestReader {
    reader: Reader,
}

impl RequestReader {
    /// Takes bytes from the client, and returns the requests that are complete now.
    pub fn read(&mut self, bytes: &[u8]) -> Vec<Exchange> {
        let mut requests = Vec::new();
        self.reader.push(bytes);
        while let Some(event) = self.reader.next(Expected::Request) {
            let (Event::End(body), head) = (event, &self.reader.head) else { continue };
            let headers = head.headers.iter().filter(|(name, _)| !HOP_BY_HOP.contains(&name.as_str()));
            let (method, target) = (head.method.clone(), head.target.clone());
            requests.push(Exchange {
                request: ServiceRequest { method, target, headers: headers.cloned().collect(), body },
                host: Some(head.header("host").to_owned()).filter(|host| !host.is_empty()),
                response: None,
                lacks_body: false,
            });
        }
        self.reader.raw.clear();
        requests
    }
}
