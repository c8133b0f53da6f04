//! Transactions: commands that run together, and only if the watched keys have not changed.

use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::server::{ClientId, RespServer};
use crate::session::QueuedCommands;

pub fn begin(server: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    let session = server.session(connection);
    if session.transaction.is_some() {
        return Err(Failure::new("ERR MULTI calls can not be nested"));
    }
    session.transaction = Some(QueuedCommands::default());
    Ok(RespReply::OK)
}

pub fn discard(server: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    let session = server.session(connection);
    session.transaction.take().ok_or(Failure::new("ERR DISCARD without MULTI"))?;
    session.unwatch();
    Ok(RespReply::OK)
}

pub fn watch(server: &mut RespServer, connection: ClientId, arguments: &[Bytes]) -> CommandResult {
    let session = server.session(connection);
    if session.transaction.is_some() {
        return Err(Failure::new("ERR WATCH inside MULTI is not allowed"));
    }
    let database = session.caller.database;
    // Remove expired keys now, so that `WATCH` does not later mistake their removal for a change.
    for key in arguments {
        server.dataset.database(database).exists(key);
    }
    server.apply_effects(Some(connection));
    server.session(connection).watched.extend(arguments.iter().map(|key| (database, key.clone())));
    Ok(RespReply::OK)
}

pub fn unwatch(server: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    server.session(connection).unwatch();
    Ok(RespReply::OK)
}

pub fn execute(server: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    let session = server.session(connection);
    let transaction = session.transaction.take().ok_or(Failure::new("ERR EXEC without MULTI"))?;
    // Remove watched keys that have expired, which counts as a change.
    for (database, key) in session.watched.clone() {
        server.dataset.database(database).exists(&key);
    }
    server.apply_effects(Some(connection));
    let session = server.session(connection);
    let watch_failed = session.watch_failed;
    session.unwatch();
    if transaction.has_errors {
        return Err(Failure::new("EXECABORT Transaction discarded because of previous errors."));
    }
    if watch_failed {
        return Ok(RespReply::NullArray);
    }
    let mut replies = Vec::new();
    for (command, arguments) in &transaction.commands {
        replies.push(server.run(connection, command, arguments).unwrap_or_else(RespReply::Error));
    }
    Ok(RespReply::Array(replies))
}
