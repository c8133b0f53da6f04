//! Splits SQL text into tokens, and drops the comments.

use std::ops::Range;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dialect {
    Postgres,
    Mysql,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Word,
    QuotedName,
    Literal,
    /// A placeholder, with the index of its value.
    Parameter(usize),
    Symbol,
}

#[derive(Clone, Debug)]
pub(super) struct Token {
    pub kind: Kind,
    /// The text without quotes. Words are in lower case.
    pub value: String,
    /// The name of the table or database that the token may stand for. MariaDB keeps its case.
    pub name: String,
    pub span: Range<usize>,
}

impl Token {
    /// Returns the text of a word or symbol, and an empty string for anything that cannot be syntax.
    pub fn syntax(&self) -> &str {
        if matches!(self.kind, Kind::Word | Kind::Symbol) { &self.value } else { "" }
    }

    pub fn is_name(&self) -> bool {
        matches!(self.kind, Kind::Word | Kind::QuotedName)
    }

    pub fn is_value(&self) -> bool {
        matches!(self.kind, Kind::Literal | Kind::Parameter(_))
    }
}

/// Returns [`Token::syntax`] of the token at `index`, and an empty string if there is none.
pub(super) fn at(tokens: &[Token], index: usize) -> &str {
    tokens.get(index).map_or("", Token::syntax)
}

/// Returns whether `word` is in a list of words that are separated by spaces.
pub(super) fn is_in(word: &str, list: &str) -> bool {
    list.split(' ').any(|entry| entry == word)
}

/// Returns the index after the bracket that closes the one at `open`.
pub(super) fn after_brackets(tokens: &[Token], open: usize) -> usize {
    let mut depth = 0;
    for (index, token) in tokens.iter().enumerate().skip(open) {
        match token.syntax() {
            "(" | "[" => depth += 1,
            ")" | "]" if depth <= 1 => return index + 1,
            ")" | "]" => depth -= 1,
            _ => {}
        }
    }
    tokens.len()
}

pub(super) fn tokenize(sql: &str, dialect: Dialect) -> Vec<Token> {
    let is_mysql = dialect == Dialect::Mysql;
    let mut tokens: Vec<Token> = Vec::new();
    let (mut start, mut placeholders) = (0, 0);
    while let Some(first) = sql[start..].chars().next() {
        let rest = &sql[start..];
        if let Some(length) = blank(rest, is_mysql) {
            start += length;
            continue;
        }
        let plain = |kind, length: usize| (kind, length, rest[..length].to_lowercase());
        let (kind, length, value) = match first {
            '\'' => quoted(rest, 0, Kind::Literal, is_mysql),
            '"' if is_mysql => quoted(rest, 0, Kind::Literal, true),
            '"' | '`' => quoted(rest, 0, Kind::QuotedName, false),
            '?' if is_mysql => {
                placeholders += 1;
                plain(Kind::Parameter(placeholders - 1), 1)
            }
            '$' if !is_mysql => dollar(rest),
            _ if starts_number(rest, tokens.last()) => plain(Kind::Literal, number_length(rest)),
            _ if is_word_character(first) => {
                let length = span(rest, is_word_character);
                let word = rest[..length].to_lowercase();
                let is_prefix = is_in(&word, "e b x n") || (is_mysql && word.starts_with('_'));
                if is_prefix && rest[length..].starts_with('\'') {
                    quoted(rest, length, Kind::Literal, is_mysql || word == "e")
                } else {
                    (Kind::Word, length, word)
                }
            }
            _ => {
                let operators =
                    ["->>", "<=>", "::", "<=", ">=", "<>", "!=", "||", "->", "=>", ":=", "@>", "<@"];
                let operator = operators.iter().find(|operator| rest.starts_with(**operator));
                plain(Kind::Symbol, operator.map_or(first.len_utf8(), |operator| operator.len()))
            }
        };
        let name = if is_mysql && kind == Kind::Word { rest[..length].into() } else { value.clone() };
        tokens.push(Token { kind, value, name, span: start..start + length });
        start += length;
    }
    tokens
}

/// Returns the number of parameters of a statement for MariaDB.
pub(crate) fn count_placeholders(sql: &str) -> usize {
    tokenize(sql, Dialect::Mysql).iter().filter(|token| matches!(token.kind, Kind::Parameter(_))).count()
}

fn is_word_character(character: char) -> bool {
    character.is_alphanumeric() || character == '_' || character == '$'
}

fn span(text: &str, accepts: impl Fn(char) -> bool) -> usize {
    text.find(|character| !accepts(character)).unwrap_or(text.len())
}

/// Returns the length of the white space or comment at the start; `None` if there is neither.
fn blank(text: &str, is_mysql: bool) -> Option<usize> {
    if let Some(rest) = text.strip_prefix("/*") {
        let (mut depth, mut index) = (1, 0);
        while depth > 0 && index < rest.len() {
            match rest.as_bytes()[index..] {
                [b'*', b'/', ..] => (depth, index) = (depth - 1, index + 2),
                [b'/', b'*', ..] if !is_mysql => (depth, index) = (depth + 1, index + 2),
                _ => index += 1,
            }
        }
        return Some(index + 2);
    }
    let dashes = text.strip_prefix("--");
    if dashes.is_some_and(|rest| !is_mysql || rest.chars().next().is_none_or(char::is_whitespace))
        || (is_mysql && text.starts_with('#'))
    {
        return Some(span(text, |character| character != '\n'));
    }
    Some(span(text, char::is_whitespace)).filter(|length| *length > 0)
}

/// Reads a string or name whose opening quote is at `open`.
fn quoted(text: &str, open: usize, kind: Kind, has_escapes: bool) -> (Kind, usize, String) {
    let mut characters = text[open..].char_indices().peekable();
    let quote = characters.next().map(|(_, quote)| quote);
    let mut value = String::new();
    while let Some((index, character)) = characters.next() {
        if character == '\\' && has_escapes {
            value.extend(characters.next().map(|(_, escaped)| escaped));
        } else if Some(character) == quote && characters.next_if(|next| next.1 == character).is_none() {
            return (kind, open + index + 1, value);
        } else {
            value.push(character);
        }
    }
    (kind, text.len(), value)
}

/// Reads `$1` or `$tag$ … $tag$`.
fn dollar(text: &str) -> (Kind, usize, String) {
    let digits = 1 + span(&text[1..], |character| character.is_ascii_digit());
    if let Ok(number) = text[1..digits].parse::<usize>() {
        return (Kind::Parameter(number.saturating_sub(1)), digits, text[..digits].into());
    }
    let name = 1 + span(&text[1..], |character| character != '$' && is_word_character(character));
    if !text[name..].starts_with('$') {
        return (Kind::Symbol, 1, "$".into());
    }
    let (tag, rest) = text.split_at(name + 1);
    let body = rest.split_once(tag).map_or(rest, |(body, _)| body);
    (Kind::Literal, text.len().min(2 * tag.len() + body.len()), body.into())
}

/// A minus sign belongs to the number unless it follows an operand.
fn starts_number(text: &str, previous: Option<&Token>) -> bool {
    let follows_operand = previous.is_some_and(|token| match token.kind {
        Kind::Symbol => is_in(&token.value, ") ]"),
        Kind::Word => !is_in(&token.value, "select and or when then else between limit offset"),
        _ => true,
    });
    let digits = if follows_operand { text } else { text.strip_prefix(['-', '.']).unwrap_or(text) };
    digits.starts_with(|character: char| character.is_ascii_digit())
}

fn number_length(text: &str) -> usize {
    let continues = |pair: &&[u8]| match pair {
        [b'e' | b'E', b'-' | b'+'] => true,
        _ => pair[1].is_ascii_alphanumeric() || pair[1] == b'.' || pair[1] == b'_',
    };
    1 + text.as_bytes().windows(2).take_while(continues).count()
}

/// Splits tokens into statements. The body of a stored routine stays in its statement.
pub(super) fn statements(tokens: &[Token]) -> Vec<&[Token]> {
    let mut statements = Vec::new();
    let (mut start, mut depth, mut is_routine) = (0, 0_usize, false);
    for (index, token) in tokens.iter().enumerate() {
        let (previous, next) = (at(tokens, index.wrapping_sub(1)), at(tokens, index + 1));
        match token.syntax() {
            "function" | "procedure" | "trigger" | "event" if at(tokens, start) == "create" => {
                is_routine |= depth == 0;
            }
            "begin" if next == "not" => (is_routine, depth) = (true, depth + 1),
            "begin" | "case" if is_routine && previous != "end" => depth += 1,
            "end" if is_routine && !is_in(next, "if loop while repeat for") => {
                depth = depth.saturating_sub(1)
            }
            "(" => depth += 1,
            ")" => depth = depth.saturating_sub(1),
            ";" if depth == 0 => {
                statements.push(&tokens[start..index]);
                (start, is_routine) = (index + 1, false);
            }
            _ => {}
        }
    }
    statements.push(&tokens[start..]);
    statements.retain(|statement| !statement.is_empty());
    statements
}
