//! The command implementations, one file per data type. Each receives its arguments without the command name,
//! already checked against the arity in the [table](super::table).

pub mod comparisons;
pub mod connection;
pub mod expiry;
pub mod hashes;
pub mod keys;
pub mod lists;
pub mod pubsub;
mod random;
mod scan;
pub mod scripting;
pub mod server;
pub mod sets;
pub mod sorted_set_ranges;
pub mod sorted_sets;
pub mod strings;
pub mod tracking;
pub mod transactions;

use super::number::at_least;
use super::reply::{Bytes, Failure};

/// Reads `numkeys key [key ...]`. Returns the keys, and the arguments after them.
fn numbered_keys(arguments: &[Bytes]) -> Result<(&[Bytes], &[Bytes]), Failure> {
    let count = at_least(1, &arguments[0], "ERR numkeys should be greater than 0")?;
    arguments[1..].split_at_checked(count).ok_or(Failure::SYNTAX)
}

/// Reads the optional count of `LPOP`, `SPOP` and `ZPOPMIN`. `too_many` is the error for further arguments.
fn pop_count(options: &[Bytes], too_many: Failure) -> Result<Option<usize>, Failure> {
    match options {
        [] => Ok(None),
        [count] => at_least(0, count, "ERR value is out of range, must be positive").map(Some),
        _ => Err(too_many),
    }
}

/// Parses the optional `SYNC` or `ASYNC` of a flush command, which makes no difference in the model.
fn flush_option(options: &[Bytes], error: Failure) -> Result<(), Failure> {
    match options {
        [] => Ok(()),
        [mode] if mode.eq_ignore_ascii_case(b"SYNC") || mode.eq_ignore_ascii_case(b"ASYNC") => Ok(()),
        _ => Err(error),
    }
}

/// Reads `[COUNT count]`. Returns 1 if there is no count.
fn count_option(options: &[Bytes]) -> Result<usize, Failure> {
    match options {
        [] => Ok(1),
        [name, count] if name.eq_ignore_ascii_case(b"COUNT") => {
            at_least(1, count, "ERR count should be greater than 0")
        }
        _ => Err(Failure::SYNTAX),
    }
}

/// Reads `numkeys key [key ...] [LIMIT limit]`. Returns 0 if there is no limit. `too_few` is the
/// error if there are fewer keys than `numkeys`.
fn keys_and_limit<'a>(
    arguments: &'a [Bytes],
    too_few: &'static str,
) -> Result<(&'a [Bytes], usize), Failure> {
    let (keys, options) = numbered_keys(arguments)
        .map_err(|failure| if failure == Failure::SYNTAX { Failure::new(too_few) } else { failure })?;
    match options {
        [] => Ok((keys, 0)),
        [name, limit] if name.eq_ignore_ascii_case(b"LIMIT") => {
            Ok((keys, at_least(0, limit, "ERR LIMIT can't be negative")?))
        }
        _ => Err(Failure::SYNTAX),
    }
}
