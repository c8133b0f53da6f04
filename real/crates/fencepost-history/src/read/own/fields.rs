//! Splits a log line into named fields: JSON objects, Python's dictionaries, and logfmt's `name=value`.
//!
//! Numbers stay text, so that no digit is lost. The complete fields of a line that is cut off are kept.

use crate::read::calendar;
use crate::read::clock::RawTime;
use crate::read::limits::DEPTH;
use std::borrow::Cow;
use std::ops::Range;

/// The most damaged objects in a line that are looked at. This bounds the time for a line.
const MAX_ATTEMPTS: usize = 8;
const TYPE_NAMES: [&str; 4] = [".stringValue", ".intValue", ".boolValue", ".doubleValue"];

#[derive(Clone, Debug)]
pub(super) struct Field<'a> {
    /// The name, after those of the enclosing objects: `context.who`.
    pub name: Cow<'a, str>,
    pub value: Cow<'a, str>,
    /// The number of the enclosing object; 0 for the line itself and its outermost objects.
    pub scope: usize,
}

/// An object or a list that is an element of a list.
#[derive(Clone, Debug)]
pub(super) struct Element {
    pub bytes: Range<usize>,
    /// The indices of all fields inside it.
    pub fields: Range<usize>,
    pub scope: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Damage {
    /// The text ends inside an object.
    Cut,
    /// The text is cut off, and another record follows in the same line.
    CutAndJoined,
    /// An object is malformed at this byte.
    At(usize),
}

#[derive(Debug, Default)]
pub(super) struct Scanned<'a> {
    pub fields: Vec<Field<'a>>,
    /// The text before the first field.
    pub prefix: &'a str,
    /// The pieces of text between and after the fields.
    pub between: Vec<&'a str>,
    /// The elements of lists, each after those inside it.
    pub elements: Vec<Element>,
    pub damage: Option<Damage>,
    /// Further records in the same line.
    pub rest: &'a str,
}

pub(super) fn scan(text: &str) -> Scanned<'_> {
    let mut scanner = Scanner::new(text, 0);
    let (mut prefix, mut damage, mut attempts, mut rest) = (None, None, 0, "");
    // The end of the last field, and the texts after fields.
    let (mut end, mut between) = (0, Vec::new());
    let mut keep = |piece: Range<usize>| match prefix {
        None => prefix = Some(&text[piece]),
        Some(_) if text[piece.clone()].bytes().any(|it| it.is_ascii_alphabetic()) => {
            between.push(&text[piece])
        }
        Some(_) => {}
    };
    while let Some(found) = memchr::memchr2(b'{', b'=', &text.as_bytes()[scanner.at..]) {
        let (from, start) = (scanner.at, scanner.at + found);
        scanner.at = start + 1;
        if text.as_bytes()[start] == b'=' {
            let name_start = from + text[from..start].trim_end_matches(is_in_name).len();
            if name_start < start {
                keep(end..name_start);
                damage = damage.or(scanner.pair(pair_name(text, name_start..start)).err());
                end = scanner.at;
            }
        } else if matches!(scanner.peek(), None | Some(b'"' | b'\'')) && attempts < MAX_ATTEMPTS {
            keep(end..start);
            match scanner.object("", 0, 1) {
                Ok(()) => {
                    let after = text[scanner.at..].trim_start_matches([' ', ',']);
                    let is_of_record =
                        |it: &Field<'_>| ["op", "history", "msg", "message"].contains(&&*it.name);
                    if after.starts_with('{') && scanner.fields.iter().any(is_of_record) {
                        (rest, end) = (after, text.len());
                        break;
                    }
                }
                Err(Damage::At(at)) => {
                    if let Some(joined) = joined_record(text, start, at) {
                        let damage = Some(Damage::CutAndJoined);
                        return Scanned { damage, rest: &text[joined..], ..cut_object(text, start, joined) };
                    }
                    (damage, attempts) = (damage.or(Some(Damage::At(at))), attempts + 1);
                }
                Err(cut) => (damage, scanner.at) = (damage.or(Some(cut)), text.len()),
            }
            end = scanner.at;
        }
    }
    keep(end..text.len());
    let Scanner { fields, elements, .. } = scanner;
    Scanned { fields, prefix: prefix.unwrap_or(text), between, elements, damage, rest }
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || matches!(letter, '_' | '.' | '-' | '@')
}

/// The name of a pair. In `worker{id=7}`, as `tracing` writes a span, it is `worker.id`.
fn pair_name(text: &str, name: Range<usize>) -> Cow<'_, str> {
    match (text[..name.start].strip_suffix('{'), &text[name]) {
        (Some(before), name @ ("id" | "name")) => {
            format!("{}.{name}", &before[before.trim_end_matches(is_in_name).len()..]).into()
        }
        (_, name) => name.into(),
    }
}

/// The start of a complete object that ends the line and interrupts the object at `start`.
fn joined_record(text: &str, start: usize, error: usize) -> Option<usize> {
    let joined = text.as_bytes()[..=error].iter().rposition(|byte| *byte == b'{').filter(|at| *at > start)?;
    let mut scanner = Scanner::new(text, joined + 1);
    (scanner.object("", 0, 1).is_ok() && scanner.peek().is_none()).then_some(joined)
}

fn cut_object(text: &str, start: usize, end: usize) -> Scanned<'_> {
    let mut scanner = Scanner::new(&text[..end], start + 1);
    let damage = scanner.object("", 0, 1).err();
    Scanned { fields: scanner.fields, prefix: &text[..start], damage, ..Scanned::default() }
}

struct Scanner<'a> {
    text: &'a str,
    at: usize,
    fields: Vec<Field<'a>>,
    elements: Vec<Element>,
    scopes: usize,
    /// The bytes in the names of nested fields, each of which repeats the names around it.
    name_bytes: usize,
}

impl<'a> Scanner<'a> {
    fn new(text: &'a str, at: usize) -> Scanner<'a> {
        Scanner { text, at, fields: Vec::with_capacity(8), elements: Vec::new(), scopes: 0, name_bytes: 0 }
    }

    /// Skips white space, and returns the next byte.
    fn peek(&mut self) -> Option<u8> {
        let bytes = self.text.as_bytes();
        while bytes.get(self.at).is_some_and(u8::is_ascii_whitespace) {
            self.at += 1;
        }
        bytes.get(self.at).copied()
    }

    /// Consumes one of these bytes.
    fn expect(&mut self, bytes: &[u8]) -> Result<u8, Damage> {
        let byte = self.peek().ok_or(Damage::Cut)?;
        if bytes.iter().all(|allowed| *allowed != byte) {
            return Err(Damage::At(self.at));
        }
        self.at += 1;
        Ok(byte)
    }

    /// Reads an object after its opening brace.
    fn object(&mut self, path: &str, scope: usize, depth: u32) -> Result<(), Damage> {
        loop {
            let quote = self.expect(b"\"'}")?;
            if quote == b'}' {
                return Ok(());
            }
            let mut name = self.quoted(quote)?;
            if !path.is_empty() {
                name = [path, ".", &name].concat().into();
            }
            self.expect(b":")?;
            self.value(name, scope, depth)?;
            if self.expect(b",}")? == b'}' {
                return Ok(());
            }
        }
    }

    fn value(&mut self, name: Cow<'a, str>, scope: usize, depth: u32) -> Result<(), Damage> {
        let first = self.peek().ok_or(Damage::Cut)?;
        self.name_bytes += name.len();
        if depth > DEPTH || self.name_bytes > crate::read::limits::RECORD_BYTES {
            return Err(Damage::At(self.at));
        }
        let start = self.at;
        let value = match first {
            b'"' | b'\'' => {
                self.at += 1;
                self.quoted(first)?
            }
            b'{' => {
                (self.at, self.scopes) = (self.at + 1, self.scopes + 1);
                let first = self.fields.len();
                self.object(&name, self.scopes, depth + 1)?;
                // OpenTelemetry wraps each value in an object that names its type.
                if let [only] = &mut self.fields[first..]
                    && only.name.strip_prefix(&*name).is_some_and(|it| TYPE_NAMES.contains(&it))
                {
                    (only.name, only.scope) = (name, scope);
                }
                return Ok(());
            }
            b'[' => {
                self.at += 1;
                while self.expect(b"]").is_err() {
                    self.element(&name, scope, depth + 1)?;
                    if self.expect(b",]")? == b']' {
                        break;
                    }
                }
                return Ok(());
            }
            _ => {
                let is_bare = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'+');
                self.at +=
                    self.text.as_bytes()[start..].iter().position(|it| !is_bare(it)).ok_or(Damage::Cut)?;
                match &self.text[start..self.at] {
                    "" => return Err(Damage::At(start)),
                    "null" | "None" => return Ok(()),
                    bare => bare.into(),
                }
            }
        };
        self.fields.push(Field { name, value, scope });
        Ok(())
    }

    /// Reads an element of a list. One that is just a name and a value becomes a field of the enclosing object.
    fn element(&mut self, list: &str, scope: usize, depth: u32) -> Result<(), Damage> {
        let opening = self.peek();
        let (start, first, inner_scope) = (self.at, self.fields.len(), self.scopes + 1);
        self.value([list, "[]"].concat().into(), scope, depth)?;
        let is_called = |field: &Field<'_>, names: &[&str]| {
            field.name.get(list.len() + "[].".len()..).is_some_and(|name| names.contains(&name))
        };
        match (opening, &mut self.fields[first..]) {
            (Some(b'{'), [name, value])
                if is_called(name, &["key", "field", "name"]) && is_called(value, &["value"]) =>
            {
                *name = Field { name: name.value.clone(), value: std::mem::take(&mut value.value), scope };
                self.fields.pop();
                return Ok(());
            }
            // Loki gives each line as a list of its time and its text.
            (Some(b'['), [time, line, ..])
                if time.name == line.name && RawTime::date(&time.value).is_some() =>
            {
                (time.name, line.name) = ("time".into(), "line".into());
            }
            (Some(b'{' | b'['), _) => {}
            _ => return Ok(()),
        }
        let scope = if opening == Some(b'{') { inner_scope } else { scope };
        self.elements.push(Element { bytes: start..self.at, fields: first..self.fields.len(), scope });
        Ok(())
    }

    /// Reads a string after its opening quote.
    fn quoted(&mut self, quote: u8) -> Result<Cow<'a, str>, Damage> {
        let (bytes, start, mut has_escapes) = (self.text.as_bytes(), self.at, false);
        let mut end = start;
        loop {
            match *bytes.get(end).ok_or(Damage::Cut)? {
                byte if byte == quote => break,
                b'\\' => (end, has_escapes) = (end + 2, true),
                _ => end += 1,
            }
        }
        self.at = end + 1;
        let raw = &self.text[start..end];
        if !has_escapes {
            return Ok(raw.into());
        }
        // Escapes that JSON lacks stay as they are, because names are only compared with each other.
        Ok(serde_json::from_str::<String>(&self.text[start - 1..=end]).map_or(raw.into(), Cow::Owned))
    }

    /// Reads the value of a pair of logfmt, after its `=`.
    fn pair(&mut self, name: Cow<'a, str>) -> Result<(), Damage> {
        let rest = &self.text[self.at..];
        let value = match rest.as_bytes().first() {
            Some(quote @ (b'"' | b'\'')) => {
                self.at += 1;
                self.quoted(*quote).inspect_err(|_| self.at = self.text.len())?
            }
            Some(b'{') if rest[1..].starts_with(['"', '\'']) => return Ok(()),
            _ => {
                let end =
                    rest.as_bytes().windows(2).position(|it| matches!(it, [b' ' | b'\t' | b'\n', _] | b"}:"));
                let word = rest[..end.unwrap_or(rest.len())].trim_end();
                // The value ends at a comma or a semicolon if another pair follows without a space.
                let next_pair = word.find('=').and_then(|equals| word[..equals].rfind([',', ';', '|']));
                let length = next_pair.or_else(|| spaced_time(rest, word)).unwrap_or(word.len());
                self.at += length;
                let mut value = rest[..length].trim_end_matches([',', ';']);
                value = value.strip_suffix('"').filter(|it| !it.contains('"')).unwrap_or(value);
                for (open, close) in [('{', '}'), ('[', ']'), ('(', ')')] {
                    value = value.strip_suffix(close).filter(|it| !it.contains(open)).unwrap_or(value);
                }
                value.into()
            }
        };
        if !matches!(&*value, "" | "null" | "None" | "<nil>") {
            self.fields.push(Field { name, value, scope: 0 });
        }
        Ok(())
    }
}

/// The length of a value such as `2025-11-20 13:00:00` that has no quotes; `None` for other values.
fn spaced_time(text: &str, first_word: &str) -> Option<usize> {
    let is_date = first_word.len() == 10 && first_word.matches(['-', '/']).count() == 2;
    let head = text.get(..text.len().min(48)).filter(|head| is_date && head.find(':') == Some(13))?;
    calendar::find(head).map(|(_, rest)| head.len() - rest.len())
}
