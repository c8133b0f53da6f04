//! The names under which people log our fields and ops.

use crate::read::options::{ReadOptions, TimeUnit};

/// The meaning of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::read) enum Role {
    Time,
    Who,
    Lock,
    Op,
    Token,
    Mode,
    Accepted,
    Tenure,
    /// The date, if the time of day has a field of its own.
    Date,
    /// Free text, which may be an op or hold a whole record.
    Message,
}

/// The certainty that a field has its role. The surest field of a line counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Match {
    /// The name is ours, or the user has given it.
    Exact,
    /// The name is ours, in another case or inside an object.
    Similar,
    Alias,
}

impl Role {
    pub const NAMES: [&str; 8] = ["t", "who", "lock", "op", "token", "mode", "accepted", "tenure"];

    pub fn named(name: &str) -> Option<Role> {
        Some(match name {
            "t" => Role::Time,
            "who" => Role::Who,
            "lock" => Role::Lock,
            "op" => Role::Op,
            "token" => Role::Token,
            "mode" => Role::Mode,
            "accepted" => Role::Accepted,
            "tenure" => Role::Tenure,
            _ => return None,
        })
    }

    /// The role of a field with this name; `None` if it is ignored.
    pub(super) fn of(name: &str, options: &ReadOptions) -> Option<(Role, Match)> {
        let name = name.trim_end_matches("[]");
        if let Some(given) =
            options.fields.iter().find(|it| it.names.iter().any(|given| is_called(name, given)))
        {
            return Some((given.role, Match::Exact));
        }
        let found = Role::named(name).map(|role| (role, Match::Exact)).or_else(|| Role::guess(name));
        let found = found
            .or_else(|| name.match_indices('.').rev().take(2).find_map(|(dot, _)| Role::guess(&name[dot..])));
        found.filter(|(role, _)| options.fields.iter().all(|given| given.role != *role))
    }

    fn guess(name: &str) -> Option<(Role, Match)> {
        let name = letters(name);
        let alias = match name.as_str() {
            "owner" | "ownerid" | "holder" | "client" | "clientid" | "worker" | "workerid" => Role::Who,
            "key" | "lockname" | "lockkey" | "resource" => Role::Lock,
            "event" | "action" | "operation" => Role::Op,
            "fence" | "fencetoken" | "fencingtoken" => Role::Token,
            "date" => Role::Date,
            "msg" | "message" | "log" | "line" | "text" | "body" | "textpayload" => Role::Message,
            name if Role::named(name).is_none() && time_suffix(name).is_some() => Role::Time,
            name => return Some((Role::named(name)?, Match::Similar)),
        };
        Some((alias, Match::Alias))
    }
}

/// Whether a field has this name, with or without the names of the objects around it.
pub(super) fn is_called(field: &str, name: &str) -> bool {
    field.strip_suffix(name).is_some_and(|path| path.is_empty() || path.ends_with('.'))
}

/// The letters and digits of a name, in lower case.
fn letters(name: &str) -> String {
    name.chars().filter(|letter| letter.is_alphanumeric()).map(|letter| letter.to_ascii_lowercase()).collect()
}

/// For the name of a time, returns the unit that it ends with.
fn time_suffix(letters: &str) -> Option<Option<TimeUnit>> {
    let stems = "ts t timestamp time datetime asctime unixtime timeunix unix epoch eventtime created when at";
    stems.split(' ').find_map(|stem| match letters.strip_prefix(stem)? {
        "" | "utc" => Some(None),
        unit => TimeUnit::named(unit.as_bytes()).map(Some),
    })
}

/// The unit in the name of a field, such as `time_ms`.
pub(super) fn unit_in_name(name: &str) -> Option<TimeUnit> {
    (name != "t").then(|| time_suffix(&letters(name.rsplit('.').next()?))?)?
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::read) enum Op {
    Acquiring,
    Acquired,
    Releasing,
    Released,
    Extending,
    Extended,
    Refused,
    Unknown,
    Lost,
    Granted,
    Ended,
    Read,
    Write,
    Charge,
}

impl Op {
    pub const NAMES: &str = "acquiring, acquired, releasing, released, extending, extended, refused, unknown, \
                             lost, granted, ended, read, write, charge";

    pub fn named(name: &str) -> Option<Op> {
        Some(match name {
            "acquiring" | "locking" => Op::Acquiring,
            "acquired" | "locked" => Op::Acquired,
            "releasing" | "unlocking" => Op::Releasing,
            "released" | "unlocked" => Op::Released,
            "extending" | "renewing" => Op::Extending,
            "extended" | "renewed" => Op::Extended,
            "refused" => Op::Refused,
            "unknown" => Op::Unknown,
            "lost" => Op::Lost,
            "granted" => Op::Granted,
            "ended" => Op::Ended,
            "read" => Op::Read,
            "write" => Op::Write,
            "charge" => Op::Charge,
            _ => return None,
        })
    }

    /// The op that a word stands for, such as `LOCK_ACQUIRED`. `Some(None)` if the user said to skip it.
    pub(super) fn of(word: &str, options: &ReadOptions) -> Option<Option<Op>> {
        if let Some(given) = options.ops.iter().find(|given| given.word == word) {
            return Some(given.op);
        }
        let spelled = || {
            let word = letters(word);
            let without_lock = word.strip_prefix("lock").or(word.strip_suffix("lock"));
            Op::named(&word).or_else(|| Op::named(without_lock?))
        };
        Op::named(word).or_else(spelled).map(Some)
    }

    /// The op that begins the call which this op completes.
    pub fn start(self) -> Option<Op> {
        match self {
            Op::Acquired => Some(Op::Acquiring),
            Op::Released => Some(Op::Releasing),
            Op::Extended => Some(Op::Extending),
            _ => None,
        }
    }
}
