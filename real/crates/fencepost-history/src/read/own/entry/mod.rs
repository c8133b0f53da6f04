//! Decides whether the fields of a line are an event, and finds its owner, lock and time.

mod op;
mod time;

use super::fields::Field;
use super::guesses::SENTENCE;
use super::names::{Letters, Match, Op, Role, is_called};
use super::record::Traits;
use super::sentence::{Origin, Said, mentions_lock};
use crate::read::ReadError;
use crate::read::clock::RawTime;
use crate::read::notes::shortened;
use crate::read::number;
use crate::read::options::ReadOptions;
use std::borrow::Cow;

/// An event, as its line gives it.
pub(super) struct Entry<'a> {
    pub op: Op,
    /// `None` if only its origin tells the owner.
    pub who: Option<Cow<'a, str>>,
    pub origin: Origin,
    pub lock: Option<Cow<'a, str>>,
    pub lock_source: LockSource<'a>,
    pub time: Option<RawTime>,
    /// The text that contains the time.
    pub time_text: Cow<'a, str>,
    /// The name of another field that is as likely to be the time.
    pub other_time: Option<&'a str>,
    pub token: Option<u64>,
    pub tenure: Option<u64>,
    pub if_version: Option<&'a str>,
    /// The later time at which a release takes effect, and its text.
    pub until: Option<(RawTime, &'a str)>,
    pub traits: Traits,
    /// The name of the field that says that the call failed.
    pub failure: Option<&'a str>,
    /// The names of the fields that gave the time, the owner, the lock, the op and the token.
    pub sources: [Option<&'a str>; 5],
}

#[derive(Clone, Copy)]
pub(super) enum LockSource<'a> {
    Certain,
    /// A field whose name often means something else.
    Field(&'a str),
    /// A word of a sentence that may be something else.
    Sentence,
}

#[expect(clippy::large_enum_variant, reason = "most lines are events, and a box would cost time")]
pub(super) enum Meaning<'a> {
    Event(Entry<'a>),
    /// The line is known to be no event.
    Skipped,
    /// A sentence in the line may tell of an event.
    Unreadable,
    Other,
}

/// The texts before the fields of a line: in its message, and before that message.
pub(super) type Prefixes<'a> = [&'a str; 2];

/// The fields of a line that have a role.
pub(super) struct Roles<'a> {
    line: u64,
    options: &'a ReadOptions,
    fields: Vec<(Role, Match, &'a Field<'a>)>,
    /// The objects that hold the op and the owner. Other nested objects are about something else.
    scopes: [usize; 2],
    is_informal: bool,
}

impl<'a> Roles<'a> {
    pub fn of(line: u64, fields: &'a [Field<'a>], options: &'a ReadOptions) -> Roles<'a> {
        let mut known = Vec::with_capacity(fields.len());
        known.extend(
            fields.iter().filter_map(|it| Role::of(&it.name, options).map(|(role, sure)| (role, sure, it))),
        );
        Roles { line, options, fields: known, scopes: [0; 2], is_informal: false }
    }

    pub fn line(&self) -> u64 {
        self.line
    }

    pub fn all(&self, role: Role) -> impl Iterator<Item = (Match, &'a Field<'a>)> {
        self.fields.iter().filter(move |it| it.0 == role).map(|(_, sure, field)| (*sure, *field))
    }

    pub fn has(&self, role: Role) -> bool {
        self.all(role).next().is_some()
    }

    /// Whether a field has this role under our own name.
    pub fn has_named(&self, role: Role) -> bool {
        self.all(role).any(|(sure, _)| sure < Match::Alias)
    }

    fn refuse(&self, message: String, help: impl Into<String>) -> ReadError {
        ReadError::new(self.line, message, help)
    }

    /// The fields that may hold a sentence. structlog calls its message `event`.
    pub fn messages(&self) -> impl Iterator<Item = &'a Field<'a>> {
        let events = self.all(Role::Op).filter(|(sure, it)| *sure == Match::Alias && it.value.contains(' '));
        self.all(Role::Message).chain(events).map(|(_, field)| field)
    }

    /// Whether a field says if the call succeeded.
    pub fn has_outcome(&self) -> bool {
        self.all(Role::Success).chain(self.all(Role::Status)).any(|(_, it)| outcome(&it.value).is_some())
    }

    /// Reads a line in which a field is just an op; `None` if there is no such field.
    pub fn by_op(&mut self, prefixes: Prefixes<'a>) -> Result<Option<Meaning<'a>>, ReadError> {
        let (op, sure, op_field) = match self.op()? {
            Some((Some(op), sure, field)) => (op, sure, field),
            Some((None, ..)) => return Ok(Some(Meaning::Skipped)),
            None => return Ok(None),
        };
        self.scopes = [op_field.scope; 2];
        let is_message = sure.is_none_or(|sure| sure == Match::Alias && op_field.value.contains(' '));
        let op =
            if is_message && op == Op::Granted && !self.has_named(Role::Who) { Op::Acquired } else { op };
        self.is_informal = is_message && op.is_of_owner();
        let mut entry = self.entry(Said::new(op, prefixes[0]), prefixes)?;
        entry.sources[3] = Some(&op_field.name);
        // Unlike our own word, a word of failure needs no line before it.
        if op == Op::Refused && sure == Some(Match::Alias) {
            entry.traits |= Traits::FAILED;
        }
        if entry.who.is_some() {
            return Ok(Some(Meaning::Event(entry)));
        }
        let is_call = op.start().is_some() || matches!(op, Op::Acquiring | Op::Releasing | Op::Extending);
        let is_of_lock = match is_message {
            true => op.is_of_owner() && mentions_lock(&op_field.value),
            false => is_call || op == Op::Refused && self.has(Role::Lock),
        };
        let has_origin =
            self.has(Role::Process) || self.has(Role::Thread) || self.options.file_names.len() > 1;
        match is_of_lock || self.has_named(Role::Lock) {
            true if op.is_of_owner() && (is_message || has_origin) => Ok(Some(Meaning::Event(entry))),
            true => {
                let help = "name the field of the owner, as in --field who=pod or --field who=host+thread";
                Err(self.refuse("there is no `who`".to_owned(), help))
            }
            false => Ok(Some(Meaning::Other)),
        }
    }

    /// Completes what a text has said with the fields of its line. `scope` is that of the text.
    pub fn by_text(
        &mut self,
        said: Said<'a>,
        scope: usize,
        prefixes: Prefixes<'a>,
    ) -> Result<Meaning<'a>, ReadError> {
        self.scopes = [scope; 2];
        self.is_informal = said.op.is_of_owner();
        self.entry(said, prefixes).map(Meaning::Event)
    }

    fn entry(&mut self, said: Said<'a>, prefixes: Prefixes<'a>) -> Result<Entry<'a>, ReadError> {
        let who_field = if said.is_given && said.who.is_some() { None } else { self.pick(Role::Who)? };
        self.scopes[1] = who_field.map_or(self.scopes[0], |(_, who)| who.scope);
        let who = who_field.map(|(_, who)| self.joined(Role::Who, who)).transpose()?;
        let (lock, lock_source, lock_field) = self.lock(&said)?;
        let token_field = self.field(Role::Token)?;
        let token = match said.token {
            Some(text) => self.natural(Role::Token, Some(text))?,
            None => self.natural(Role::Token, token_field.map(|it| &*it.value))?,
        };
        let time = self.time(&said, prefixes)?;
        let failure = self.failure(said.op)?;
        let mut traits = Traits::empty();
        let is_shared = self.choice(Role::Mode, self.field(Role::Mode)?, [&["exclusive"], &["shared"]])?;
        traits.set(Traits::SHARED, is_shared || said.is_shared);
        traits.set(Traits::FAILED, failure.is_some() || said.has_failed);
        traits.set(Traits::INFORMAL, self.is_informal);
        traits.set(Traits::LEADERSHIP, said.is_leadership);
        traits.set(Traits::TIMED, time.time.is_some());
        let op = match (said.op, failure) {
            (Op::Acquired | Op::Extended, Some(_)) => Op::Refused,
            (Op::Released, Some(_)) if self.is_informal => Op::Lost,
            (op, _) => op,
        };
        let name = |field: Option<&'a Field<'a>>| field.map(|field| &*field.name);
        Ok(Entry {
            op,
            origin: self.origin(&said, who_field, prefixes),
            who: who.or(said.who.map(Cow::Borrowed)),
            lock,
            lock_source,
            time: time.time,
            time_text: time.text,
            other_time: time.rival,
            token: token.filter(|token| *token > 0),
            tenure: self.natural(Role::Tenure, self.field(Role::Tenure)?.map(|it| &*it.value))?,
            if_version: self.field(Role::IfVersion)?.map(|it| &*it.value).filter(|it| !it.is_empty()),
            until: self.until(&said)?,
            traits,
            failure,
            sources: [time.source, name(who_field.map(|it| it.1)), name(lock_field), None, name(token_field)],
        })
    }

    /// The process and the thread, as far as they may tell two owners of one name apart.
    fn origin(&self, said: &Said<'_>, who: Option<(Match, &Field<'_>)>, [_, outer]: Prefixes<'_>) -> Origin {
        let mut origin = Origin::default();
        if who.is_some() && self.options.given(Role::Who).is_some() {
            return origin;
        }
        self.all(Role::Process).for_each(|(_, field)| origin.add_process(&field.value));
        if who.is_some_and(|(sure, _)| sure == Match::Exact) {
            return origin;
        }
        origin.add_header(outer);
        origin.add_header(said.header);
        self.all(Role::Thread).for_each(|(_, field)| origin.add_thread(&field.value));
        said.thread.into_iter().chain(said.who.filter(|_| who.is_some())).for_each(|it| origin.add_mark(it));
        origin
    }

    /// The name of the lock, how certain it is, and its field.
    #[expect(clippy::type_complexity, reason = "the one caller takes it apart at once")]
    fn lock(
        &self,
        said: &Said<'a>,
    ) -> Result<(Option<Cow<'a, str>>, LockSource<'a>, Option<&'a Field<'a>>), ReadError> {
        let given = self.options.given(Role::Lock);
        let in_text =
            said.lock.filter(|_| said.is_given || given.is_none_or(|given| given.names == [SENTENCE]));
        if in_text.is_some() && (said.is_given || said.is_lock_certain && !self.has_named(Role::Lock)) {
            return Ok((in_text.map(Cow::Borrowed), LockSource::Certain, None));
        }
        Ok(match self.pick(Role::Lock)?.filter(|(_, lock)| !lock.value.is_empty()) {
            Some((sure, field)) => {
                let source =
                    if sure == Match::Guess { LockSource::Field(&field.name) } else { LockSource::Certain };
                (Some(self.joined(Role::Lock, field)?), source, Some(field))
            }
            None if in_text.is_some() => (in_text.map(Cow::Borrowed), LockSource::Sentence, None),
            None => (None, LockSource::Certain, None),
        })
    }

    /// The name of a field that says that this call or operation failed.
    fn failure(&self, op: Op) -> Result<Option<&'a str>, ReadError> {
        let accepted = self.field(Role::Accepted)?;
        let words = [&["true", "1", "yes", "t", "wahr"][..], &["false", "0", "no", "f", "falsch"]];
        let refused = accepted.filter(|_| op.start().is_some() || !op.is_of_owner());
        if self.choice(Role::Accepted, accepted, words)? && refused.is_some() {
            return Ok(refused.map(|field| &*field.name));
        }
        let has_failed = |(role, _, field): &&(Role, Match, &Field<'_>)| match role {
            Role::Success => outcome(&field.value) == Some(false) || field.value == "0",
            // When a lock is released, these tell how the work under it went.
            Role::Status if matches!(op, Op::Acquired | Op::Extended) => outcome(&field.value) == Some(false),
            Role::Error if matches!(op, Op::Acquired | Op::Extended) => {
                !["", "0", "nil", "none", "false"].iter().any(|it| field.value.eq_ignore_ascii_case(it))
            }
            _ => false,
        };
        let is_result = op.start().is_some() || matches!(op, Op::Read | Op::Write | Op::Charge);
        let mut near = self.fields.iter().filter(|(.., field)| is_result && self.is_near(field));
        Ok(near.find(has_failed).map(|(.., field)| &*field.name))
    }

    /// Whether a field is about the event, and not about something else in a nested object.
    fn is_near(&self, field: &Field<'_>) -> bool {
        field.scope == 0 || self.scopes.contains(&field.scope) || self.is_informal && is_in_bag(&field.name)
    }

    fn field(&self, role: Role) -> Result<Option<&'a Field<'a>>, ReadError> {
        Ok(self.pick(role)?.map(|(_, field)| field))
    }

    /// The surest field with this role. Fails if another one is as sure and has another value.
    fn pick(&self, role: Role) -> Result<Option<(Match, &'a Field<'a>)>, ReadError> {
        let (Some((sure, best)), rival) = self.surest(role) else { return Ok(None) };
        let is_joined = || self.options.given(role).is_some_and(|given| given.names.len() > 1);
        let Some(rival) = rival.filter(|_| !is_joined()) else { return Ok(Some((sure, best))) };
        let [first, second] = [best, rival].map(|it| shortened(&format!("{}={}", it.name, it.value)));
        let ours = Role::NAMES[role as usize];
        let help = format!("give one value, or say which field counts with --field {ours}=NAME");
        Err(self.refuse(format!("both `{first}` and `{second}` may be its `{ours}`"), help))
    }

    /// The surest field with this role, and one that is as sure and has another value.
    fn surest(&self, role: Role) -> (Option<(Match, &'a Field<'a>)>, Option<&'a Field<'a>>) {
        let ranked = self.all(role).filter_map(|(sure, field)| {
            let is_near = self.is_near(field);
            let may_be_far = sure == Match::Exact
                || matches!(role, Role::Who | Role::Lock | Role::Time)
                    && (sure == Match::Similar || is_lock_path(&field.name))
                || role == Role::Time && self.is_informal;
            (is_near || may_be_far).then_some(((sure, field.scope != self.scopes[0], !is_near), field))
        });
        let (mut best, mut rival) = (None, None);
        for (rank, field) in ranked {
            match best {
                Some((best, _)) if rank > best => {}
                Some((best, _)) if rank == best => rival = Some(field),
                _ => (best, rival) = (Some((rank, field)), None),
            }
        }
        let rival = rival.filter(|rival| best.is_some_and(|(_, best)| best.value != rival.value));
        (best.map(|(rank, field)| (rank.0, field)), rival)
    }

    /// The value of a field, joined with those that the user named together with it.
    fn joined(&self, role: Role, field: &'a Field<'a>) -> Result<Cow<'a, str>, ReadError> {
        let mut given =
            self.options.fields.iter().filter(|given| given.role == role && given.names.len() > 1);
        let Some(given) = given.find(|given| given.names.iter().any(|name| is_called(&field.name, name)))
        else {
            return Ok(Cow::Borrowed(&field.value));
        };
        let parts = given.names.iter().map(|name| {
            let part = self.all(role).find(|(_, field)| is_called(&field.name, name));
            let missing = || self.refuse(format!("there is no `{}`", shortened(name)), "correct --field");
            part.map(|(_, field)| &*field.value).ok_or_else(missing)
        });
        Ok(parts.collect::<Result<Vec<_>, _>>()?.join(if role == Role::Time { " " } else { "/" }).into())
    }

    fn natural(&self, role: Role, value: Option<&str>) -> Result<Option<u64>, ReadError> {
        let Some(value) = value.filter(|value| !value.is_empty()) else { return Ok(None) };
        number::natural(value).map(Some).ok_or_else(|| self.wrong(role, value, "a whole number"))
    }

    /// Whether a field has a value of the second list. The first list has the default.
    fn choice(&self, role: Role, field: Option<&Field<'_>>, lists: [&[&str]; 2]) -> Result<bool, ReadError> {
        let Some(field) = field else { return Ok(false) };
        let found =
            lists.iter().position(|list| list.iter().any(|word| field.value.eq_ignore_ascii_case(word)));
        let wrong = || self.wrong(role, &field.value, &format!("`{}` or `{}`", lists[0][0], lists[1][0]));
        found.map(|list| list == 1).ok_or_else(wrong)
    }

    fn wrong(&self, role: Role, value: &str, expected: &str) -> ReadError {
        let ours = Role::NAMES[role as usize];
        let message = format!("its `{ours}` is `{}`, which is not {expected}", shortened(value));
        self.refuse(message, format!("if the field means something else, add --field {ours}=none"))
    }
}

/// Whether a value says that a call succeeded; `None` if it says neither.
fn outcome(value: &str) -> Option<bool> {
    match Letters::of(value).bytes() {
        b"true" | b"yes" | b"ok" | b"success" | b"successful" | b"succeeded" | b"acquired" => Some(true),
        b"false" | b"no" | b"fail" | b"failed" | b"failure" | b"error" | b"denied" | b"refused"
        | b"rejected" | b"timeout" | b"timedout" | b"busy" | b"conflict" | b"contended" | b"notacquired"
        | b"skipped" => Some(false),
        _ => None,
    }
}

/// Whether a nested field is in an object in which loggers put the fields of a message.
fn is_in_bag(name: &str) -> bool {
    let bag = Letters::of(name.rsplit('.').nth(1).unwrap_or_default());
    matches!(
        bag.bytes(),
        b"properties"
            | b"attributes"
            | b"extra"
            | b"fields"
            | b"context"
            | b"contextmap"
            | b"mdc"
            | b"state"
            | b"span"
            | b"spans"
            | b"data"
            | b"labels"
            | b"metadata"
            | b"payload"
    )
}

/// Whether a nested field belongs to an object that describes the lock, as `lock.name` does.
fn is_lock_path(name: &str) -> bool {
    name.rsplit('.').nth(1).is_some_and(|object| object.eq_ignore_ascii_case("lock"))
}
