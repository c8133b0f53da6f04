//! Random elements of a collection.

use crate::database::RedisDatabase;
use crate::number::integer;
use crate::reply::{Bytes, CommandResult, Failure, RespReply};

/// The number of elements that a command asks for.
pub enum RandomChoice {
    One,
    /// At most this many elements, all of them different.
    Different {
        count: usize,
        with_values: bool,
    },
    /// Exactly this many elements, possibly with repeats.
    Repeated {
        count: usize,
        with_values: bool,
    },
}

impl RandomChoice {
    /// Reads `[count [WITHVALUES]]`; `with_values` is the name of that option.
    pub fn parse(arguments: &[Bytes], with_values: &[u8]) -> Result<RandomChoice, Failure> {
        let with_values = match arguments {
            [] => return Ok(RandomChoice::One),
            [_] => false,
            [_, option] if option.eq_ignore_ascii_case(with_values) => true,
            _ => {
                integer(&arguments[0])?;
                return Err(Failure::SYNTAX);
            }
        };
        let number = integer(&arguments[0])?;
        let count = number.unsigned_abs() as usize;
        if number >= 0 {
            return Ok(RandomChoice::Different { count, with_values });
        }
        // A reply with more elements could not be sent anyway.
        let is_sane = number >= -i64::from(i32::MAX);
        is_sane
            .then_some(RandomChoice::Repeated { count, with_values })
            .ok_or(Failure::new("ERR value is out of range"))
    }
}

/// Chooses among pairs of an element and its value.
pub fn choose(
    database: &mut RedisDatabase,
    choice: &RandomChoice,
    pairs: &[(RespReply, RespReply)],
) -> CommandResult {
    let (count, with_values, is_repeated) = match choice {
        RandomChoice::One if pairs.is_empty() => return Ok(RespReply::Null),
        RandomChoice::One => return Ok(pairs[database.random_below(pairs.len())].0.clone()),
        RandomChoice::Different { count, with_values } => (*count, *with_values, false),
        RandomChoice::Repeated { count, with_values } => (*count, *with_values, true),
    };
    if pairs.is_empty() {
        return Ok(RespReply::Array(Vec::new()));
    }
    let chosen: Vec<usize> = if is_repeated {
        (0..count).map(|_| database.random_below(pairs.len())).collect()
    } else {
        different(database, count, pairs.len())
    };
    let chosen = chosen.into_iter().map(|at| pairs[at].clone());
    if with_values {
        Ok(RespReply::Pairs(chosen.collect()))
    } else {
        Ok(RespReply::Array(chosen.map(|(it, _)| it).collect()))
    }
}

/// Returns up to `count` distinct random indexes below `length`, sorted.
pub fn different(database: &mut RedisDatabase, count: usize, length: usize) -> Vec<usize> {
    let mut left: Vec<usize> = (0..length).collect();
    while left.len() > count {
        let at = database.random_below(left.len());
        left.remove(at);
    }
    left
}
