//! Random elements of a collection.

use crate::database::RedisDatabase;
use crate::number::integer;
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::value::ValueType;

/// The most elements in a reply with repeats. Redis allows more, and may run out of memory.
const MAX_REPEATS: i64 = 1 << 20;

/// Implements `HRANDFIELD`, `SRANDMEMBER` and `ZRANDMEMBER`, which return random elements. A negative count
/// allows repeats. `option` is the keyword that adds values to the reply, such as `WITHVALUES`. `pairs` lists
/// a collection's elements with their values.
pub fn choose<T: ValueType>(
    database: &mut RedisDatabase,
    arguments: &[Bytes],
    option: &[u8],
    pairs: fn(&T) -> Vec<(RespReply, RespReply)>,
) -> CommandResult {
    let count = arguments.get(1).map(|count| integer(count)).transpose()?;
    let with_values = match arguments {
        [_] | [_, _] => false,
        [_, _, word] if word.eq_ignore_ascii_case(option) => true,
        _ => return Err(Failure::SYNTAX),
    };
    // A negative count asks for that many elements, with repeats. Reject counts too large for any reply.
    if count.is_some_and(|count| count < -MAX_REPEATS) {
        return Err(Failure::new("ERR value is out of range"));
    }
    let Some(pairs) = database.read(&arguments[0])?.map(pairs) else {
        return Ok(if count.is_some() { RespReply::Array(Vec::new()) } else { RespReply::Null });
    };
    let chosen = match count {
        None => return Ok(pairs[database.random_below(pairs.len())].0.clone()),
        Some(count @ 0..) => distinct_indexes(database, count as usize, pairs.len()),
        Some(count) => (count..0).map(|_| database.random_below(pairs.len())).collect(),
    };
    Ok(RespReply::elements(chosen.into_iter().map(|at| pairs[at].clone()), with_values))
}

/// Returns up to `count` distinct random indexes below `length`, sorted.
pub fn distinct_indexes(database: &mut RedisDatabase, count: usize, length: usize) -> Vec<usize> {
    let mut left: Vec<usize> = (0..length).collect();
    while left.len() > count {
        let at = database.random_below(left.len());
        left.remove(at);
    }
    left
}
