//! Commands on keys of any type.

use super::scan::{self, ScanOptions};
use crate::database::RedisDatabase;
use crate::dataset::{Caller, Dataset};
use crate::glob;
use crate::number::{integer, parse_integer};
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::value::Value;

const SAME_KEY: &str = "ERR source and destination objects are the same";

pub fn delete(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let removed = arguments.iter().filter(|key| database.exists(key) && database.remove(key).is_some());
    Ok(RespReply::count(removed.count()))
}

pub fn exists(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    Ok(RespReply::count(arguments.iter().filter(|key| database.exists(key)).count()))
}

pub fn type_of(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let name = database.entry(&arguments[0]).map_or("none", |entry| entry.value.type_name());
    Ok(RespReply::Status(name.into()))
}

pub fn keys(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let keys = database.entries().map(|(key, _)| key).filter(|key| glob::matches(&arguments[0], key));
    Ok(RespReply::strings(keys.cloned()))
}

pub fn scan(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let cursor = scan::cursor(&arguments[0])?;
    let options = ScanOptions::parse(&arguments[1..], true)?;
    let entries =
        database.entries().map(|(key, entry)| (key.clone(), options.matches_type(entry.value.type_name())));
    let (next, keys) = scan::step(cursor, options.count, entries);
    let keys = keys.into_iter().filter(|(key, fits)| *fits && options.matches_name(key)).map(|(key, _)| key);
    Ok(scan::reply(next, keys.map(RespReply::Bulk).collect()))
}

pub fn random(database: &mut RedisDatabase, _: &[Bytes]) -> CommandResult {
    let count = database.entries().count();
    if count == 0 {
        return Ok(RespReply::Null);
    }
    let at = database.random_below(count);
    let key = database.entries().nth(at).map(|(key, _)| key.clone());
    Ok(key.map_or(RespReply::Null, RespReply::Bulk))
}

pub fn size(database: &mut RedisDatabase, _: &[Bytes]) -> CommandResult {
    Ok(RespReply::count(database.entries().count()))
}

/// `RENAME` and `RENAMENX`.
pub fn rename(database: &mut RedisDatabase, arguments: &[Bytes], only_if_absent: bool) -> CommandResult {
    let (from, to) = (&arguments[0], &arguments[1]);
    if !database.exists(from) {
        return Err(Failure::NO_SUCH_KEY);
    }
    if only_if_absent && database.exists(to) {
        return Ok(RespReply::Integer(0));
    }
    if from != to
        && let Some(entry) = database.remove(from)
    {
        database.put(to, entry);
    }
    Ok(if only_if_absent { RespReply::Integer(1) } else { RespReply::OK })
}

pub fn copy(dataset: &mut Dataset, caller: &mut Caller, arguments: &[Bytes]) -> CommandResult {
    let (from, to) = (&arguments[0], &arguments[1]);
    let (mut target, mut replaces) = (caller.database, false);
    let mut options = arguments[2..].iter();
    while let Some(option) = options.next() {
        match option.to_ascii_uppercase().as_slice() {
            b"REPLACE" => replaces = true,
            b"DB" => target = number_of_database(dataset, options.next().ok_or(Failure::SYNTAX)?)?,
            _ => return Err(Failure::SYNTAX),
        }
    }
    if target == caller.database && from == to {
        return Err(Failure::new(SAME_KEY));
    }
    let Some(entry) = dataset.database(caller.database).entry(from).cloned() else {
        return Ok(RespReply::Integer(0));
    };
    if dataset.database(target).exists(to) && !replaces {
        return Ok(RespReply::Integer(0));
    }
    dataset.database(target).put(to, entry);
    Ok(RespReply::Integer(1))
}

pub fn move_to(dataset: &mut Dataset, caller: &mut Caller, arguments: &[Bytes]) -> CommandResult {
    let key = &arguments[0];
    let target = number_of_database(dataset, &arguments[1])?;
    if target == caller.database {
        return Err(Failure::new(SAME_KEY));
    }
    if !dataset.database(caller.database).exists(key) || dataset.database(target).exists(key) {
        return Ok(RespReply::Integer(0));
    }
    if let Some(entry) = dataset.database(caller.database).remove(key) {
        dataset.database(target).put(key, entry);
    }
    Ok(RespReply::Integer(1))
}

pub fn select(dataset: &mut Dataset, caller: &mut Caller, arguments: &[Bytes]) -> CommandResult {
    caller.database = number_of_database(dataset, &arguments[0])?;
    Ok(RespReply::OK)
}

pub fn swap(dataset: &mut Dataset, _: &mut Caller, arguments: &[Bytes]) -> CommandResult {
    let number = |text: &Bytes, which: &str| {
        let number = parse_integer(text).and_then(|number| i32::try_from(number).ok());
        number.ok_or_else(|| Failure::new(format!("ERR invalid {which} DB index")))
    };
    number(&arguments[0], "first")?;
    number(&arguments[1], "second")?;
    let first = number_of_database(dataset, &arguments[0])?;
    let second = number_of_database(dataset, &arguments[1])?;
    if first != second {
        dataset.swap(first, second);
    }
    Ok(RespReply::OK)
}

pub fn flush(dataset: &mut Dataset, caller: &mut Caller, arguments: &[Bytes]) -> CommandResult {
    super::flush_option(arguments, Failure::SYNTAX)?;
    dataset.database(caller.database).clear();
    dataset.tracking.clear();
    Ok(RespReply::OK)
}

pub fn flush_all(dataset: &mut Dataset, _: &mut Caller, arguments: &[Bytes]) -> CommandResult {
    super::flush_option(arguments, Failure::SYNTAX)?;
    dataset.databases.iter_mut().for_each(RedisDatabase::clear);
    dataset.tracking.clear();
    Ok(RespReply::OK)
}

fn number_of_database(dataset: &Dataset, text: &[u8]) -> Result<usize, Failure> {
    let number = i32::try_from(integer(text)?).map_err(|_| {
        Failure::new("ERR value is out of range, value must between -2147483648 and 2147483647")
    })?;
    let known = usize::try_from(number).ok().filter(|number| *number < dataset.databases.len());
    known.ok_or(Failure::new("ERR DB index is out of range"))
}

/// `OBJECT ENCODING`: how Redis would store the value.
pub fn encoding(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let Some(entry) = database.entry(&arguments[0]) else { return Ok(RespReply::Null) };
    let is_small = |length: usize, longest: Option<usize>| length <= 128 && longest.unwrap_or(0) <= 64;
    let name = match &entry.value {
        Value::String(text) if parse_integer(&text.0).is_some() => "int",
        Value::String(text) if text.0.len() <= 44 => "embstr",
        Value::String(_) => "raw",
        Value::List(_) => "quicklist",
        Value::Set(set) if set.len() <= 512 && set.iter().all(|it| parse_integer(it).is_some()) => "intset",
        Value::Set(_) => "hashtable",
        Value::SortedSet(set) => {
            let members = set.members();
            let longest = members.iter().map(|(_, member)| member.len()).max();
            if is_small(members.len(), longest) { "listpack" } else { "skiplist" }
        }
        Value::Hash(hash) => {
            let longest = hash.iter().map(|(field, value)| field.len().max(value.len())).max();
            if is_small(hash.len(), longest) { "listpack" } else { "hashtable" }
        }
    };
    Ok(RespReply::bulk(name))
}
