//! Looks for an event in the texts of a record: in its messages, and in what stands between its fields.

use super::entry::{Meaning, Prefixes, Roles};
use super::fields::{Field, Scanned};
use super::names::Role;
use super::sentence::{self, Context, Reading, Said, mentions_lock};
use crate::read::ReadError;
use crate::read::options::ReadOptions;
use std::cell::OnceCell;

pub(super) struct Texts<'a> {
    line: &'a str,
    /// The line, or the innermost message that holds fields.
    raw: &'a str,
    prefixes: Prefixes<'a>,
    /// `raw` without its fields, if text stands between them.
    joined: OnceCell<String>,
    /// A message in which the values of fields replace their names.
    rendered: OnceCell<String>,
}

type Found<'a> = Result<Option<Meaning<'a>>, ReadError>;

impl<'a> Texts<'a> {
    pub fn new(line: &'a str, raw: &'a str, prefixes: Prefixes<'a>) -> Texts<'a> {
        Texts { line, raw, prefixes, joined: OnceCell::new(), rendered: OnceCell::new() }
    }

    fn free(&self, scanned: &Scanned<'a>) -> &str {
        if scanned.between.is_empty() {
            return scanned.prefix;
        }
        self.joined.get_or_init(|| [scanned.prefix, &scanned.between.join(" ")].join(" "))
    }

    /// The text of the record that is most likely its message.
    pub fn message(&'a self, scanned: &Scanned<'a>, roles: &Roles<'a>) -> &'a str {
        let free = Some(self.free(scanned)).filter(|free| free.contains(char::is_alphabetic));
        roles.messages().next().map(|field| &*field.value).or(free).unwrap_or(self.raw)
    }

    /// Applies the user's patterns, and notes in `matched` which one fits.
    pub fn by_patterns(
        &'a self,
        scanned: &Scanned<'a>,
        roles: &mut Roles<'a>,
        options: &ReadOptions,
        matched: &mut [bool],
    ) -> Found<'a> {
        for (pattern, matched) in options.patterns.iter().zip(matched) {
            let messages = roles.messages().map(|field| (&*field.value, Some(field)));
            let free = (!scanned.fields.is_empty()).then(|| self.free(scanned));
            let mut texts = messages.chain(free.into_iter().chain([self.raw]).map(|text| (text, None)));
            let found =
                texts.find_map(|(text, field)| Some((pattern.read(text.trim_end(), options)?, field)));
            drop(texts);
            if let Some((reading, field)) = found {
                *matched = true;
                return self.complete(reading, field, true, roles);
            }
        }
        Ok(None)
    }

    /// Reads the messages of known libraries, and ordinary sentences.
    pub fn by_sentence(&'a self, scanned: &Scanned<'a>, roles: &mut Roles<'a>) -> Found<'a> {
        if !mentions_lock(self.line) && !self.raw.trim_end().ends_with("Starting handler") {
            return Ok(None);
        }
        let context = Context { names_lock: roles.has_named(Role::Lock), has_outcome: roles.has_outcome() };
        let (mut best, mut source) = (Reading::Unrelated, None::<&Field<'_>>);
        let free = self.free(scanned);
        if free.bytes().any(|byte| byte.is_ascii_alphabetic()) {
            best = sentence::of_library(self.raw, self.line)
                .unwrap_or_else(|| sentence::by_words(free, context));
        }
        for message in roles.messages() {
            let text = self.render(message, &scanned.fields).trim_end();
            let reading =
                sentence::of_library(text, self.line).unwrap_or_else(|| sentence::by_words(text, context));
            if reading.rank() >= Reading::Unreadable.rank()
                && source.is_some_and(|it| it.name == message.name)
            {
                return Err(several_messages(roles.line()));
            }
            if reading.rank() > best.rank() {
                (best, source) = (reading, Some(message));
            }
        }
        self.complete(best, source, false, roles)
    }

    fn complete(
        &self,
        reading: Reading<'a>,
        message: Option<&Field<'_>>,
        is_given: bool,
        roles: &mut Roles<'a>,
    ) -> Found<'a> {
        let [prefix, outer] = self.prefixes;
        let outer = if message.is_some() && outer.is_empty() { prefix } else { outer };
        // The fields of an unwrapped message have a scope of their own.
        let scope = message.map_or(usize::from(!std::ptr::eq(self.raw, self.line)), |field| field.scope);
        Ok(match reading {
            Reading::Event(said) => Some(roles.by_text(Said { is_given, ..said }, scope, [prefix, outer])?),
            Reading::NoEvent => Some(Meaning::Skipped),
            Reading::Unreadable => Some(Meaning::Unreadable),
            Reading::Unrelated => None,
        })
    }

    /// Fills in a template such as Serilog's `Lock {Name} acquired`.
    fn render(&'a self, message: &'a Field<'a>, fields: &[Field<'_>]) -> &'a str {
        if !message.value.contains('{') || self.rendered.get().is_some() {
            return &message.value;
        }
        let mut pieces = message.value.split('{');
        let mut text = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let filled = piece.split_once('}').and_then(|(hole, rest)| {
                let name = hole.trim_start_matches(['@', '$']).split([':', ',']).next()?;
                Some((fields.iter().find(|field| super::names::is_called(&field.name, name))?, rest))
            });
            match filled {
                Some((field, rest)) if text.ends_with(['\'', '"']) => text.extend([&field.value, rest]),
                Some((field, rest)) => text.extend(["`", &field.value, "`", rest]),
                None => text.extend(["{", piece]),
            }
        }
        self.rendered.get_or_init(|| text)
    }
}

pub(super) fn several_messages(line: u64) -> ReadError {
    ReadError::new(
        line,
        "it has several messages",
        "give one message in each line, or in each object of a list",
    )
}
