//! Decides whether a line that was not read may be an event, and proposes a pattern for it.

use super::Op;
use super::collector::Collector;
use super::sentence::{Proposals, body, mentions_lock};
use crate::read::notes::shortened;
use crate::read::{ReadError, log};

const HELP: &str = "--field names your fields, and --skip TEXT leaves out lines that contain the text";

#[derive(Default)]
pub(super) struct Unread {
    /// Patterns for lines that may be events, for others that mention a lock, and for all the rest.
    proposals: [Proposals; 3],
    /// The first line that may be an event.
    first: Option<u64>,
}

impl Unread {
    /// Raises a doubt if a line without an event says that a lock was taken, or speaks of a known lock.
    /// `has_our_fields` says whether it has an owner or a lock.
    pub fn check(
        &mut self,
        line: u64,
        text: &str,
        message: &str,
        has_our_fields: bool,
        found: &mut Collector,
    ) {
        if found.events == 0 {
            self.proposals[2 - usize::from(mentions_lock(text))].add(message, None);
        }
        if self.proposals[0].is_complete() {
            return;
        }
        if may_be_event(text, message, has_our_fields, found) {
            self.raise(line, message, found);
        }
    }

    /// Raises a doubt about a sentence that may tell of an event.
    pub fn doubt(&mut self, line: u64, message: &str, found: &mut Collector) {
        found.notes.other_line(line);
        self.raise(line, message, found);
    }

    fn raise(&mut self, line: u64, message: &str, found: &mut Collector) {
        self.proposals[0].add(message, None);
        let cause =
            format!("this may be an event, but cannot be read as one: `{}`", shortened(body(message)));
        let first = *self.first.get_or_insert(line);
        found.notes.doubt(ReadError::new(line, cause, ""));
        if let Some(doubt) = found.notes.doubt.as_mut().filter(|doubt| doubt.line == first) {
            doubt.help = self.help();
        }
    }

    /// Advice on how to get the lines read.
    pub fn help(&self) -> String {
        match self.proposals.iter().find(|it| !it.is_empty()) {
            Some(proposals) => {
                format!("if such lines are events, describe them, as in {}; {HELP}", proposals.options())
            }
            None => format!(
                "an event has `who` and `op`, and a table has a header; --pattern describes other lines, {HELP}"
            ),
        }
    }
}

fn may_be_event(text: &str, message: &str, has_our_fields: bool, found: &Collector) -> bool {
    let (names, options) = (&found.names, &found.options);
    if options.patterns.iter().filter_map(|it| it.acquired_words()).any(|words| text.contains(words)) {
        return true;
    }
    let says_taken = |text: &str| {
        let lower = text.to_ascii_lowercase();
        let is_taken =
            |word: &str| ["granted", "obtained", "locked"].contains(&word.trim_start_matches("lock_"));
        lower.contains("acquired")
            || ["granted", "obtained", "locked"].iter().any(|it| lower.contains(it))
                && words(&lower).any(is_taken)
            || options.ops.iter().any(|given| given.op == Some(Op::Acquired) && text.contains(&given.word))
    };
    let is_taken = says_taken(text);
    if !(is_taken || found.has_messages && mentions_lock(text)) {
        return false;
    }
    let is_noun = |word: &str| ["lock", "lease", "mutex"].iter().any(|noun| word.eq_ignore_ascii_case(noun));
    let is_lock = |word: &str| !is_noun(word) && names.keys.contains(word);
    let is_ours = |word: &str| {
        let lower = word.to_ascii_lowercase();
        let is_term = lower.split('_').any(|it| is_noun(it) || ["who", "op"].contains(&it));
        is_term || lower.contains("lockacquired") || is_lock(word) || names.owners.contains(word)
    };
    // In a log of messages, the logger's words name a lock or a process whatever the line is about.
    let body = body(message);
    if (found.is_foreign || !found.has_op_fields) && body.len() < text.trim().len() && says_taken(body) {
        return names_in(body).any(is_ours);
    }
    let is_cell =
        || text.split([',', ';', '\t', '|']).skip(1).any(|cell| cell.trim_matches([' ', '"']) == "acquired");
    is_taken && (has_our_fields || is_cell() || names_in(text).any(is_ours))
        || found.has_messages && words(body).any(is_noun) && names_in(text).any(is_lock)
}

fn names_in(text: &str) -> impl Iterator<Item = &str> {
    words(text).chain(text.split(' ').map(|word| word.trim_matches(['\'', '"', ',', '.'])))
}

/// Fails if a line is a part of an event, or an event in another format. `is_plain` says that it has no fields.
pub(super) fn check_format(line: u64, text: &str, is_plain: bool) -> Result<(), ReadError> {
    if is_plain && quotes_our_field(text) {
        return Err(ReadError::new(line, "it looks like a part of an event", "give one event in each line"));
    }
    if log::is_operation(text) || log::mentions_record(text) {
        let message = "it is an operation of Jepsen, among events in another format";
        return Err(ReadError::new(line, message, "check each format by itself"));
    }
    Ok(())
}

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}

pub(super) fn quotes_our_field(text: &str) -> bool {
    text.contains(['"', '\''])
        && ["\"op\"", "\"who\"", "'op'", "'who'", "\\\"op\\\""].iter().any(|name| text.contains(name))
}
