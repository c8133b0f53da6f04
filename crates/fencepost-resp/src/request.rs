//! Parses commands from a client's input: RESP arrays, and inline commands as typed by a person.

use super::number::parse_integer;
use super::reply::{Bytes, Failure};

/// Limits of Redis: the bytes of a line, the arguments of a command, and the bytes of an argument.
const MAX_LINE: usize = 64 * 1024;
const MAX_ARGUMENTS: i64 = 1024 * 1024;
const MAX_BULK: i64 = 512 * 1024 * 1024;

/// Takes the first command from the front of `input`. `None` if it is not complete yet. The caller
/// has to ignore an empty command, and to close the connection after an error.
pub fn next_command(input: &mut Bytes) -> Result<Option<Vec<Bytes>>, Failure> {
    let mut reader = Reader { input, at: 0 };
    let command = match reader.input.first() {
        None => return Ok(None),
        Some(b'*') => reader.array()?,
        Some(_) => reader.inline_command()?,
    };
    if command.is_some() {
        let read = reader.at;
        input.drain(..read);
    }
    Ok(command)
}

struct Reader<'a> {
    input: &'a [u8],
    at: usize,
}

impl<'a> Reader<'a> {
    fn array(&mut self) -> Result<Option<Vec<Bytes>>, Failure> {
        let Some(line) = self.line("too big mbulk count string")? else { return Ok(None) };
        let length = parse_integer(&line[1..]).filter(|length| *length <= MAX_ARGUMENTS);
        let length = length.ok_or_else(|| protocol_error("invalid multibulk length"))?;
        let mut arguments = Vec::new();
        for _ in 0..length.max(0) {
            let Some(line) = self.line("too big bulk count string")? else { return Ok(None) };
            let Some(b'$') = line.first() else {
                let found = line.first().map_or('\r', |byte| char::from(*byte));
                return Err(protocol_error(&format!("expected '$', got '{found}'")));
            };
            let length = parse_integer(&line[1..]).filter(|length| (0..=MAX_BULK).contains(length));
            let length = length.ok_or_else(|| protocol_error("invalid bulk length"))? as usize;
            let Some(bytes) = self.input.get(self.at..self.at + length + 2) else { return Ok(None) };
            arguments.push(bytes[..length].to_vec());
            self.at += length + 2;
        }
        Ok(Some(arguments))
    }

    fn inline_command(&mut self) -> Result<Option<Vec<Bytes>>, Failure> {
        let rest = &self.input[self.at..];
        let Some(end) = rest.iter().position(|byte| *byte == b'\n') else {
            let too_long = rest.len() > MAX_LINE;
            return if too_long { Err(protocol_error("too big inline request")) } else { Ok(None) };
        };
        self.at += end + 1;
        let line = rest[..end].strip_suffix(b"\r").unwrap_or(&rest[..end]);
        words(line).map(Some).ok_or_else(|| protocol_error("unbalanced quotes in request"))
    }

    /// The next line, without its line ending. `None` if it is not complete yet.
    fn line(&mut self, too_long: &str) -> Result<Option<&'a [u8]>, Failure> {
        let rest = &self.input[self.at..];
        let Some(end) = rest.iter().position(|byte| *byte == b'\r').filter(|end| end + 1 < rest.len()) else {
            return if rest.len() > MAX_LINE { Err(protocol_error(too_long)) } else { Ok(None) };
        };
        self.at += end + 2;
        Ok(Some(&rest[..end]))
    }
}

fn protocol_error(what: &str) -> Failure {
    Failure::new(format!("ERR Protocol error: {what}"))
}

/// Splits a line into words, some of them quoted. `None` if a quote is not closed or is followed by text.
fn words(line: &[u8]) -> Option<Vec<Bytes>> {
    let mut rest = line;
    let mut words = Vec::new();
    loop {
        rest = rest.trim_ascii_start();
        if rest.is_empty() {
            return Some(words);
        }
        let mut word = Vec::new();
        let mut quote = None;
        loop {
            match (quote, rest) {
                (None, []) => break,
                (Some(_), []) => return None,
                (None, [byte, ..]) if byte.is_ascii_whitespace() => break,
                (None, [byte @ (b'"' | b'\''), after @ ..]) => (quote, rest) = (Some(*byte), after),
                (Some(closing), [byte, after @ ..]) if *byte == closing => {
                    if after.first().is_some_and(|next| !next.is_ascii_whitespace()) {
                        return None;
                    }
                    rest = after;
                    break;
                }
                (Some(b'"'), [b'\\', ..]) => rest = escaped(rest, &mut word),
                (Some(b'\''), [b'\\', b'\'', after @ ..]) => {
                    word.push(b'\'');
                    rest = after;
                }
                (_, [byte, after @ ..]) => {
                    word.push(*byte);
                    rest = after;
                }
            }
        }
        words.push(word);
    }
}

/// Reads one escape, which begins with a backslash, and returns the text after it.
fn escaped<'a>(text: &'a [u8], word: &mut Bytes) -> &'a [u8] {
    let digit = |byte: u8| char::from(byte).to_digit(16);
    if let [_, b'x', high, low, rest @ ..] = text
        && let (Some(high), Some(low)) = (digit(*high), digit(*low))
    {
        word.push((high * 16 + low) as u8);
        return rest;
    }
    let [_, byte, rest @ ..] = text else {
        word.push(b'\\');
        return &text[1..];
    };
    word.push(match byte {
        b'n' => b'\n',
        b'r' => b'\r',
        b't' => b'\t',
        b'b' => 8,
        b'a' => 7,
        other => *other,
    });
    rest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn all(input: &[u8]) -> Vec<Vec<Bytes>> {
        let mut input = input.to_vec();
        std::iter::from_fn(|| next_command(&mut input).expect("the input is valid")).collect()
    }

    #[test]
    fn a_command_may_come_in_any_pieces() {
        let text = b"*2\r\n$3\r\nGET\r\n$2\r\n\r\n\r\n";
        for end in 0..text.len() {
            let mut input = text[..end].to_vec();
            assert_eq!(next_command(&mut input), Ok(None), "{end} bytes");
            assert_eq!(input.len(), end, "nothing is taken");
        }
        assert_eq!(
            all(&text.repeat(2)),
            [[b"GET".to_vec(), b"\r\n".to_vec()], [b"GET".to_vec(), b"\r\n".to_vec()]]
        );
    }

    #[test]
    fn lines_are_split_into_words() {
        let line = b"set 'it\\'s' \"a\\x41\\n\"  b\r\nping\n";
        let words: Vec<Vec<Bytes>> =
            vec![vec!["set".into(), "it's".into(), "aA\n".into(), "b".into()], vec!["ping".into()]];
        assert_eq!(all(line), words);
        assert!(next_command(&mut b"get \"a\n".to_vec()).is_err());
        assert!(next_command(&mut b"get \"a\"b\n".to_vec()).is_err());
    }

    #[test]
    fn what_is_not_the_protocol_is_refused() {
        for (input, text) in [
            ("*a\r\n", "ERR Protocol error: invalid multibulk length"),
            ("*1\r\n:3\r\n", "ERR Protocol error: expected '$', got ':'"),
            ("*1\r\n$-1\r\n", "ERR Protocol error: invalid bulk length"),
        ] {
            assert_eq!(next_command(&mut input.into()), Err(Failure::new(text)));
        }
    }
}
