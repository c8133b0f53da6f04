//! Builds the bodies of forms, and reads the files that the options of curl name.

use super::arguments::split_at;
use super::message::{self, Headers};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use std::io::Read;

const MAX_FILE_MB: u64 = 200;
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
/// The endings of the files whose type curl knows.
const FILE_TYPES: [(&str, &str); 10] = [
    (".gif", "image/gif"),
    (".jpg", "image/jpeg"),
    (".jpeg", "image/jpeg"),
    (".png", "image/png"),
    (".svg", "image/svg+xml"),
    (".txt", "text/plain"),
    (".htm", "text/html"),
    (".html", "text/html"),
    (".pdf", "application/pdf"),
    (".xml", "application/xml"),
];

pub(super) fn read_file(path: &[u8]) -> Result<Vec<u8>, String> {
    let (path, mut bytes) = (String::from_utf8_lossy(path), Vec::new());
    std::fs::File::open(&*path)
        .and_then(|file| file.take((MAX_FILE_MB << 20) + 1).read_to_end(&mut bytes))
        .map_err(|error| format!("`{path}` cannot be read: {error}"))?;
    match bytes.len() as u64 > MAX_FILE_MB << 20 {
        true => Err(format!("`{path}` is larger than the limit of {MAX_FILE_MB} MB")),
        false => Ok(bytes),
    }
}

/// The value itself, or the content of the file for `@FILE`.
pub(super) fn value_or_file(value: &[u8]) -> Result<Vec<u8>, String> {
    value.strip_prefix(b"@").map_or_else(|| Ok(value.to_vec()), read_file)
}

pub(super) fn form_encoded(bytes: &[u8]) -> String {
    percent_encode(bytes, RESERVED).to_string().replace("%20", "+")
}

/// Encodes a value of `--data-urlencode`: `content`, `name=content` or `name@FILE`.
pub(super) fn urlencoded_field(value: &[u8]) -> Result<Vec<u8>, String> {
    let (name, content) = match (split_at(value, b'='), split_at(value, b'@')) {
        (Some((name, content)), _) => (name, content.to_vec()),
        (None, Some((name, file))) => (name, read_file(file)?),
        (None, None) => (&[][..], value.to_vec()),
    };
    Ok([name, if name.is_empty() { b"" } else { b"=" }, form_encoded(&content).as_bytes()].concat())
}

/// A field of a `multipart/form-data` body.
#[derive(Default)]
pub(super) struct Part {
    pub name: String,
    pub file_name: Option<String>,
    pub media_type: Option<String>,
    pub content: Vec<u8>,
}

impl Part {
    /// Reads a value of `--form-string`.
    pub fn literal(field: &[u8]) -> Result<Part, String> {
        let (name, content) = split_at(field, b'=').ok_or("a field of a form is not `name=value`")?;
        Ok(Part { name: String::from_utf8_lossy(name).into(), content: content.to_vec(), ..Part::default() })
    }

    /// Reads a value of `--form`: `name=text`, `name=@FILE` or `name=<FILE`, then `;type=` and `;filename=`.
    pub fn read(field: &[u8]) -> Result<Part, String> {
        let mut part = Part::literal(field)?;
        let text = std::mem::take(&mut part.content);
        let mut rest = &text[..];
        let source = rest.first().copied().filter(|sign| b"@<".contains(sign));
        rest = &rest[usize::from(source.is_some())..];
        let value = parameter(&mut rest);
        while let Some(next) = rest.strip_prefix(b";") {
            rest = next.trim_ascii_start();
            if let Some(name) = rest.strip_prefix(b"filename=") {
                rest = name;
                part.file_name = Some(String::from_utf8_lossy(&parameter(&mut rest)).into());
                continue;
            }
            let other = String::from_utf8_lossy(&parameter(&mut rest)).into_owned();
            match (other.strip_prefix("type="), &mut part.media_type) {
                (Some(media_type), _) => part.media_type = Some(media_type.to_owned()),
                (None, Some(media_type)) => *media_type += &format!(";{other}"),
                (None, None) => {
                    return Err(format!("the field `{}` has a `;` in it, so use `--form-string`", part.name));
                }
            }
        }
        if source == Some(b'@') {
            let base = value.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
            part.file_name.get_or_insert_with(|| String::from_utf8_lossy(base).into());
        }
        let known = |name: &str| FILE_TYPES.iter().find(|(end, _)| name.to_ascii_lowercase().ends_with(end));
        let guess = part.file_name.as_deref().and_then(known).map(|(_, media_type)| *media_type);
        let guess = match source {
            Some(b'@') => guess
                .or_else(|| Some(known(&String::from_utf8_lossy(&value))?.1))
                .or(Some("application/octet-stream")),
            _ => guess,
        };
        part.media_type = part.media_type.or(guess.map(str::to_owned));
        part.content = if source.is_some() { read_file(&value)? } else { value };
        Ok(part)
    }
}

/// Takes the text up to the next `;`, or a text in double quotes.
fn parameter(rest: &mut &[u8]) -> Vec<u8> {
    let (mut value, mut quoted) = (Vec::new(), rest.strip_prefix(b"\"").unwrap_or_default());
    while let Some(byte) = quoted.split_off_first() {
        match (byte, quoted.first()) {
            (b'"', _) => {
                *rest = &quoted[quoted.iter().position(|byte| *byte == b';').unwrap_or(quoted.len())..];
                return value;
            }
            (b'\\', Some(b'"' | b'\\')) => value.extend(quoted.split_off_first()),
            _ => value.push(*byte),
        }
    }
    let (value, after) = rest.split_at(rest.iter().position(|byte| *byte == b';').unwrap_or(rest.len()));
    *rest = after;
    value.trim_ascii().to_vec()
}

/// Encodes the parts, and names the boundary in `Content-Type`. The same parts always give the same bytes.
pub(super) fn multipart(parts: &[Part], headers: &mut Headers) -> Vec<u8> {
    let mut boundary = "------------------------form0boundary000".to_owned();
    while parts.iter().any(|part| part.content.windows(boundary.len()).any(|it| it == boundary.as_bytes())) {
        boundary.push('x');
    }
    let given = Some(message::media_type(headers)).filter(|given| given.starts_with("multipart/"));
    let media_type = given.as_deref().unwrap_or("multipart/form-data");
    message::set(headers, "Content-Type", &format!("{media_type}; boundary={boundary}"));
    let escaped = |name: &str| name.replace('"', "%22").replace('\r', "%0D").replace('\n', "%0A");
    let mut body = Vec::new();
    for part in parts {
        let mut head =
            format!("--{boundary}\r\nContent-Disposition: form-data; name=\"{}\"", escaped(&part.name));
        head.extend(part.file_name.iter().map(|name| format!("; filename=\"{}\"", escaped(name))));
        head.extend(part.media_type.iter().map(|media_type| format!("\r\nContent-Type: {media_type}")));
        body.extend([head.as_bytes(), b"\r\n\r\n", &part.content, b"\r\n"].concat());
    }
    body.extend(format!("--{boundary}--\r\n").bytes());
    body
}

/// Restores `\r\n` in a multipart body that has only `\n`, which is all that `cmd` can express.
pub(super) fn with_carriage_returns(body: Vec<u8>, headers: &Headers) -> Vec<u8> {
    match message::media_type(headers).starts_with("multipart/") && !body.contains(&b'\r') {
        true => body.split(|byte| *byte == b'\n').collect::<Vec<_>>().join(&b"\r\n"[..]),
        false => body,
    }
}
