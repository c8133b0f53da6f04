//! Reads lines of bounded length, with their numbers.

use super::limits::LINE_BYTES;
use super::{ReadError, unreadable};
use std::io::{self, BufRead, Read};

/// Turns CRLF and CR into LF.
pub(super) struct LineFeeds<R> {
    source: R,
    is_after_return: bool,
}

impl<R> LineFeeds<R> {
    pub fn new(source: R) -> LineFeeds<R> {
        LineFeeds { source, is_after_return: false }
    }
}

impl<R: Read> Read for LineFeeds<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let read = self.source.read(buffer)?;
            if read == 0 || !self.is_after_return && !buffer[..read].contains(&b'\r') {
                return Ok(read);
            }
            let mut kept = 0;
            for place in 0..read {
                let byte = buffer[place];
                buffer[kept] = if byte == b'\r' { b'\n' } else { byte };
                kept += usize::from(byte != b'\n' || !self.is_after_return);
                self.is_after_return = byte == b'\r';
            }
            if kept > 0 {
                return Ok(kept);
            }
        }
    }
}

pub(super) struct Lines<R> {
    source: R,
    /// The number of the line that the next byte belongs to.
    number: u64,
    bytes: Vec<u8>,
    /// Whether a JSON object is returned as one line, however it is laid out.
    joins_objects: bool,
    /// Whether the last line had its line break.
    pub is_terminated: bool,
}

impl<R: BufRead> Lines<R> {
    pub fn new(source: R, first_line: u64, joins_objects: bool) -> Lines<R> {
        Lines { source, number: first_line, bytes: Vec::new(), joins_objects, is_terminated: true }
    }

    /// Puts the next line into `text`, and returns its number; `None` at the end.
    pub fn next_line(&mut self, text: &mut String) -> Result<Option<u64>, ReadError> {
        self.bytes.clear();
        let is_object = self.joins_objects && self.skip(b"[], \t\n")? == Some(b'{');
        let number = self.number;
        if is_object {
            self.read_object()?;
        } else {
            let read = self.source.by_ref().take(LINE_BYTES as u64 + 1).read_until(b'\n', &mut self.bytes);
            if read.map_err(|error| unreadable(number, &error))? == 0 {
                return Ok(None);
            }
            self.is_terminated = self.bytes.pop_if(|byte| *byte == b'\n').is_some();
            self.number += u64::from(self.is_terminated);
        }
        decode(number, &self.bytes, text)?;
        Ok(Some(number))
    }

    /// Whether only white space is left.
    pub fn is_at_end(&mut self) -> Result<bool, ReadError> {
        Ok(self.skip(b" \n")?.is_none())
    }

    /// Consumes these bytes, and returns the first other one.
    fn skip(&mut self, bytes: &[u8]) -> Result<Option<u8>, ReadError> {
        loop {
            match self.source.fill_buf().map_err(|error| unreadable(self.number, &error))?.first() {
                Some(byte) if bytes.contains(byte) => self.number += u64::from(*byte == b'\n'),
                other => return Ok(other.copied()),
            }
            self.source.consume(1);
        }
    }

    fn read_object(&mut self) -> Result<(), ReadError> {
        let (mut depth, mut is_in_text, mut is_escaped) = (0, false, false);
        while let Some(byte) = self.skip(b"")?.filter(|_| self.bytes.len() <= LINE_BYTES) {
            self.source.consume(1);
            self.number += u64::from(byte == b'\n');
            self.bytes.push(byte);
            match byte {
                _ if is_escaped => is_escaped = false,
                b'\\' => is_escaped = is_in_text,
                b'"' => is_in_text = !is_in_text,
                b'{' if !is_in_text => depth += 1,
                b'}' if !is_in_text => depth -= 1,
                _ => {}
            }
            if depth == 0 {
                break;
            }
        }
        Ok(())
    }
}

/// Decodes a line as UTF-8, or else as Latin-1. Drops colours and the byte-order mark of a joined file.
pub(super) fn decode(number: u64, line: &[u8], text: &mut String) -> Result<(), ReadError> {
    // A log that was truncated while it was open begins with zero bytes.
    let bytes = &line[line.iter().take_while(|byte| **byte == 0).count()..];
    if bytes.contains(&0) || bytes.is_empty() && line.len() > LINE_BYTES {
        let help = "a history is text in UTF-8, or in UTF-16 with a byte-order mark";
        return Err(ReadError::new(number, "it contains zero bytes, so it is not text", help));
    }
    if line.len() > LINE_BYTES {
        let message = format!("the line is longer than {LINE_BYTES} bytes");
        return Err(ReadError::new(number, message, "give one event in each line"));
    }
    text.clear();
    match std::str::from_utf8(bytes) {
        Ok(utf8) => text.push_str(utf8.trim_start_matches('\u{feff}')),
        // The line is cut off inside a character.
        Err(error) if error.error_len().is_none() && !bytes[..error.valid_up_to()].is_ascii() => {
            text.push_str(&String::from_utf8_lossy(bytes));
        }
        Err(_) => text.extend(bytes.iter().map(|byte| char::from(*byte))),
    }
    if text.contains('\x1b') {
        let is_parameter = |letter: char| letter.is_ascii_digit() || letter == ';';
        let mut pieces = text.split("\x1b[");
        let mut plain = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            match piece.trim_start_matches(is_parameter).strip_prefix(['m', 'K']) {
                Some(rest) => plain += rest,
                None => plain.extend(["\x1b[", piece]),
            }
        }
        *text = plain;
    }
    Ok(())
}
