//! Splits the text of a line into words, and tells those of the logger from those of the message.

use super::vocabulary::{self, Word, is_level};

/// The most words of a text that are looked at.
const MAX_WORDS: usize = 120;
const QUOTES: [char; 3] = ['\'', '"', '`'];

#[derive(Clone, Copy, Debug)]
pub(super) struct Token<'a> {
    /// The position of `raw` in the text.
    pub start: usize,
    pub raw: &'a str,
    /// The word without the quotes, brackets and punctuation around it.
    pub text: &'a str,
    pub word: Word,
    /// Whether it stands in quotes or brackets, which makes it a name.
    pub is_enclosed: bool,
    pub follows_tab: bool,
    /// Whether punctuation after it ends a part of the sentence.
    pub ends_clause: bool,
}

impl Token<'_> {
    pub fn has_colon(&self) -> bool {
        self.raw.ends_with(':')
    }

    pub fn is_noun(&self) -> bool {
        matches!(self.word, Word::Lock | Word::Leadership)
    }

    /// Whether it is a separator, a level or a time, which no message contains.
    pub fn is_separator(&self) -> bool {
        let is_word =
            || self.text.contains(char::is_lowercase) && !["info", "debug", "warn"].contains(&self.text);
        self.text.is_empty() || has_time(self.raw) || is_level(self.text) && !is_word()
    }

    /// Whether it looks like something that loggers put before a message.
    pub fn is_of_logger(&self) -> bool {
        self.is_separator()
            || matches!(self.raw.as_bytes().last(), Some(b']' | b':' | b'|' | b'>'))
            || !self.is_enclosed && is_code(self.text)
    }
}

/// Returns the words of a text; `None` if there are too many.
pub(super) fn tokens(text: &str) -> Option<Vec<Token<'_>>> {
    let (mut tokens, mut at) = (Vec::with_capacity(24), 0);
    loop {
        let start = text.len() - text[at..].trim_ascii_start().len();
        if start == text.len() {
            break;
        }
        if tokens.len() == MAX_WORDS {
            return None;
        }
        let (length, enclosed) = next_word(&text[start..]);
        let raw = &text[start..start + length];
        let (text, follows_tab) =
            (enclosed.unwrap_or_else(|| bare(raw)), text.as_bytes()[at..start].contains(&b'\t'));
        let last = raw.bytes().rfind(|byte| !matches!(byte, b'\'' | b'"' | b'`'));
        let ends_clause = text.is_empty() || matches!(last, Some(b',' | b';' | b'.' | b'!' | b'?'));
        tokens.push(Token {
            start,
            raw,
            text,
            word: Word::Other,
            is_enclosed: enclosed.is_some(),
            ends_clause,
            follows_tab,
        });
        at = start + length;
    }
    for index in (0..tokens.len()).rev() {
        let (Token { text, is_enclosed, .. }, after) = (tokens[index], &tokens[index + 1..]);
        let is_article = text.eq_ignore_ascii_case("a")
            && after.iter().take(2).take_while(|it| !matches!(it.word, Word::Verb(..))).any(Token::is_noun);
        tokens[index].word = match after.first() {
            _ if is_enclosed => Word::Other,
            _ if is_article => Word::Filler,
            next => vocabulary::meaning(text, next.map_or("", |next| next.text)),
        };
    }
    Some(tokens)
}

/// The index of the first word of the message: the one after the last of the logger's words before plain text.
pub(super) fn body_start(tokens: &[Token<'_>]) -> usize {
    let is_of_logger = |at: usize| {
        tokens[at].is_of_logger() && (at == 0 || !tokens[at - 1].is_noun() || tokens[at - 1].has_colon())
    };
    let is_plain =
        |at: usize| tokens[at].raw.trim_matches(QUOTES).bytes().all(|byte| byte.is_ascii_lowercase());
    let is_text = |at: &usize| {
        !is_of_logger(at - 1)
            && !is_of_logger(*at)
            && !tokens[*at].follows_tab
            && (is_plain(at - 1) || is_plain(*at))
    };
    let text = (1..tokens.len()).find(is_text).unwrap_or(tokens.len());
    (1..text).rfind(|at| is_of_logger(at - 1) || tokens[*at].follows_tab).unwrap_or(0)
}

/// A text without the words that its logger has put before it.
pub(in crate::read::own) fn body(text: &str) -> &str {
    let start = tokens(text).and_then(|tokens| Some(tokens.get(body_start(&tokens))?.start));
    text[start.unwrap_or(0)..].trim()
}

pub(super) fn bare(raw: &str) -> &str {
    let is_punctuation = |byte: &u8| byte.is_ascii_punctuation() && *byte != b'_';
    let raw = &raw[raw.bytes().take_while(|byte| is_punctuation(byte) && *byte != b'/').count()..];
    &raw[..raw.len() - raw.bytes().rev().take_while(is_punctuation).count()]
}

/// The length of the first word, and its content if it is in quotes or brackets.
fn next_word(text: &str) -> (usize, Option<&str>) {
    let until_space = |from: usize| {
        text.as_bytes()[from..].iter().position(u8::is_ascii_whitespace).map_or(text.len(), |at| from + at)
    };
    if let Some((inside, end)) = enclosed(text) {
        let is_punctuation = |byte: &u8| byte.is_ascii_punctuation() && *byte != b'[';
        return (end + text.bytes().skip(end).take_while(is_punctuation).count(), Some(inside));
    }
    let word = &text[..until_space(0)];
    let (head, tail) = word.split_at(word.bytes().take_while(u8::is_ascii_alphabetic).count());
    let length = match tail.as_bytes().first() {
        Some(b'(' | b'[') if vocabulary::meaning(head, "") == Word::Lock => head.len(),
        // Python's default is `INFO:logger:message`.
        Some(b':') if is_level(head) => {
            tail[1..].find(':').map_or(word.len(), |colon| head.len() + colon + 2)
        }
        _ => word.len(),
    };
    (length, None)
}

/// The content of the quotes or brackets that begin a text, and the position after them. A whole message in quotes
/// does not count.
fn enclosed(text: &str) -> Option<(&str, usize)> {
    let start = usize::from(text.starts_with('(') && text[1..].starts_with(QUOTES));
    let closing = match text.as_bytes()[start] {
        b'[' => ']',
        quote @ (b'\'' | b'"' | b'`') => char::from(quote),
        _ => return None,
    };
    let end = start + 1 + text[start + 1..].find(closing)?;
    let inside = text[start + 1..end].trim();
    let is_verb = |word| matches!(vocabulary::meaning(bare(word), "leading"), Word::Verb(..));
    let is_message = inside.contains(' ')
        && (closing == '"' && inside.split(' ').count() > 2 || inside.split(' ').any(is_verb));
    (!is_message).then(|| (inside.trim_matches(QUOTES), end + 1))
}

pub(super) fn has_time(word: &str) -> bool {
    word.as_bytes().windows(3).any(|it| it[1] == b':' && it[0].is_ascii_digit() && it[2].is_ascii_digit())
}

/// Whether a word names a place in a program: `shop.locks`, `shop::lock`, `lock.go:41`.
pub(super) fn is_code(word: &str) -> bool {
    let bytes = word.as_bytes();
    let digits = bytes.iter().rev().take_while(|byte| byte.is_ascii_digit()).count();
    let has_line = digits > 0 && bytes[..bytes.len() - digits].ends_with(b":");
    has_line
        || bytes.windows(2).any(|it| it == b"::")
        || word.bytes().any(|it| it == b'.') && !is_instance(word)
}

/// Whether a word looks like the name of one of many: `worker-a`, `web3`.
pub(super) fn is_instance(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_digit() || byte == b'-')
}
