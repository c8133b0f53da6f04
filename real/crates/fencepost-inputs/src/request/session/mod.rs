//! Reads the file that `--session` names: a HAR file, or a list of curl commands.

use super::curl::Curl;
use super::words::{self, Commands, Unreadable};
use super::{har, hosts};
use fencepost_model::bad_bytes::{CAUSE, HELP, MARK};
use fencepost_sweep::store::quoted;
use fencepost_sweep::text_stream::decoded;
use fencepost_sweep::{LossyText, Refused, TextFile};
use fencepost_wire::http::Exchange;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

const MAX_HAR_MB: u64 = 500;
const MAX_LIST_MB: u64 = 100;
const MAX_REQUESTS: usize = 10_000;
const MAX_KEPT_MB: usize = 200;
const ENDINGS: [&str; 3] = [".har", ".txt", ".curl"];
const KINDS: &str =
    "a session is a command, a HAR file, or a file with curl commands as \"Copy all as cURL\" gives";

/// The requests in the file that `text` names; `None` if `text` is a shell command.
pub fn session_file(text: &str) -> Result<Option<Vec<Exchange>>, Refused> {
    let path = Path::new(text);
    let refuse = |why: String| Refused::bad(format!("the session {text} cannot be used: {why}"), KINDS);
    let ends_with = |endings: &[&str]| endings.iter().any(|it| text.to_ascii_lowercase().ends_with(it));
    let has_ending = ends_with(&ENDINGS);
    let metadata = match path.metadata() {
        Ok(metadata) if metadata.is_file() => metadata,
        // With a space, it may be a command whose last argument is a file.
        _ if !has_ending || text.contains(char::is_whitespace) => return Ok(None),
        Ok(_) => return Err(refuse("it is not a file".to_owned())),
        Err(error) => return Err(refuse(error.to_string())),
    };
    let open = || File::open(path).map(decoded);
    let start = open().and_then(beginning).map_err(|error| refuse(error.to_string()))?;
    let is_har = start.trim_ascii().strip_prefix(b"{").is_some_and(|it| it.trim_ascii().starts_with(b"\""));
    // On some file systems, every file is executable.
    if start.starts_with(b"#!") || is_executable(&metadata) && !is_har && !has_ending {
        return Ok(None);
    }
    let max_mb = if is_har { MAX_HAR_MB } else { MAX_LIST_MB };
    if metadata.len() > max_mb << 20 {
        let size = metadata.len().div_ceil(1 << 20);
        return Err(refuse(format!("it has {size} MB, and the limit is {max_mb} MB")));
    }
    if start.contains(&0) {
        return Err(refuse(format!("it {CAUSE}; {HELP}")));
    }
    let all = if is_har {
        let source = open().map_err(|error| refuse(error.to_string()))?;
        har::read(source, path.parent().unwrap_or(path)).map_err(refuse)?
    } else {
        let list = TextFile::LOG.read_lossy(path).map_err(|error| refuse(error.to_string()))?;
        curl_list(&list).map_err(|error| match error {
            ListError::Script(why) if !ends_with(&[".har", ".json"]) => Refused::bad(
                format!("the session {text} is not a plain list of curl commands: {why}"),
                format!("if it is a script, type `--session {}`", quoted(&format!("sh {}", quoted(text)))),
            ),
            ListError::Script(_) => {
                refuse("it does not begin with `{\"log\"`, as a HAR file does".to_owned())
            }
            ListError::Invalid(why) => refuse(why),
        })?
    };
    if all.is_empty() {
        return Err(refuse("it has no HTTP request that reached a server".to_owned()));
    }
    hosts::of_service(all).map(Some).map_err(refuse)
}

fn beginning(source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    source.take(4096).read_to_end(&mut bytes)?;
    Ok(bytes)
}

#[cfg(unix)]
fn is_executable(metadata: &std::fs::Metadata) -> bool {
    std::os::unix::fs::PermissionsExt::mode(&metadata.permissions()) & 0o111 != 0
}

#[cfg(not(unix))]
fn is_executable(_: &std::fs::Metadata) -> bool {
    false
}

/// Counts what is kept of a session, and enforces its limits.
#[derive(Default)]
pub(super) struct Budget {
    requests: usize,
    bytes: usize,
}

impl Budget {
    pub fn spend(&mut self, exchange: &Exchange) -> Result<(), String> {
        let size = |headers: &[(String, String)], body: &[u8]| {
            size_of_val(headers)
                + headers.iter().map(|it| it.0.len() + it.1.len()).sum::<usize>()
                + body.len()
        };
        let Exchange { request, response, .. } = exchange;
        self.requests += 1;
        self.bytes += request.target.len() + size(&request.headers, &request.body);
        self.bytes += response.as_ref().map_or(0, |response| size(&response.headers, &response.body));
        if self.requests > MAX_REQUESTS {
            Err(format!("the limit is {MAX_REQUESTS} requests; record a shorter session"))
        } else if self.bytes > MAX_KEPT_MB << 20 {
            Err(format!(
                "the limit is {MAX_KEPT_MB} MB of requests and text responses; record a shorter session"
            ))
        } else {
            Ok(())
        }
    }
}

enum ListError {
    /// Only a shell can run the file.
    Script(String),
    Invalid(String),
}

fn curl_list(LossyText { text, has_bad_bytes }: &LossyText) -> Result<Vec<Exchange>, ListError> {
    let (mut all, mut budget) = (Vec::new(), Budget::default());
    for (line, words) in Commands::new(text) {
        let script = |why: String| ListError::Script(format!("line {line}: {why}"));
        let invalid = |why: String| ListError::Invalid(format!("line {line}: {why}"));
        let words = words.map_err(|why| match why {
            Unreadable::OpenQuote => invalid(why.to_string()),
            Unreadable::NeedsShell(_) => script(why.to_string()),
        })?;
        let has_mark = |word: &Vec<u8>| word.utf8_chunks().any(|it| it.valid().contains(MARK));
        if *has_bad_bytes && words.iter().any(has_mark) {
            return Err(invalid(format!("the command {CAUSE}; {HELP}")));
        }
        if !words::is_curl(&words[0]) {
            return Err(script("the command is not curl".to_owned()));
        }
        let curl = Curl::read(words).map_err(script)?;
        if curl.reads_cookie_file() {
            return Err(script("`-b` reads cookies from a file".to_owned()));
        } else if !curl.has_foreign_url() {
            let exchange = curl.exchange(&[], None).map_err(invalid)?;
            budget.spend(&exchange).map_err(invalid)?;
            all.push(exchange);
        }
    }
    Ok(all)
}

#[cfg(test)]
mod tests;
