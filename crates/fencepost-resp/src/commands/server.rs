//! Commands about the server.

use super::connection::VERSION;
use crate::dataset::{Caller, Dataset};
use crate::glob;
use crate::number::{integer, parse_integer};
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::server::{ClientId, RespServer};
use crate::table::{COMMANDS, CommandSpec};
use crate::waiting::BlockingCommand;
use std::rc::Rc;

/// The settings that `CONFIG GET` returns, with their values in a server without a configuration file.
const SETTINGS: [(&str, &str); 17] = [
    ("appendfsync", "everysec"),
    ("appendonly", "no"),
    ("bind", "* -::*"),
    ("cluster-enabled", "no"),
    ("databases", "16"),
    ("hz", "10"),
    ("lua-time-limit", "5000"),
    ("maxclients", "10000"),
    ("maxmemory", "0"),
    ("maxmemory-policy", "noeviction"),
    ("min-replicas-to-write", "0"),
    ("notify-keyspace-events", ""),
    ("proto-max-bulk-len", "536870912"),
    ("requirepass", ""),
    ("save", "3600 1 300 100 60 10000"),
    ("tcp-keepalive", "300"),
    ("timeout", "0"),
];

pub fn time(dataset: &mut Dataset, _: &mut Caller, _: &[Bytes]) -> CommandResult {
    let micros = dataset.now.0.div_euclid(1_000);
    let parts = [micros.div_euclid(1_000_000), micros.rem_euclid(1_000_000)];
    Ok(RespReply::strings(parts.map(|part| part.to_string().into_bytes())))
}

/// `WAIT`. The model has no replicas, so this blocks until its time-out unless the client asks for zero
/// replicas.
pub fn wait_for_replicas(arguments: &[Bytes]) -> Result<BlockingCommand, Failure> {
    let wanted = integer(&arguments[0])?;
    let timeout = parse_integer(&arguments[1]);
    let timeout = timeout.ok_or(Failure::new("ERR timeout is not an integer or out of range"))?;
    if timeout < 0 {
        return Err(Failure::new("ERR timeout is negative"));
    }
    let serve = move |_: &mut _, _: &[u8]| Ok((wanted <= 0).then_some(RespReply::Integer(0)));
    Ok(BlockingCommand {
        // A blocking command is tried once per key. So a dummy key makes `WAIT 0` reply immediately, while
        // with no keys `WAIT` blocks until its time-out.
        keys: if wanted <= 0 { vec![Bytes::new()] } else { Vec::new() },
        accepts: |_| false,
        serve: Rc::new(serve),
        timeout: (timeout > 0).then_some(timeout),
        on_timeout: RespReply::Integer(0),
    })
}

pub fn role(_: &mut Dataset, _: &mut Caller, _: &[Bytes]) -> CommandResult {
    Ok(RespReply::Array(vec![RespReply::bulk("master"), RespReply::Integer(0), RespReply::Array(Vec::new())]))
}

pub fn info(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    let asked: Vec<String> =
        arguments.iter().map(|section| String::from_utf8_lossy(section).to_ascii_lowercase()).collect();
    let is_asked = |name: &str| {
        let groups = ["all", "default", "everything"];
        asked.is_empty() || asked.iter().any(|section| section == name || groups.contains(&section.as_str()))
    };
    let uptime = (server.dataset.now.as_millis() - server.started.as_millis()).max(0) / 1000;
    let sections = [
        (
            "Server",
            format!(
                "redis_version:{VERSION}\r\nredis_mode:standalone\r\narch_bits:64\r\nprocess_id:1\r\n\
                 run_id:{:040x}\r\ntcp_port:6379\r\nuptime_in_seconds:{uptime}\r\nhz:10\r\n",
                server.started.0
            ),
        ),
        ("Clients", format!("connected_clients:{}\r\nblocked_clients:0\r\n", server.connections().count())),
        ("Memory", "used_memory:1048576\r\nmaxmemory:0\r\nmaxmemory_policy:noeviction\r\n".into()),
        ("Persistence", "loading:0\r\nasync_loading:0\r\naof_enabled:0\r\n".into()),
        (
            "Replication",
            "role:master\r\nconnected_slaves:0\r\nmaster_failover_state:no-failover\r\nmaster_repl_offset:0\r\n".into(),
        ),
        ("Cluster", "cluster_enabled:0\r\n".into()),
        ("Keyspace", keyspace(&mut server.dataset)),
    ];
    let asked = sections.iter().filter(|(name, _)| is_asked(&name.to_ascii_lowercase()));
    let texts: Vec<String> = asked.map(|(name, facts)| format!("# {name}\r\n{facts}")).collect();
    Ok(RespReply::Verbatim(texts.join("\r\n")))
}

fn keyspace(dataset: &mut Dataset) -> String {
    let mut text = String::new();
    for number in 0..dataset.databases.len() {
        let database = dataset.database(number);
        let keys = database.entries().count();
        let expires = database.entries().filter(|(_, entry)| entry.expires_at.is_some()).count();
        if keys > 0 {
            text += &format!("db{number}:keys={keys},expires={expires},avg_ttl=0\r\n");
        }
    }
    text
}

pub fn settings(_: &mut RespServer, _: ClientId, patterns: &[Bytes]) -> CommandResult {
    let is_asked = |name: &str| {
        patterns.iter().any(|pattern| glob::matches(&pattern.to_ascii_lowercase(), name.as_bytes()))
    };
    let asked = SETTINGS.iter().filter(|(name, _)| is_asked(name));
    Ok(RespReply::Map(asked.map(|(name, value)| (RespReply::bulk(*name), RespReply::bulk(*value))).collect()))
}

/// `CONFIG SET`. Unsupported changes are accepted too, but recorded as missing features.
pub fn change_settings(server: &mut RespServer, _: ClientId, arguments: &[Bytes]) -> CommandResult {
    if !arguments.len().is_multiple_of(2) {
        return Err(Failure::arity("config|set"));
    }
    for pair in arguments.chunks(2) {
        let name = String::from_utf8_lossy(&pair[0]).to_ascii_lowercase();
        let value = String::from_utf8_lossy(&pair[1]);
        if !SETTINGS.contains(&(name.as_str(), value.as_ref())) {
            server.record_missing(format!("CONFIG SET {name}"));
        }
    }
    Ok(RespReply::OK)
}

/// Describes all commands, for `COMMAND` and for `COMMAND INFO` without arguments.
pub fn describe_all(_: &mut Dataset, _: &mut Caller, _: &[Bytes]) -> CommandResult {
    Ok(RespReply::Array(main_commands().map(describe).collect()))
}

pub fn describe_some(dataset: &mut Dataset, caller: &mut Caller, names: &[Bytes]) -> CommandResult {
    if names.is_empty() {
        return describe_all(dataset, caller, names);
    }
    let described = |name: &Bytes| {
        let found = main_commands().find(|command| name.eq_ignore_ascii_case(command.name.as_bytes()));
        found.map_or(RespReply::NullArray, describe)
    };
    Ok(RespReply::Array(names.iter().map(described).collect()))
}

pub fn count_commands(_: &mut Dataset, _: &mut Caller, _: &[Bytes]) -> CommandResult {
    Ok(RespReply::count(main_commands().count()))
}

/// `COMMAND DOCS`. The empty reply tells clients that no help is available.
pub fn documentation(_: &mut Dataset, _: &mut Caller, _: &[Bytes]) -> CommandResult {
    Ok(RespReply::Map(Vec::new()))
}

fn main_commands() -> impl Iterator<Item = &'static CommandSpec> {
    COMMANDS.iter().filter(|command| !command.name.contains('|'))
}

/// The reply for one command: name, arity, flags and the positions of the keys. Categories, hints
/// and subcommands are left empty.
fn describe(command: &CommandSpec) -> RespReply {
    let flags = command.flags.split_whitespace().map(|flag| RespReply::Status(flag.to_owned().into()));
    let (first, last, step) = command.keys;
    RespReply::Array(vec![
        RespReply::bulk(command.name),
        RespReply::Integer(command.arity.into()),
        RespReply::Set(flags.collect()),
        RespReply::Integer(first),
        RespReply::Integer(last),
        RespReply::Integer(step),
        RespReply::Set(Vec::new()),
        RespReply::Set(Vec::new()),
        RespReply::Set(Vec::new()),
        RespReply::Set(Vec::new()),
    ])
}

/// `CLUSTER` and other commands that only members of a cluster understand.
pub fn refuse_cluster(_: &mut Dataset, _: &mut Caller, _: &[Bytes]) -> CommandResult {
    Err(Failure::new("ERR This instance has cluster support disabled"))
}
