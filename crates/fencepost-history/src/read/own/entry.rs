//! Decides whether the fields of a line are an event, and finds its owner, lock and time.

use super::fields::Field;
use super::names::{Match, Op, Role, is_called, unit_in_name};
use crate::read::ReadError;
use crate::read::clock::{RawTime, no_time};
use crate::read::notes::shortened;
use crate::read::number;
use crate::read::options::ReadOptions;
use std::borrow::Cow;

/// An event, as its line gives it.
pub(super) struct Entry<'a> {
    pub op: Op,
    pub who: Cow<'a, str>,
    pub lock: Option<Cow<'a, str>>,
    pub time: Option<RawTime>,
    pub token: Option<u64>,
    pub tenure: Option<u64>,
    pub is_shared: bool,
    pub is_accepted: bool,
    /// The names of the fields that gave the time, the owner, the lock, the op and the token.
    pub sources: [Option<&'a str>; 5],
}

#[expect(clippy::large_enum_variant, reason = "most lines are events, and a box would cost time")]
pub(super) enum Meaning<'a> {
    Event(Entry<'a>),
    /// The user said that this op is no event.
    Skipped,
    Other,
}

/// The fields of a line that have a role.
pub(super) struct Roles<'a> {
    line: u64,
    options: &'a ReadOptions,
    fields: Vec<(Role, Match, &'a Field<'a>)>,
    /// The objects that hold the op and the owner. Other nested objects are about something else.
    scopes: [usize; 2],
}

impl<'a> Roles<'a> {
    pub fn of(line: u64, fields: &'a [Field<'a>], options: &'a ReadOptions) -> Roles<'a> {
        let mut known = Vec::with_capacity(fields.len());
        known.extend(
            fields.iter().filter_map(|it| Role::of(&it.name, options).map(|(role, sure)| (role, sure, it))),
        );
        Roles { line, options, fields: known, scopes: [0; 2] }
    }

    pub fn all(&self, role: Role) -> impl Iterator<Item = (Match, &'a Field<'a>)> {
        self.fields.iter().filter(move |it| it.0 == role).map(|(_, sure, field)| (*sure, *field))
    }

    pub fn has(&self, role: Role) -> bool {
        self.all(role).next().is_some()
    }

    /// Whether a field has this role under our own name.
    pub fn has_named(&self, role: Role) -> bool {
        self.all(role).any(|(sure, _)| sure != Match::Alias)
    }

    fn refuse(&self, message: String, help: impl Into<String>) -> ReadError {
        ReadError::new(self.line, message, help)
    }

    /// Reads the line. `prefix` is the text before its fields.
    pub fn meaning(&mut self, prefix: &str) -> Result<Meaning<'a>, ReadError> {
        let (op, sure, op_field) = match self.op()? {
            Some((Some(op), sure, field)) => (op, sure, field),
            Some((None, ..)) => return Ok(Meaning::Skipped),
            None => return self.without_op(),
        };
        self.scopes = [op_field.scope; 2];
        let Some(who) = self.pick(Role::Who)? else {
            let is_of_lock =
                op.start().is_some() || matches!(op, Op::Acquiring | Op::Releasing | Op::Extending);
            if sure.is_some() && is_of_lock || self.has_named(Role::Lock) {
                let help = "name the field of the owner, as in --field who=pod or --field who=host+thread";
                return Err(self.refuse("there is no `who`".to_owned(), help));
            }
            return Ok(Meaning::Other);
        };
        self.scopes[1] = who.scope;
        let (lock, token, mode) = (self.pick(Role::Lock)?, self.pick(Role::Token)?, self.pick(Role::Mode)?);
        let lock = lock.filter(|lock| !lock.value.is_empty());
        let (time, time_source) = self.time(prefix)?;
        let name = |field: Option<&'a Field<'a>>| field.map(|field| &*field.name);
        Ok(Meaning::Event(Entry {
            op,
            who: self.joined(Role::Who, who)?,
            lock: lock.map(|lock| self.joined(Role::Lock, lock)).transpose()?,
            time,
            token: self.natural(Role::Token, token)?.filter(|token| *token > 0),
            tenure: self.natural(Role::Tenure, self.pick(Role::Tenure)?)?,
            is_shared: self.choice(Role::Mode, mode, [&["exclusive"], &["shared"]])?,
            is_accepted: !self.choice(
                Role::Accepted,
                self.pick(Role::Accepted)?,
                [&["true", "1", "yes", "t", "wahr"], &["false", "0", "no", "f", "falsch"]],
            )?,
            sources: [time_source, name(Some(who)), name(lock), name(Some(op_field)), name(token)],
        }))
    }

    /// Finds the field whose value is an op. Its match is `None` if it is the line's message.
    #[expect(clippy::type_complexity, reason = "the one caller takes it apart at once")]
    fn op(&self) -> Result<Option<(Option<Op>, Option<Match>, &'a Field<'a>)>, ReadError> {
        let with_op =
            |(sure, field): (Match, &'a Field<'a>)| Some((Op::of(&field.value, self.options)?, sure, field));
        let mut ops = self.all(Role::Op).filter_map(with_op);
        let Some(mut best) = ops.next() else {
            let message = self.all(Role::Message).filter(|_| !self.has_named(Role::Op)).find_map(with_op);
            return Ok(message.map(|(op, _, field)| (op, None, field)));
        };
        for other in ops {
            if other.1 == best.1 {
                let help = "give one event in each line, or a plain array: `jq '.events' FILE` unwraps one";
                return Err(self.refuse("it has several ops".to_owned(), help));
            }
            best = if other.1 < best.1 { other } else { best };
        }
        Ok(Some((best.0, Some(best.1), best.2)))
    }

    fn without_op(&self) -> Result<Meaning<'a>, ReadError> {
        let is_of_lock = self.has_named(Role::Who)
            || self.has_named(Role::Lock)
            || self.has(Role::Who) && self.has(Role::Lock);
        // structlog calls the message of every line `event`.
        let is_word =
            |(sure, field): &(Match, &Field<'_>)| *sure != Match::Alias || !field.value.contains(' ');
        match self.all(Role::Op).filter(is_word).min_by_key(|(sure, _)| *sure) {
            Some((_, field)) if is_of_lock => {
                let word = shortened(&field.value);
                let message = format!(
                    "there is no op `{word}`: say what it means with --op OP=WORD, or --op skip=WORD"
                );
                Err(self.refuse(message, format!("one of {}", Op::NAMES)))
            }
            None if self.has_named(Role::Who) && !self.has(Role::Message) && !self.has(Role::Op) => {
                let help = "each event has `who` and `op`; --field op=NAME names another field, and --skip \
                            TEXT leaves lines out";
                Err(self.refuse("there is no `op`".to_owned(), help))
            }
            _ => Ok(Meaning::Other),
        }
    }

    /// The surest field with this role. Fails if another one is as sure and has another value.
    fn pick(&self, role: Role) -> Result<Option<&'a Field<'a>>, ReadError> {
        let ranked = self.all(role).filter_map(|(sure, field)| {
            let is_near = field.scope == 0 || self.scopes.contains(&field.scope);
            let may_be_far = sure == Match::Exact
                || matches!(role, Role::Who | Role::Lock | Role::Time)
                    && (sure == Match::Similar || is_lock_path(&field.name));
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
        let Some((_, best)) = best else { return Ok(None) };
        let is_joined = self.options.fields.iter().any(|given| given.role == role && given.names.len() > 1);
        match rival.filter(|rival| rival.value != best.value && role != Role::Time && !is_joined) {
            None => Ok(Some(best)),
            Some(rival) => {
                let [first, second] = [best, rival].map(|it| shortened(&format!("{}={}", it.name, it.value)));
                let ours = Role::NAMES[role as usize];
                let help = format!("give one value, or say which field counts with --field {ours}=NAME");
                Err(self.refuse(format!("both `{first}` and `{second}` may be its `{ours}`"), help))
            }
        }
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

    fn time(&self, prefix: &str) -> Result<(Option<RawTime>, Option<&'a str>), ReadError> {
        let date = self.all(Role::Date).next().map(|(_, date)| date);
        let stamp = || (RawTime::in_prefix(prefix), Some(""));
        let Some(field) = self.pick(Role::Time)? else {
            let dated = date.and_then(|date| Some((Some(RawTime::date(&date.value)?), Some(&*date.name))));
            return Ok(dated.unwrap_or_else(stamp));
        };
        let text = self.joined(Role::Time, field)?;
        let time = RawTime::parse(&text, unit_in_name(&field.name));
        if (date.is_some() || field.name != "t") && !time.is_some_and(|time| time.is_date()) {
            if let Some(time) = date.and_then(|date| RawTime::date(&format!("{} {text}", date.value))) {
                return Ok((Some(time), Some(&field.name)));
            }
            // A field such as `time=12ms` is a duration if the line has a real time too.
            if !self.has_named(Role::Time) {
                let dates = self.all(Role::Time).map(|(_, it)| (RawTime::date(&it.value), Some(&*it.name)));
                if let Some(found) = dates.chain([stamp()]).find(|(time, _)| time.is_some()) {
                    return Ok(found);
                }
            }
        }
        Ok((Some(time.ok_or_else(|| no_time(self.line, &text))?), Some(&field.name)))
    }

    fn natural(&self, role: Role, field: Option<&Field<'_>>) -> Result<Option<u64>, ReadError> {
        let Some(field) = field.filter(|field| !field.value.is_empty()) else { return Ok(None) };
        number::natural(&field.value).map(Some).ok_or_else(|| self.wrong(role, field, "a whole number"))
    }

    /// Whether a field has a value of the second list. The first list has the default.
    fn choice(&self, role: Role, field: Option<&Field<'_>>, lists: [&[&str]; 2]) -> Result<bool, ReadError> {
        let Some(field) = field else { return Ok(false) };
        let found =
            lists.iter().position(|list| list.iter().any(|word| field.value.eq_ignore_ascii_case(word)));
        let wrong = || self.wrong(role, field, &format!("`{}` or `{}`", lists[0][0], lists[1][0]));
        found.map(|list| list == 1).ok_or_else(wrong)
    }

    fn wrong(&self, role: Role, field: &Field<'_>, expected: &str) -> ReadError {
        let ours = Role::NAMES[role as usize];
        let message = format!("its `{ours}` is `{}`, which is not {expected}", shortened(&field.value));
        self.refuse(message, format!("if the field means something else, add --field {ours}=none"))
    }
}

/// Whether a nested field belongs to an object that describes the lock, as `lock.name` does.
fn is_lock_path(name: &str) -> bool {
    name.rsplit('.').nth(1).is_some_and(|object| object.eq_ignore_ascii_case("lock"))
}
