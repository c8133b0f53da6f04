//! Reads a HAR file one entry at a time, so that only the requests and the useful bodies stay in memory.

use super::body::{self, Part};
use super::curl::add_cookie;
use super::message::{self, Headers, Url, header, media_type};
use super::session::Budget;
use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine};
use fencepost_model::bad_bytes::{CAUSE, HELP};
use fencepost_wire::http::{Exchange, WholeResponse};
use percent_encoding::percent_decode;
use serde::Deserialize;
use serde::de::{self, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use std::fmt;
use std::io::{BufReader, Read};
use std::path::Path;

/// The bytes that are read of a response's text. In base64 with line breaks, they are more than `MAX_BODY`.
const MAX_CONTENT: usize = WholeResponse::MAX_BODY * 2;

/// The requests of all hosts, in the order in which they began. `folder` has the bodies that are separate files.
pub(super) fn read(source: impl Read, folder: &Path) -> Result<Vec<Exchange>, String> {
    let mut entries = Entries { folder, kept: Vec::new(), budget: Budget::default(), state: State::Before };
    let mut json = serde_json::Deserializer::from_reader(BufReader::with_capacity(1 << 16, source));
    let result = Within { keys: &["log", "entries"], entries: &mut entries }.deserialize(&mut json);
    let cause = |error: serde_json::Error| match error.is_eof() {
        true => format!("the file is cut short at line {}", error.line()),
        false => error.to_string(),
    };
    match (result.and_then(|()| json.end()), entries.state) {
        (Err(error), State::Refused(why)) => {
            return Err(format!("{why} (the entry ends in line {})", error.line()));
        }
        (Err(error), State::At(number)) => return Err(format!("entry {number}: {}", cause(error))),
        (Err(error), _) => return Err(cause(error)),
        (Ok(()), State::Before) => {
            return Err("it is JSON, but has no `log.entries` as a HAR file has".to_owned());
        }
        (Ok(()), _) => {}
    }
    if entries.kept.iter().all(|(began, _)| began.is_some()) {
        entries.kept.sort_by_key(|(began, _)| *began);
    }
    Ok(entries.kept.into_iter().map(|(_, exchange)| exchange).collect())
}

struct Entries<'a> {
    folder: &'a Path,
    /// Each exchange with the time at which it began, in microseconds. If one has none, the file's order stays.
    kept: Vec<(Option<i64>, Exchange)>,
    budget: Budget,
    state: State,
}

enum State {
    Before,
    /// The number of the entry that is being read, from 1.
    At(usize),
    After,
    Refused(String),
}

impl Entries<'_> {
    fn add(&mut self, entry: Entry) -> Result<(), String> {
        let began = chrono::DateTime::parse_from_rfc3339(&entry.started_date_time.string());
        let began = began.ok().map(|time| time.timestamp_micros());
        if let Some(exchange) = entry.exchange(self.folder)? {
            self.budget.spend(&exchange)?;
            self.kept.push((began, exchange));
        }
        Ok(())
    }
}

/// Follows these keys through nested objects, and reads the list of entries at their end.
struct Within<'a, 'b> {
    keys: &'a [&'a str],
    entries: &'a mut Entries<'b>,
}

impl<'de> DeserializeSeed<'de> for Within<'_, '_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        if self.keys.is_empty() { json.deserialize_seq(self) } else { json.deserialize_map(self) }
    }
}

impl<'de> Visitor<'de> for Within<'_, '_> {
    type Value = ();

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.keys.first() {
            Some(key) => write!(out, "an object with `{key}`"),
            None => write!(out, "a list of entries"),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<(), A::Error> {
        while let Some(key) = object.next_key::<String>()? {
            match self.keys {
                [first, keys @ ..] if key == *first => {
                    object.next_value_seed(Within { keys, entries: self.entries })?
                }
                _ => drop(object.next_value::<IgnoredAny>()?),
            }
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        for number in 1.. {
            self.entries.state = State::At(number);
            let Some(entry) = list.next_element()? else { break };
            if let Err(why) = self.entries.add(entry) {
                self.entries.state = State::Refused(format!("entry {number}: {why}"));
                return Err(de::Error::custom(why));
            }
        }
        self.entries.state = State::After;
        Ok(())
    }
}

/// The first `MAX` bytes of a JSON string; empty for `null`. Browsers also write strings that are not Unicode.
#[derive(Default)]
struct Text<const MAX: usize = { usize::MAX }>(Vec<u8>);

impl Text {
    fn string(&self) -> String {
        String::from_utf8_lossy(&self.0).into_owned()
    }

    /// Half of a character, which JSON writes as `\ud83d`, does not count.
    fn has_bad_bytes(&self) -> bool {
        let Err(error) = std::str::from_utf8(&self.0) else { return false };
        !matches!(self.0[error.valid_up_to()..], [0xed, 0xa0..=0xbf, ..])
    }
}

impl<'de, const MAX: usize> Deserialize<'de> for Text<MAX> {
    fn deserialize<D: Deserializer<'de>>(json: D) -> Result<Self, D::Error> {
        json.deserialize_option(Text(Vec::new()))
    }
}

impl<'de, const MAX: usize> Visitor<'de> for Text<MAX> {
    type Value = Self;

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "a string")
    }

    fn visit_none<E>(self) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_some<D: Deserializer<'de>>(self, json: D) -> Result<Self, D::Error> {
        json.deserialize_bytes(self)
    }

    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Self, E> {
        Ok(Text(bytes[..bytes.len().min(MAX)].to_vec()))
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", expecting = "an entry")]
struct Entry {
    #[serde(default)]
    started_date_time: Text,
    request: Request,
    response: Option<Response>,
    /// Chrome's name of the cache that answered.
    #[serde(rename = "_fromCache", default)]
    from_cache: serde_json::Value,
    /// Safari's name of the source of the response.
    #[serde(rename = "_fetchType", default)]
    fetch_type: Text,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", expecting = "a request")]
struct Request {
    method: String,
    url: String,
    headers: Option<Vec<Field>>,
    cookies: Option<Vec<Field>>,
    post_data: Option<Content<Text>>,
    /// The bytes that were sent; negative or missing if that is not known.
    body_size: Option<f64>,
}

#[derive(Default, Deserialize)]
#[serde(default, expecting = "a response")]
struct Response {
    status: Option<i64>,
    headers: Option<Vec<Field>>,
    cookies: Option<Vec<Field>>,
    content: Option<Content<Text<MAX_CONTENT>>>,
}

/// A header, a cookie or a field of a form.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase", expecting = "an object with a name and a value")]
struct Field {
    name: Text,
    value: Text,
    file_name: Option<String>,
    content_type: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase", expecting = "an object with a body")]
struct Content<T: Default> {
    mime_type: Text,
    text: T,
    encoding: Text,
    params: Option<Vec<Field>>,
    /// The file beside the HAR file in which Playwright has saved the body.
    #[serde(rename = "_file")]
    file: Option<String>,
}

impl Entry {
    /// `None` if the request did not reach a server. One without a response is kept: a page that is left cancels its
    /// requests, but the server may have done the work.
    fn exchange(mut self, folder: &Path) -> Result<Option<Exchange>, String> {
        let is_cached =
            self.from_cache.is_string() || self.from_cache == true || self.fetch_type.0.ends_with(b"Cache");
        let mut response = self.response.and_then(|response| response.whole(folder));
        if let Some(("ws" | "wss", _)) = self.request.url.split_once("://") {
            self.request.url.replace_range(..2, "http");
            response = Some(WholeResponse { status: 101, ..WholeResponse::default() });
        }
        // Chrome records its own redirect to HTTPS as a response with this header.
        let is_internal =
            response.as_ref().is_some_and(|it| header(&it.headers, "non-authoritative-reason").is_some());
        if is_cached || is_internal || Url::is_foreign(&self.request.url) {
            return Ok(None);
        }
        Ok(Some(Exchange { response, ..self.request.exchange(folder)? }))
    }
}

impl Request {
    fn has_bad_bytes(&self) -> bool {
        let content = self.post_data.as_ref();
        let lists = [self.headers.as_ref(), self.cookies.as_ref(), content.and_then(|it| it.params.as_ref())];
        let mut fields = lists.into_iter().flatten().flatten();
        fields.any(|it| it.name.has_bad_bytes() || it.value.has_bad_bytes())
            || content.is_some_and(|it| it.text.has_bad_bytes())
    }

    fn exchange(self, folder: &Path) -> Result<Exchange, String> {
        if self.has_bad_bytes() {
            return Err(format!("its request {CAUSE}; {HELP}"));
        }
        let (mut headers, mut is_chunked) = (Headers::new(), false);
        for (name, value) in lines(self.headers) {
            match name.to_ascii_lowercase().as_str() {
                "cookie" => add_cookie(&mut headers, &value),
                "transfer-encoding" => is_chunked = true,
                _ => headers.push((name, value)),
            }
        }
        if header(&headers, "cookie").is_none() {
            lines(self.cookies)
                .for_each(|(name, value)| add_cookie(&mut headers, &format!("{name}={value}")));
        }
        let mut content = self.post_data.unwrap_or_default();
        if header(&headers, "content-type").is_none() && !content.mime_type.0.is_empty() {
            message::set(&mut headers, "Content-Type", &content.mime_type.string());
        }
        let (fields, mut body) = (content.params.take().unwrap_or_default(), content.bytes(folder)?);
        let mut is_short = self.body_size > Some(body.len() as f64) || is_chunked && body.is_empty();
        if body.is_empty() && !fields.is_empty() {
            // The new body has another encoding, so its length says nothing.
            is_short = fields
                .iter()
                .any(|it| it.value.0.is_empty() && it.file_name.as_ref().is_some_and(|it| !it.is_empty()));
            message::remove(&mut headers, "content-length");
            body = form(fields, &mut headers);
        }
        let exchange = Url::read(&self.url)?.exchange(&self.method, headers, body)?;
        Ok(Exchange { lacks_body: exchange.lacks_body || is_short, ..exchange })
    }
}

impl Response {
    /// `None` if no response came.
    fn whole(self, folder: &Path) -> Option<WholeResponse> {
        let status = u16::try_from(self.status?).ok().filter(|status| *status >= 100)?;
        let headers = lines(self.headers).filter(|(name, _)| !name.starts_with(':'));
        let mut headers: Headers = headers.map(|(name, value)| (name.to_ascii_lowercase(), value)).collect();
        headers = headers.into_iter().flat_map(split_cookies).collect();
        if header(&headers, "set-cookie").is_none() {
            headers.extend(
                lines(self.cookies).map(|(name, value)| ("set-cookie".into(), format!("{name}={value}"))),
            );
        }
        let content = self.content.unwrap_or_default();
        if header(&headers, "content-type").is_none() && !content.mime_type.0.is_empty() {
            headers.push(("content-type".to_owned(), content.mime_type.string()));
        }
        // A body is only searched for tokens, so one that cannot be read is no reason to refuse the file.
        let body = may_have_tokens(&media_type(&headers)).then(|| content.bytes(folder).ok()).flatten();
        let mut body = body.unwrap_or_default();
        body.truncate(WholeResponse::MAX_BODY);
        body.shrink_to_fit();
        Some(WholeResponse { status, headers, body })
    }
}

impl<const MAX: usize> Content<Text<MAX>> {
    fn bytes(self, folder: &Path) -> Result<Vec<u8>, String> {
        let mut text = self.text.0;
        if let Some(name) = self.file.filter(|_| text.is_empty()) {
            let name = Path::new(&name).file_name().unwrap_or_default();
            return body::read_file(folder.join(name).as_os_str().as_encoded_bytes());
        } else if self.encoding.0 != b"base64" {
            return Ok(text);
        }
        let is_cut = text.len() == MAX;
        text.retain(|byte| !byte.is_ascii_whitespace() && *byte != b'=');
        text.truncate(if is_cut { text.len() / 4 * 4 } else { text.len() });
        BASE64_STANDARD_NO_PAD.decode(text).map_err(|_| "its body is marked as base64, but is not".to_owned())
    }
}

/// Names with their values. Some browsers join the values of one name with line breaks.
fn lines(fields: Option<Vec<Field>>) -> impl Iterator<Item = (String, String)> {
    fields.into_iter().flatten().flat_map(|Field { name, value, .. }| {
        value.string().split('\n').map(|line| (name.string(), line.trim().to_owned())).collect::<Vec<_>>()
    })
}

/// Splits a `Set-Cookie` header that Safari has joined with commas. The comma of a date has no `name=` after it.
fn split_cookies((name, value): (String, String)) -> Headers {
    if name != "set-cookie" {
        return vec![(name, value)];
    }
    let mut cookies = Headers::new();
    for piece in value.split(", ") {
        let is_new = piece.split_once('=').is_some_and(|(name, _)| !name.contains([' ', ';']));
        match cookies.last_mut() {
            Some((_, last)) if !is_new => *last += &format!(", {piece}"),
            _ => cookies.push((name.clone(), piece.to_owned())),
        }
    }
    cookies
}

fn may_have_tokens(media_type: &str) -> bool {
    let is_asset = ["css", "javascript", "image/"].iter().any(|kind| media_type.contains(kind));
    !is_asset && ["text/", "json", "xml", "urlencoded"].iter().any(|kind| media_type.contains(kind))
}

/// The body of a form of which only the fields were recorded.
fn form(fields: Vec<Field>, headers: &mut Headers) -> Vec<u8> {
    if media_type(headers).starts_with("multipart/") {
        let part = |field: Field| Part {
            name: field.name.string(),
            file_name: field.file_name,
            media_type: field.content_type,
            content: field.value.0,
        };
        return body::multipart(&fields.into_iter().map(part).collect::<Vec<_>>(), headers);
    }
    // Chrome records the fields as they were sent, and the others decode them.
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"%+*-._~".contains(byte);
    let texts = || fields.iter().flat_map(|field| [&field.name.0, &field.value.0]);
    let is_encoded =
        texts().flatten().all(is_plain) && texts().any(|it| percent_decode(it).count() < it.len());
    let encoded = |text: &Text| if is_encoded { text.string() } else { body::form_encoded(&text.0) };
    let pairs = fields.iter().map(|field| format!("{}={}", encoded(&field.name), encoded(&field.value)));
    pairs.collect::<Vec<_>>().join("&").into_bytes()
}
