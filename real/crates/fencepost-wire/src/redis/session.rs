//! Follows a connection to Redis, and pairs each reply with its command.

use super::KeyAccess;
use super::frame::{self, Scanner};
use super::keys::is_script;
use super::statement::{self, lossy};
use crate::text::content;
use crate::{Fact, Failure, Handling, Output, Request, Session};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The error for [`Handling::Fail`]. Redis can give it for any command, and clients hand it to the program.
const BUSY: &[u8] =
    b"-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n";
const READONLY: &[u8] = b"-READONLY You can't write against a read only replica.\r\n";

/// A connection to Redis in RESP2 or RESP3. Its facts are errors, aborted transactions and published messages.
#[derive(Debug, Default)]
pub struct RedisSession {
    commands: Vec<u8>,
    command_scanner: Scanner,
    /// The commands since `MULTI`; `None` outside a transaction.
    queued: Option<Vec<Vec<Vec<u8>>>>,
    database: u32,
    /// Whether the received commands have left a `WATCH` in force.
    is_watching: bool,
    /// The first key that `WATCH` has named for the next transaction.
    watched: Option<String>,
    /// The subscriptions, by the command that makes them.
    channels: BTreeMap<Vec<u8>, BTreeSet<Vec<u8>>>,
    /// Whether `CLIENT REPLY OFF` is in force.
    is_muted: bool,
    /// Whether the last command was `CLIENT REPLY SKIP`.
    skips_reply: bool,
    awaited: VecDeque<Awaited>,
    /// The start of an incomplete message of the server.
    replies: Vec<u8>,
    reply_scanner: Scanner,
    /// The number of bytes in `replies` that the program has got already.
    passed: usize,
    /// Whether the server has confirmed subscriptions in RESP2, to ordinary and to shard channels.
    is_subscribed: [bool; 2],
}

/// A reply that the program waits for.
#[derive(Debug)]
enum Awaited {
    /// The reply to a command that is no statement.
    Plain,
    /// The given number of confirmations of a change of subscriptions, and its id if it is a statement.
    Confirmations(usize, Option<usize>),
    /// The reply to a statement. For `EXEC`, `watched` is the key to blame if the transaction is aborted.
    Result { id: usize, watched: Option<String>, published: Vec<Fact> },
    /// The reply to the `DISCARD` that replaced an `EXEC`. The program gets an error instead.
    Discarded(usize, &'static [u8]),
    /// An error for a command that the server never saw.
    Injected(usize, &'static [u8]),
}

impl RedisSession {
    pub fn new() -> Self {
        Self::default()
    }

    fn request(&mut self, bytes: Vec<u8>) -> Request {
        let words = frame::words(&bytes);
        let name = frame::name(&words);
        let is_watched = self.is_watching && name == b"EXEC";
        match name.as_slice() {
            b"SELECT" => {
                self.database = words.get(1).and_then(|it| lossy(it).parse().ok()).unwrap_or(self.database)
            }
            b"RESET" => (self.database, self.is_watching) = (0, false),
            b"WATCH" | b"UNWATCH" | b"EXEC" | b"DISCARD" => self.is_watching = name == b"WATCH",
            _ => {}
        }
        let (mut commands, mut statement) = (Vec::new(), None);
        match (name.as_slice(), &mut self.queued) {
            (b"MULTI", None) => self.queued = Some(Vec::new()),
            (b"EXEC", Some(_)) => {
                commands = self.queued.take().unwrap_or_default();
                statement = Some(statement::of_transaction(&commands));
            }
            (b"DISCARD" | b"RESET", _) => self.queued = None,
            (_, Some(queued)) => queued.push(words.clone()),
            (_, None) => (commands, statement) = (vec![words.clone()], statement::of_command(&words)),
        }
        let is_checked = is_watched || commands.iter().any(|words| is_script(words));
        let access = KeyAccess { words, commands, database: self.database, is_checked };
        Request { bytes, statement, access: Some(Box::new(access)), ..Request::default() }
    }

    /// Follows `CLIENT REPLY`, and returns whether the server answers this command.
    fn gets_reply(&mut self, words: &[Vec<u8>]) -> bool {
        let is = |at: usize, word: &[u8]| words.get(at).is_some_and(|found| found.eq_ignore_ascii_case(word));
        let is_skipped = std::mem::take(&mut self.skips_reply);
        if is(0, b"RESET") || is(0, b"CLIENT") && is(1, b"REPLY") {
            self.is_muted = is(2, b"OFF") || self.is_muted && is(2, b"SKIP");
            self.skips_reply = is(2, b"SKIP");
            return !self.is_muted && !self.skips_reply;
        }
        !words.is_empty() && !self.is_muted && !is_skipped
    }

    /// Follows a command that subscribes or unsubscribes, and returns the number of its confirmations.
    fn change_subscriptions(&mut self, name: &[u8], names: &[Vec<u8>]) -> usize {
        let prefix = name.strip_suffix(b"UNSUBSCRIBE");
        let command = prefix.map_or(name.to_vec(), |prefix| [prefix, b"SUBSCRIBE"].concat());
        let channels = self.channels.entry(command).or_default();
        match prefix {
            None => channels.extend(names.iter().cloned()),
            Some(_) if names.is_empty() => return std::mem::take(channels).len(),
            Some(_) => channels.retain(|channel| !names.contains(channel)),
        }
        names.len()
    }

    /// Handles a complete message of the server. The program has got its first `passed` bytes already.
    fn follow(&mut self, message: &[u8], passed: usize, output: &mut Output) {
        let awaited = if self.is_reply(message) { self.awaited.pop_front() } else { None };
        match awaited {
            Some(Awaited::Discarded(id, error)) if passed == 0 => return inject(id, error, output),
            Some(Awaited::Result { id, watched, published }) => {
                let is_null = message == b"*-1\r\n" || message == b"_\r\n";
                let facts = match watched.filter(|_| is_null) {
                    Some(object) => {
                        let (code, message) = ("WATCH".to_owned(), "a watched key has changed".to_owned());
                        vec![
                            Fact::Unmatched { object },
                            Fact::Failed { kind: Failure::Conflict, code, message },
                        ]
                    }
                    None => failure(message, None).map_or(published, |failure| vec![failure]),
                };
                output.answered.push((id, facts));
            }
            Some(Awaited::Confirmations(_, Some(id))) => {
                output.answered.push((id, failure(message, None).into_iter().collect()))
            }
            Some(Awaited::Plain) if message == b"+RESET\r\n" => self.is_subscribed = [false; 2],
            _ => {}
        }
        output.to_program.extend(&message[passed..]);
    }

    /// Counts confirmations, and returns whether the message completes the oldest awaited reply.
    fn is_reply(&mut self, message: &[u8]) -> bool {
        let is_push = message.starts_with(b">");
        let may_be_event = self.is_subscribed.contains(&true)
            || matches!(self.awaited.front(), Some(Awaited::Confirmations(..)));
        if !(is_push || may_be_event && message.starts_with(b"*")) {
            return true;
        }
        let words = frame::words(&[b"*", &message[1..]].concat());
        let kind = frame::name(&words);
        if !kind.ends_with(b"SUBSCRIBE") {
            return !is_push && !kind.ends_with(b"MESSAGE");
        }
        let is_shard = kind == b"SSUBSCRIBE" || kind == b"SUNSUBSCRIBE";
        self.is_subscribed[usize::from(is_shard)] = !is_push && !message.ends_with(b"\n:0\r\n");
        let Some(Awaited::Confirmations(left, _)) = self.awaited.front_mut() else { return false };
        *left = left.saturating_sub(1);
        *left == 0
    }

    fn inject_due_errors(&mut self, output: &mut Output) {
        while let (0, Some(&Awaited::Injected(id, error))) = (self.passed, self.awaited.front()) {
            self.awaited.pop_front();
            inject(id, error, output);
        }
    }
}

impl Session for RedisSession {
    fn receive(&mut self, bytes: &[u8]) -> Vec<Request> {
        self.commands.extend(bytes);
        self.command_scanner.take(&mut self.commands).into_iter().map(|bytes| self.request(bytes)).collect()
    }

    fn forward(&mut self, id: usize, request: Request, handling: Handling) -> Output {
        let KeyAccess { words, commands, .. } = *request.access.unwrap_or_default();
        let name = frame::name(&words);
        let fails = matches!(handling, Handling::Fail | Handling::ReadOnly) && request.statement.is_some();
        let error = if handling == Handling::ReadOnly { READONLY } else { BUSY };
        let mut output =
            Output { to_server: as_default_user(&words).unwrap_or(request.bytes), ..Output::default() };
        let publish = |words: &Vec<Vec<u8>>| match (frame::name(words).as_slice(), &words[..]) {
            (b"PUBLISH" | b"SPUBLISH", [_, channel, message]) => {
                Some(Fact::Published { channel: lossy(channel), message: content(message) })
            }
            _ => None,
        };
        let published = commands.iter().filter_map(publish).collect();
        let awaited = match (name.as_slice(), request.statement) {
            (b"EXEC", _) if fails => {
                (output.to_server, self.watched) = (frame::command(&[b"DISCARD"]), None);
                Awaited::Discarded(id, error)
            }
            _ if fails => {
                output.to_server.clear();
                Awaited::Injected(id, error)
            }
            (_, statement) if name.ends_with(b"SUBSCRIBE") => {
                Awaited::Confirmations(self.change_subscriptions(&name, &words[1..]), statement.map(|_| id))
            }
            (b"EXEC", Some(_)) => {
                Awaited::Result { id, watched: Some(self.watched.take().unwrap_or_default()), published }
            }
            (_, Some(statement)) => {
                if name == b"WATCH" && self.watched.is_none() {
                    self.watched = statement.objects.into_iter().next();
                }
                Awaited::Result { id, watched: None, published }
            }
            (b"UNWATCH" | b"DISCARD" | b"RESET", None) => {
                self.watched = None;
                self.channels.retain(|_, _| name != b"RESET");
                Awaited::Plain
            }
            _ => Awaited::Plain,
        };
        if self.gets_reply(&words) {
            self.awaited.push_back(awaited);
        } else if fails {
            output.answered.push((id, injected_facts(error)));
        } else if let Awaited::Result { published, .. } = awaited {
            output.answered.push((id, published));
        }
        self.inject_due_errors(&mut output);
        output
    }

    fn answer(&mut self, bytes: &[u8]) -> Output {
        let mut output = Output::default();
        self.replies.extend(bytes);
        for message in self.reply_scanner.take(&mut self.replies) {
            let passed = std::mem::take(&mut self.passed);
            self.follow(&message, passed, &mut output);
            self.inject_due_errors(&mut output);
        }
        if !matches!(self.awaited.front(), Some(Awaited::Discarded(..))) {
            output.to_program.extend(&self.replies[self.passed..]);
            self.passed = self.replies.len();
        }
        output
    }
}

/// Rewrites a login for the user `default`, who accepts any password; `None` if the command is no login.
pub fn as_default_user(words: &[Vec<u8>]) -> Option<Vec<u8>> {
    match frame::name(words).as_slice() {
        b"AUTH" => Some(frame::command(&[b"AUTH", b"default", b"any"])),
        b"HELLO" => {
            let option = (2..words.len()).step_by(2).find(|at| words[*at].eq_ignore_ascii_case(b"AUTH"))?;
            let mut words: Vec<&[u8]> = words.iter().map(Vec::as_slice).collect();
            *words.get_mut(option + 1)? = b"default";
            Some(frame::command(&words))
        }
        _ => None,
    }
}

fn inject(id: usize, error: &[u8], output: &mut Output) {
    output.to_program.extend(error);
    output.answered.push((id, injected_facts(error)));
}

fn injected_facts(error: &[u8]) -> Vec<Fact> {
    failure(error, Some(Failure::Injected)).into_iter().collect()
}

/// Describes an error reply; `None` for any other reply. Without a `kind`, the error code decides.
fn failure(reply: &[u8], kind: Option<Failure>) -> Option<Fact> {
    let text = match reply.split_first()? {
        (b'-', text) => lossy(text),
        (b'!', rest) => lossy(rest).split_once('\n')?.1.to_owned(),
        _ => return None,
    };
    let (code, message) = text.trim().split_once(' ').unwrap_or((text.trim(), ""));
    let kind = kind.unwrap_or(if code == "NOSCRIPT" { Failure::Resend } else { Failure::Other });
    Some(Fact::Failed { kind, code: code.to_owned(), message: message.to_owned() })
}
