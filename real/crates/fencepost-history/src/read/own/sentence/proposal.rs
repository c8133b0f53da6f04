//! Proposes patterns for lines that could not be read.

use super::vocabulary::{Act, Tense, Word, mentions_lock};
use super::words::{Token, body_start, is_instance, tokens};
use crate::read::own::Op;

/// The most lines that are looked at, and the most words in a pattern.
const MAX_LINES: usize = 200;
const MAX_WORDS: usize = 10;
/// Stands for the op of a pattern while it is not known.
const OP: &str = "(?<OP>";

/// Patterns for the first two kinds of line. Where their verbs do not show it, the first one is taken to acquire.
#[derive(Default)]
pub(in crate::read::own) struct Proposals {
    patterns: Vec<(Option<Op>, String)>,
    lines: usize,
}

impl Proposals {
    pub fn is_empty(&self) -> bool {
        self.patterns.is_empty()
    }

    pub fn is_complete(&self) -> bool {
        self.patterns.len() == 2 || self.lines == MAX_LINES
    }

    /// `op` is what the line has to be, if other lines show that.
    pub fn add(&mut self, message: &str, op: Option<Op>) {
        if self.is_complete() {
            return;
        }
        self.lines += 1;
        if let Some((by_verb, pattern)) = pattern(message)
            && self.patterns.iter().all(|(_, known)| *known != pattern)
        {
            self.patterns.push((by_verb.or(op), pattern));
        }
    }

    /// The options, ready for a shell.
    pub fn options(&self) -> String {
        let mut has_acquired = self.patterns.iter().any(|(op, _)| *op == Some(Op::Acquired));
        let options = self.patterns.iter().map(|(op, pattern)| {
            let guess =
                || if std::mem::replace(&mut has_acquired, true) { Op::Released } else { Op::Acquired };
            let group = format!("(?<{}>", op.unwrap_or_else(guess).name());
            format!("--pattern '{}'", pattern.replace(OP, &group))
        });
        options.collect::<Vec<_>>().join(" ")
    }
}

fn pattern(text: &str) -> Option<(Option<Op>, String)> {
    let tokens = tokens(text)?;
    if !tokens.iter().any(|it| matches!(it.word, Word::Verb(..)))
        && let Some(call) = tokens.iter().find_map(call)
    {
        return Some(call);
    }
    let is_word =
        |it: &Token<'_>| !it.is_enclosed && !it.text.is_empty() && it.text.chars().all(char::is_alphabetic);
    let tokens = &tokens[body_start(&tokens)..];
    let tokens = &tokens[..tokens.len().min(MAX_WORDS)];
    let is_labelled = |at: usize| at > 0 && matches!(tokens[at - 1].word, Word::Lock | Word::LockLabel);
    let unknown = (0..tokens.len())
        .filter(|at| is_word(&tokens[*at]) && tokens[*at].word == Word::Other && !is_labelled(*at));
    let verb = (tokens.iter().position(|it| matches!(it.word, Word::Verb(..))))
        .or_else(|| unknown.min_by_key(|at| !tokens[*at].text.ends_with("ed")))
        .or_else(|| tokens.iter().position(is_word))?;
    let is_name = |at: &usize| *at != verb && tokens[*at].word == Word::Other && !tokens[*at].text.is_empty();
    let is_value =
        |at: &usize| tokens[*at].is_enclosed || is_instance(tokens[*at].text) || *at + 1 == tokens.len();
    let follows =
        |words: &[Word]| (1..tokens.len()).filter(is_name).find(|at| words.contains(&tokens[at - 1].word));
    let who = follows(&[Word::By, Word::OwnerLabel]).or_else(|| (0..verb.min(1)).find(is_name));
    let lock = follows(&[Word::Lock, Word::LockLabel]).filter(|at| Some(*at) != who);
    let lock =
        lock.or_else(|| (verb..tokens.len()).filter(is_name).filter(is_value).find(|at| Some(*at) != who));
    let mut pattern = String::new();
    for (at, token) in tokens.iter().enumerate() {
        let (before, after) = token.raw.split_once(token.text).unwrap_or_default();
        let name = match token.is_enclosed && token.text.contains(' ') {
            true => ".+?",
            // The logger's last word may have no space after it.
            false if at == 0 && text[..token.start].ends_with(':') => "[^ :]+",
            false => "\\S+",
        };
        let middle = match at {
            _ if at == verb => format!("{OP}{})", literal(token.text)),
            _ if Some(at) == who => format!("(?<who>{name})"),
            _ if Some(at) == lock => format!("(?<lock>{name})"),
            _ if is_name(&at) && (token.is_enclosed || is_instance(token.text)) => name.to_owned(),
            _ => literal(token.text),
        };
        let gap =
            match at.checked_sub(1).map(|at| &text[tokens[at].start + tokens[at].raw.len()..token.start]) {
                None | Some("") => "",
                Some(" ") => " ",
                Some(_) => "\\s+",
            };
        pattern.extend([gap, &literal(before), &middle, &literal(after)]);
    }
    let op = match tokens[verb].word {
        Word::Verb(Act::Acquire, _) => Some(Op::Acquired),
        Word::Verb(Act::Release, Tense::Doing) => Some(Op::Releasing),
        Word::Verb(Act::Release, _) => Some(Op::Released),
        _ => None,
    };
    (pattern.len() <= 300).then_some((op, pattern))
}

/// The pattern for a call such as `pg_advisory_lock(42)`, whose first argument names the lock.
fn call(token: &Token<'_>) -> Option<(Option<Op>, String)> {
    let (name, _) = token.raw.split_once('(').filter(|(name, _)| mentions_lock(name))?;
    let is_release = ["unlock", "release"].iter().any(|verb| name.to_lowercase().contains(verb));
    let pattern = format!("\\b{OP}{})\\((?<lock>[^,)]+)", literal(name));
    Some((Some(if is_release { Op::Released } else { Op::Acquired }), pattern))
}

/// A pattern for this text. It has no character that ends a shell's quotes, or that a terminal obeys.
fn literal(text: &str) -> String {
    let is_safe = |it: char| it.is_alphanumeric() || it == ' ' || it.is_ascii_graphic() && it != '\'';
    let parts = text.split(|it| !is_safe(it)).map(regex::escape);
    parts.collect::<Vec<_>>().join(".")
}
