//! A regular expression whose named groups give the parts of an event.

use super::{Context, Reading, Said, grammar};
use crate::read::notes::shortened;
use crate::read::options::ReadOptions;
use crate::read::own::Op;
use regex::{Regex, RegexBuilder};
use std::fmt;
use std::str::FromStr;

/// The most bytes of a compiled pattern. Matching takes time in proportion to this size and to the line's length.
const COMPILED_BYTES: usize = 1 << 20;
const FIELDS: [&str; 8] = ["t", "who", "lock", "op", "token", "thread", "until", "skip"];

/// A pattern for lines, such as `(?<who>\S+) (?<acquired>entered) (?<lock>\S+)`.
///
/// A group that is named after an op says which op the line is, and one named `skip` that it is none. The text of
/// a group `op` is read as a word of the log. `t`, `who`, `lock`, `token` and `thread` give these fields, and
/// `until` gives the later time at which a release takes effect.
#[derive(Clone, Debug)]
pub struct LinePattern(Regex);

impl FromStr for LinePattern {
    type Err = String;

    fn from_str(text: &str) -> Result<LinePattern, String> {
        let regex =
            RegexBuilder::new(text).size_limit(COMPILED_BYTES).build().map_err(|error| match error {
                regex::Error::Syntax(picture) => {
                    let cause = picture.rsplit("error: ").next().unwrap_or_default();
                    format!("it is not a regular expression: {cause}")
                }
                _ => "it is too large; use fewer or smaller repetitions such as {100}".to_owned(),
            })?;
        let is_op = |name: &str| Op::named(name).is_some();
        if let Some(name) = regex.capture_names().flatten().find(|it| !is_op(it) && !FIELDS.contains(it)) {
            return Err(format!(
                "no group may be called `{}`; the names are {}, {}",
                shortened(name),
                FIELDS.join(", "),
                Op::NAMES
            ));
        }
        if !regex.capture_names().flatten().any(|name| is_op(name) || name == "op" || name == "skip") {
            return Err("no group says which op it is; add one such as (?<acquired>entered) or (?<op>\\w+)"
                .to_owned());
        }
        Ok(LinePattern(regex))
    }
}

impl fmt::Display for LinePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.as_str())
    }
}

impl LinePattern {
    /// Reads a text; `None` if it does not match.
    pub(in crate::read::own) fn read<'a>(&self, text: &'a str, options: &ReadOptions) -> Option<Reading<'a>> {
        let found = self.0.captures(text)?;
        let group = |name| found.name(name).map(|part| part.as_str()).filter(|part| !part.is_empty());
        let header = &text[..found.get_match().start()];
        let mut matched = self.0.capture_names().flatten().filter(|name| found.name(name).is_some());
        let op = match (matched.find_map(Op::named), group("op")) {
            _ if found.name("skip").is_some() => None,
            (Some(op), _) => Some(op),
            (None, Some(word)) => match Op::of(word, options) {
                Some(op) => op,
                None => match grammar::read(&format!("lock {word}"), Context::default()) {
                    Reading::Event(said) => Some(said.op),
                    _ => return Some(Reading::Unreadable),
                },
            },
            (None, None) => return Some(Reading::Unreadable),
        };
        let [who, lock, time, token, thread, until] =
            ["who", "lock", "t", "token", "thread", "until"].map(group);
        let said = |op| Said {
            who,
            lock,
            time,
            token,
            thread,
            until,
            is_lock_certain: true,
            ..Said::new(op, header)
        };
        Some(op.map_or(Reading::NoEvent, |op| Reading::Event(said(op))))
    }

    /// The words in the group `acquired`, if it holds nothing else.
    pub(in crate::read::own) fn acquired_words(&self) -> Option<&str> {
        let words = self.0.as_str().split_once("<acquired>")?.1.split_once(')')?.0;
        (!words.is_empty() && words.chars().all(|it| it.is_alphanumeric() || it == ' ')).then_some(words)
    }
}
