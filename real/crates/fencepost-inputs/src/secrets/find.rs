//! Decides which values of the environment and of the options are secret.

use crate::request::words::of_request;
use fencepost_wire::http::ServiceRequest;
use regex::Regex;
use std::sync::LazyLock;

/// The fewest characters of a secret. Shorter values occur in a report by chance.
const SHORTEST: usize = 6;
/// The fewest characters of a value that is secret only because of its looks.
const SHORTEST_KEY: usize = 8;
/// The usual passwords of test servers, which are also words of our own.
const DEFAULTS: [&str; 6] = ["postgres", "password", "secret", "mariadb", "example", "localhost"];
const SECRET_NAME: &str = r"[\w.-]*(?i:pass|pwd|secret|token|key|auth|credential|session|signature)[\w.-]*";

fn regex(pattern: &str) -> Regex {
    Regex::new(&format!("(?-u){}", pattern.replace("NAME", SECRET_NAME))).expect("the pattern is valid")
}

/// The secrets in a variable: its whole value if that is one, and then those in its parts.
pub(super) fn in_variable<'a>(name: &str, value: &'a str) -> Vec<&'a str> {
    static NAME: LazyLock<Regex> = LazyLock::new(|| regex("^NAME$"));
    if value.starts_with(['/', '.', '~']) && !NAME.is_match(name) || ["PWD", "OLDPWD"].contains(&name) {
        return Vec::new();
    }
    let mut found = Vec::from_iter(NAME.is_match(name).then_some(value));
    match value.split_once("://") {
        Some((_, rest)) => {
            found.extend(in_word(value));
            found.extend(rest.split(['/', '?', '&', '=']).skip(1).filter(|part| looks_like_key(part)));
        }
        None if looks_like_key(value) => found.push(value),
        None => found.extend(in_word(value)),
    }
    found.retain(|value| can_be_hidden(value));
    found
}

/// The texts of a test in which a user may have typed a secret.
pub struct TypedTexts<'a> {
    pub program: &'a [String],
    pub request: &'a [String],
    pub header: &'a [String],
    pub data: Option<&'a str>,
    /// Every text that is also searched as a shell command.
    pub texts: Vec<&'a String>,
}

/// The secrets that are typed into commands, requests and stubs.
pub(super) fn in_options(options: &TypedTexts<'_>) -> Vec<String> {
    let mut found: Vec<String> =
        options.header.iter().flat_map(|it| in_header(it)).map(str::to_owned).collect();
    found.extend(options.data.iter().flat_map(|body| in_word(body)).map(str::to_owned));
    found.extend(in_command(options.program));
    for words in options.request.iter().filter_map(|text| of_request(text).ok()) {
        let words = Vec::from_iter(words.iter().map(|word| String::from_utf8_lossy(word).into_owned()));
        found
            .extend(words.iter().flat_map(|word| in_word(word)).map(str::to_owned).chain(in_command(&words)));
    }
    for text in &options.texts {
        found.extend(in_word(text).map(str::to_owned));
        found.extend(in_command(&shlex::split(text).unwrap_or_default()));
    }
    found.retain(|value| can_be_hidden(value) && !value.starts_with(['$', '@', '-']));
    found
}

/// The secrets in a request of a recorded session.
pub(super) fn in_request(request: &ServiceRequest) -> Vec<String> {
    static HEADER: LazyLock<Regex> = LazyLock::new(|| regex("^(?:NAME|(?i:cookie))$"));
    let headers = request.headers.iter().filter(|(name, _)| HEADER.is_match(name));
    let headers = Vec::from_iter(headers.map(|(name, value)| format!("{name}: {value}")));
    let body = String::from_utf8_lossy(&request.body);
    let found =
        headers.iter().flat_map(|it| in_header(it)).chain(in_word(&request.target)).chain(in_word(&body));
    let decoded = |value| percent_encoding::percent_decode_str(value).decode_utf8_lossy().into_owned();
    found.filter(|value| can_be_hidden(value)).map(decoded).collect()
}

fn in_command(words: &[String]) -> Vec<String> {
    static OPTION: LazyLock<Regex> = LazyLock::new(|| regex("^--?NAME$"));
    let has = |programs: &[&str]| words.iter().any(|word| programs.iter().any(|it| word.ends_with(it)));
    let mut found = Vec::new();
    for (before, word) in words.iter().zip(words.iter().skip(1)) {
        match before.as_str() {
            "-H" | "--header" => found.extend(in_header(word)),
            "-b" | "--cookie" => found.extend(in_cookies(word)),
            "-u" | "--user" => found.extend(word.split_once(':').map(|(_, password)| password)),
            "-a" if has(&["redis-cli"]) => found.push(word),
            option if OPTION.is_match(option) => found.push(word),
            _ => found.extend(word.strip_prefix("-p").filter(|_| has(&["mysql", "mariadb"]))),
        }
    }
    found.into_iter().map(str::to_owned).collect()
}

fn in_header(header: &str) -> Vec<&str> {
    let (name, value) = header.split_once(':').unwrap_or_default();
    let name = name.trim().to_ascii_lowercase();
    match ["accept", "content-", "host", "user-agent", "origin"].iter().any(|it| name.starts_with(it)) {
        true => Vec::new(),
        false if name == "cookie" => in_cookies(value).collect(),
        // A word such as `Bearer` may come first.
        false => Vec::from_iter(value.split_whitespace().next_back()),
    }
}

fn in_cookies(cookies: &str) -> impl Iterator<Item = &str> {
    cookies.split(';').filter_map(|cookie| Some(cookie.split_once('=')?.1.trim()))
}

/// Finds the password of a URL, and the values in `NAME=value` and `"NAME": "value"` for secret names.
fn in_word(text: &str) -> impl Iterator<Item = &str> {
    static PLACES: LazyLock<[Regex; 3]> = LazyLock::new(|| {
        [
            r"://(?u:[^/:@ ]*):(?u:([^/@ ]+))@",
            r#"NAME=["']?(?u:([^ \t\n"'&;]+))"#,
            r#""NAME"\s*:\s*"(?u:([^"]+))""#,
        ]
        .map(regex)
    });
    PLACES.iter().flat_map(|place| place.captures_iter(text)).filter_map(|it| Some(it.get(1)?.as_str()))
}

/// Whether a value is one word that mixes capital letters or digits with small letters, unlike most settings.
fn looks_like_key(value: &str) -> bool {
    let is_mixed = |part: &str| {
        let has = |kind: fn(&u8) -> bool| part.as_bytes().iter().skip(1).any(kind);
        [u8::is_ascii_lowercase, u8::is_ascii_uppercase, u8::is_ascii_digit]
            .into_iter()
            .filter(|it| has(*it))
            .count()
            > 1
    };
    let mut parts = value.split(|letter: char| !letter.is_ascii_alphanumeric());
    !value.contains(char::is_whitespace) && parts.any(|part| part.len() >= SHORTEST_KEY && is_mixed(part))
}

fn can_be_hidden(value: &str) -> bool {
    value.chars().count() >= SHORTEST && !DEFAULTS.contains(&value)
}
