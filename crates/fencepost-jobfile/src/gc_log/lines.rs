//! Splits a log into lines, and removes what terminals and editors have added to them.

use super::pattern;
use anstream::adapter::strip_str;
use regex::Regex;
use std::borrow::Cow;
use std::sync::LazyLock;

/// Matches colours as syslog and `cat -v` spell them. It also matches byte-order marks of joined files, and the zero
/// bytes that `copytruncate` leaves.
static NOISE: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?:#033|\^\[|\\x1[bB]|\\033)\[[0-9;?]*[A-Za-z]|[\x00\x1a\u{200b}\u{feff}]+"));

/// Returns the lines of a log. A line ends with LF, CR LF or CR.
pub(crate) fn lines(log: &[u8]) -> impl Iterator<Item = Cow<'_, str>> {
    let lines = log.split_inclusive(|byte| *byte == b'\n').flat_map(|line| {
        let end = line.iter().rposition(|byte| !b"\r\n".contains(byte)).map_or(0, |last| last + 1);
        line[..end].split(|byte| *byte == b'\r')
    });
    lines.map(|line| cleaned(String::from_utf8_lossy(line)))
}

pub(super) fn cleaned(line: Cow<'_, str>) -> Cow<'_, str> {
    let line = if line.contains('\x1b') { Cow::Owned(strip_str(&line).to_string()) } else { line };
    let line =
        if NOISE.is_match(&line) { Cow::Owned(NOISE.replace_all(&line, "").into_owned()) } else { line };
    // Text that was copied from a web page has no-break spaces.
    let is_odd_space = |letter: char| !letter.is_ascii() && letter.is_whitespace();
    if line.contains(is_odd_space) { Cow::Owned(line.replace(is_odd_space, " ")) } else { line }
}
