//! Commands on strings, including counters.

use super::comparisons::Comparison;
use super::expiry::{self, TimeFormat};
use crate::database::{DatabaseEntry, RedisDatabase};
use crate::long_double;
use crate::number::{integer, parse_integer};
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::value::Text;

/// Length of the longest string, as in the setting `proto-max-bulk-len`.
const MAX_LENGTH: usize = 512 * 1024 * 1024;

/// The condition under which `SET` writes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SetCondition {
    Always,
    Absent,
    Present,
}

pub fn get(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let text = database.read::<Text>(&arguments[0])?;
    Ok(text.map_or(RespReply::Null, |text| RespReply::bulk(text.0.as_slice())))
}

pub fn set(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let [key, value, options @ ..] = arguments else { return Err(Failure::arity("set")) };
    let (mut condition, mut returns_old, mut keeps_expiry, mut expires) =
        (SetCondition::Always, false, false, None);
    let mut compared = None;
    let mut options = options.iter();
    while let Some(option) = options.next() {
        let name = option.to_ascii_uppercase();
        let is_allowed = |new: &Comparison| {
            condition == SetCondition::Always && compared.is_none_or(|(earlier, _)| earlier == *new)
        };
        if let Some(comparison) = Comparison::of_option(&name).filter(is_allowed) {
            compared = Some((comparison, options.next().ok_or(Failure::SYNTAX)?));
            continue;
        }
        match name.as_slice() {
            b"NX" if condition != SetCondition::Present => condition = SetCondition::Absent,
            b"XX" if condition != SetCondition::Absent => condition = SetCondition::Present,
            b"GET" => returns_old = true,
            b"KEEPTTL" if expires.is_none() => keeps_expiry = true,
            name => {
                let unit = TimeFormat::of_option(name).filter(|_| expires.is_none() && !keeps_expiry);
                let (unit, amount) = unit.zip(options.next()).ok_or(Failure::SYNTAX)?;
                expires = Some((unit, amount));
            }
        }
    }
    let expires_at =
        expires.map(|(unit, amount)| expiry::future_expiry(unit, amount, database.now, "set")).transpose()?;
    let old = if returns_old { get(database, arguments)? } else { RespReply::Null };
    let exists = database.exists(key);
    if condition == SetCondition::Absent && exists || condition == SetCondition::Present && !exists {
        return Ok(old);
    }
    if let Some((comparison, operand)) = compared
        && !comparison.holds(database, key, operand)?
    {
        return Ok(old);
    }
    let kept = database.entry(key).and_then(|entry| entry.expires_at).filter(|_| keeps_expiry);
    database.put(key, DatabaseEntry { value: Text(value.clone()).into(), expires_at: expires_at.or(kept) });
    // This removes the key if its expiry is in the past.
    database.exists(key);
    Ok(if returns_old { old } else { RespReply::OK })
}

/// `SETEX` and `PSETEX`.
pub fn set_with_expiry(
    database: &mut RedisDatabase,
    arguments: &[Bytes],
    unit: TimeFormat,
    name: &str,
) -> CommandResult {
    let expires_at = expiry::future_expiry(unit, &arguments[1], database.now, name)?;
    let value = Text(arguments[2].clone()).into();
    database.put(&arguments[0], DatabaseEntry { value, expires_at: Some(expires_at) });
    Ok(RespReply::OK)
}

pub fn set_if_absent(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let is_absent = !database.exists(&arguments[0]);
    if is_absent {
        database.store(&arguments[0], Text(arguments[1].clone()));
    }
    Ok(RespReply::Integer(is_absent.into()))
}

pub fn get_and_set(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let old = get(database, arguments)?;
    database.store(&arguments[0], Text(arguments[1].clone()));
    Ok(old)
}

pub fn get_and_delete(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let old = get(database, arguments)?;
    database.remove(&arguments[0]);
    Ok(old)
}

pub fn get_and_expire(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (key, options) = (&arguments[0], &arguments[1..]);
    let first = options.first().map(|option| option.to_ascii_uppercase());
    let expiry = match (first.as_deref(), options) {
        (None, _) => None,
        (Some(b"PERSIST"), [_]) => Some(None),
        (Some(name), [_, amount]) => {
            Some(Some((TimeFormat::of_option(name).ok_or(Failure::SYNTAX)?, amount)))
        }
        _ => return Err(Failure::SYNTAX),
    };
    let value = get(database, arguments)?;
    if value == RespReply::Null {
        return Ok(value);
    }
    match expiry {
        None => {}
        Some(None) => database.set_expiry(key, None),
        Some(Some((unit, amount))) => {
            let expires_at = expiry::future_expiry(unit, amount, database.now, "getex")?;
            database.set_expiry(key, Some(expires_at));
            database.exists(key);
        }
    }
    Ok(value)
}

pub fn get_many(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let value = |key: &Bytes| match database.read::<Text>(key) {
        Ok(Some(text)) => RespReply::bulk(text.0.as_slice()),
        _ => RespReply::Null,
    };
    Ok(RespReply::Array(arguments.iter().map(value).collect()))
}

pub fn set_many(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    if !arguments.len().is_multiple_of(2) {
        return Err(Failure::arity("mset"));
    }
    for pair in arguments.chunks(2) {
        database.store(&pair[0], Text(pair[1].clone()));
    }
    Ok(RespReply::OK)
}

pub fn set_many_if_absent(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    if !arguments.len().is_multiple_of(2) {
        return Err(Failure::arity("msetnx"));
    }
    if arguments.iter().step_by(2).any(|key| database.exists(key)) {
        return Ok(RespReply::Integer(0));
    }
    set_many(database, arguments)?;
    Ok(RespReply::Integer(1))
}

pub fn append(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    database.edit(&arguments[0], |text: &mut Text| {
        text.0.extend_from_slice(&arguments[1]);
        (RespReply::count(text.0.len()), true)
    })
}

pub fn length(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let text = database.read::<Text>(&arguments[0])?;
    Ok(RespReply::count(text.map_or(0, |text| text.0.len())))
}

pub fn get_range(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (start, end) = (integer(&arguments[1])?, integer(&arguments[2])?);
    let text = database.read::<Text>(&arguments[0])?.map_or(&[][..], |text| &text.0);
    let is_backwards = start < 0 && end < 0 && start > end;
    // Clamp an end index that lies before the string to its first byte. List ranges do not do this.
    let end = if is_backwards { end } else { end.max(-(text.len() as i64)) };
    Ok(RespReply::bulk(&text[slice_range(start, end, text.len())]))
}

pub fn set_range(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let offset = integer(&arguments[1])?;
    let value = &arguments[2];
    let offset = usize::try_from(offset).map_err(|_| Failure::new("ERR offset is out of range"))?;
    if value.is_empty() {
        return length(database, arguments);
    }
    let end = offset.saturating_add(value.len());
    if end > MAX_LENGTH {
        database.read::<Text>(&arguments[0])?;
        return Err(Failure::new("ERR string exceeds maximum allowed size (proto-max-bulk-len)"));
    }
    database.edit(&arguments[0], |text: &mut Text| {
        text.0.resize(text.0.len().max(end), 0);
        text.0[offset..end].copy_from_slice(value);
        (RespReply::count(text.0.len()), true)
    })
}

/// `INCR`, `DECR`, `INCRBY` and `DECRBY`.
pub fn add(database: &mut RedisDatabase, key: &[u8], amount: i64) -> CommandResult {
    let text = database.read::<Text>(key)?.map_or(&b"0"[..], |text| &text.0);
    let number = parse_integer(text).ok_or(Failure::NOT_AN_INTEGER)?;
    let sum = number.checked_add(amount).ok_or(Failure::new("ERR increment or decrement would overflow"))?;
    database.edit(key, |text: &mut Text| {
        text.0 = sum.to_string().into_bytes();
        (RespReply::Integer(sum), true)
    })
}

pub fn subtract_by(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let amount = integer(&arguments[1])?;
    let negated = amount.checked_neg().ok_or(Failure::new("ERR decrement would overflow"))?;
    add(database, &arguments[0], negated)
}

pub fn add_float(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let text = database.read::<Text>(&arguments[0])?.map_or(&b"0"[..], |text| &text.0);
    let sum = long_double::sum(text, &arguments[1]).map_err(|error| match error {
        long_double::Error::First | long_double::Error::Second => Failure::NOT_A_FLOAT,
        long_double::Error::Infinite => Failure::new("ERR increment would produce NaN or Infinity"),
    })?;
    database.edit(&arguments[0], |text: &mut Text| {
        text.0 = sum.clone();
        (RespReply::Bulk(sum), true)
    })
}

/// Converts Redis' inclusive `start` and `end` indexes to a range within `length`. Negative indexes count
/// from the end.
pub fn slice_range(start: i64, end: i64, length: usize) -> std::ops::Range<usize> {
    let length = length as i64;
    let place = |place: i64| if place < 0 { length.saturating_add(place) } else { place };
    let (start, end) = (place(start).max(0), place(end).min(length - 1));
    if start > end { 0..0 } else { start as usize..end as usize + 1 }
}
