//! Reads lines of bounded length, with their numbers.

use super::document::{LongLists, Nesting};
use super::limits::LINE_BYTES;
use super::{ReadError, unreadable};
use std::cell::Cell;
use std::io::{self, BufRead, Read};
use std::rc::Rc;

/// Turns CRLF and CR into LF, and counts the lines.
pub(super) struct LineFeeds<R> {
    source: R,
    is_after_return: bool,
    is_in_line: bool,
    lines: Rc<Cell<u64>>,
}

impl<R: Read> Read for LineFeeds<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.translate(buffer)?;
        if let Some((last, before)) = buffer[..read].split_last() {
            let starts = memchr::memchr_iter(b'\n', before).count() as u64 + u64::from(!self.is_in_line);
            self.lines.set(self.lines.get() + starts);
            self.is_in_line = *last != b'\n';
        }
        Ok(read)
    }
}

impl<R: Read> LineFeeds<R> {
    pub fn new(source: R, lines: Rc<Cell<u64>>) -> LineFeeds<R> {
        LineFeeds { source, is_after_return: false, is_in_line: false, lines }
    }

    fn translate(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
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
    /// Bytes that were read too early. They come before those of the source.
    returned: io::Cursor<Vec<u8>>,
    /// The number of the line that the next byte belongs to.
    number: u64,
    bytes: Vec<u8>,
    /// Whether a JSON object is returned as one line, however it is laid out.
    joins_objects: bool,
    lists: LongLists,
    /// Whether the last line had its line break.
    pub is_terminated: bool,
    /// Whether the next line begins with white space, as of the last call of `is_at_end`.
    pub is_next_indented: bool,
}

impl<R: BufRead> Lines<R> {
    pub fn new(source: R, number: u64, joins_objects: bool) -> Lines<R> {
        let (returned, bytes, lists) = Default::default();
        Lines {
            source,
            returned,
            number,
            bytes,
            joins_objects,
            lists,
            is_terminated: true,
            is_next_indented: false,
        }
    }

    /// Puts the next line into `text`, and returns its number; `None` at the end. A JSON object that is too long
    /// is returned in parts: once for each element of its list.
    pub fn next_line(&mut self, text: &mut String) -> Result<Option<u64>, ReadError> {
        loop {
            self.bytes.clear();
            let is_value = self.find_value()?;
            let number = self.number;
            if is_value {
                self.read_value()?;
            } else if !self.read_line()? {
                return Ok(None);
            }
            if self.bytes.len() > LINE_BYTES
                && let Some(start) = self.lists.enter(&self.bytes)
            {
                let rest = self.bytes.split_off(start);
                self.number = number + memchr::memchr_iter(b'\n', &self.bytes).count() as u64;
                self.put_back(rest);
                continue;
            }
            decode(number, &self.bytes, text)?;
            self.lists.enclose(text);
            return Ok(Some(number));
        }
    }

    /// The number of bytes at the start of the last line that only repeat what encloses it.
    pub fn repeated(&self) -> usize {
        self.lists.repeated()
    }

    /// Whether only white space is left.
    pub fn is_at_end(&mut self) -> Result<bool, ReadError> {
        let next = self.skip(b"\n")?;
        self.is_next_indented = matches!(next, Some(b' ' | b'\t'));
        Ok(next.is_none() || next == Some(b' ') && self.skip(b" \n")?.is_none())
    }

    /// Moves to the next line or JSON value, and returns whether it is a value.
    fn find_value(&mut self) -> Result<bool, ReadError> {
        if self.lists.is_empty() {
            return Ok(self.joins_objects && self.skip(b"[], \t\n")? == Some(b'{'));
        }
        let next = self.skip(b", \t\n")?;
        if next == Some(b']') {
            let start = self.lists.leave();
            self.put_back(start);
        }
        Ok(next.is_some())
    }

    fn put_back(&mut self, mut bytes: Vec<u8>) {
        bytes.extend(&self.returned.get_ref()[self.returned.position() as usize..]);
        self.returned = io::Cursor::new(bytes);
    }

    /// Passes the next bytes to `take`, which returns how many of them it has used.
    fn advance(&mut self, take: impl FnOnce(&[u8], &mut Vec<u8>) -> usize) -> Result<usize, ReadError> {
        let is_returned = (self.returned.position() as usize) < self.returned.get_ref().len();
        let source: &mut dyn BufRead = if is_returned { &mut self.returned } else { &mut self.source };
        let next = source.fill_buf().map_err(|error| unreadable(self.number, &error))?;
        let used = take(next, &mut self.bytes);
        self.number += next[..used].iter().filter(|byte| **byte == b'\n').count() as u64;
        source.consume(used);
        Ok(used)
    }

    /// Consumes these bytes, and returns the first other one.
    fn skip(&mut self, bytes: &[u8]) -> Result<Option<u8>, ReadError> {
        let mut other = None;
        let is_skipped = |byte: &&u8| bytes.iter().any(|it| it == *byte);
        while other.is_none() {
            let used = self.advance(|next, _| {
                let length = next.iter().take_while(is_skipped).count();
                other = next.get(length).copied();
                length
            })?;
            if used == 0 {
                break;
            }
        }
        Ok(other)
    }

    /// Reads a line without its line break, or the start of one that is too long. Returns `false` at the end.
    fn read_line(&mut self) -> Result<bool, ReadError> {
        let mut is_terminated = false;
        while !is_terminated && self.bytes.len() <= LINE_BYTES {
            let used = self.advance(|next, line| {
                let next = &next[..next.len().min(LINE_BYTES + 1 - line.len())];
                let end = memchr::memchr(b'\n', next);
                is_terminated = end.is_some();
                line.extend(&next[..end.unwrap_or(next.len())]);
                end.map_or(next.len(), |end| end + 1)
            })?;
            if used == 0 {
                break;
            }
        }
        let is_line = is_terminated || !self.bytes.is_empty();
        self.is_terminated = is_terminated || !is_line && self.is_terminated;
        Ok(is_line)
    }

    /// Reads a JSON value, or the start of one that is too long.
    fn read_value(&mut self) -> Result<(), ReadError> {
        let (mut nesting, mut is_complete) = (Nesting::default(), false);
        while !is_complete && self.bytes.len() <= LINE_BYTES {
            let used = self.advance(|next, value| {
                let next = &next[..next.len().min(LINE_BYTES + 1 - value.len())];
                let end = next.iter().position(|byte| nesting.ends_with(*byte));
                is_complete = end.is_some();
                let length = end.map_or(next.len(), |end| end + 1);
                value.extend(&next[..length]);
                length
            })?;
            if used == 0 {
                break;
            }
        }
        Ok(())
    }
}

/// Decodes a line as UTF-8. Drops colours and the byte-order mark of a joined file.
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
    text.push_str(String::from_utf8_lossy(bytes).trim_start_matches('\u{feff}'));
    if text.contains('\x1b') {
        *text = anstream::adapter::strip_str(text).to_string();
    }
    Ok(())
}
