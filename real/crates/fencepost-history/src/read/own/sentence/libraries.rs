//! The messages of libraries whose words alone would be read wrongly, or not at all. `docs/histories.md` says which
//! libraries log what.

use super::{LinePattern, Reading};
use crate::read::options::ReadOptions;
use regex::Regex;
use std::sync::{LazyLock, OnceLock};

/// A text that the message contains, one that its whole line contains, and its pattern.
const MESSAGES: [(&str, &str, &str); 19] = [
    // client-go, tools/leaderelection: a leader that fails to renew stops. From 0.35 on, the lock is a field.
    ("to renew lease", "", r"(?<lost>failed to renew lease) (?<lock>[^ /]+/[^ :]+)"),
    ("to renew lease", "leaderelection", r#""?(?<lost>[Ff]ailed to renew lease)"#),
    ("recovered lease", "", r#""?(?<acquired>Successfully recovered lease)"#),
    // Its events name the same owner as the line's process, under another name.
    (
        " lead",
        "LeaderElection",
        r#"(?:Event\(.*|"Event occurred.*|[^ \t]+) (?:(?<acquired>became leader)|(?<released>stopped leading))"#,
    ),
    // ShedLock, DefaultLockingTaskExecutor: the lock outlasts a short task by `lockAtLeastFor`.
    (
        "will be released at",
        "",
        r"Task finished, lock '(?<lock>[^']+)' (?<released>will be released) at (?<until>[0-9][-0-9T:.+]+Z?)?",
    ),
    ("It's locked", "", r"Not executing '(?<lock>[^']+)'\. It's (?<refused>locked)"),
    // Quartz, DBSemaphore and SimpleSemaphore.
    ("Lock '", "", r"Lock '(?<lock>[^']+)' (?:(?<acquired>given to)|(?<released>retur?ned by)): (?<who>.+)"),
    ("ock", "Semaphore", r"(?<skip>' is desired by|being obtained|already owned by|attempt to retur?n by)"),
    // filelock: the number is the address of an object.
    (
        " on ",
        "",
        r"Lock (?<thread>[0-9]{7,}) (?:(?<op>acquired|released)|(?<skip>not acquired)) on (?<lock>.+)",
    ),
    (
        "Attempting to",
        "",
        r"Attempting to (?:(?<acquiring>acquire)|(?<releasing>release)) lock (?<thread>[0-9]{7,}) on (?<lock>.+)",
    ),
    // Spring Integration, DefaultCandidate and LockRegistryLeaderInitiator.
    (
        "DefaultCandidate{",
        "",
        r"DefaultCandidate\{role=(?<lock>[^,]+), id=(?<who>[^}]+)\} (?:(?<acquired>has been granted)|(?<released>leadership has been revoked))",
    ),
    ("LockContext{", "", r"(?<skip>LockContext\{role=)"),
    // Spring Integration's JdbcLockRegistry, redis-py, and the DynamoDB lock client.
    (
        "Lock was ",
        "",
        r"(?<lost>Lock was (?:released in the store due to expiration|unlocked or no longer owned))",
    ),
    ("Someone else", "", r"(?<lost>Someone else acquired the lock)(?: before you asked|, so we will stop)"),
    ("Acquiring an existing", "", r"(?<skip>Acquiring an existing)"),
    // python-redis-lock.
    ("Stopping loop", "", r"(?<skip>Stopping loop because Lock)"),
    // `consul lock -verbose`.
    ("Starting handler", "", r"^(?<acquired>Starting handler)$"),
    ("Starting handler", "consul", r"(?<acquired>Starting handler)$"),
    ("Setting up lock at", "", r"(?<acquiring>Setting up lock) at path: (?<lock>.+)"),
];

/// Reads a message of a known library; `None` if it is none. `line` is the whole line that it is part of.
pub(in crate::read::own) fn read<'a>(message: &'a str, line: &str) -> Option<Reading<'a>> {
    static PATTERNS: [OnceLock<LinePattern>; MESSAGES.len()] = [const { OnceLock::new() }; MESSAGES.len()];
    static HINTS: LazyLock<Regex> = LazyLock::new(|| {
        let hints = MESSAGES.map(|(in_message, in_line, _)| {
            regex::escape(if in_line.is_empty() { in_message } else { in_line })
        });
        Regex::new(&hints.join("|")).expect("the hints are escaped")
    });
    HINTS.is_match(line).then_some(())?;
    MESSAGES.iter().zip(&PATTERNS).find_map(|((in_message, in_line, text), pattern)| {
        (message.contains(in_message) && line.contains(in_line)).then_some(())?;
        pattern
            .get_or_init(|| text.parse().expect("the pattern is valid"))
            .read(message, &ReadOptions::default())
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_pattern_is_valid() {
        for (.., pattern) in super::MESSAGES {
            assert_eq!(pattern.parse::<super::LinePattern>().err(), None, "{pattern}");
        }
    }
}
