//! Commands that load and run scripts.

use crate::dataset::Caller;
use crate::number::integer;
use crate::reply::{Bytes, CommandResult, Failure, Protocol, RespReply};
use crate::scripts::{ScriptContext, Scripts};
use crate::server::{ClientId, RespServer};

/// Finds the script that the first argument names, and returns its digest.
type FindScript = fn(&mut Scripts, &[u8]) -> Result<String, Failure>;

/// `EVAL`, `EVALSHA` and their read-only forms: `script numkeys key [key ...] arg [arg ...]`.
pub fn eval(
    server: &mut RespServer,
    connection: ClientId,
    arguments: &[Bytes],
    find: FindScript,
    is_read_only: bool,
) -> CommandResult {
    let count = usize::try_from(integer(&arguments[1])?)
        .map_err(|_| Failure::new("ERR Number of keys can't be negative"))?;
    let (keys, others) = arguments[2..]
        .split_at_checked(count)
        .ok_or(Failure::new("ERR Number of keys can't be greater than number of args"))?;
    let digest = find(&mut server.scripts, &arguments[0])?;
    let database = server.session(connection).caller.database;
    let running = ScriptContext {
        dataset: std::mem::take(&mut server.dataset),
        caller: Caller { connection, database, protocol: Protocol::Resp2 },
        is_read_only,
        instructions: 0,
        stop: server.stop.clone(),
        missing: Vec::new(),
    };
    let (outcome, running) = server.scripts.run(&digest, running, keys, others);
    server.dataset = running.dataset;
    running.missing.into_iter().for_each(|what| server.record_missing(what));
    outcome
}

pub fn load(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    server.scripts.load(&arguments[0]).map(RespReply::bulk)
}

pub fn exist(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    let is_known = |digest: &Bytes| RespReply::Integer(server.scripts.find(digest).is_ok().into());
    Ok(RespReply::Array(arguments.iter().map(is_known).collect()))
}

pub fn flush(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    super::flush_option(arguments, Failure::new("ERR SCRIPT FLUSH only support SYNC|ASYNC option"))?;
    server.scripts.clear();
    Ok(RespReply::OK)
}

pub fn kill(_: &mut RespServer, _: ClientId, _: &[Bytes]) -> CommandResult {
    Err(Failure::new("NOTBUSY No scripts in execution right now."))
}
