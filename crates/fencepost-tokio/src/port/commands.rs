//! Translates the port's commands and answers to and from those of Redis.

use fencepost_catalogue::stores::kv::{Answer, Command, LuaArgument, LuaCall, Script, text_of, value_of};
use fencepost_model::{Span, StoreValue};
use redis::{Cmd, RedisError, ServerError, Value};
use std::cell::RefCell;

/// Errors that tell of the server's state, not of a mistake in the command. The command has written nothing.
const NOT_EXECUTED: [&str; 10] = [
    "BUSY",
    "CLUSTERDOWN",
    "LOADING",
    "MASTERDOWN",
    "MISCONF",
    "MOVED",
    "NOAUTH",
    "NOREPLICAS",
    "OOM",
    "READONLY",
];

/// The SHA-1 of each built-in script that was used.
#[derive(Default)]
pub(super) struct ScriptHashes(RefCell<Vec<(&'static str, String)>>);

impl ScriptHashes {
    fn add_to(&self, cmd: &mut Cmd, text: &'static str) {
        let mut hashes = self.0.borrow_mut();
        let place = hashes.iter().position(|(known, _)| *known == text).unwrap_or_else(|| {
            hashes.push((text, hash_of(text)));
            hashes.len() - 1
        });
        cmd.arg(&hashes[place].1);
    }
}

fn hash_of(script: &str) -> String {
    redis::Script::new(script).get_hash().to_owned()
}

/// Builds the Redis command. With `hashes`, a script is named by its hash; without, its text is sent.
pub(super) fn encode(command: &Command, hashes: Option<&ScriptHashes>) -> Cmd {
    let mut cmd = Cmd::with_capacity(8, 128);
    match command {
        Command::SetIfAbsent { key, value, lives } | Command::Set { key, value, lives } => {
            cmd.arg("SET").arg(&**key).arg(text_of(*value));
            if matches!(command, Command::SetIfAbsent { .. }) {
                cmd.arg("NX");
            }
            cmd.arg(lives.map(|lives| ("PX", lives.as_millis())))
        }
        Command::Expire { key, lives } => cmd.arg("PEXPIRE").arg(&**key).arg(lives.as_millis()),
        Command::Get { key } => cmd.arg("GET").arg(&**key),
        Command::Delete { key } => cmd.arg("DEL").arg(&**key),
        Command::Eval(script) => add_script(&mut cmd, script.in_lua(), hashes),
        Command::Redis(words) => match script_of(words).filter(|_| hashes.is_some()) {
            Some(text) => cmd.arg("EVALSHA").arg(hash_of(text)).arg(&words[2..]),
            None => cmd.arg(&words[..]),
        },
    };
    cmd
}

fn add_script<'c>(cmd: &'c mut Cmd, call: LuaCall<'_>, hashes: Option<&ScriptHashes>) -> &'c mut Cmd {
    match hashes {
        Some(hashes) => hashes.add_to(cmd.arg("EVALSHA"), call.text),
        None => drop(cmd.arg("EVAL").arg(call.text)),
    }
    cmd.arg(call.keys.iter().flatten().count()).arg(&call.keys[..]);
    call.arguments.into_iter().fold(cmd, |cmd, argument| match argument {
        LuaArgument::Value(value) => cmd.arg(text_of(value)),
        LuaArgument::Number(number) => cmd.arg(number),
        LuaArgument::Text(text) => cmd.arg(text),
    })
}

/// The text of the script, if these words are an `EVAL`.
fn script_of(words: &[Vec<u8>]) -> Option<&str> {
    match words {
        [name, text, ..] if name.eq_ignore_ascii_case(b"eval") => str::from_utf8(text).ok(),
        _ => None,
    }
}

/// Whether a Redis can give this reply to `command`. After any other, the command's outcome is unknown.
pub(super) fn is_expected(command: &Command, value: &Value) -> bool {
    match command {
        _ if matches!(value, Value::ServerError(_)) => true,
        Command::SetIfAbsent { .. } => matches!(value, Value::Okay | Value::Nil),
        Command::Set { .. } => matches!(value, Value::Okay),
        Command::Expire { .. } | Command::Delete { .. } => matches!(value, Value::Int(0 | 1)),
        Command::Get { .. } => matches!(value, Value::BulkString(_) | Value::Nil),
        Command::Eval(script) => is_expected_of_script(script, value),
        Command::Redis(_) => true,
    }
}

fn is_expected_of_script(script: &Script, value: &Value) -> bool {
    let is_grant =
        |has_token| if has_token { matches!(value, Value::Int(1..)) } else { matches!(value, Value::Okay) };
    let is_nil = matches!(value, Value::Nil);
    match script {
        Script::SetIfAbsentAndCount { .. } | Script::ReplaceIfEqual { .. } => is_grant(true) || is_nil,
        Script::SetIfRoom { .. } => is_grant(false) || is_nil,
        Script::SetIfAbsentOrEqual { counter, .. } => is_grant(counter.is_some()) || is_nil,
        Script::SetOrReturnTtl { counter, .. } => {
            is_grant(counter.is_some()) || matches!(value.as_sequence(), Some([Value::Int(_)]))
        }
        Script::DeleteIfEqual { .. }
        | Script::DeleteIfEqualAndPublish { .. }
        | Script::ExpireIfEqual { .. }
        | Script::ExpireIfEqualOrSet { .. } => matches!(value, Value::Int(0 | 1)),
        Script::IncrementHolds { .. } | Script::DecrementHolds { .. } => {
            matches!(value, Value::Int(0..)) || is_nil
        }
    }
}

#[cold]
pub(super) fn unexpected(value: &Value) -> RedisError {
    // A string or an array may be long, or contain somebody else's data.
    let what = match value {
        Value::Okay | Value::Nil | Value::Int(_) | Value::SimpleString(_) => format!("{value:?}"),
        Value::BulkString(_) => "a string".to_owned(),
        Value::Array(_) => "an array".to_owned(),
        _ => "a value of RESP3".to_owned(),
    };
    std::io::Error::other(format!("unexpected answer: {what}")).into()
}

/// Converts the reply to `command`. An error means that the command has not changed the lock.
///
/// Locks expect no error as the answer to a built-in command.
pub(super) fn decode(command: &Command, value: Value) -> Result<Answer, ServerError> {
    Ok(match (command, value) {
        (Command::Redis(_), Value::ServerError(error)) if !is_not_executed(&error) => error_answer(&error),
        (_, Value::ServerError(error)) => return Err(error),
        // The text of somebody else's key need not be one of our values. It then only has to differ from them.
        (Command::Get { .. }, Value::BulkString(text)) => {
            Answer::Value(value_of(&text).unwrap_or(StoreValue::Integer(i64::MIN)))
        }
        (Command::Eval(_), Value::Array(items)) => match items[..] {
            [Value::Int(millis)] => Answer::TimeToLive(u64::try_from(millis).ok().map(Span::from_millis)),
            _ => Answer::Nil,
        },
        (_, value) => answer(value),
    })
}

fn is_not_executed(error: &ServerError) -> bool {
    has_code(error, &NOT_EXECUTED)
}

/// Whether only a replica answers with this error.
pub(super) fn is_from_replica(error: &ServerError) -> bool {
    has_code(error, &["MASTERDOWN", "READONLY"])
}

/// Redis 6 puts the code of an error inside a script into the text of an `ERR`.
fn has_code(error: &ServerError, codes: &[&str]) -> bool {
    let inner = error.details().unwrap_or_default().split(' ').filter_map(|word| word.strip_prefix('-'));
    inner.chain([error.code()]).any(|code| codes.contains(&code))
}

/// Whether the answer shows that a built-in command has written nothing that replicas have to confirm.
pub(super) fn wrote_nothing(command: &Command, answer: &Answer) -> bool {
    match command {
        Command::Redis(_) | Command::Eval(Script::DecrementHolds { .. }) => false,
        _ => matches!(answer, Answer::Nil | Answer::TimeToLive(_) | Answer::Integer(0) | Answer::Value(_)),
    }
}

pub(super) fn error_text(error: &ServerError) -> String {
    format!("{} {}", error.code(), error.details().unwrap_or_default())
}

fn error_answer(error: &ServerError) -> Answer {
    Answer::Error(error_text(error).into())
}

fn answer(value: Value) -> Answer {
    match value {
        Value::Okay => Answer::Ok,
        Value::Nil => Answer::Nil,
        Value::Int(number) => Answer::Integer(number),
        Value::Boolean(yes) => Answer::Integer(yes.into()),
        Value::Double(number) => Answer::Text(number.to_string().into()),
        Value::BulkString(text) => Answer::Text(String::from_utf8_lossy(&text).into()),
        Value::SimpleString(text) | Value::VerbatimString { text, .. } => Answer::Text(text.into()),
        Value::Array(items) | Value::Set(items) => Answer::List(items.into_iter().map(answer).collect()),
        Value::Map(pairs) => {
            Answer::List(pairs.into_iter().flat_map(<[Value; 2]>::from).map(answer).collect())
        }
        Value::ServerError(error) => error_answer(&error),
        other => Answer::Text(format!("{other:?}").into()),
    }
}
