//! Finds the records in the files of a Jepsen history, among other lines.

use crate::read::clock::RawTime;
use crate::read::form::{self, Form, Forms, Item};
use crate::read::lexer::{Lexer, Syntax};
use crate::read::lines::Lines;
use crate::read::notes::Notes;
use crate::read::options::ReadOptions;
use crate::read::{File, Format, ReadError, Source, log, own};
use std::collections::VecDeque;

/// A record with its line, and the time stamp before it.
pub(super) type Found = (u64, Form, Option<RawTime>);

enum Input<'a> {
    Forms(Forms<Source<'a>>),
    Log(Lines<Source<'a>>),
}

pub(super) struct Records<'a> {
    inputs: VecDeque<(u64, Input<'a>)>,
    syntax: Syntax,
    pub options: ReadOptions,
    /// Whether the current file has had a record, and whether it has had another line.
    seen: (bool, bool),
}

impl<'a> Records<'a> {
    pub fn new(files: Vec<File<'a>>, format: Format, options: &ReadOptions) -> Records<'a> {
        let syntax = if format == Format::Json { Syntax::Json } else { Syntax::Edn };
        let open = |File { source, first_line, .. }| {
            if format == Format::Log {
                return (first_line, Input::Log(Lines::new(source, first_line, false)));
            }
            let mut lexer = Lexer::new(source, syntax);
            (lexer.line, lexer.token_line) = (first_line, first_line);
            (first_line, Input::Forms(Forms::new(lexer)))
        };
        Records {
            inputs: files.into_iter().map(open).collect(),
            syntax,
            options: options.clone(),
            seen: (false, false),
        }
    }

    pub fn next(&mut self, notes: &mut Notes) -> Result<Option<Found>, ReadError> {
        while let Some((first_line, input)) = self.inputs.front_mut() {
            let (item, is_log) = match input {
                Input::Forms(forms) => (forms.next_item()?, false),
                Input::Log(lines) => {
                    let mut text = String::new();
                    (lines.next_line(&mut text)?.map(|line| (line, Item::Text(text))), true)
                }
            };
            let found = match item {
                None if self.seen == (false, true) => {
                    let help =
                        "give JSON Lines, CSV, EDN, JSON, or log lines such as `0 :invoke :acquire nil`";
                    return Err(ReadError::new(*first_line, "there is no event of a history in it", help));
                }
                None => {
                    self.inputs.pop_front();
                    self.seen = (false, false);
                    continue;
                }
                Some((line, Item::Cut)) if !self.seen.0 => {
                    return Err(ReadError::new(
                        line,
                        "the file ends inside its first record",
                        "give the whole file",
                    ));
                }
                Some((line, Item::Cut)) => {
                    notes.add(Some(line), "the file is cut off; it is read up to its last complete record");
                    continue;
                }
                Some((line, Item::Record(record))) => (line, record, None),
                Some((line, Item::Text(text))) => match self.in_text(line, &text, is_log)? {
                    Some(record) => (line, record, stamp(&text)),
                    None => {
                        notes.other_line(line);
                        self.seen.1 = true;
                        continue;
                    }
                },
            };
            self.seen.0 = true;
            return Ok(Some(found));
        }
        Ok(None)
    }

    /// The record in a log line; `None` if the line is certainly no event.
    fn in_text(&self, line: u64, text: &str, is_log: bool) -> Result<Option<Form>, ReadError> {
        if self.options.skips(text) {
            return Ok(None);
        }
        let record = match text.find('{') {
            _ if is_log => log::record(line, text)?,
            Some(start) if log::mentions_record(text) && text.matches(":process ").count() < 2 => {
                Some(form::of_text(&text[start..], line, self.syntax)?)
            }
            _ => None,
        };
        let is_part = || [":process ", ":type :", "\"process\":"].iter().any(|key| text.contains(key));
        if record.is_none()
            && (own::recognises(text, &self.options) || !is_log && (is_part() || log::is_operation(text)))
        {
            let help =
                "check each format by itself, or leave out lines that contain some text with --skip TEXT";
            return Err(ReadError::new(line, "it looks like an event, but not like the others", help));
        }
        Ok(record)
    }
}

/// The date and time before a record. A time of day alone is ignored, because a test may run past midnight.
fn stamp(text: &str) -> Option<RawTime> {
    let prefix = text.split('{').next()?.split(" :").next()?.split("\t:").next()?;
    RawTime::in_prefix(prefix).filter(RawTime::is_date)
}
