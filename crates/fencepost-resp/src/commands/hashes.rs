//! Commands on hashes.

use super::random::choose;
use super::scan;
use crate::database::RedisDatabase;
use crate::long_double;
use crate::number::{double, integer, parse_integer};
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::value::Hash;

/// `HSET` and `HMSET`.
pub fn set(database: &mut RedisDatabase, arguments: &[Bytes], name: &str) -> CommandResult {
    let pairs = &arguments[1..];
    if !pairs.len().is_multiple_of(2) {
        return Err(Failure::arity(name));
    }
    let added = database.edit(&arguments[0], |hash: &mut Hash| {
        let is_new = |pair: &&[Bytes]| hash.insert(pair[0].clone(), pair[1].clone()).is_none();
        (pairs.chunks(2).filter(is_new).count(), true)
    })?;
    Ok(if name == "hset" { RespReply::count(added) } else { RespReply::OK })
}

pub fn set_if_absent(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    database.edit(&arguments[0], |hash: &mut Hash| {
        let is_absent = !hash.contains_key(&arguments[1]);
        if is_absent {
            hash.insert(arguments[1].clone(), arguments[2].clone());
        }
        (RespReply::Integer(is_absent.into()), is_absent)
    })
}

pub fn get(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let value = database.read::<Hash>(&arguments[0])?.and_then(|hash| hash.get(&arguments[1]));
    Ok(value.map_or(RespReply::Null, |value| RespReply::Bulk(value.clone())))
}

pub fn get_many(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let hash = database.read::<Hash>(&arguments[0])?;
    let value = |field: &Bytes| hash.and_then(|hash| hash.get(field)).cloned();
    let reply = |field| value(field).map_or(RespReply::Null, RespReply::Bulk);
    Ok(RespReply::Array(arguments[1..].iter().map(reply).collect()))
}

pub fn get_all(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    Ok(RespReply::Map(database.read(&arguments[0])?.map(pairs).unwrap_or_default()))
}

fn pairs(hash: &Hash) -> Vec<(RespReply, RespReply)> {
    hash.iter().map(|(field, value)| (RespReply::bulk(&field[..]), RespReply::bulk(&value[..]))).collect()
}

pub fn fields(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let hash = database.read::<Hash>(&arguments[0])?;
    Ok(RespReply::strings(hash.into_iter().flat_map(Hash::keys).cloned()))
}

pub fn values(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let hash = database.read::<Hash>(&arguments[0])?;
    Ok(RespReply::strings(hash.into_iter().flat_map(Hash::values).cloned()))
}

pub fn size(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    Ok(RespReply::count(database.read::<Hash>(&arguments[0])?.map_or(0, Hash::len)))
}

pub fn exists(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let hash = database.read::<Hash>(&arguments[0])?;
    Ok(RespReply::Integer(hash.is_some_and(|hash| hash.contains_key(&arguments[1])).into()))
}

pub fn value_length(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let value = database.read::<Hash>(&arguments[0])?.and_then(|hash| hash.get(&arguments[1]));
    Ok(RespReply::count(value.map_or(0, Vec::len)))
}

pub fn delete(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    database.edit(&arguments[0], |hash: &mut Hash| {
        let removed = arguments[1..].iter().filter(|field| hash.shift_remove(*field).is_some()).count();
        (RespReply::count(removed), removed > 0)
    })
}

pub fn add(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let amount = integer(&arguments[2])?;
    let hash = database.read::<Hash>(&arguments[0])?;
    let text = hash.and_then(|hash| hash.get(&arguments[1])).map_or(&b"0"[..], |value| value);
    let number = parse_integer(text).ok_or(Failure::new("ERR hash value is not an integer"))?;
    let sum = number.checked_add(amount).ok_or(Failure::new("ERR increment or decrement would overflow"))?;
    database.edit(&arguments[0], |hash: &mut Hash| {
        hash.insert(arguments[1].clone(), sum.to_string().into_bytes());
        (RespReply::Integer(sum), true)
    })
}

pub fn add_float(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    if !double(&arguments[2])?.is_finite() {
        return Err(Failure::new("ERR value is NaN or Infinity"));
    }
    let hash = database.read::<Hash>(&arguments[0])?;
    let text = hash.and_then(|hash| hash.get(&arguments[1])).map_or(&b"0"[..], |value| value);
    let sum = long_double::sum(text, &arguments[2]).map_err(|error| match error {
        long_double::Error::First => Failure::new("ERR hash value is not a float"),
        long_double::Error::Second => Failure::NOT_A_FLOAT,
        long_double::Error::Infinite => Failure::new("ERR increment would produce NaN or Infinity"),
    })?;
    database.edit(&arguments[0], |hash: &mut Hash| {
        hash.insert(arguments[1].clone(), sum.clone());
        (RespReply::Bulk(sum), true)
    })
}

pub fn scan(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    scan::collection(database, arguments, |hash: &Hash| {
        hash.iter().map(|(field, value)| (field.clone(), Some(value.clone()))).collect()
    })
}

pub fn random(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    choose(database, arguments, b"WITHVALUES", pairs)
}
