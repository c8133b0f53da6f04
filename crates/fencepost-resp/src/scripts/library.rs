//! The functions that scripts can call. The ones that are easier to write in Lua are in
//! `library.lua`.

use super::convert::to_value;
use super::{CHUNK, ScriptContext, bit, digest, json};
use crate::commands::connection::VERSION;
use crate::number::format_double;
use crate::reply::{Bytes, Failure, Protocol, RespReply};
use crate::table;
use mlua::{Function, HookTriggers, Lua, LuaOptions, StdLib, Table, Value, Variadic, VmState};
use std::fmt;

/// The maximum number of instructions that a script may run. A time limit would not work, because virtual
/// time stands still during a script.
const MAX_INSTRUCTIONS: u32 = 100_000_000;
const HOOK_INTERVAL: u32 = 1_000_000;
const MAX_MEMORY_BYTES: usize = 256 << 20;

const WRONG_ARGUMENTS: &[u8] = b"ERR wrong number or type of arguments";

/// Creates a Lua interpreter. Also returns the Lua function through which scripts are run.
pub fn interpreter() -> mlua::Result<(Lua, Function)> {
    let lua = Lua::new_with(StdLib::TABLE | StdLib::STRING | StdLib::MATH, LuaOptions::default())?;
    lua.set_memory_limit(MAX_MEMORY_BYTES)?;
    let native = lua.create_table()?;
    native.set("caught", lua.create_function(caught)?)?;
    native.set("check_instructions", lua.create_function(|lua, ()| check_instructions(&running(lua)))?)?;
    native.set("line", lua.create_function(line)?)?;
    native.set("missing", lua.create_function(note_missing)?)?;
    native.set("random", lua.create_function(random)?)?;
    native.set("seed", lua.create_function(|_, _: Value| Ok(()))?)?;
    native.set("redis", redis(&lua)?)?;
    native.set("bit", bit::library(&lua)?)?;
    native.set("cjson", json::library(&lua)?)?;
    let triggers = HookTriggers::new().every_nth_instruction(HOOK_INTERVAL);
    lua.set_hook(triggers, |lua, _| {
        let Some(mut running) = lua.app_data_mut::<ScriptContext>() else { return Ok(VmState::Continue) };
        running.instructions = running.instructions.saturating_add(HOOK_INTERVAL);
        check_instructions(&running).map(|()| VmState::Continue)
    })?;
    let run = lua.load(include_str!("library.lua")).set_name("=library").call(native)?;
    Ok((lua, run))
}

fn check_instructions(script: &ScriptContext) -> mlua::Result<()> {
    match script.instructions < MAX_INSTRUCTIONS && !script.stop.is_raised() {
        true => Ok(()),
        false => Err(mlua::Error::runtime("the script runs for too long")),
    }
}

fn running(lua: &Lua) -> mlua::AppDataRefMut<'_, ScriptContext> {
    lua.app_data_mut::<ScriptContext>().expect("a script is running")
}

/// The error of a command, which scripts see as a table with the field `err`.
#[derive(Debug)]
struct Raised(Failure);

impl fmt::Display for Raised {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.0)
    }
}

impl std::error::Error for Raised {}

fn raised(text: &'static str) -> mlua::Error {
    mlua::Error::external(Raised(Failure::new(text)))
}

/// An error that names the line of the script, as Lua's own errors do.
pub fn error_with_line(lua: &Lua, text: &str) -> mlua::Error {
    match line(lua, ()) {
        Ok(Some(line)) => mlua::Error::runtime(format!("user_script:{line}: {text}")),
        _ => mlua::Error::runtime(text),
    }
}

/// Converts an error that was raised by one of our functions to the value that a script gets.
fn caught(lua: &Lua, error: Value) -> mlua::Result<Value> {
    let Value::Error(error) = &error else { return Ok(error) };
    if let Some(Raised(failure)) = error.downcast_ref() {
        return to_value(lua, &RespReply::Error(failure.clone()), Protocol::Resp2);
    }
    let mut error = &**error;
    while let mlua::Error::CallbackError { cause, .. } = error {
        error = cause;
    }
    let text = match error {
        mlua::Error::RuntimeError(text) => text.clone(),
        other => other.to_string(),
    };
    lua.create_string(text).map(Value::String)
}

/// `redis.pcall`, which returns errors, and `redis.call`, which raises them.
fn call(lua: &Lua, arguments: &[Value], raises: bool) -> mlua::Result<Value> {
    let mut running = running(lua);
    check_instructions(&running)?;
    let reply = match run_command(&mut running, arguments) {
        Err(failure) if raises => return Err(mlua::Error::external(Raised(failure))),
        outcome => outcome.unwrap_or_else(RespReply::Error),
    };
    let protocol = running.caller.protocol;
    drop(running);
    to_value(lua, &reply, protocol)
}

fn run_command(running: &mut ScriptContext, arguments: &[Value]) -> Result<RespReply, Failure> {
    if arguments.is_empty() {
        return Err(Failure::new("ERR Please specify at least one argument for this redis lib call"));
    }
    let text = |argument: &Value| match argument {
        Value::String(text) => Some(text.as_bytes().to_vec()),
        Value::Integer(number) => Some(format_double(*number as f64).into_bytes()),
        Value::Number(number) => Some(format_double(*number).into_bytes()),
        _ => None,
    };
    let words: Option<Vec<Bytes>> = arguments.iter().map(text).collect();
    let words =
        words.ok_or(Failure::new("ERR Lua redis lib command arguments must be strings or integers"))?;
    let (command, arguments) = table::find(&words).map_err(|unknown| {
        if unknown.is_missing {
            running.missing.push(unknown.name.clone());
        }
        Failure::new(match unknown.has_wrong_arity {
            true => "ERR Wrong number of args calling Redis command from script",
            false => "ERR Unknown Redis command called from script",
        })
    })?;
    if command.has_flag("noscript") {
        return Err(Failure::new("ERR This Redis command is not allowed from script"));
    }
    if running.is_read_only && (command.has_flag("write") || command.name.ends_with("publish")) {
        return Err(Failure::new("ERR Write commands are not allowed from read-only scripts."));
    }
    running.dataset.run(&mut running.caller, command, arguments)
}

/// The line number that the script is currently executing.
fn line(lua: &Lua, (): ()) -> mlua::Result<Option<usize>> {
    let mut frames = (0..).map_while(|level| {
        lua.inspect_stack(level, |frame| {
            (frame.source().source.as_deref() == Some(CHUNK), frame.current_line())
        })
    });
    Ok(frames.find(|(is_script, _)| *is_script).and_then(|(_, line)| line))
}

/// Records that a script needs a library that Redis has and the model lacks.
fn note_missing(lua: &Lua, name: Value) -> mlua::Result<()> {
    let name = name.as_string().map(|name| name.to_string_lossy()).unwrap_or_default();
    if ["cmsgpack", "struct"].contains(&name.as_str()) {
        running(lua).missing.push(format!("{name} in a script"));
    }
    Ok(())
}

/// `math.random`, with the reproducible random numbers of the database.
fn random(lua: &Lua, limits: Variadic<i64>) -> mlua::Result<f64> {
    let mut running = running(lua);
    let number = running.caller.database;
    let database = running.dataset.database(number);
    let mut between = |low: i64, high: i64| {
        let count = usize::try_from(high - low + 1).ok().filter(|count| *count > 0);
        let count = count.ok_or(mlua::Error::runtime("bad argument to 'random' (interval is empty)"))?;
        Ok((low + database.random_below(count) as i64) as f64)
    };
    match limits[..] {
        [] => Ok(between(0, (1 << 31) - 1)? / f64::from(1_u32 << 31)),
        [high] => between(1, high),
        [low, high, ..] => between(low, high),
    }
}

/// The bytes of a Lua call's only argument; `None` unless there is exactly one and it is a string.
fn only_text(arguments: &[Value]) -> Option<Bytes> {
    let [Value::String(text)] = arguments else { return None };
    Some(text.as_bytes().to_vec())
}

fn tagged(lua: &Lua, name: &str, text: &[u8]) -> mlua::Result<Table> {
    lua.create_table_from([(name, lua.create_string(text)?)])
}

fn redis(lua: &Lua) -> mlua::Result<Table> {
    let redis = lua.create_table()?;
    for (name, number) in [
        ("LOG_DEBUG", 0),
        ("LOG_VERBOSE", 1),
        ("LOG_NOTICE", 2),
        ("LOG_WARNING", 3),
        ("REPL_NONE", 0),
        ("REPL_SLAVE", 1),
        ("REPL_REPLICA", 1),
        ("REPL_AOF", 2),
        ("REPL_ALL", 3),
        ("REDIS_VERSION_NUM", 0x0007_000f),
    ] {
        redis.set(name, number)?;
    }
    redis.set("REDIS_VERSION", VERSION)?;
    redis.set("call", lua.create_function(|lua, words: Variadic<Value>| call(lua, &words, true))?)?;
    redis.set("pcall", lua.create_function(|lua, words: Variadic<Value>| call(lua, &words, false))?)?;
    let error_reply = |lua: &Lua, texts: Variadic<Value>| {
        let text = only_text(&texts).unwrap_or_else(|| WRONG_ARGUMENTS.into());
        let text = text.strip_prefix(b"-").unwrap_or(&text);
        // An error text of one word has no error code, so prefix it with `ERR`.
        let code: &[u8] = if text.contains(&b' ') { b"" } else { b"ERR " };
        tagged(lua, "err", &[code, text].concat())
    };
    redis.set("error_reply", lua.create_function(error_reply)?)?;
    let status_reply = |lua: &Lua, texts: Variadic<Value>| match only_text(&texts) {
        Some(text) => tagged(lua, "ok", &text),
        None => tagged(lua, "err", WRONG_ARGUMENTS),
    };
    redis.set("status_reply", lua.create_function(status_reply)?)?;
    let sha1hex = |_: &Lua, texts: Variadic<mlua::LuaString>| match &texts[..] {
        [text] => Ok(digest(&text.as_bytes())),
        _ => Err(raised("ERR wrong number of arguments")),
    };
    redis.set("sha1hex", lua.create_function(sha1hex)?)?;
    let setresp = |lua: &Lua, version: Option<f64>| {
        running(lua).caller.protocol = match version {
            Some(2.0) => Protocol::Resp2,
            Some(3.0) => Protocol::Resp3,
            _ => return Err(raised("ERR RESP version must be 2 or 3.")),
        };
        Ok(())
    };
    redis.set("setresp", lua.create_function(setresp)?)?;
    // There is no log file, so messages are dropped.
    let log = |_: &Lua, arguments: Variadic<Value>| match arguments.len() {
        0 | 1 => Err(raised("ERR redis.log() requires two arguments or more.")),
        _ => Ok(()),
    };
    redis.set("log", lua.create_function(log)?)?;
    redis.set("replicate_commands", lua.create_function(|_, ()| Ok(true))?)?;
    redis.set("acl_check_cmd", lua.create_function(|_, _: Variadic<Value>| Ok(true))?)?;
    redis.set("breakpoint", lua.create_function(|_, ()| Ok(false))?)?;
    for name in ["set_repl", "debug"] {
        redis.set(name, lua.create_function(|_, _: Variadic<Value>| Ok(()))?)?;
    }
    Ok(redis)
}
