//! Commands on lists, including the blocking ones.

use super::strings::slice_range;
use crate::database::RedisDatabase;
use crate::number::{at_least, integer};
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::value::List;
use crate::waiting::BlockingCommand;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListEnd {
    Left,
    Right,
}

impl ListEnd {
    fn parse(text: &[u8]) -> Result<ListEnd, Failure> {
        match text.to_ascii_uppercase().as_slice() {
            b"LEFT" => Ok(ListEnd::Left),
            b"RIGHT" => Ok(ListEnd::Right),
            _ => Err(Failure::SYNTAX),
        }
    }

    fn push(self, list: &mut List, element: Bytes) {
        match self {
            ListEnd::Left => list.push_front(element),
            ListEnd::Right => list.push_back(element),
        }
    }

    fn pop(self, list: &mut List) -> Option<Bytes> {
        match self {
            ListEnd::Left => list.pop_front(),
            ListEnd::Right => list.pop_back(),
        }
    }
}

/// `LPUSH` and `RPUSH`; with `only_if_present`, `LPUSHX` and `RPUSHX`.
pub fn push(
    database: &mut RedisDatabase,
    arguments: &[Bytes],
    end: ListEnd,
    only_if_present: bool,
) -> CommandResult {
    let key = &arguments[0];
    if only_if_present && database.read::<List>(key)?.is_none() {
        return Ok(RespReply::Integer(0));
    }
    database.edit(key, |list: &mut List| {
        arguments[1..].iter().for_each(|element| end.push(list, element.clone()));
        (RespReply::count(list.len()), true)
    })
}

pub fn pop(database: &mut RedisDatabase, arguments: &[Bytes], end: ListEnd, name: &str) -> CommandResult {
    let key = &arguments[0];
    let count = super::pop_count(&arguments[1..], Failure::arity(name))?;
    if database.read::<List>(key)?.is_none() {
        return Ok(if count.is_some() { RespReply::NullArray } else { RespReply::Null });
    }
    let popped = take(database, key, end, count.unwrap_or(1))?;
    Ok(match count {
        Some(_) => RespReply::strings(popped),
        None => popped.into_iter().next().map_or(RespReply::Null, RespReply::Bulk),
    })
}

fn take(database: &mut RedisDatabase, key: &[u8], end: ListEnd, count: usize) -> Result<Vec<Bytes>, Failure> {
    database.edit(key, |list: &mut List| {
        let popped: Vec<Bytes> = (0..count.min(list.len())).filter_map(|_| end.pop(list)).collect();
        let changed = !popped.is_empty();
        (popped, changed)
    })
}

pub fn length(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    Ok(RespReply::count(database.read::<List>(&arguments[0])?.map_or(0, List::len)))
}

pub fn range(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (start, end) = (integer(&arguments[1])?, integer(&arguments[2])?);
    let Some(list) = database.read::<List>(&arguments[0])? else { return Ok(RespReply::Array(Vec::new())) };
    Ok(RespReply::strings(list.range(slice_range(start, end, list.len())).cloned()))
}

pub fn trim(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (start, end) = (integer(&arguments[1])?, integer(&arguments[2])?);
    database.edit(&arguments[0], |list: &mut List| {
        let kept = slice_range(start, end, list.len());
        list.truncate(kept.end);
        list.drain(..kept.start.min(list.len()));
        (RespReply::OK, true)
    })
}

/// The position of an element. A negative index counts from the end.
fn resolve_index(index: i64, length: usize) -> Option<usize> {
    let index = if index < 0 { index.checked_add(length as i64)? } else { index };
    usize::try_from(index).ok().filter(|index| *index < length)
}

pub fn index(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let Some(list) = database.read::<List>(&arguments[0])? else { return Ok(RespReply::Null) };
    let element = resolve_index(integer(&arguments[1])?, list.len()).map(|at| list[at].clone());
    Ok(element.map_or(RespReply::Null, RespReply::Bulk))
}

pub fn set(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let Some(list) = database.read::<List>(&arguments[0])? else { return Err(Failure::NO_SUCH_KEY) };
    let at = resolve_index(integer(&arguments[1])?, list.len()).ok_or(Failure::OUT_OF_RANGE)?;
    database.edit(&arguments[0], |list: &mut List| {
        list[at] = arguments[2].clone();
        (RespReply::OK, true)
    })
}

pub fn remove(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let count = integer(&arguments[1])?;
    database.edit(&arguments[0], |list: &mut List| {
        let mut indexes: Vec<usize> = (0..list.len()).filter(|at| list[*at] == arguments[2]).collect();
        let limit = if count == 0 { indexes.len() } else { count.unsigned_abs() as usize };
        if count < 0 {
            indexes.reverse();
        }
        indexes.truncate(limit);
        indexes.sort_unstable();
        for at in indexes.iter().rev() {
            list.remove(*at);
        }
        (RespReply::count(indexes.len()), !indexes.is_empty())
    })
}

pub fn insert(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let offset = match arguments[1].to_ascii_uppercase().as_slice() {
        b"BEFORE" => 0,
        b"AFTER" => 1,
        _ => return Err(Failure::SYNTAX),
    };
    if database.read::<List>(&arguments[0])?.is_none() {
        return Ok(RespReply::Integer(0));
    }
    database.edit(&arguments[0], |list: &mut List| {
        let Some(at) = list.iter().position(|element| *element == arguments[2]) else {
            return (RespReply::Integer(-1), false);
        };
        list.insert(at + offset, arguments[3].clone());
        (RespReply::count(list.len()), true)
    })
}

fn checked_rank(rank: i64) -> Result<i64, Failure> {
    let text = "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to \
                start from the end of the list";
    (rank != 0).then_some(rank).ok_or(Failure::new(text))
}

pub fn position(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (mut rank, mut count, mut limit) = (1, None, usize::MAX);
    let mut options = arguments[2..].iter();
    while let Some(option) = options.next() {
        let value = options.next().ok_or(Failure::SYNTAX)?;
        match option.to_ascii_uppercase().as_slice() {
            b"RANK" => rank = checked_rank(integer(value)?)?,
            b"COUNT" => count = Some(at_least(0, value, "ERR COUNT can't be negative")?),
            b"MAXLEN" => limit = at_least(0, value, "ERR MAXLEN can't be negative")?,
            _ => return Err(Failure::SYNTAX),
        }
    }
    let limit = if limit == 0 { usize::MAX } else { limit };
    let list = database.read::<List>(&arguments[0])?;
    let length = list.map_or(0, List::len);
    let order: Vec<usize> = if rank > 0 { (0..length).collect() } else { (0..length).rev().collect() };
    let fits = |at: &usize| list.is_some_and(|list| list[*at] == arguments[1]);
    let found = order.into_iter().take(limit).filter(fits).skip(rank.unsigned_abs() as usize - 1);
    let wanted = count.map_or(1, |count| if count == 0 { usize::MAX } else { count });
    let mut found = found.take(wanted).map(RespReply::count);
    Ok(match count {
        Some(_) => RespReply::Array(found.collect()),
        None => found.next().unwrap_or(RespReply::Null),
    })
}

/// Implements `LMOVE` and `BLMOVE`. The time-out argument of `BLMOVE` is not handled here.
pub fn move_element(arguments: &[Bytes]) -> Result<BlockingCommand, Failure> {
    Ok(pop_and_push(arguments, ListEnd::parse(&arguments[2])?, ListEnd::parse(&arguments[3])?))
}

/// Moves one element from an end of the first list to an end of the second.
pub fn pop_and_push(arguments: &[Bytes], from: ListEnd, to: ListEnd) -> BlockingCommand {
    let target = arguments[1].clone();
    let command = BlockingCommand::until::<List>(&arguments[..1], move |database, source| {
        database.read::<List>(&target)?;
        let element = take(database, source, from, 1)?.remove(0);
        push(database, &[target.clone(), element.clone()], to, false)?;
        Ok(RespReply::Bulk(element))
    });
    BlockingCommand { on_timeout: RespReply::Null, ..command }
}

/// `BLPOP` and `BRPOP`.
pub fn wait_and_pop(arguments: &[Bytes], end: ListEnd) -> Result<BlockingCommand, Failure> {
    let (last, keys) = arguments.split_last().expect("the arity was checked");
    let command = BlockingCommand::until::<List>(keys, move |database, key| {
        Ok(RespReply::strings([key.to_vec(), take(database, key, end, 1)?.remove(0)]))
    });
    command.with_timeout(last)
}

/// Implements `LMPOP` and `BLMPOP`, which pop from the first non-empty list. The time-out argument of
/// `BLMPOP` is not handled here.
pub fn pop_from_first(arguments: &[Bytes]) -> Result<BlockingCommand, Failure> {
    let (keys, rest) = super::numbered_keys(arguments)?;
    let [end, options @ ..] = rest else { return Err(Failure::SYNTAX) };
    let end = ListEnd::parse(end)?;
    let count = super::count_option(options)?;
    Ok(BlockingCommand::until::<List>(keys, move |database, key| {
        let popped = take(database, key, end, count)?;
        Ok(RespReply::Array(vec![RespReply::bulk(key), RespReply::strings(popped)]))
    }))
}
