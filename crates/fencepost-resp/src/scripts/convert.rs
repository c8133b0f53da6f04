//! Converts Lua values to replies, and replies to Lua values.

use crate::reply::{Failure, Protocol, RespReply};
use mlua::{Lua, Table, Value};

/// The deepest nesting of tables in a reply. Without a limit, a table that contains itself overflows the stack.
const MAX_DEPTH: usize = 100;

/// Converts the result of a script to the reply for its caller. `protocol` is the version that the
/// script has chosen, and `depth` is the number of tables around `value`.
pub fn to_reply(value: &Value, protocol: Protocol, depth: usize) -> mlua::Result<RespReply> {
    Ok(match value {
        Value::Boolean(yes) if protocol == Protocol::Resp3 => RespReply::Boolean(*yes),
        Value::Boolean(true) => RespReply::Integer(1),
        Value::Integer(number) => RespReply::Integer(*number),
        Value::Number(number) => RespReply::Integer(truncate(*number)),
        Value::String(text) => RespReply::bulk(&text.as_bytes()[..]),
        Value::Table(_) if depth >= MAX_DEPTH => return Err(mlua::Error::runtime("reached lua stack limit")),
        Value::Table(table) => table_to_reply(table, protocol, depth + 1)?,
        _ => RespReply::Null,
    })
}

/// Truncates to an integer. A number out of range becomes `i64::MIN`, as in C on x86.
fn truncate(number: f64) -> i64 {
    const END: f64 = 9_223_372_036_854_775_808.0;
    if (-END..END).contains(&number) { number as i64 } else { i64::MIN }
}

fn table_to_reply(table: &Table, protocol: Protocol, depth: usize) -> mlua::Result<RespReply> {
    let convert = |value: Value| to_reply(&value, protocol, depth);
    let text = |name: &str| -> mlua::Result<Option<String>> {
        Ok(table.raw_get::<Value>(name)?.as_string().map(|text| text.to_string_lossy()))
    };
    if let Some(error) = text("err")? {
        return Ok(RespReply::Error(Failure::new(error)));
    }
    if let Some(status) = text("ok")? {
        return Ok(RespReply::Status(status.replace(['\r', '\n'], " ").into()));
    }
    let double = table.raw_get::<Value>("double")?;
    if let Some(number) = double.as_number().or(double.as_integer().map(|integer| integer as f64)) {
        return Ok(RespReply::Double(number));
    }
    let pairs = |table: &Table| table.pairs::<Value, Value>().collect::<mlua::Result<Vec<_>>>();
    if let Value::Table(map) = table.raw_get("map")? {
        let pairs = pairs(&map)?.into_iter();
        let replies = pairs.map(|(key, value)| Ok((convert(key)?, convert(value)?)));
        return Ok(RespReply::Map(replies.collect::<mlua::Result<_>>()?));
    }
    if let Value::Table(set) = table.raw_get("set")? {
        let members = pairs(&set)?.into_iter().map(|(member, _)| convert(member));
        return Ok(RespReply::Set(members.collect::<mlua::Result<_>>()?));
    }
    // An array ends before its first `nil`.
    let mut items = Vec::new();
    loop {
        match table.raw_get(items.len() + 1)? {
            Value::Nil => return Ok(RespReply::Array(items)),
            item => items.push(convert(item)?),
        }
    }
}

/// Converts the reply to a command that a script has called.
pub fn to_value(lua: &Lua, reply: &RespReply, protocol: Protocol) -> mlua::Result<Value> {
    let is_resp3 = protocol == Protocol::Resp3;
    let string = |bytes: &[u8]| lua.create_string(bytes).map(Value::String);
    let array = |items: &[RespReply]| {
        let items: mlua::Result<Vec<Value>> =
            items.iter().map(|item| to_value(lua, item, protocol)).collect();
        lua.create_sequence_from(items?).map(Value::Table)
    };
    let tagged = |name: &str, value: Value| lua.create_table_from([(name, value)]).map(Value::Table);
    match reply {
        RespReply::Status(text) => tagged("ok", string(text.as_bytes())?),
        RespReply::Error(Failure(text)) => tagged("err", string(text.as_bytes())?),
        RespReply::Integer(number) => Ok(Value::Number(*number as f64)),
        RespReply::Double(number) if is_resp3 => tagged("double", Value::Number(*number)),
        RespReply::Double(number) => string(crate::number::format_double(*number).as_bytes()),
        RespReply::Bulk(bytes) => string(bytes),
        RespReply::Verbatim(text) => string(text.as_bytes()),
        RespReply::Null | RespReply::NullArray if is_resp3 => Ok(Value::Nil),
        RespReply::Null | RespReply::NullArray => Ok(Value::Boolean(false)),
        RespReply::Boolean(yes) if is_resp3 => Ok(Value::Boolean(*yes)),
        RespReply::Boolean(yes) => Ok(Value::Number(f64::from(u8::from(*yes)))),
        RespReply::Map(pairs) if is_resp3 => {
            let map = lua.create_table()?;
            for (key, value) in pairs {
                map.raw_set(to_value(lua, key, protocol)?, to_value(lua, value, protocol)?)?;
            }
            tagged("map", Value::Table(map))
        }
        RespReply::Set(members) if is_resp3 => {
            let set = lua.create_table()?;
            for member in members {
                set.raw_set(to_value(lua, member, protocol)?, true)?;
            }
            tagged("set", Value::Table(set))
        }
        RespReply::Pairs(pairs) if is_resp3 => {
            let pair = |(first, second): &(RespReply, RespReply)| {
                RespReply::Array(vec![first.clone(), second.clone()])
            };
            array(&pairs.iter().map(pair).collect::<Vec<_>>())
        }
        RespReply::Map(pairs) | RespReply::Pairs(pairs) => {
            let flat = pairs.iter().flat_map(|(first, second)| [first.clone(), second.clone()]);
            array(&flat.collect::<Vec<_>>())
        }
        RespReply::Array(items)
        | RespReply::Set(items)
        | RespReply::Push(items)
        | RespReply::Several(items) => array(items),
    }
}
