//! The Lua library `cjson`.

use super::library::error_with_line;
use mlua::{Lua, Table, Value, Variadic};

/// Largest depth of nested arrays and objects.
const MAX_DEPTH: usize = 1000;
/// An array that is longer than this is refused if more than half of its elements are missing.
const MAX_SPARSE_LENGTH: usize = 10;

pub fn library(lua: &Lua) -> mlua::Result<Table> {
    let cjson = lua.create_table()?;
    cjson.set("null", Value::NULL)?;
    let encode = |lua: &Lua, values: Variadic<Value>| {
        let mut text = Vec::new();
        match values.first().map(|value| encode(value, 0, &mut text)) {
            Some(Ok(())) => lua.create_string(&text),
            Some(Err(why)) => Err(error_with_line(lua, &why)),
            None => Err(error_with_line(lua, "bad argument #1 to 'encode' (expected 1 argument)")),
        }
    };
    cjson.set("encode", lua.create_function(encode)?)?;
    let decode = |lua: &Lua, text: Value| {
        let Value::String(text) = &text else {
            let found = text.type_name();
            let why = format!("bad argument #1 to 'decode' (string expected, got {found})");
            return Err(error_with_line(lua, &why));
        };
        match serde_json::from_slice(&text.as_bytes()) {
            Ok(value) => decode(lua, &value),
            Err(error) => Err(error_with_line(lua, &format!("Expected valid JSON but found {error}"))),
        }
    };
    cjson.set("decode", lua.create_function(decode)?)?;
    Ok(cjson)
}

fn encode(value: &Value, depth: usize, out: &mut Vec<u8>) -> Result<(), String> {
    match value {
        Value::Nil => out.extend_from_slice(b"null"),
        value if value.is_null() => out.extend_from_slice(b"null"),
        Value::Boolean(yes) => out.extend_from_slice(yes.to_string().as_bytes()),
        Value::Integer(number) => out.extend_from_slice(format_number(*number as f64).as_bytes()),
        Value::Number(number) if !number.is_finite() => {
            return Err("Cannot serialise number: must not be NaN or Inf".into());
        }
        Value::Number(number) => out.extend_from_slice(format_number(*number).as_bytes()),
        Value::String(text) => quote(&text.as_bytes(), out),
        Value::Table(_) if depth >= MAX_DEPTH => {
            return Err(format!("Cannot serialise, excessive depth ({})", depth + 1));
        }
        Value::Table(table) => return encode_table(table, depth + 1, out),
        other => return Err(format!("Cannot serialise {}: type not supported", other.type_name())),
    }
    Ok(())
}

fn encode_table(table: &Table, depth: usize, out: &mut Vec<u8>) -> Result<(), String> {
    let pairs = table.pairs::<Value, Value>().collect::<mlua::Result<Vec<_>>>();
    let pairs = pairs.map_err(|error| error.to_string())?;
    if let Some(length) = array_length(&pairs)? {
        out.push(b'[');
        for index in 1..=length {
            if index > 1 {
                out.push(b',');
            }
            let item = table.raw_get(index).map_err(|error| error.to_string())?;
            encode(&item, depth, out)?;
        }
        out.push(b']');
        return Ok(());
    }
    out.push(b'{');
    for (at, (key, value)) in pairs.iter().enumerate() {
        if at > 0 {
            out.push(b',');
        }
        match key {
            Value::String(name) => quote(&name.as_bytes(), out),
            Value::Integer(number) => quote(format_number(*number as f64).as_bytes(), out),
            Value::Number(number) => quote(format_number(*number).as_bytes(), out),
            _ => return Err("Cannot serialise table: table key must be a number or string".into()),
        }
        out.push(b':');
        encode(value, depth, out)?;
    }
    out.push(b'}');
    Ok(())
}

/// The length of a Lua table, or `None` if it is not an array. An array is not empty and has only positive
/// integer keys.
fn array_length(pairs: &[(Value, Value)]) -> Result<Option<usize>, String> {
    let index = |(key, _): &(Value, Value)| match key {
        Value::Integer(number) => usize::try_from(*number).ok().filter(|number| *number > 0),
        Value::Number(number) if number.fract() == 0.0 && *number >= 1.0 => Some(*number as usize),
        _ => None,
    };
    let places: Option<Vec<usize>> = pairs.iter().map(index).collect();
    let Some(length) = places.and_then(|places| places.into_iter().max()) else { return Ok(None) };
    if length > MAX_SPARSE_LENGTH && length > pairs.len() * 2 {
        return Err("Cannot serialise table: excessively sparse array".into());
    }
    Ok(Some(length))
}

/// A number with up to 14 significant digits.
fn format_number(number: f64) -> String {
    crate::number::format_digits(number, 14)
}

fn quote(text: &[u8], out: &mut Vec<u8>) {
    out.push(b'"');
    for byte in text {
        match byte {
            b'"' | b'\\' | b'/' => out.extend_from_slice(&[b'\\', *byte]),
            b'\n' => out.extend_from_slice(b"\\n"),
            b'\r' => out.extend_from_slice(b"\\r"),
            b'\t' => out.extend_from_slice(b"\\t"),
            8 => out.extend_from_slice(b"\\b"),
            12 => out.extend_from_slice(b"\\f"),
            0..32 | 127 => out.extend_from_slice(format!("\\u{byte:04x}").as_bytes()),
            other => out.push(*other),
        }
    }
    out.push(b'"');
}

fn decode(lua: &Lua, value: &serde_json::Value) -> mlua::Result<Value> {
    Ok(match value {
        serde_json::Value::Null => Value::NULL,
        serde_json::Value::Bool(yes) => Value::Boolean(*yes),
        serde_json::Value::Number(number) => Value::Number(number.as_f64().unwrap_or_default()),
        serde_json::Value::String(text) => Value::String(lua.create_string(text)?),
        serde_json::Value::Array(items) => {
            let items: mlua::Result<Vec<Value>> = items.iter().map(|item| decode(lua, item)).collect();
            Value::Table(lua.create_sequence_from(items?)?)
        }
        serde_json::Value::Object(fields) => {
            let table = lua.create_table()?;
            for (name, value) in fields {
                table.raw_set(name.as_str(), decode(lua, value)?)?;
            }
            Value::Table(table)
        }
    })
}
