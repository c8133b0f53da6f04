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
    /// The version that the resource has compared with its own before a write.
    IfVersion,
    /// The date, if the time of day has a field of its own.
    Date,
    /// Free text, which may be an op or hold a whole record.
    Message,
    /// The host, pod or process that wrote the line.
    Process,
    Thread,
    /// Whether the call succeeded.
    Success,
    /// The result of the call, or of the work under the lock.
    Status,
    /// An error of the call, or of the work under the lock.
    Error,
}

/// The certainty that a field has its role. The surest field of a line counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Match {
    /// The name is ours, or the user has given it.
    Exact,
    /// The name is ours, in another case or inside an object.
    Similar,
    Alias,
    /// The name often means something else.
    Guess,
}

impl Role {
    pub const NAMES: [&str; 9] =
        ["t", "who", "lock", "op", "token", "mode", "accepted", "tenure", "if_version"];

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
            "if_version" => Role::IfVersion,
            _ => return None,
        })
    }

    /// The role of a field with this name; `None` if it is ignored.
    pub(super) fn of(name: &str, options: &ReadOptions) -> Option<(Role, Match)> {
        let name = if name.ends_with(']') { name.trim_end_matches("[]") } else { name };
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
        let letters = Letters::of(name);
        let alias = match letters.bytes() {
            b"owner" | b"ownerid" | b"holder" | b"client" | b"clientid" | b"worker" | b"workerid" => {
                Role::Who
            }
            b"ownername" | b"holderid" | b"holderidentity" | b"identity" | b"lockowner" | b"lockholder"
            | b"workername" => return Some((Role::Who, Match::Guess)),
            b"lockname" | b"lockkey" | b"lockpath" | b"lockfile" | b"lockresource" | b"mutex"
            | b"mutexname" | b"leasename" => Role::Lock,
            b"key" | b"resource" | b"resourcename" | b"resourcekey" => {
                return Some((Role::Lock, Match::Guess));
            }
            b"event" | b"action" | b"operation" => Role::Op,
            b"fence" | b"fencetoken" | b"fencingtoken" => Role::Token,
            b"ifversion" => Role::IfVersion,
            b"date" => Role::Date,
            b"msg" | b"message" | b"log" | b"line" | b"text" | b"body" | b"textpayload" | b"content"
            | b"m" | b"mt" | b"messagetemplate" | b"renderedmessage" | b"shortmessage" => Role::Message,
            b"host" | b"hostname" | b"machine" | b"machinename" | b"node" | b"nodename" | b"nodeid"
            | b"pod" | b"podname" | b"container" | b"containername" | b"containerid" | b"instance"
            | b"instanceid" | b"replica" | b"server" | b"logstream" | b"logstreamname" | b"pid"
            | b"process" | b"processid" | b"processname" => Role::Process,
            b"thread" | b"threadname" | b"threadid" | b"tid" | b"goroutine" => Role::Thread,
            b"success" | b"successful" | b"succeeded" | b"ok" | b"acquired" | b"obtained" => Role::Success,
            b"result" | b"status" | b"outcome" => Role::Status,
            b"error" | b"err" => Role::Error,
            b"t" => return Some((Role::Time, Match::Similar)),
            name if time_suffix(name).is_some() => Role::Time,
            _ => return Some((Role::named(letters.text())?, Match::Similar)),
        };
        Some((alias, Match::Alias))
    }
}

/// Whether loggers use this name for something that is neither a lock nor an owner.
pub(super) fn is_context(name: &str) -> bool {
    const NAMES: &str = "level levelname levelno lvl l loglevel severity severitytext severitynumber priority logger \
        loggername caller file filename lineno func funcname function module source sourcecontext category target \
        stream v version env environment app application service servicename namespace region traceid spanid \
        requestid correlationid ttl timeout lease expiry duration elapsed attempt";
    let last = name.rsplit('.').next().unwrap_or(name);
    NAMES.split(' ').any(|known| [name, last].iter().any(|it| Letters::of(it).text() == known))
}

/// Whether a field has this name, with or without the names of the objects around it.
pub(super) fn is_called(field: &str, name: &str) -> bool {
    field.strip_suffix(name).is_some_and(|path| path.is_empty() || path.ends_with('.'))
}

/// The letters and digits of a word, in lower case. Empty if it is too long or too foreign to be one of ours.
pub(super) struct Letters {
    letters: [u8; 24],
    length: usize,
}

impl Letters {
    pub fn of(word: &str) -> Letters {
        let mut kept = Letters { letters: [0; 24], length: 0 };
        for byte in word.bytes().filter(|byte| !byte.is_ascii() || byte.is_ascii_alphanumeric()) {
            match kept.letters.get_mut(kept.length).filter(|_| byte.is_ascii()) {
                Some(letter) => (*letter, kept.length) = (byte.to_ascii_lowercase(), kept.length + 1),
                None => return Letters { length: 0, ..kept },
            }
        }
        kept
    }

    pub fn bytes(&self) -> &[u8] {
        &self.letters[..self.length]
    }

    fn text(&self) -> &str {
        std::str::from_utf8(self.bytes()).unwrap_or_default()
    }
}

/// For the name of a time, returns the unit that it ends with.
fn time_suffix(letters: &[u8]) -> Option<Option<TimeUnit>> {
    #[rustfmt::skip]
    const STEMS: [&[u8]; 14] = [
        b"ts", b"t", b"timestamp", b"time", b"datetime", b"asctime", b"unixtime", b"timeunix", b"unix", b"epoch",
        b"eventtime", b"created", b"when", b"at",
    ];
    // journald's field has no unit in its name.
    if letters == b"realtimetimestamp" {
        return Some(TimeUnit::named(b"us"));
    }
    STEMS.iter().filter(|stem| stem.first() == letters.first()).find_map(|stem| {
        match letters.strip_prefix(*stem)? {
            b"" | b"utc" => Some(None),
            unit => TimeUnit::named(unit).map(Some),
        }
    })
}

/// The unit in the name of a field, such as `time_ms`.
pub(super) fn unit_in_name(name: &str) -> Option<TimeUnit> {
    (name != "t").then(|| time_suffix(Letters::of(name.rsplit('.').next()?).bytes()))??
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
            let letters = Letters::of(word);
            let word = letters.text();
            let without_lock = word.strip_prefix("lock").or(word.strip_suffix("lock"));
            Op::named(word).or_else(|| Op::named(without_lock?))
        };
        Op::named(word).or_else(spelled).map(Some)
    }

    /// Our word for the op.
    pub(super) fn name(self) -> &'static str {
        Op::NAMES.split(", ").nth(self as usize).unwrap_or_default()
    }

    /// Whether an owner logs it, and not the service or the resource.
    pub(super) fn is_of_owner(self) -> bool {
        !matches!(self, Op::Granted | Op::Ended | Op::Read | Op::Write | Op::Charge)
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
