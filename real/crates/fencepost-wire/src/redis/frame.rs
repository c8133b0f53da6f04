//! Splits the data of the Redis protocol, versions 2 and 3, into messages.

/// Finds the end of a message that arrives in parts. It reads no byte twice, and does not recurse.
#[derive(Debug, Default)]
pub struct Scanner {
    /// The start of the next element. It lies beyond the bytes while a string is incomplete.
    at: usize,
    /// The position up to which the current line has no end.
    searched: usize,
    /// The number of elements that are still missing; `None` before the first line is complete.
    missing: Option<usize>,
}

impl Scanner {
    /// Returns the length of the message that `bytes` begins with, and resets the scanner.
    /// After `None`, call it again with the same bytes and those that follow.
    pub fn length(&mut self, bytes: &[u8]) -> Option<usize> {
        while self.missing != Some(0) {
            let from = self.at.max(self.searched);
            let Some(offset) = bytes.get(from..)?.iter().position(|byte| *byte == b'\n') else {
                self.searched = bytes.len();
                return None;
            };
            let line = &bytes[self.at..=from + offset];
            let (size, elements) = announced(line);
            self.at = (self.at + line.len()).saturating_add(size);
            self.missing = Some((self.missing.unwrap_or(1) - 1).saturating_add(elements));
        }
        (self.at <= bytes.len()).then(|| std::mem::take(self).at)
    }

    /// Removes the complete messages from the buffer, and returns them.
    pub fn take(&mut self, buffer: &mut Vec<u8>) -> Vec<Vec<u8>> {
        let (mut taken, mut at) = (Vec::new(), 0);
        while let Some(size) = self.length(&buffer[at..]) {
            taken.push(buffer[at..at + size].to_vec());
            at += size;
        }
        buffer.drain(..at);
        taken
    }
}

/// The numbers of bytes and of elements that follow the first line of an element.
pub(super) fn announced(line: &[u8]) -> (usize, usize) {
    match (line[0], count(line)) {
        (b'$' | b'=' | b'!', Some(size)) => (size.saturating_add(2), 0),
        (b'*' | b'~' | b'>', Some(count)) => (0, count),
        (b'%', Some(pairs)) => (0, pairs.saturating_mul(2)),
        // A RESP3 attribute map precedes the message that it annotates, so read one more element.
        (b'|', Some(pairs)) => (0, pairs.saturating_mul(2).saturating_add(1)),
        _ => (0, 0),
    }
}

/// The number after the type byte of a line; `None` if there is none, or if it is negative.
fn count(line: &[u8]) -> Option<usize> {
    std::str::from_utf8(line.get(1..)?).ok()?.trim_end().parse().ok()
}

/// The length of the first complete message in the bytes; `None` if it is not complete yet.
///
/// Anything that is not a message of the protocol counts as one line.
pub fn length(bytes: &[u8]) -> Option<usize> {
    Scanner::default().length(bytes)
}

/// Removes the complete messages from the buffer. Keep a [`Scanner`] instead if messages can be large.
pub fn take(buffer: &mut Vec<u8>) -> Vec<Vec<u8>> {
    Scanner::default().take(buffer)
}

/// Splits an encoded Redis command into its name and arguments.
pub fn words(command: &[u8]) -> Vec<Vec<u8>> {
    if command.first() != Some(&b'*') {
        return inline_words(command);
    }
    let after_line =
        |bytes: &[u8]| bytes.iter().position(|byte| *byte == b'\n').map_or(bytes.len(), |at| at + 1);
    let (mut words, mut at) = (Vec::new(), after_line(command));
    while let Some(size) = length(&command[at..]) {
        let word = &command[at..at + size];
        let head = after_line(word);
        words.push(word[head..size.saturating_sub(2).max(head)].to_vec());
        at += size;
    }
    words
}

/// Splits a line at spaces outside quotes. A backslash inside quotes keeps the next byte as it is.
fn inline_words(line: &[u8]) -> Vec<Vec<u8>> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<Vec<u8>>, None);
    let mut bytes = line.iter().copied();
    while let Some(byte) = bytes.next() {
        match (quote, byte) {
            (None, b'"' | b'\'') => {
                quote = Some(byte);
                word.get_or_insert_default();
            }
            (None, _) if byte.is_ascii_whitespace() => words.extend(word.take()),
            (Some(_), b'\\') => word.get_or_insert_default().extend(bytes.next()),
            (Some(open), _) if open == byte => quote = None,
            _ => word.get_or_insert_default().push(byte),
        }
    }
    words.extend(word);
    words
}

/// The name of a command in capitals; empty if it has no words.
pub fn name(words: &[Vec<u8>]) -> Vec<u8> {
    words.first().map(|name| name.to_ascii_uppercase()).unwrap_or_default()
}

/// The number in an integer reply; `None` for any other reply.
pub fn integer(reply: &[u8]) -> Option<i64> {
    std::str::from_utf8(reply).ok()?.strip_prefix(':')?.trim_end().parse().ok()
}

/// Encodes a command as clients send it.
pub fn command(words: &[&[u8]]) -> Vec<u8> {
    let mut bytes = format!("*{}\r\n", words.len()).into_bytes();
    for word in words {
        bytes.extend(format!("${}\r\n", word.len()).bytes());
        bytes.extend(*word);
        bytes.extend(b"\r\n");
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_end_where_the_protocol_says() {
        for message in [
            "+OK\r\n",
            "$-1\r\n",
            "$3\r\na\r\n\r\n",
            "*2\r\n:1\r\n*1\r\n$0\r\n\r\n",
            "%1\r\n+a\r\n:1\r\n",
            "|1\r\n+ttl\r\n:9\r\n$1\r\nx\r\n",
            "*-1\r\n",
            "_\r\n",
        ] {
            let bytes = message.as_bytes();
            assert_eq!(length(&[bytes, b"+next\r\n"].concat()), Some(bytes.len()), "{message:?}");
            for part in 0..bytes.len() {
                assert_eq!(length(&bytes[..part]), None, "{part} bytes of {message:?}");
            }
        }
    }

    #[test]
    fn deep_nesting_and_huge_lengths_are_only_incomplete() {
        let deep = b"*1\r\n".repeat(200_000);
        assert_eq!(length(&deep), None);
        assert_eq!(length(&[&deep[..], b":1\r\n"].concat()), Some(deep.len() + 4));
        for kind in ['$', '*', '%', '|'] {
            assert_eq!(length(format!("{kind}{}\r\n:1\r\n", usize::MAX).as_bytes()), None);
        }
    }

    #[test]
    fn an_inline_command_may_have_quotes_and_a_bare_line_feed() {
        let taken = take(&mut b"SET  \"a b\" ''\nGET".to_vec());
        assert_eq!(words(&taken.concat()), [&b"SET"[..], b"a b", b""]);
    }

    #[test]
    fn a_command_is_read_as_it_was_written() {
        let written: [&[u8]; 4] = [b"SET", b"a key", b"", b"\r\n$1"];
        let mut buffer = [command(&written), b"PING now\r\n*1\r\n$4\r\nPI".to_vec()].concat();
        let taken: Vec<_> = take(&mut buffer).iter().map(|bytes| words(bytes)).collect();
        assert_eq!(taken, [written.map(<[u8]>::to_vec).to_vec(), vec![b"PING".to_vec(), b"now".to_vec()]]);
        assert_eq!(buffer, b"*1\r\n$4\r\nPI");
    }
}
