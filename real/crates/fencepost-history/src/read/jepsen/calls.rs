//! The names under which Jepsen tests record their calls, and the results that say that a call did nothing.

use crate::Action;
use crate::read::form::Form;
use crate::read::options::ReadOptions;
use crate::read::own::Op;

fn letters(word: &str) -> String {
    word.chars().filter(char::is_ascii_alphanumeric).map(|it| it.to_ascii_lowercase()).collect()
}

/// The name of a record's call.
pub(super) fn name(record: &Form) -> &str {
    record.get("f").and_then(Form::name).unwrap_or_default()
}

/// Whether the user has said that this call is none of the lock.
pub(super) fn is_skipped(record: &Form, options: &ReadOptions) -> bool {
    options.ops.iter().any(|given| given.op.is_none() && given.word == name(record))
}

/// The action of a call, whether it is spelled `try-acquire`, `acquire_lock` or `tryAcquireLock`.
pub(super) fn action(record: &Form, options: &ReadOptions) -> Option<Action> {
    let given = options.ops.iter().find(|given| given.word == name(record));
    match given.and_then(|given| given.op) {
        Some(Op::Acquiring | Op::Acquired) => return Some(Action::Acquire),
        Some(Op::Releasing | Op::Released) => return Some(Action::Release),
        Some(Op::Extending | Op::Extended) => return Some(Action::Extend),
        _ => {}
    }
    let letters = letters(name(record));
    let whole = letters.strip_prefix("try").unwrap_or(&letters);
    let verb = || ["lock", "lease"].iter().find_map(|it| whole.strip_suffix(it).or(whole.strip_prefix(it)));
    match letters.as_str() {
        "read" => Some(Action::Read),
        "write" => Some(Action::Write),
        "cas" => Some(Action::Cas),
        "add" => Some(Action::Add),
        _ => lock_action(whole).or_else(|| lock_action(verb()?)),
    }
}

fn lock_action(letters: &str) -> Option<Action> {
    Some(match letters {
        "acquire" | "lock" | "obtain" | "acquirewrite" | "acquireexclusive" | "writelock" => Action::Acquire,
        "acquireshared" | "acquireread" | "readlock" => Action::AcquireShared,
        "release" | "unlock" | "releaseread" | "releasewrite" | "releaseshared" | "readunlock"
        | "writeunlock" => Action::Release,
        "extend" | "renew" | "refresh" | "prolong" | "keepalive" | "heartbeat" => Action::Extend,
        _ => return None,
    })
}

pub(super) fn is_of_lock(action: Action) -> bool {
    action.is_acquire() || matches!(action, Action::Release | Action::Extend)
}

/// Whether the result of a call of a lock says that it did nothing. An empty text does so if other acquires return a
/// token in its place.
pub(super) fn is_refusal(action: Action, result: &Form, returns_tokens: bool) -> bool {
    let is_answer = |key: &Form| match letters(key.name().unwrap_or_default()).as_str() {
        "ok" | "success" | "successful" | "result" | "status" => true,
        "acquired" | "locked" | "granted" => action.is_acquire(),
        "released" | "unlocked" => action == Action::Release,
        "extended" | "renewed" | "refreshed" => action == Action::Extend,
        _ => false,
    };
    match result {
        Form::Map(pairs) => {
            pairs.iter().any(|(key, value)| is_answer(key) && is_refusal(action, value, false))
        }
        Form::List(items) => items.last().is_some_and(|last| is_refusal(action, last, false)),
        Form::Text(text) if text.is_empty() => returns_tokens && action.is_acquire(),
        Form::Word(text) | Form::Text(text) => matches!(
            letters(text).as_str(),
            "false" | "busy" | "denied" | "refused" | "rejected" | "notacquired" | "notheld" | "notowner"
        ),
        Form::Nil | Form::Int(_) => false,
    }
}
