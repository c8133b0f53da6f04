//! Turns a URL and the headers that a client sent into a request for the service.

use fencepost_wire::http::{Exchange, ServiceRequest};

pub(super) type Headers = Vec<(String, String)>;

/// Headers that describe the connection of the original client. The new connection gets its own.
const CONNECTION_HEADERS: [&str; 8] = [
    "connection",
    "content-length",
    "expect",
    "http2-settings",
    "keep-alive",
    "proxy-connection",
    "te",
    "upgrade",
];

pub(super) struct Url {
    is_https: bool,
    /// The name and the password before `@`, as they are written.
    pub user: Option<String>,
    /// The host, with its port unless that is the usual one; `None` if there is only a path.
    host: Option<String>,
    /// The path with its query.
    target: String,
}

impl Url {
    /// Whether the text has a scheme other than HTTP, such as `data:` or `wss:`.
    pub fn is_foreign(text: &str) -> bool {
        let Some((scheme, rest)) = text.split_once(':') else { return false };
        match scheme.to_ascii_lowercase().as_str() {
            "http" | "https" => false,
            "data" | "blob" | "about" => true,
            _ => rest.starts_with("//") && !scheme.contains(['/', '?']),
        }
    }

    /// Reads a URL, a URL without its scheme, or a path.
    pub fn read(text: &str) -> Result<Url, String> {
        if Url::is_foreign(text) {
            return Err("its URL is not one of HTTP or HTTPS".to_owned());
        }
        let text = text.split('#').next().unwrap_or_default();
        let (scheme, rest) =
            text.split_once("://").filter(|it| !it.0.contains(['/', '?'])).unwrap_or(("", text));
        let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let (user, host) =
            authority.rsplit_once('@').map_or((None, authority), |(user, host)| (Some(user), host));
        if scheme.is_empty() && !host.is_empty() && !host.contains([':', '.']) && host != "localhost" {
            return Err("its path has to begin with `/`".to_owned());
        }
        if host.contains(|it: char| it.is_whitespace() || it.is_control()) {
            return Err("its host has a space or a line break in it".to_owned());
        }
        let is_https = scheme.eq_ignore_ascii_case("https");
        let host = host.strip_suffix(":443").filter(|_| is_https).unwrap_or(host);
        Ok(Url {
            is_https,
            user: user.map(str::to_owned),
            host: (!host.is_empty()).then(|| host.to_owned()),
            target: if path.starts_with('/') { "" } else { "/" }.to_owned() + &printable(path.as_bytes()),
        })
    }

    pub fn add_query(&mut self, query: &[u8]) {
        if !query.is_empty() {
            if !self.target.ends_with('?') {
                self.target.push(if self.target.contains('?') { '&' } else { '?' });
            }
            self.target += &printable(query);
        }
    }

    /// The request as a load balancer would pass it on: in plain HTTP/1.1, on a connection of its own.
    pub fn exchange(self, method: &str, mut headers: Headers, body: Vec<u8>) -> Result<Exchange, String> {
        if method.is_empty() || !method.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(format!("`{}` is not a method", method.escape_debug()));
        }
        let lacks_body =
            header(&headers, "content-length").and_then(|it| it.trim().parse().ok()) > Some(body.len());
        headers.retain(|(name, _)| {
            !name.starts_with(':') && !CONNECTION_HEADERS.iter().any(|it| name.eq_ignore_ascii_case(it))
        });
        let is_broken = |(name, value): &&(String, String)| {
            name.is_empty() || name.contains([' ', '\r', '\n']) || value.contains(['\r', '\n'])
        };
        if let Some((name, _)) = headers.iter().find(is_broken) {
            return Err(format!("the header `{}` is not `Name: value` on one line", name.escape_debug()));
        }
        if self.is_https && header(&headers, "x-forwarded-proto").is_none() {
            headers.push(("X-Forwarded-Proto".to_owned(), "https".to_owned()));
        }
        let request =
            ServiceRequest { method: method.to_ascii_uppercase(), target: self.target, headers, body };
        Ok(Exchange { request, host: self.host, response: None, lacks_body })
    }
}

fn printable(bytes: &[u8]) -> String {
    let encode = |byte: &u8| {
        if byte.is_ascii_graphic() { char::from(*byte).to_string() } else { format!("%{byte:02X}") }
    };
    bytes.iter().map(encode).collect()
}

pub(super) fn header<'a>(headers: &'a Headers, name: &str) -> Option<&'a str> {
    headers.iter().find(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

pub(super) fn remove(headers: &mut Headers, name: &str) {
    headers.retain(|(other, _)| !other.eq_ignore_ascii_case(name));
}

/// Adds a header in place of those with the same name.
pub(super) fn set(headers: &mut Headers, name: &str, value: &str) {
    remove(headers, name);
    headers.push((name.to_owned(), value.to_owned()));
}

/// The `Content-Type` in lower case, without its parameters; empty if there is none.
pub(super) fn media_type(headers: &Headers) -> String {
    let value = header(headers, "content-type").unwrap_or_default();
    value.split(';').next().unwrap_or_default().trim().to_ascii_lowercase()
}
