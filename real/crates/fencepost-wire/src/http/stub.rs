//! The answers that a user chooses for calls to the outside.

use super::call::path;
use crate::Call;
use std::fmt;
use std::str::FromStr;
use wildmatch::WildMatch;

/// An answer for matching calls, written `[METHOD ][HOST]/PATH -> STATUS[ -H 'NAME: VALUE']…[ BODY]`
/// with `*` as a wildcard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stub {
    /// Empty for any method.
    method: String,
    /// Empty for any host.
    host: String,
    path: String,
    pub(super) status: u16,
    /// The lines of `-H`, such as `Location: /next`.
    pub(super) headers: Vec<String>,
    pub(super) body: String,
}

impl Stub {
    /// Whether the stub answers this call. The port and the query count only if the stub names them.
    pub(super) fn matches(&self, call: &Call) -> bool {
        let fits = |pattern: &str, text: &str| pattern.is_empty() || WildMatch::new(pattern).matches(text);
        let bare_host = call.host.rsplit_once(':').map_or(call.host.as_str(), |(host, _)| host);
        fits(&self.method, &call.method)
            && (fits(&self.host, &call.host) || fits(&self.host, bare_host))
            && fits(&self.path, if self.path.contains('?') { &call.target } else { path(&call.target) })
    }
}

impl FromStr for Stub {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let error = |need: &str| {
            format!(r#"A stub needs {need}, as in `POST api.stripe.com/v1/charges -> 200 {{"id": "ch_1"}}`."#)
        };
        let (call, answer) = text.split_once("->").ok_or_else(|| error("`->` before its answer"))?;
        let (method, address) = match call.split_whitespace().collect::<Vec<_>>()[..] {
            [address] => ("", address),
            [method, address] if !method.contains('/') => (method, address),
            _ => return Err(error("an optional method and one address before `->`")),
        };
        let address =
            ["http://", "https://"].iter().find_map(|scheme| address.strip_prefix(scheme)).unwrap_or(address);
        let (host, path) =
            address.split_at(address.find('/').ok_or_else(|| error("a path that begins with `/`"))?);
        let host = host.strip_suffix(":80").or(host.strip_suffix(":443")).unwrap_or(host);
        let (status, body) = answer.trim().split_once(char::is_whitespace).unwrap_or((answer.trim(), ""));
        let status = status.parse().ok().filter(|status| (200..600).contains(status));
        let (mut headers, mut body) = (Vec::new(), body.trim());
        while let Some(quoted) = body.strip_prefix("-H ").map(str::trim_start) {
            let is_header = |line: &str| {
                !line.contains(char::is_control)
                    && line.split_once(':').is_some_and(|(name, _)| !name.is_empty() && !name.contains(' '))
            };
            let parts = ['\'', '"'].iter().find_map(|quote| quoted.strip_prefix(*quote)?.split_once(*quote));
            let (header, rest) = parts
                .filter(|it| is_header(it.0))
                .ok_or_else(|| "A stub needs `'Name: value'` in quotes after `-H`.".to_owned())?;
            headers.push(header.to_owned());
            body = rest.trim_start();
        }
        Ok(Self {
            method: method.to_ascii_uppercase(),
            host: host.to_ascii_lowercase(),
            path: path.to_owned(),
            status: status.ok_or_else(|| error("a status from 200 to 599 after `->`"))?,
            headers,
            body: body.to_owned(),
        })
    }
}

impl fmt::Display for Stub {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { method, host, path, status, headers, body } = self;
        let quoted =
            |it: &String| if it.contains('\'') { format!(" -H \"{it}\"") } else { format!(" -H '{it}'") };
        let headers: String = headers.iter().map(quoted).collect();
        f.write_str(format!("{method} {host}{path} -> {status}{headers} {body}").trim())
    }
}
