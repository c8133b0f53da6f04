//! Describes the commands and replies of a Redis connection.

use super::frame::{self, Scanner};
use super::statement::{distinct, lossy};
use crate::text::{digest, one_line};
use crate::transcribing::passwords::{HIDDEN, Passwords, is_password_name};
use crate::transcribing::{Context, Conversation, enqueue, remember};
use regex::Regex;
use std::collections::VecDeque;
use std::mem::take;
use std::sync::LazyLock;

/// A call in a script. The group is missing if the command is computed.
static CALL: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?-u)(?:redis|server)\.p?call\s*\(\s*(?:["']([\w.]+)["'])?"#).expect("a valid pattern")
});

/// Whether the first line of a connection is from a Redis client. Lower-case `get` and `set` may be memcached.
pub fn recognises(bytes: &[u8]) -> bool {
    let word = bytes.split(u8::is_ascii_whitespace).next().unwrap_or_default();
    let inline = "acl auth blpop client config del echo eval evalsha hello info migrate multi ping role script select sentinel setnx subscribe";
    super::is_command(bytes)
        || matches!(word, b"GET" | b"SET" | b"INCR" | b"WATCH")
        || inline.split(' ').any(|name| word.eq_ignore_ascii_case(name.as_bytes()))
}

struct Pending {
    name: String,
    /// The number of missing replies. `SUBSCRIBE` gets one for each channel.
    replies: usize,
    /// Whether an error may echo a password.
    has_password: bool,
    /// Whether the strings in the reply may be passwords or their hashes.
    reads_password: bool,
}

#[derive(Default)]
pub struct Transcript {
    commands: Scanner,
    replies: Scanner,
    pending: VecDeque<Pending>,
    /// Whether published messages arrive as ordinary arrays, as in RESP2.
    is_subscribed: bool,
    /// Whether a command of the open transaction reads a password; `None` outside `MULTI`.
    transaction: Option<bool>,
    replies_are_off: bool,
    skips_reply: bool,
}

impl Conversation for Transcript {
    fn client(&mut self, unread: &[u8], context: &mut Context) -> Option<usize> {
        let Some(length) = self.commands.length(unread) else { return Some(0) };
        let mut words = frame::words(&unread[..length]);
        let Some(first) = words.first() else { return Some(length) };
        if !first.iter().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(byte)) {
            return None;
        }
        let lower: Vec<_> = words.iter().map(|word| lossy(word).to_ascii_lowercase()).collect();
        let lower: Vec<_> = lower.iter().map(String::as_str).collect();
        let has_password = hide_arguments(&mut words, &lower, &mut context.passwords);
        let text = describe_command(&words, &lower, context);
        let name = context.command(lower[0], &text);
        let (mut is_skipped, mut reads_password) = (take(&mut self.skips_reply), false);
        match lower[..] {
            ["client", "reply", "skip"] => (self.skips_reply, is_skipped) = (true, true),
            ["client", "reply", "off"] => self.replies_are_off = true,
            ["client", "reply", "on"] | ["reset"] => (self.replies_are_off, is_skipped) = (false, false),
            ["acl", "genpass" | "getuser" | "list", ..] | ["slowlog", ..] => reads_password = true,
            ["multi"] => _ = self.transaction.get_or_insert(false),
            ["exec" | "discard"] => reads_password = self.transaction.take() == Some(true),
            _ => {}
        }
        self.transaction = self.transaction.map(|earlier| earlier || reads_password);
        if !is_skipped && !self.replies_are_off {
            let replies = if name.ends_with("subscribe") { words.len() - 1 } else { 1 };
            enqueue(&mut self.pending, Pending { name, replies, has_password, reads_password })?;
        }
        Some(length)
    }

    fn server(&mut self, unread: &[u8], context: &mut Context) -> Option<usize> {
        let Some(length) = self.replies.length(unread) else { return Some(0) };
        let elements = elements(&unread[..length])?;
        let kind = elements.first()?.kind;
        let topic = elements.get(1).map_or(&[][..], |element| element.value);
        let is_confirmation = topic.ends_with(b"subscribe");
        let confirms = is_confirmation && self.pending.front().is_some_and(|it| it.name.as_bytes() == topic);
        let is_push = kind == b'>' || self.is_subscribed && (is_confirmation || topic.ends_with(b"message"));
        if kind == b'*' && is_confirmation && (confirms || is_push) {
            self.is_subscribed = elements.last()?.value != b"0";
        }
        let command = if confirms || !is_push { self.pending.pop_front() } else { None };
        let text = describe_reply(&elements, command.as_ref(), context);
        let Some(command) = command else {
            context.push(&text);
            return Some(length);
        };
        context.reply(&command.name, &text);
        self.is_subscribed &= command.name != "reset";
        if confirms && command.replies > 1 {
            self.pending.push_front(Pending { replies: command.replies - 1, ..command });
        }
        Some(length)
    }
}

/// Replaces the passwords in a command, and returns whether it had any. `lower` has the words in lower case.
fn hide_arguments(words: &mut [Vec<u8>], lower: &[&str], passwords: &mut Passwords) -> bool {
    let mut has_password = false;
    for (index, word) in words.iter_mut().enumerate().skip(1) {
        let is_last = index + 1 == lower.len();
        let password = match lower[..index] {
            ["auth"] | ["hello", .., "auth"] | ["migrate", .., "auth2"] if is_last => &word[..],
            ["auth", _, ..]
            | ["hello", .., "auth", _]
            | ["migrate", .., "auth"]
            | ["migrate", .., "auth2", _] => word,
            ["acl", "setuser", ..] if lower[index].starts_with(['>', '<', '#', '!']) => &word[1..],
            ["config", "set", .., name] | ["sentinel", .., name] if is_password_name(name) => word,
            _ => continue,
        };
        passwords.learn(&lossy(password));
        (*word, has_password) = (HIDDEN.into(), true);
    }
    has_password
}

fn describe_command(words: &[Vec<u8>], lower: &[&str], context: &mut Context) -> String {
    let (script, skipped) = match lower {
        ["eval" | "eval_ro", _, ..] => (Some(learn_script(&words[1], context)), 3),
        ["script", "load", _] => (Some(format!("LOAD {}", learn_script(&words[2], context))), 3),
        ["evalsha" | "evalsha_ro", hash, ..] => {
            (Some(context.scripts.get(*hash).cloned().unwrap_or_else(|| argument(&words[1], context))), 3)
        }
        _ => (None, 1),
    };
    let arguments = words.iter().skip(skipped).map(|word| argument(word, context));
    let name = context.value(&words[0]).to_ascii_uppercase();
    [name].into_iter().chain(script).chain(arguments).collect::<Vec<_>>().join(" ")
}

/// Remembers and returns the commands that a script calls, such as `(GET, DEL)`.
fn learn_script(source: &[u8], context: &mut Context) -> String {
    let text = lossy(source);
    let code =
        text.lines().filter(|line| !line.trim_start().starts_with("--")).collect::<Vec<_>>().join("\n");
    let calls =
        CALL.captures_iter(&code).map(|call| call.get(1).map_or("?", |it| it.as_str()).to_uppercase());
    let mut calls = distinct(calls);
    if calls.len() > 6 {
        calls.splice(5.., ["…".into()]);
    }
    let summary =
        if calls.is_empty() { "(script)".into() } else { one_line(&format!("({})", calls.join(", "))) };
    remember(&mut context.scripts, digest(source)).clone_from(&summary);
    summary
}

fn argument(word: &[u8], context: &Context) -> String {
    let text = context.argument(word);
    if text.is_empty() || text.contains(' ') { format!("\"{text}\"") } else { text }
}

struct Element<'a> {
    kind: u8,
    value: &'a [u8],
    children: usize,
}

/// Lists the elements of a complete reply in order, without attributes; `None` if one has an unknown type.
fn elements(mut reply: &[u8]) -> Option<Vec<Element<'_>>> {
    let (mut elements, mut skipped) = (Vec::new(), 0);
    while let Some(line) = reply.split_inclusive(|byte| *byte == b'\n').next() {
        let (size, children) = frame::announced(line);
        let string = &reply.split_off(..line.len() + size)?[line.len()..];
        let value = if size > 0 { &string[..size - 2] } else { line[1..].trim_ascii_end() };
        match line[0] {
            kind if !b"+-:$*_,#!=(%~>|".contains(&kind) => return None,
            _ if skipped > 0 => skipped = skipped - 1 + children,
            b'|' => skipped = children.checked_sub(1)?,
            b'$' | b'*' if line[1] == b'-' => elements.push(Element { kind: b'_', value, children }),
            kind => elements.push(Element { kind, value, children }),
        }
    }
    Some(elements)
}

fn describe_reply(elements: &[Element], command: Option<&Pending>, context: &mut Context) -> String {
    let may_have_settings = command.is_some_and(|it| matches!(&*it.name, "config" | "sentinel" | "exec"));
    // `missing` has the number of elements that each open array still needs.
    let (mut text, mut missing, mut previous) = (String::new(), Vec::new(), &[][..]);
    for &Element { kind, value, children } in elements {
        text += &match kind {
            b'*' | b'%' | b'~' | b'>' => if children == 0 { "[]" } else { "[" }.into(),
            b'_' => "nil".into(),
            b'#' => (value == b"t").to_string(),
            b'-' | b'!' => describe_error(&lossy(value), command.is_some_and(|it| it.has_password)),
            b'$' | b'=' if command.is_some_and(|it| it.reads_password) => HIDDEN.into(),
            b'$' if may_have_settings && is_password_name(&lossy(previous)) => {
                context.passwords.learn(&lossy(value));
                HIDDEN.into()
            }
            b'$' => argument(value, context),
            b'=' => argument(value.get("txt:".len()..).unwrap_or_default(), context),
            _ => lossy(value),
        };
        previous = value;
        if children > 0 {
            missing.push(children);
            continue;
        }
        while missing.pop_if(|count| *count == 1).is_some() {
            text.push(']');
        }
        if let Some(count) = missing.last_mut() {
            *count -= 1;
            text += ", ";
        }
    }
    text
}

/// Drops the echoed arguments, in which a password may be truncated beyond recognition.
fn describe_error(error: &str, has_password: bool) -> String {
    match (error.split_once(", with args beginning with"), error.split_once(['\'', '`', '"'])) {
        (Some((start, _)), _) => start.into(),
        (_, Some((start, _))) if has_password => format!("{start}{HIDDEN}"),
        _ => error.into(),
    }
}
