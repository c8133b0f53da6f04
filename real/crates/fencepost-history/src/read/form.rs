//! Parses values of EDN and JSON, one record at a time.

use super::ReadError;
use super::lexer::{Lexer, Syntax, Token};
use super::limits::{DEPTH, VALUES};
use std::io::BufRead;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Form {
    Nil,
    Int(i64),
    /// A keyword without its colon, a symbol, or a number that is not an integer.
    Word(String),
    Text(String),
    List(Vec<Form>),
    Map(Vec<(Form, Form)>),
}

impl Form {
    pub fn get(&self, key: &str) -> Option<&Form> {
        let Form::Map(pairs) = self else { return None };
        pairs.iter().find(|(name, _)| name.name() == Some(key)).map(|(_, value)| value)
    }

    pub fn name(&self) -> Option<&str> {
        match self {
            Form::Word(text) | Form::Text(text) => Some(text),
            _ => None,
        }
    }
}

/// A part of a file, outside any map.
pub(super) enum Item {
    Record(Form),
    /// A line that does not begin with a map.
    Text(String),
    /// The file ends inside this record, or inside the list around all records.
    Cut,
}

/// Reads records: the maps inside outer vectors or lists, or one after another without them.
pub(super) struct Forms<R> {
    pub lexer: Lexer<R>,
    is_in_list: bool,
    /// The line in which the last record ended.
    last_line: u64,
}

impl<R: BufRead> Forms<R> {
    pub fn new(lexer: Lexer<R>) -> Forms<R> {
        Forms { lexer, is_in_list: false, last_line: 0 }
    }

    /// The next item, with the line in which it begins; `None` at the end.
    pub fn next_item(&mut self) -> Result<Option<(u64, Item)>, ReadError> {
        let mut opened_in = None;
        loop {
            let Some(byte) = self.lexer.next_byte()? else {
                return Ok(std::mem::take(&mut self.is_in_list).then_some((self.lexer.token_line, Item::Cut)));
            };
            let line = self.lexer.line;
            if !b"{[(#])".contains(&byte) && line != self.last_line {
                // A log line may begin with a bracket too.
                self.is_in_list =
                    opened_in.filter(|(at, _)| *at == line).map_or(self.is_in_list, |(_, was)| was);
                return Ok(Some((line, Item::Text(self.lexer.rest_of_line()?))));
            }
            self.lexer.bytes = 0;
            match self.lexer.next_token()? {
                Some(Token::OpenMap) => {
                    let record = map(&mut self.lexer, 1, &mut 0);
                    self.last_line = self.lexer.line;
                    if record.is_err() && self.lexer.is_at_end && self.lexer.token_line == line {
                        self.is_in_list = false;
                        return Ok(Some((line, Item::Cut)));
                    }
                    return Ok(Some((line, Item::Record(record?))));
                }
                Some(Token::Open) => opened_in = Some((line, std::mem::replace(&mut self.is_in_list, true))),
                Some(Token::Close) if self.is_in_list => self.is_in_list = false,
                Some(Token::Tag) => {}
                Some(Token::Discard) => drop(form(&mut self.lexer, 1, &mut 0)?),
                _ => return Err(self.lexer.refuse("here a map was expected, one for each event")),
            }
        }
    }
}

/// Parses one value. Returns `None` at a closing bracket, and fails at the end of the source.
fn form<R: BufRead>(lexer: &mut Lexer<R>, depth: u32, values: &mut u32) -> Result<Option<Form>, ReadError> {
    *values += 1;
    if depth > DEPTH {
        return Err(lexer.refuse(format!("values are nested more than {DEPTH} deep")));
    }
    if *values > VALUES {
        return Err(lexer.refuse(format!("one record has more than {VALUES} values")));
    }
    loop {
        let Some(token) = lexer.next_token()? else {
            return Err(lexer.refuse("the file ends inside a value"));
        };
        return Ok(Some(match token {
            Token::Close => return Ok(None),
            Token::Tag => continue,
            Token::Discard => {
                if form(lexer, depth + 1, values)?.is_none() {
                    return Err(lexer.refuse("`#_` leaves nothing out: no value follows"));
                }
                continue;
            }
            Token::OpenMap => map(lexer, depth + 1, values)?,
            Token::Open => {
                let mut items = Vec::new();
                while let Some(item) = form(lexer, depth + 1, values)? {
                    items.push(item);
                }
                Form::List(items)
            }
            Token::Text(text) => Form::Text(text),
            Token::Word(word) => scalar(word, lexer.syntax),
        }));
    }
}

fn map<R: BufRead>(lexer: &mut Lexer<R>, depth: u32, values: &mut u32) -> Result<Form, ReadError> {
    let mut pairs = Vec::new();
    while let Some(key) = form(lexer, depth, values)? {
        let Some(value) = form(lexer, depth, values)? else {
            return Err(lexer.refuse("a key of a map has no value"));
        };
        pairs.push((key, value));
    }
    Ok(Form::Map(pairs))
}

fn scalar(mut word: String, syntax: Syntax) -> Form {
    if word == "nil" || (syntax == Syntax::Json && word == "null") {
        return Form::Nil;
    }
    // Clojure marks big integers with an `N` at the end.
    if let Ok(number) = word.trim_end_matches('N').parse::<i64>() {
        return Form::Int(number);
    }
    if word.starts_with(':') {
        word.remove(0);
    }
    Form::Word(word)
}

/// Parses the first value in a text, such as the end of a log line. An empty text is nil.
pub(super) fn of_text(text: &str, line: u64, syntax: Syntax) -> Result<Form, ReadError> {
    let mut lexer = Lexer::new(text.as_bytes(), syntax);
    lexer.line = line;
    if text.trim().is_empty() {
        return Ok(Form::Nil);
    }
    form(&mut lexer, 1, &mut 0)?.ok_or_else(|| lexer.refuse("a bracket is closed that was never opened"))
}
