//! The built-in scripts in Lua, and values as texts, for real servers. The simulator runs the scripts in Rust,
//! which is faster.

use super::Script;
use fencepost_model::{Span, StoreValue};

const SET_AND_COUNT: &str = "\
    if redis.call('exists', KEYS[1]) == 1 then return nil end \
    local count = redis.call('incr', KEYS[2]) \
    if ARGV[2] then redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2]) \
    else redis.call('set', KEYS[1], ARGV[1]) end \
    return count";
/// A retry that finds its own key writes it again, because `WAIT` covers only the writes of its own connection.
const SET_OR_FIND: &str = "\
    local found = redis.call('get', KEYS[1]) \
    if found == ARGV[1] then \
    redis.call('set', KEYS[1], found, 'keepttl') \
    local count = KEYS[2] and redis.call('get', KEYS[2]) \
    return count and tonumber(count) or redis.status_reply('OK') \
    end \
    if found then return nil end \
    local count = KEYS[2] and redis.call('incr', KEYS[2]) \
    if ARGV[2] then redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2]) \
    else redis.call('set', KEYS[1], ARGV[1]) end \
    return count or redis.status_reply('OK')";
const SET_OR_TTL: &str = "\
    local found = redis.call('get', KEYS[1]) \
    if found == ARGV[1] then \
    redis.call('set', KEYS[1], found, 'keepttl') \
    local count = KEYS[2] and redis.call('get', KEYS[2]) \
    return count and tonumber(count) or redis.status_reply('OK') \
    end \
    if found then return {redis.call('pttl', KEYS[1])} end \
    local count = KEYS[2] and redis.call('incr', KEYS[2]) \
    if ARGV[2] then redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2]) \
    else redis.call('set', KEYS[1], ARGV[1]) end \
    return count or redis.status_reply('OK')";
const SET_IF_ROOM: &str = "\
    local found = redis.call('get', KEYS[1]) \
    if found then return found == ARGV[1] and redis.call('set', KEYS[1], found, 'keepttl') end \
    local count = 0 \
    for place = 7, #ARGV do count = count + #redis.call('keys', ARGV[place] .. '*') end \
    if count >= tonumber(ARGV[3]) and redis.call('exists', ARGV[4]) == 0 then \
        if ARGV[5] ~= '' then redis.call('set', ARGV[5], '0000000000000001', 'px', ARGV[6]) end \
        return nil \
    end \
    redis.call('del', ARGV[5]) \
    if ARGV[2] == '' then return redis.call('set', KEYS[1], ARGV[1]) end \
    return redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2])";
const DECREMENT_HOLDS: &str = "\
    if redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return nil end \
    local count = redis.call('hincrby', KEYS[1], ARGV[1], -ARGV[2]) \
    if count > 0 then \
    if ARGV[3] ~= '' then redis.call('pexpire', KEYS[1], ARGV[3]) end \
    return count \
    end \
    redis.call('del', KEYS[1]) \
    if ARGV[4] then redis.pcall('publish', ARGV[4], '0') end \
    return 0";
/// `pcall` lets the release succeed for a user who may not publish.
const DELETE_AND_PUBLISH: &str = "\
    if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end \
    redis.call('del', KEYS[1]) \
    redis.pcall('publish', ARGV[2], '0') \
    return 1";
const DELETE: &str =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
/// In Lua, a re-entrant lock is a hash that maps the owner's value to its hold count.
const INCREMENT_HOLDS: &str = "\
    if redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return nil end \
    if ARGV[2] then redis.call('pexpire', KEYS[1], ARGV[2]) end \
    return redis.call('hincrby', KEYS[1], ARGV[1], 1)";
const EXPIRE: &str = "\
    if redis.call('get', KEYS[1]) == ARGV[1] \
    then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0";
const EXPIRE_OR_SET: &str = "\
    if redis.call('get', KEYS[1]) == ARGV[1] \
    then return redis.call('pexpire', KEYS[1], ARGV[2]) end \
    if redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]) then return 1 end return 0";
const REPLACE: &str = "\
    if redis.call('get', KEYS[1]) ~= ARGV[1] then return nil end \
    redis.call('set', KEYS[1], ARGV[2]) \
    return KEYS[2] and redis.call('incr', KEYS[2]) or 1";

/// The parts of an `EVAL` command.
#[non_exhaustive]
pub struct LuaCall<'a> {
    pub text: &'static str,
    pub keys: [Option<&'a str>; 2],
    pub arguments: Vec<LuaArgument<'a>>,
}

#[derive(Clone, Copy)]
pub enum LuaArgument<'a> {
    Value(StoreValue),
    Number(u64),
    Text(&'a str),
}

impl Script {
    /// The script as a real server runs it. An answer that is a list of one number stands for
    /// `Answer::TimeToLive`.
    #[doc(hidden)]
    pub fn in_lua(&self) -> LuaCall<'_> {
        use LuaArgument::{Number, Text, Value};
        let millis = |lives: &Span| Number(lives.as_millis());
        let millis_or_empty = |lives: &Option<Span>| lives.as_ref().map_or(Text(""), millis);
        let with_ttl = |value: &StoreValue, lives: &Option<Span>| {
            Vec::from_iter([Value(*value)].into_iter().chain(lives.as_ref().map(millis)))
        };
        let (text, key, counter, arguments) = match self {
            Script::SetIfAbsentAndCount { key, value, lives, counter } => {
                (SET_AND_COUNT, key, Some(&**counter), with_ttl(value, lives))
            }
            Script::SetIfAbsentOrEqual { key, value, lives, counter } => {
                (SET_OR_FIND, key, counter.as_deref(), with_ttl(value, lives))
            }
            Script::SetOrReturnTtl { key, value, lives, counter } => {
                (SET_OR_TTL, key, counter.as_deref(), with_ttl(value, lives))
            }
            Script::SetIfRoom { key, value, lives, room } => {
                let (mark, marked) = room.mark.as_ref().map_or(("", Span::ZERO), |it| (&it.0, it.1));
                let (limit, pass) =
                    (Number(room.limit as u64), Text(room.pass.as_deref().unwrap_or_default()));
                let fixed = [Value(*value), millis_or_empty(lives), limit, pass, Text(mark), millis(&marked)];
                let prefixes = room.prefixes.iter().map(|prefix| Text(prefix));
                (SET_IF_ROOM, key, None, fixed.into_iter().chain(prefixes).collect())
            }
            Script::DeleteIfEqualAndPublish { key, value, channel } => {
                (DELETE_AND_PUBLISH, key, None, vec![Value(*value), Text(channel)])
            }
            Script::DeleteIfEqual { key, value } => (DELETE, key, None, vec![Value(*value)]),
            Script::IncrementHolds { key, value, lives } => {
                (INCREMENT_HOLDS, key, None, with_ttl(value, lives))
            }
            Script::DecrementHolds { key, value, holds, lives, channel } => {
                let fixed = [Value(*value), Number(u64::from(*holds)), millis_or_empty(lives)];
                (DECREMENT_HOLDS, key, None, fixed.into_iter().chain(channel.as_deref().map(Text)).collect())
            }
            Script::ExpireIfEqual { key, value, lives } => {
                (EXPIRE, key, None, vec![Value(*value), millis(lives)])
            }
            Script::ExpireIfEqualOrSet { key, value, lives } => {
                (EXPIRE_OR_SET, key, None, vec![Value(*value), millis(lives)])
            }
            Script::ReplaceIfEqual { key, old, value, counter } => {
                (REPLACE, key, counter.as_deref(), vec![Value(*old), Value(*value)])
            }
        };
        LuaCall { text, keys: [Some(key), counter], arguments }
    }
}

/// Formats a value as a Redis string: integers in decimal, opaque values in hexadecimal.
pub fn text_of(value: StoreValue) -> Vec<u8> {
    match value {
        StoreValue::Integer(number) => number.to_string().into_bytes(),
        StoreValue::Opaque(bits) => format!("{bits:016x}").into_bytes(),
    }
}

/// The inverse of `text_of`; `None` if no value has exactly this text.
pub fn value_of(text: &[u8]) -> Option<StoreValue> {
    let text = std::str::from_utf8(text).ok()?;
    let number = text.parse().ok().map(StoreValue::Integer);
    let values = number.into_iter().chain(u64::from_str_radix(text, 16).ok().map(StoreValue::Opaque));
    values.into_iter().find(|value| text_of(*value) == text.as_bytes())
}
