//! Recognises the functions that take and release named locks.

use super::text::{after_cast, spell};
use super::tokens::{Kind, Token, after_brackets, at};
use super::writes::unquoted;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LockVerb {
    Take,
    /// The lock is released when the transaction ends.
    TakeForTransaction,
    Release,
    ReleaseAll,
}

#[derive(Clone, Debug)]
pub(super) struct LockCall {
    pub verb: LockVerb,
    /// Empty for [`LockVerb::ReleaseAll`].
    pub lock: String,
    /// Whether the function returns false or 0 when it fails, instead of waiting.
    pub has_result: bool,
    /// The column of the result; `None` if the call is part of a condition.
    pub column: Option<usize>,
}

impl LockCall {
    pub fn release_all() -> Self {
        Self { verb: LockVerb::ReleaseAll, lock: String::new(), has_result: false, column: None }
    }

    /// Reads the call whose function is named at `index`; `None` if that is not a lock function.
    pub fn parse(tokens: &[Token], index: usize, values: &[String], column: Option<usize>) -> Option<Self> {
        let function = tokens[index].value.as_str();
        let (verb, has_result) = match function.strip_suffix("_shared").unwrap_or(function) {
            "pg_advisory_lock" => (LockVerb::Take, false),
            "pg_try_advisory_lock" | "get_lock" => (LockVerb::Take, true),
            "pg_advisory_xact_lock" => (LockVerb::TakeForTransaction, false),
            "pg_try_advisory_xact_lock" => (LockVerb::TakeForTransaction, true),
            "pg_advisory_unlock" | "release_lock" => (LockVerb::Release, true),
            "pg_advisory_unlock_all" | "release_all_locks" => return Some(Self::release_all()),
            _ => return None,
        };
        let arguments = tokens.get(index + 2..after_brackets(tokens, index + 1) - 1).unwrap_or_default();
        let lock = if function.starts_with("pg_") {
            format!("advisory lock {}", key(arguments, values))
        } else {
            let mut end = 0;
            while end < arguments.len() && at(arguments, end) != "," {
                end = if at(arguments, end) == "(" { after_brackets(arguments, end) } else { end + 1 };
            }
            format!("lock {}", key(&arguments[..end], values))
        };
        Some(Self { verb, lock, has_result, column })
    }
}

/// Spells a key without quotes and casts, so that it is the same however the driver sends it.
fn key(tokens: &[Token], values: &[String]) -> String {
    let mut parts = Vec::new();
    let mut index = 0;
    while let Some(token) = tokens.get(index) {
        index = if token.syntax() == "::" { after_cast(tokens, index) } else { index + 1 };
        match token.kind {
            Kind::Parameter(number) if number < values.len() => parts.push(unquoted(&values[number])),
            _ if token.syntax() == "::" => {}
            _ => parts.push(token.value.clone()),
        }
    }
    spell(&parts.iter().map(String::as_str).collect::<Vec<_>>()).replace(" (", "(")
}
