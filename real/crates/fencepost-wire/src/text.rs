//! Makes short, stable texts from the data of programs.

use sha1::{Digest, Sha1};

/// The greatest number of characters in the text of a statement.
const MAX_LINE: usize = 120;

/// Returns the text as one line of at most 120 characters.
pub fn one_line(text: &str) -> String {
    let mut line: Vec<char> =
        text.trim().chars().take(MAX_LINE + 1).map(|c| if c.is_control() { ' ' } else { c }).collect();
    if line.len() > MAX_LINE {
        line.splice(MAX_LINE - 1.., ['…']);
    }
    line.into_iter().collect()
}

/// The SHA-1 digest in hexadecimal digits.
pub fn digest(bytes: &[u8]) -> String {
    Sha1::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Parses JSON. Other text stays text, and binary data give their length and their digest.
pub fn content(bytes: &[u8]) -> serde_json::Value {
    serde_json::from_slice(bytes).unwrap_or_else(|_| match str::from_utf8(bytes) {
        Ok(text) => text.into(),
        Err(_) => format!("<{} bytes, SHA-1 {:.16}>", bytes.len(), digest(bytes)).into(),
    })
}

/// Replaces the random MIME boundaries that `headers` declares, so that equal content gives equal text.
pub fn without_boundaries(headers: &str, body: &str) -> String {
    let values = headers.split("boundary=").skip(1).take(16);
    let boundaries =
        values.filter_map(|rest| rest.trim_start_matches('"').split(['"', ';', '\r', '\n']).next());
    boundaries
        .filter(|boundary| boundary.len() >= 8)
        .fold(body.to_owned(), |body, boundary| body.replace(boundary, "boundary"))
}
