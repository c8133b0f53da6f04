//! Splits EDN and JSON into tokens. JSON is read like EDN, with other white space.

use super::limits::{LINE_BYTES, RECORD_BYTES, TEXT_BYTES};
use super::{ReadError, unreadable};
use std::io::BufRead;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    /// Colons begin keywords, commas are white space, and semicolons begin comments.
    Edn,
    /// Colons and commas are white space.
    Json,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Token {
    /// `[`, `(` or `#{`.
    Open,
    /// `{`.
    OpenMap,
    /// `]`, `)` or `}`.
    Close,
    Text(String),
    /// A number, a symbol, or a keyword with its colon.
    Word(String),
    /// `#name` before a value, which gives the value's type.
    Tag,
    /// `#_`, which leaves the next value out.
    Discard,
}

pub(super) struct Lexer<R> {
    source: R,
    pub syntax: Syntax,
    pub line: u64,
    /// The line of the last token, or of the last text inside a string.
    pub token_line: u64,
    /// Bytes of text read since the record began.
    pub bytes: usize,
    /// Whether the end of the source has been reached.
    pub is_at_end: bool,
}

impl<R: BufRead> Lexer<R> {
    pub fn new(source: R, syntax: Syntax) -> Lexer<R> {
        Lexer { source, syntax, line: 1, token_line: 1, bytes: 0, is_at_end: false }
    }

    pub fn refuse(&self, message: impl Into<String>) -> ReadError {
        ReadError::new(self.line, message, "give the history as Jepsen stores it: one map for each event")
    }

    fn peek(&mut self) -> Result<Option<u8>, ReadError> {
        loop {
            match self.source.fill_buf() {
                Ok(buffer) => {
                    self.is_at_end = buffer.is_empty();
                    return Ok(buffer.first().copied());
                }
                Err(error) if error.kind() == std::io::ErrorKind::Interrupted => {}
                Err(error) => return Err(unreadable(self.line, &error)),
            }
        }
    }

    fn skip(&mut self, byte: u8) {
        self.source.consume(1);
        self.line += u64::from(byte == b'\n');
    }

    pub fn next_token(&mut self) -> Result<Option<Token>, ReadError> {
        self.next_byte()?.map(|byte| self.word_from(byte)).transpose()
    }

    /// Skips white space and comments, and returns the first byte of the next token without consuming it.
    pub fn next_byte(&mut self) -> Result<Option<u8>, ReadError> {
        loop {
            let Some(byte) = self.peek()? else { return Ok(None) };
            match byte {
                b';' if self.syntax == Syntax::Edn => self.comment()?,
                b',' => self.skip(byte),
                b':' if self.syntax == Syntax::Json => self.skip(byte),
                byte if byte.is_ascii_whitespace() => self.skip(byte),
                _ => {
                    self.token_line = self.line;
                    return Ok(Some(byte));
                }
            }
        }
    }

    pub fn rest_of_line(&mut self) -> Result<String, ReadError> {
        let (mut bytes, mut text) = (Vec::new(), String::new());
        while let Some(byte) = self.peek()?.filter(|byte| *byte != b'\n' && bytes.len() <= LINE_BYTES) {
            bytes.push(byte);
            self.skip(byte);
        }
        super::lines::decode(self.line, &bytes, &mut text)?;
        Ok(text)
    }

    fn comment(&mut self) -> Result<(), ReadError> {
        while let Some(byte) = self.peek()?.filter(|byte| *byte != b'\n') {
            self.skip(byte);
        }
        Ok(())
    }

    fn word_from(&mut self, byte: u8) -> Result<Token, ReadError> {
        match byte {
            b'"' => self.text(),
            b'[' | b'(' | b'{' | b']' | b')' | b'}' => {
                self.skip(byte);
                Ok(match byte {
                    b'[' | b'(' => Token::Open,
                    b'{' => Token::OpenMap,
                    _ => Token::Close,
                })
            }
            b'#' => self.dispatch(),
            b'\\' => {
                self.skip(byte);
                let Some(first) = self.peek()? else {
                    return Err(self.refuse("the file ends inside a value"));
                };
                self.skip(first);
                self.bare(vec![b'\\', first]).map(Token::Word)
            }
            _ => Ok(Token::Word(self.bare(Vec::new())?)),
        }
    }

    fn dispatch(&mut self) -> Result<Token, ReadError> {
        self.skip(b'#');
        match self.peek()? {
            Some(b'{') => {
                self.skip(b'{');
                Ok(Token::Open)
            }
            Some(b'_') => {
                self.skip(b'_');
                Ok(Token::Discard)
            }
            Some(_) => self.bare(Vec::new()).map(|_| Token::Tag),
            None => Err(self.refuse("the file ends inside a value")),
        }
    }

    /// Reads the rest of an unquoted token. `word` holds the bytes that were already read.
    fn bare(&mut self, mut word: Vec<u8>) -> Result<String, ReadError> {
        while let Some(byte) = self.peek()? {
            let ends = byte.is_ascii_whitespace()
                || matches!(byte, b',' | b'"' | b';' | b'[' | b']' | b'(' | b')' | b'{' | b'}')
                || (byte == b':' && self.syntax == Syntax::Json);
            if ends {
                break;
            }
            self.grow(&mut word, byte)?;
            self.skip(byte);
        }
        if word.is_empty() {
            return Err(self.refuse("there is a letter that begins no value"));
        }
        Ok(String::from_utf8_lossy(&word).into_owned())
    }

    fn grow(&mut self, text: &mut Vec<u8>, byte: u8) -> Result<(), ReadError> {
        self.bytes += 1;
        if text.len() >= TEXT_BYTES || self.bytes > RECORD_BYTES {
            return Err(self.refuse(format!(
                "a text is longer than {TEXT_BYTES} bytes, or a record than {RECORD_BYTES}"
            )));
        }
        text.push(byte);
        Ok(())
    }

    fn text(&mut self) -> Result<Token, ReadError> {
        self.skip(b'"');
        let (begun, mut text) = (self.line, Vec::new());
        loop {
            let Some(byte) = self.peek()? else {
                return Err(self.refuse(format!("the string that begins in line {begun} never ends")));
            };
            self.token_line = self.line;
            self.skip(byte);
            match byte {
                b'"' => return Ok(Token::Text(String::from_utf8_lossy(&text).into_owned())),
                b'\\' => self.escape(&mut text)?,
                byte => self.grow(&mut text, byte)?,
            }
        }
    }

    fn escape(&mut self, text: &mut Vec<u8>) -> Result<(), ReadError> {
        let Some(byte) = self.peek()? else { return Ok(()) };
        self.skip(byte);
        match byte {
            b'n' => self.grow(text, b'\n'),
            b't' => self.grow(text, b'\t'),
            b'r' => self.grow(text, b'\r'),
            b'u' => {
                // Do not decode Unicode escapes, because strings are only compared with each other.
                self.grow(text, b'\\')?;
                self.grow(text, b'u')
            }
            byte => self.grow(text, byte),
        }
    }
}
