//! Commands about the connection itself.

use crate::number::{integer, parse_integer};
use crate::reply::{Bytes, CommandResult, Failure, Protocol, RespReply};
use crate::server::{ClientId, RespServer};
use crate::session::{ClientSession, ReplyMode};
use std::borrow::Cow;

/// The version of Redis that is modelled.
pub const VERSION: &str = "7.0.15";

const WRONG_PASSWORD: Failure =
    Failure(Cow::Borrowed("WRONGPASS invalid username-password pair or user is disabled."));

pub fn hello(server: &mut RespServer, connection: ClientId, arguments: &[Bytes]) -> CommandResult {
    let mut protocol = server.session(connection).caller.protocol;
    if let Some(version) = arguments.first() {
        protocol = match parse_integer(version) {
            None => return Err(Failure::new("ERR Protocol version is not an integer or out of range")),
            Some(2) => Protocol::Resp2,
            Some(3) => Protocol::Resp3,
            Some(_) => return Err(Failure::new("NOPROTO unsupported protocol version")),
        };
    }
    let mut name = None;
    let mut options = arguments.iter().skip(1);
    while let Some(option) = options.next() {
        match option.to_ascii_uppercase().as_slice() {
            b"AUTH" if options.len() >= 2 => {
                check_user(options.next())?;
                // Skip the password argument of `AUTH`: any password is accepted.
                options.next();
            }
            b"SETNAME" if options.len() >= 1 => name = options.next(),
            _ => {
                let option = String::from_utf8_lossy(option);
                return Err(Failure::new(format!("ERR Syntax error in HELLO option '{option}'")));
            }
        }
    }
    let session = server.session(connection);
    if let Some(name) = name {
        session.name = checked_name(name)?;
    }
    session.caller.protocol = protocol;
    let facts = [
        ("server", RespReply::bulk("redis")),
        ("version", RespReply::bulk(VERSION)),
        ("proto", RespReply::Integer(protocol as i64)),
        ("id", RespReply::Integer(connection.0 as i64)),
        ("mode", RespReply::bulk("standalone")),
        ("role", RespReply::bulk("master")),
        ("modules", RespReply::Array(Vec::new())),
    ];
    Ok(RespReply::Map(facts.into_iter().map(|(name, fact)| (RespReply::bulk(name), fact)).collect()))
}

/// Checks a user name. The only user is `default`, for whom any password is accepted.
fn check_user(user: Option<&Bytes>) -> Result<(), Failure> {
    user.is_some_and(|user| user == b"default").then_some(()).ok_or(WRONG_PASSWORD)
}

pub fn auth(_: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    match arguments {
        [_] => Err(Failure::new(
            "ERR AUTH <password> called without any password configured for the default user. Are you sure your \
             configuration is correct?",
        )),
        [user, _] => check_user(Some(user)).map(|()| RespReply::OK),
        _ => Err(Failure::SYNTAX),
    }
}

pub fn ping(server: &mut RespServer, connection: ClientId, arguments: &[Bytes]) -> CommandResult {
    if arguments.len() > 1 {
        return Err(Failure::arity("ping"));
    }
    if server.is_limited_to_pubsub(connection) {
        let message = arguments.first().cloned().unwrap_or_default();
        return Ok(RespReply::strings([b"pong".to_vec(), message]));
    }
    Ok(arguments.first().map_or(RespReply::Status("PONG".into()), |message| RespReply::Bulk(message.clone())))
}

pub fn quit(server: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    server.session(connection).is_closing = true;
    Ok(RespReply::OK)
}

pub fn reset(server: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    server.dataset.disconnect(connection);
    let session = server.session(connection);
    let input = std::mem::take(&mut session.input);
    *session = ClientSession { input, ..ClientSession::new(connection) };
    Ok(RespReply::Status("RESET".into()))
}

pub fn id(_: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    Ok(RespReply::Integer(connection.0 as i64))
}

pub fn name(server: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    let name = &server.session(connection).name;
    Ok(if name.is_empty() { RespReply::Null } else { RespReply::Bulk(name.clone()) })
}

pub fn set_name(server: &mut RespServer, connection: ClientId, arguments: &[Bytes]) -> CommandResult {
    server.session(connection).name = checked_name(&arguments[0])?;
    Ok(RespReply::OK)
}

fn checked_name(name: &Bytes) -> Result<Bytes, Failure> {
    let is_plain = name.iter().all(u8::is_ascii_graphic);
    is_plain
        .then(|| name.clone())
        .ok_or(Failure::new("ERR Client names cannot contain spaces, newlines or special characters."))
}

pub fn set_replies(server: &mut RespServer, connection: ClientId, arguments: &[Bytes]) -> CommandResult {
    let replies = match arguments[0].to_ascii_uppercase().as_slice() {
        b"ON" => ReplyMode::On,
        b"OFF" => ReplyMode::Off,
        b"SKIP" if server.session(connection).replies == ReplyMode::Off => ReplyMode::Off,
        b"SKIP" => ReplyMode::SkipNext,
        _ => return Err(Failure::SYNTAX),
    };
    server.session(connection).replies = replies;
    Ok(if replies == ReplyMode::On { RespReply::OK } else { RespReply::Several(Vec::new()) })
}

/// `CLIENT INFO`: one line about this connection.
pub fn info(server: &mut RespServer, connection: ClientId, _: &[Bytes]) -> CommandResult {
    Ok(RespReply::Verbatim(server.describe(connection)))
}

/// `CLIENT LIST`, with `ID` or `TYPE`.
pub fn list(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    let option = arguments.first().map(|option| option.to_ascii_uppercase());
    let ids: Option<Vec<u64>> = match (option.as_deref(), arguments.get(1..)) {
        (None, _) => None,
        (Some(b"ID"), Some(ids)) if !ids.is_empty() => {
            let id = |text: &Bytes| parse_integer(text).and_then(|id| u64::try_from(id).ok());
            let ids: Option<Vec<u64>> = ids.iter().map(id).collect();
            Some(ids.ok_or(Failure::new("ERR Invalid client ID"))?)
        }
        (Some(b"TYPE"), Some([kind])) => match kind.to_ascii_uppercase().as_slice() {
            b"NORMAL" | b"PUBSUB" => None,
            b"MASTER" | b"REPLICA" | b"SLAVE" => Some(Vec::new()),
            _ => {
                let kind = String::from_utf8_lossy(kind);
                return Err(Failure::new(format!("ERR Unknown client type '{kind}'")));
            }
        },
        _ => return Err(Failure::SYNTAX),
    };
    let known = server.connections();
    let listed = known.filter(|connection| ids.as_ref().is_none_or(|ids| ids.contains(&connection.0)));
    Ok(RespReply::Verbatim(listed.map(|connection| server.describe(connection)).collect()))
}

/// `CLIENT KILL`, by client id. An address never matches, because the model has no addresses.
pub fn kill(server: &mut RespServer, connection: ClientId, arguments: &[Bytes]) -> CommandResult {
    if arguments.len() == 1 {
        return Err(Failure::new("ERR No such client"));
    }
    let mut wanted = None;
    let mut skips_caller = true;
    for filter in arguments.chunks(2) {
        let [name, value] = filter else { return Err(Failure::SYNTAX) };
        match name.to_ascii_uppercase().as_slice() {
            b"ID" => {
                let id = parse_integer(value).filter(|id| *id > 0);
                wanted = Some(id.ok_or(Failure::new("ERR client-id should be greater than 0"))?);
            }
            b"SKIPME" => skips_caller = value.eq_ignore_ascii_case(b"yes"),
            _ => {
                server.record_missing("CLIENT KILL by anything but ID");
                return Ok(RespReply::Integer(0));
            }
        }
    }
    let is_match =
        |it: &ClientId| wanted.is_none_or(|id| it.0 as i64 == id) && !(skips_caller && *it == connection);
    let killed: Vec<ClientId> = server.connections().filter(is_match).collect();
    for victim in &killed {
        if *victim == connection {
            server.session(connection).is_closing = true;
        } else {
            server.disconnect(*victim);
        }
    }
    Ok(RespReply::count(killed.len()))
}

pub fn unblock(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    let id = ClientId(u64::try_from(integer(&arguments[0])?).unwrap_or(0));
    let with_error = match &arguments[1..] {
        [] => false,
        [how] if how.eq_ignore_ascii_case(b"TIMEOUT") => false,
        [how] if how.eq_ignore_ascii_case(b"ERROR") => true,
        _ => {
            return Err(Failure::new("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR"));
        }
    };
    let Some(on_timeout) = server.reply_on_timeout(id) else { return Ok(RespReply::Integer(0)) };
    let error = Failure::new("UNBLOCKED client unblocked via CLIENT UNBLOCK");
    server.unblock(id, &if with_error { RespReply::Error(error) } else { on_timeout });
    Ok(RespReply::Integer(1))
}

/// Answers `OK` to a command that has no effect in the model, such as `CLIENT NO-EVICT`.
pub fn accept(_: &mut RespServer, _: ClientId, _: &[Bytes]) -> CommandResult {
    Ok(RespReply::OK)
}
