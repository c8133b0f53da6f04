//! Writes a change into a user's text file, and leaves its encoding and its other lines as they are.

use crate::whole_file;
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use similar::{Algorithm, DiffTag, capture_diff_slices};
use std::path::Path;
use std::{fs, io};

/// Returns `edited` with the line ends of `original`. An unchanged line keeps its own end, and a new one gets that of
/// the first line.
pub fn with_line_ends_of(original: &str, edited: &str) -> String {
    let whole_lines = Vec::from_iter(original.split_inclusive('\n'));
    let usual_end = if whole_lines.first().is_some_and(|it| it.ends_with("\r\n")) { "\r\n" } else { "\n" };
    let old_lines = Vec::from_iter(original.lines());
    let new_lines = Vec::from_iter(edited.lines());
    let mut text = String::new();
    for change in capture_diff_slices(Algorithm::Myers, &old_lines, &new_lines) {
        if change.tag() == DiffTag::Equal {
            text.extend(whole_lines[change.old_range()].iter().copied());
            continue;
        }
        for line in &new_lines[change.new_range()] {
            // The last line of the original may have no end.
            if !text.is_empty() && !text.ends_with('\n') {
                text += usual_end;
            }
            text += line;
            text += usual_end;
        }
    }
    text
}

/// Replaces the text of a file, so that [`TextFile::read`](crate::TextFile::read) then returns `text`. The file keeps
/// its encoding and its byte-order mark.
pub fn rewrite(path: &Path, text: &str) -> io::Result<()> {
    whole_file::replace(path, &encoded_like(&fs::read(path)?, text))
}

fn encoded_like(original: &[u8], text: &str) -> Vec<u8> {
    let (old_text, ..) = UTF_8.decode(original);
    let is_of_classic_mac = old_text.contains('\r') && !old_text.contains('\n');
    let text = if is_of_classic_mac { text.replace('\n', "\r") } else { text.to_owned() };
    let (encoding, mark_length) = Encoding::for_bom(original).unwrap_or((UTF_8, 0));
    let mut bytes = original[..mark_length].to_vec();
    // `encoding_rs` only decodes UTF-16.
    if encoding == UTF_16LE {
        bytes.extend(text.encode_utf16().flat_map(u16::to_le_bytes));
    } else if encoding == UTF_16BE {
        bytes.extend(text.encode_utf16().flat_map(u16::to_be_bytes));
    } else {
        bytes.extend(text.bytes());
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_changed_lines_change() {
        for (original, edited, expected) in [
            ("a\nb\n", "a\nc\nb\n", "a\nc\nb\n"),
            ("a\r\nb\r\n", "a\nc\n", "a\r\nc\r\n"),
            ("a\r\nb\r\n", "a\r\nc\nb\r\n", "a\r\nc\r\nb\r\n"),
            ("a\nb\r\nc\nd\r\n", "a\nb\nx\nd\n", "a\nb\r\nx\nd\r\n"),
            ("a\r\nb", "x\nb\n", "x\r\nb"),
            ("a\r\nb", "a\nb\nc\n", "a\r\nb\r\nc\r\n"),
            ("", "a\n", "a\n"),
        ] {
            assert_eq!(with_line_ends_of(original, edited), expected, "{original:?}");
        }
    }
}
