//! The command implementations, one file per data type. Each receives its arguments without the command name,
//! already checked against the arity in the [table](super::table).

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

use super::number::parse_integer;
use super::reply::{Bytes, Failure};

/// Reads `numkeys key [key ...]`. Returns the keys, and the arguments after them.
fn numbered_keys(arguments: &[Bytes]) -> Result<(&[Bytes], &[Bytes]), Failure> {
    let count = parse_integer(&arguments[0]).and_then(|count| usize::try_from(count).ok());
    let count = count.filter(|count| *count > 0);
    let count = count.ok_or(Failure::new("ERR numkeys should be greater than 0"))?;
    arguments[1..].split_at_checked(count).ok_or(Failure::SYNTAX)
}

/// Reads `[COUNT count]`. Returns 1 if there is no count.
fn count_option(options: &[Bytes]) -> Result<usize, Failure> {
    match options {
        [] => Ok(1),
        [name, count] if name.eq_ignore_ascii_case(b"COUNT") => {
            let count = parse_integer(count).and_then(|count| usize::try_from(count).ok());
            count.filter(|count| *count > 0).ok_or(Failure::new("ERR count should be greater than 0"))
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
            let limit = parse_integer(limit).and_then(|limit| usize::try_from(limit).ok());
            Ok((keys, limit.ok_or(Failure::new("ERR LIMIT can't be negative"))?))
        }
        _ => Err(Failure::SYNTAX),
    }
}
