//! Splits curl commands into words, as bash or the `cmd` of Windows would. Nothing is expanded or run.

use regex::Regex;
use std::sync::LazyLock;

/// An argument of a command. It is not always text, because `$'…'` can contain any byte.
pub(crate) type Word = Vec<u8>;

/// Why a command cannot be split into words.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Unreadable {
    OpenQuote,
    /// The command has this character of a variable, a pipe or a redirection.
    NeedsShell(char),
}

impl std::fmt::Display for Unreadable {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Unreadable::OpenQuote => write!(out, "a quote is not closed"),
            Unreadable::NeedsShell(sign) => write!(out, "the character {sign} needs a shell"),
        }
    }
}

/// The commands of a text, each with the number of its first line.
pub(super) struct Commands<'a> {
    rest: &'a [u8],
    line: usize,
    is_cmd: bool,
    /// Whether `^` is an escape between quotes too. Chrome once wrote it so, although `cmd` disagrees.
    has_quoted_carets: bool,
    /// Whether line breaks and operators end a command. Otherwise `&` and `$` are ordinary characters.
    is_list: bool,
}

/// The words of one request.
pub(crate) fn of_request(text: &str) -> Result<Vec<Word>, String> {
    let first = Commands { is_list: false, ..Commands::new(text) }.next();
    let mut words = first.map_or(Ok(Vec::new()), |(_, words)| words).map_err(|why| why.to_string())?;
    let is_separator = |word: &Word| matches!(&word[..], b";" | b"&" | b"&&");
    if words.windows(2).any(|pair| is_separator(&pair[0]) && is_curl(&pair[1])) {
        return Err("it has several commands; save them in a file, and type `--session FILE`".to_owned());
    }
    // A command from "Copy all as cURL" ends with a separator.
    let is_value = matches!(&words[..], [.., option, _] if super::arguments::takes_value(option));
    words.pop_if(|word| is_separator(word) && !is_value);
    Ok(words)
}

pub(super) fn is_curl(word: &[u8]) -> bool {
    matches!(word, b"curl" | b"curl.exe" | b"/usr/bin/curl")
}

impl Commands<'_> {
    pub fn new(text: &str) -> Commands<'_> {
        static CMD: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r#"^curl(\.exe +"|(\.exe)? [^']*?\^("|\s*$))"#).expect("the pattern is valid")
        });
        let first = text.lines().map(str::trim_start).find(|line| line.starts_with("curl"));
        // In bash, `^"` can be the end of a value.
        let is_cmd = first
            .is_some_and(|line| CMD.is_match(line) && (line.contains(" ^") || line.starts_with("curl.exe")));
        let has_quoted_carets = is_cmd && (text.contains(r#"^\^""#) || text.contains("^%^"));
        Commands { rest: text.as_bytes(), line: 1, is_cmd, has_quoted_carets, is_list: true }
    }

    /// The next byte, with `\r\n` as `\n`.
    fn take(&mut self) -> Option<u8> {
        if self.rest.starts_with(b"\r\n") {
            self.rest = &self.rest[1..];
        }
        let byte = *self.rest.split_off_first()?;
        self.line += usize::from(byte == b'\n');
        Some(byte)
    }

    fn take_if(&mut self, is_wanted: impl Fn(u8) -> bool) -> Option<u8> {
        let next = if self.rest.starts_with(b"\r\n") { b'\n' } else { *self.rest.first()? };
        is_wanted(next).then(|| self.take())?
    }

    fn take_quoted(&mut self) -> Result<u8, Unreadable> {
        self.take().ok_or(Unreadable::OpenQuote)
    }

    /// Takes the end of a line that is continued, with the spaces that an editor may have left before it.
    fn take_line_end(&mut self) -> bool {
        let rest = &self.rest[self.rest.iter().take_while(|byte| b" \t".contains(byte)).count()..];
        let is_end = rest.starts_with(b"\n") || rest.starts_with(b"\r\n");
        if is_end {
            self.rest = rest;
            self.take();
        }
        is_end
    }

    fn skip_line(&mut self) {
        while self.take_if(|byte| byte != b'\n').is_some() {}
    }

    fn is_at_comment(&self) -> bool {
        let begins =
            |start: &[u8]| self.rest.get(..start.len()).is_some_and(|it| it.eq_ignore_ascii_case(start));
        begins(b"#") || self.is_cmd && (begins(b"::") || begins(b"rem ") || begins(b"@echo off"))
    }

    /// Fails if this byte, which was just taken, begins a variable or a command whose output is inserted.
    fn refuse_expansion(&self, byte: u8) -> Result<(), Unreadable> {
        let is_name =
            self.rest.first().is_some_and(|it| it.is_ascii_alphanumeric() || b"_{(@*?$!#".contains(it));
        match self.is_list && (byte == b'`' || byte == b'$' && is_name) {
            true => Err(Unreadable::NeedsShell(byte.into())),
            false => Ok(()),
        }
    }

    fn bash_command(&mut self) -> Result<Vec<Word>, Unreadable> {
        let (mut words, mut word) = (Vec::new(), None::<Word>);
        while let Some(byte) = self.take() {
            match byte {
                b'\n' | b';' | b'&' if self.is_list => break,
                b'|' | b'<' | b'>' | b'(' | b')' if self.is_list => {
                    return Err(Unreadable::NeedsShell(byte.into()));
                }
                b' ' | b'\t' | b'\n' => words.extend(word.take()),
                b'#' if word.is_none() => self.skip_line(),
                b'\\' if self.take_line_end() => {}
                b'\\' => self.take().into_iter().for_each(|byte| word.get_or_insert_default().push(byte)),
                b'\'' => self.single_quoted(word.get_or_insert_default())?,
                b'"' => self.double_quoted(word.get_or_insert_default())?,
                b'$' if self.take_if(|next| next == b'\'').is_some() => {
                    self.dollar_quoted(word.get_or_insert_default())?;
                }
                _ => {
                    self.refuse_expansion(byte)?;
                    word.get_or_insert_default().push(byte);
                }
            }
        }
        words.extend(word);
        Ok(words)
    }

    fn single_quoted(&mut self, word: &mut Word) -> Result<(), Unreadable> {
        let end = self.rest.iter().position(|byte| *byte == b'\'').ok_or(Unreadable::OpenQuote)?;
        self.line += self.rest[..end].iter().filter(|byte| **byte == b'\n').count();
        word.extend(&self.rest[..end]);
        self.rest = &self.rest[end + 1..];
        Ok(())
    }

    fn double_quoted(&mut self, word: &mut Word) -> Result<(), Unreadable> {
        loop {
            if let Some(rest) = self.rest.strip_prefix(b"\r") {
                word.push(b'\r');
                self.rest = rest;
                continue;
            }
            match self.take_quoted()? {
                b'"' => return Ok(()),
                b'\\' => match self.take_if(|next| b"$`\"\\\n".contains(&next)) {
                    Some(b'\n') => {}
                    escaped => word.push(escaped.unwrap_or(b'\\')),
                },
                byte => {
                    self.refuse_expansion(byte)?;
                    word.push(byte);
                }
            }
        }
    }

    /// Reads the rest of `$'…'`, which has the escapes of C.
    fn dollar_quoted(&mut self, word: &mut Word) -> Result<(), Unreadable> {
        loop {
            match self.take_quoted()? {
                b'\'' => return Ok(()),
                b'\\' => self.escape(word)?,
                byte => word.push(byte),
            }
        }
    }

    fn escape(&mut self, word: &mut Word) -> Result<(), Unreadable> {
        if let Some(code) = self.number(8, 3) {
            word.push(code as u8);
            return Ok(());
        }
        let letter = self.take_quoted()?;
        let code = match letter {
            b'x' => self.number(16, 2),
            b'u' => self.number(16, 4),
            b'U' => self.number(16, 8),
            b'c' => Some(u32::from(self.take_quoted()? & 0x1f)),
            b'\\' | b'\'' | b'"' | b'?' => Some(letter.into()),
            _ => (b"abeEfnrtv".iter().zip(b"\x07\x08\x1b\x1b\x0c\n\r\t\x0b"))
                .find_map(|(name, byte)| (*name == letter).then_some(u32::from(*byte))),
        };
        match code {
            None => word.extend([b'\\', letter]),
            Some(code) if letter == b'x' => word.push(code as u8),
            Some(code) => word.extend(self.character(code).encode_utf8(&mut [0; 4]).bytes()),
        }
        Ok(())
    }

    /// The character with this code. Firefox and Safari write one outside of 16 bits as two escapes of UTF-16.
    fn character(&mut self, code: u32) -> char {
        if (0xd800..0xdc00).contains(&code)
            && let Some(rest) = self.rest.strip_prefix(br"\u")
        {
            self.rest = rest;
            let units = [code as u16, self.number(16, 4).unwrap_or_default() as u16];
            return char::decode_utf16(units)
                .next()
                .and_then(Result::ok)
                .unwrap_or(char::REPLACEMENT_CHARACTER);
        }
        char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER)
    }

    fn number(&mut self, radix: u32, max_digits: usize) -> Option<u32> {
        let digit = || char::from(self.take_if(|byte| char::from(byte).is_digit(radix))?).to_digit(radix);
        std::iter::from_fn(digit).take(max_digits).reduce(|number, digit| number * radix + digit)
    }

    /// The command line that `cmd` passes to a program: without its carets, but with its quotes.
    fn cmd_line(&mut self) -> Result<Vec<u8>, Unreadable> {
        let (mut line, mut is_quoted) = (Vec::new(), false);
        while let Some(byte) = self.take() {
            match byte {
                // After a caret, a line break is dropped and the next character is an ordinary one.
                b'^' if !is_quoted || self.has_quoted_carets => {
                    self.take_line_end();
                    line.extend(self.take());
                }
                b'\n' if self.is_list => break,
                b'&' if self.is_list && !is_quoted => break,
                b'|' | b'<' | b'>' if self.is_list && !is_quoted => {
                    return Err(Unreadable::NeedsShell(byte.into()));
                }
                _ => {
                    is_quoted ^= byte == b'"';
                    line.push(byte);
                }
            }
        }
        Ok(line)
    }
}

/// Splits a command line as a Windows program does. But `\\` is always one backslash, as the browsers mean it.
fn windows_words(line: &[u8]) -> Result<Vec<Word>, Unreadable> {
    let (mut words, mut word, mut is_quoted) = (Vec::new(), None::<Word>, false);
    let mut bytes = line.iter().copied().peekable();
    while let Some(byte) = bytes.next() {
        match byte {
            b' ' | b'\t' | b'\n' if !is_quoted && (byte != b'\n' || bytes.peek() != Some(&b'"')) => {
                words.extend(word.take());
            }
            b'\\' => {
                word.get_or_insert_default().push(bytes.next_if(|it| b"\\\"".contains(it)).unwrap_or(byte))
            }
            b'"' if is_quoted && bytes.next_if_eq(&b'"').is_some() => word.get_or_insert_default().push(byte),
            b'"' => {
                is_quoted = !is_quoted;
                word.get_or_insert_default();
            }
            _ => word.get_or_insert_default().push(byte),
        }
    }
    words.extend(word);
    if is_quoted { Err(Unreadable::OpenQuote) } else { Ok(words) }
}

impl Iterator for Commands<'_> {
    type Item = (usize, Result<Vec<Word>, Unreadable>);

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            while self.take_if(|byte| byte.is_ascii_whitespace()).is_some() {}
            if self.rest.is_empty() {
                return None;
            } else if self.is_at_comment() {
                self.skip_line();
                continue;
            }
            let line = self.line;
            let words = match self.is_cmd {
                true => self.cmd_line().and_then(|line| windows_words(&line)),
                false => self.bash_command(),
            };
            if !words.as_ref().is_ok_and(Vec::is_empty) {
                return Some((line, words));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_escapes_of_bash_give_their_bytes() {
        let words = of_request(r#"$'\xff\0\101\t\e\cA\q\xg' $'\ud83d\ude00\U0001F600' "a\$\b\"" '' a\ b"#);
        let expected: [&[u8]; 5] = [b"\xff\0A\t\x1b\x01\\q\\xg", "😀😀".as_bytes(), b"a$\\b\"", b"", b"a b"];
        assert_eq!(words.unwrap(), expected);
        assert_eq!(of_request(r#"curl /a -d "b^""#).unwrap()[3], b"b^");
        assert_eq!(of_request("/a -d '&'").unwrap().len(), 3);
    }

    #[test]
    fn every_beginning_of_a_command_is_read_or_refused() {
        for text in [r#"curl $'\ud83d\u00\c\x4\'' "\"$a" \"#, "curl ^\"a^\n\n\\\\^\"\"\" ^"] {
            let results = (0..=text.len()).map(|end| of_request(&text[..end]));
            assert!(results.filter_map(Result::err).all(|why| why == "a quote is not closed"));
        }
    }
}
