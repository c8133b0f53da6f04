//! Scripts in Lua 5.1, the version that Redis uses.

mod bit;
mod convert;
mod json;
mod library;

use super::dataset::{Caller, Dataset};
use super::reply::{Bytes, CommandResult, Failure, Protocol};
use convert::to_reply;
use fencepost_model::StopFlag;
use mlua::chunk::ChunkMode;
use mlua::{Error, Function, Lua, Value};
use sha1::{Digest, Sha1};
use std::collections::BTreeMap;

/// The name of the script in error messages.
const CHUNK: &str = "@user_script";

/// All scripts that were sent since the server started, with their interpreter.
#[derive(Default)]
pub struct Scripts {
    /// The text of each script, by its digest.
    texts: BTreeMap<String, Bytes>,
    /// The Lua interpreter; `None` until the first script is compiled.
    interpreter: Option<Interpreter>,
}

struct Interpreter {
    lua: Lua,
    /// The function that calls a script with its keys and arguments.
    run: Function,
    compiled: BTreeMap<String, Function>,
}

/// The data that a running script works on. It is moved into the interpreter while the script runs.
pub struct ScriptContext {
    pub dataset: Dataset,
    pub caller: Caller,
    pub is_read_only: bool,
    /// Number of Lua instructions that the script has run, updated periodically.
    pub instructions: u32,
    pub stop: StopFlag,
    /// Parts of Redis that the script has asked for and the model lacks.
    pub missing: Vec<String>,
}

impl Clone for Scripts {
    /// A clone recompiles its scripts.
    fn clone(&self) -> Scripts {
        Scripts { texts: self.texts.clone(), interpreter: None }
    }
}

/// The SHA-1 digest by which a script is called, in hexadecimal.
pub fn digest(text: &[u8]) -> String {
    Sha1::digest(text).iter().map(|byte| format!("{byte:02x}")).collect()
}

impl Scripts {
    /// Compiles and stores a script. Returns its digest.
    pub fn load(&mut self, text: &[u8]) -> Result<String, Failure> {
        let digest = digest(text);
        if !self.texts.contains_key(&digest) {
            self.compile(&digest, text)?;
            self.texts.insert(digest.clone(), text.to_vec());
        }
        Ok(digest)
    }

    /// Looks up a script by its digest, and returns the digest in lower case. Fails if no such script is
    /// loaded.
    pub fn find(&mut self, digest: &[u8]) -> Result<String, Failure> {
        let digest = String::from_utf8_lossy(digest).to_ascii_lowercase();
        let found = self.texts.contains_key(&digest).then_some(digest);
        found.ok_or(Failure::new("NOSCRIPT No matching script. Please use EVAL."))
    }

    pub fn clear(&mut self) {
        *self = Scripts::default();
    }

    pub fn run(
        &mut self,
        digest: &str,
        running: ScriptContext,
        keys: &[Bytes],
        arguments: &[Bytes],
    ) -> (CommandResult, ScriptContext) {
        let text = self.texts.get(digest).cloned().unwrap_or_default();
        let function = match self.compile(digest, &text) {
            Ok(function) => function,
            Err(failure) => return (Err(failure), running),
        };
        let is_read_only = running.is_read_only || is_marked_read_only(&text);
        let Interpreter { lua, run, .. } = self.interpreter();
        lua.set_app_data(ScriptContext { is_read_only, ..running });
        let result = call(lua, run, function, keys, arguments);
        let running = lua.remove_app_data::<ScriptContext>().expect("the context was set before the call");
        let outcome = result.unwrap_or_else(|error| Err(Failure::new(format!("ERR {error}"))));
        let named = outcome.map_err(|Failure(text)| Failure::new(text.replace("{digest}", digest)));
        (named, running)
    }

    fn interpreter(&mut self) -> &mut Interpreter {
        self.interpreter.get_or_insert_with(|| {
            let (lua, run) = library::interpreter().expect("the library is correct Lua");
            Interpreter { lua, run, compiled: BTreeMap::new() }
        })
    }

    fn compile(&mut self, digest: &str, text: &[u8]) -> Result<Function, Failure> {
        let interpreter = self.interpreter();
        if let Some(function) = interpreter.compiled.get(digest) {
            return Ok(function.clone());
        }
        let body = without_header(text)?;
        let chunk = interpreter.lua.load(body).set_name(CHUNK).set_mode(ChunkMode::Text);
        let function = chunk.into_function().map_err(|error| {
            let message = match error {
                Error::SyntaxError { message, .. } => message,
                other => other.to_string(),
            };
            Failure::new(format!("ERR Error compiling script (new function): {message}"))
        })?;
        interpreter.compiled.insert(digest.to_owned(), function.clone());
        Ok(function)
    }
}

fn call(
    lua: &Lua,
    run: &Function,
    script: Function,
    keys: &[Bytes],
    arguments: &[Bytes],
) -> mlua::Result<CommandResult> {
    let strings = |strings: &[Bytes]| {
        let strings: mlua::Result<Vec<_>> = strings.iter().map(|bytes| lua.create_string(bytes)).collect();
        lua.create_sequence_from(strings?)
    };
    let (succeeded, result): (bool, Value) = run.call((script, strings(keys)?, strings(arguments)?))?;
    let protocol =
        lua.app_data_ref::<ScriptContext>().map_or(Protocol::Resp2, |running| running.caller.protocol);
    if succeeded {
        return to_reply(&result, protocol, 0).map(Ok);
    }
    let message = result.as_string().map(|text| text.to_string_lossy());
    Ok(Err(Failure::new(message.unwrap_or_default())))
}

/// Splits off the first line of a script, if it is a header such as `#!lua flags=no-writes`.
fn header(text: &[u8]) -> Option<(&[u8], &[u8])> {
    text.starts_with(b"#!").then(|| {
        let end = text.iter().position(|byte| *byte == b'\n').unwrap_or(text.len());
        text.split_at(end)
    })
}

fn without_header(text: &[u8]) -> Result<&[u8], Failure> {
    let Some((header, body)) = header(text) else { return Ok(text) };
    let header = String::from_utf8_lossy(header);
    let mut words = header.split_whitespace();
    let engine = words.next().unwrap_or_default();
    if engine != "#!lua" {
        return Err(Failure::new(format!("ERR Unexpected engine in script shebang: {engine}")));
    }
    for option in words {
        let Some(flags) = option.strip_prefix("flags=") else {
            return Err(Failure::new(format!("ERR Unknown lua shebang option: {option}")));
        };
        let known = ["no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"];
        if let Some(flag) = flags.split(',').find(|flag| !known.contains(flag)) {
            return Err(Failure::new(format!("ERR Unexpected flag in script shebang: {flag}")));
        }
    }
    Ok(body)
}

fn is_marked_read_only(text: &[u8]) -> bool {
    header(text).is_some_and(|(header, _)| String::from_utf8_lossy(header).contains("no-writes"))
}
