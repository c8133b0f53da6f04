//! Commands that load and run scripts.

use crate::dataset::{Caller, Dataset};
use crate::number::integer;
use crate::reply::{Bytes, CommandResult, Failure, Protocol, RespReply};
use crate::scripts::Running;
use crate::server::{ClientId, RespServer};

/// `EVAL` and `EVAL_RO`.
pub fn eval(
    server: &mut RespServer,
    connection: ClientId,
    arguments: &[Bytes],
    read_only: bool,
) -> CommandResult {
    let parameters = Parameters::parse(&arguments[1..])?;
    let digest = server.scripts.load(&arguments[0])?;
    run(server, connection, &digest, &parameters, read_only)
}

/// `EVALSHA` and `EVALSHA_RO`.
pub fn eval_digest(
    server: &mut RespServer,
    connection: ClientId,
    arguments: &[Bytes],
    read_only: bool,
) -> CommandResult {
    let parameters = Parameters::parse(&arguments[1..])?;
    let digest = String::from_utf8_lossy(&arguments[0]).to_ascii_lowercase();
    if !server.scripts.contains(&digest) {
        return Err(Failure::new("NOSCRIPT No matching script. Please use EVAL."));
    }
    run(server, connection, &digest, &parameters, read_only)
}

struct Parameters<'a> {
    keys: &'a [Bytes],
    arguments: &'a [Bytes],
}

impl Parameters<'_> {
    /// Reads `numkeys key [key ...] arg [arg ...]`.
    fn parse(arguments: &[Bytes]) -> Result<Parameters<'_>, Failure> {
        let count = usize::try_from(integer(&arguments[0])?)
            .map_err(|_| Failure::new("ERR Number of keys can't be negative"))?;
        let (keys, arguments) = arguments[1..]
            .split_at_checked(count)
            .ok_or(Failure::new("ERR Number of keys can't be greater than number of args"))?;
        Ok(Parameters { keys, arguments })
    }
}

fn run(
    server: &mut RespServer,
    connection: ClientId,
    digest: &str,
    parameters: &Parameters<'_>,
    is_read_only: bool,
) -> CommandResult {
    let now = server.dataset.now;
    let database = server.session(connection).caller.database;
    let running = Running {
        dataset: std::mem::replace(&mut server.dataset, Dataset::new(now)),
        caller: Caller { connection, database, protocol: Protocol::Resp2 },
        is_read_only,
        instructions: 0,
        missing: Vec::new(),
    };
    let (outcome, running) = server.scripts.run(digest, running, parameters.keys, parameters.arguments);
    server.dataset = running.dataset;
    running.missing.into_iter().for_each(|what| server.record_missing(what));
    outcome
}

pub fn load(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    server.scripts.load(&arguments[0]).map(RespReply::bulk)
}

pub fn exist(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    let is_known = |digest: &Bytes| {
        let digest = String::from_utf8_lossy(digest).to_ascii_lowercase();
        RespReply::Integer(server.scripts.contains(&digest).into())
    };
    Ok(RespReply::Array(arguments.iter().map(is_known).collect()))
}

pub fn flush(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    let is_known =
        |option: &Bytes| option.eq_ignore_ascii_case(b"SYNC") || option.eq_ignore_ascii_case(b"ASYNC");
    if arguments.len() > 1 || !arguments.iter().all(is_known) {
        return Err(Failure::new("ERR SCRIPT FLUSH only support SYNC|ASYNC option"));
    }
    server.scripts.clear();
    Ok(RespReply::OK)
}

pub fn kill(_: &mut RespServer, _: ClientId, _: &[Bytes]) -> CommandResult {
    Err(Failure::new("NOTBUSY No scripts in execution right now."))
}
