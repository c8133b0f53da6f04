//! All commands that the server knows, with what Redis says about them in `COMMAND`.

use super::commands::expiry::{self, TimeFormat};
use super::commands::lists::{self, ListEnd};
use super::commands::sets::{self, SetOperation};
use super::commands::sorted_set_ranges::{self as ranges, RangeKind};
use super::commands::{
    comparisons, connection, hashes, keys, pubsub, scripting, server, sorted_sets, strings, tracking,
    transactions,
};
use super::database::RedisDatabase;
use super::dataset::{Caller, Dataset};
use super::number::integer;
use super::reply::{Bytes, CommandResult, Failure, RespReply};
use super::scripts::Scripts;
use super::server::{ClientId, RespServer};
use super::subscriptions::SubscriptionKind;
use super::waiting::{BlockingCommand, timeout};
use Handler::{Blocking, Dataset as Data, Keys, Server};
use std::collections::BTreeMap;
use std::sync::LazyLock;

static BY_NAME: LazyLock<BTreeMap<&str, &CommandSpec>> =
    LazyLock::new(|| COMMANDS.iter().map(|command| (command.name, command)).collect());

/// Subcommands that Redis has and the model lacks.
const MISSING: [&str; 11] = [
    "client|help",
    "client|pause",
    "client|unpause",
    "command|getkeys",
    "command|getkeysandflags",
    "command|list",
    "config|rewrite",
    "object|freq",
    "object|idletime",
    "object|refcount",
    "script|debug",
];

/// A command, or a subcommand with a name such as `client|id`.
#[derive(Debug)]
pub struct CommandSpec {
    pub name: &'static str,
    /// The number of arguments, including the command name. A negative number is a minimum.
    pub arity: i8,
    /// The flags that `COMMAND` reports, separated by spaces.
    pub flags: &'static str,
    /// The positions of the first and the last key in the command, and the step between keys, as in
    /// `COMMAND`.
    pub keys: (i64, i64, i64),
    pub run: Handler,
}

/// The function that runs a command. The variants differ in what it can access. The arguments come
/// without the name of the command.
#[derive(Clone, Copy, Debug)]
pub enum Handler {
    /// Accesses the keys of the selected database.
    Keys(fn(&mut RedisDatabase, &[Bytes]) -> CommandResult),
    /// Accesses all databases and the subscriptions.
    Dataset(fn(&mut Dataset, &mut Caller, &[Bytes]) -> CommandResult),
    /// Accesses the keys of the selected database, and may block until they have data.
    Blocking(fn(&[Bytes]) -> Result<BlockingCommand, Failure>),
    /// Accesses the connection or the whole server.
    Server(fn(&mut RespServer, ClientId, &[Bytes]) -> CommandResult),
}

const fn row(
    name: &'static str,
    arity: i8,
    flags: &'static str,
    keys: (i64, i64, i64),
    run: Handler,
) -> CommandSpec {
    CommandSpec { name, arity, flags, keys, run }
}

/// The reason why no command was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotFound {
    pub name: String,
    /// The model lacks the command, so a real server may know it.
    pub is_missing: bool,
    /// The command exists, but takes a different number of arguments.
    pub has_wrong_arity: bool,
    failure: Failure,
}

impl From<NotFound> for Failure {
    fn from(not_found: NotFound) -> Failure {
        not_found.failure
    }
}

/// Looks up the command that a request names, and returns it with its arguments.
pub fn find(words: &[Bytes]) -> Result<(&'static CommandSpec, &[Bytes]), NotFound> {
    let name = String::from_utf8_lossy(&words[0]).to_ascii_lowercase();
    let Some(command) = BY_NAME.get(name.as_str()) else {
        let failure = Failure::new(unknown_command(words));
        let name = name.to_ascii_uppercase();
        return Err(NotFound { name, is_missing: true, has_wrong_arity: false, failure });
    };
    let (command, arguments) = match words {
        [_, second, rest @ ..] if command.has_subcommands() => (subcommand(command, second)?, rest),
        _ => (*command, &words[1..]),
    };
    let (count, arity) = (words.len(), usize::from(command.arity.unsigned_abs()));
    if count == arity || command.arity < 0 && count > arity {
        return Ok((command, arguments));
    }
    let failure = Failure::arity(command.name);
    Err(NotFound { name, is_missing: false, has_wrong_arity: true, failure })
}

fn subcommand(command: &CommandSpec, second: &[u8]) -> Result<&'static CommandSpec, NotFound> {
    let second = String::from_utf8_lossy(second);
    let name = format!("{}|{}", command.name, second.to_ascii_lowercase());
    BY_NAME.get(name.as_str()).copied().ok_or_else(|| NotFound {
        is_missing: MISSING.contains(&name.as_str()),
        has_wrong_arity: false,
        failure: Failure::new(format!(
            "ERR unknown subcommand '{second:.128}'. Try {} HELP.",
            command.name.to_ascii_uppercase()
        )),
        name: name.replace('|', " ").to_ascii_uppercase(),
    })
}

/// The error for an unknown command. Redis repeats up to 128 bytes of the arguments in it.
fn unknown_command(words: &[Bytes]) -> String {
    const LONGEST: usize = 128;
    let cut = |word: &Bytes, length: usize| {
        let end = word.iter().position(|byte| *byte == 0).unwrap_or(word.len());
        String::from_utf8_lossy(&word[..end.min(length)]).into_owned()
    };
    let mut arguments = String::new();
    for word in &words[1..] {
        if arguments.len() >= LONGEST {
            break;
        }
        arguments += &format!("'{}' ", cut(word, LONGEST - arguments.len()));
    }
    format!("ERR unknown command '{}', with args beginning with: {arguments}", cut(&words[0], LONGEST))
}

impl CommandSpec {
    pub fn has_flag(&self, name: &str) -> bool {
        self.flags.split(' ').any(|flag| flag == name)
    }

    pub fn keys_of<'a>(&self, arguments: &'a [Bytes]) -> impl Iterator<Item = &'a Bytes> {
        let (first, last, step) = self.keys;
        let count = arguments.len() as i64;
        let last = if last < 0 { count + 1 + last } else { last };
        // Positions count from the name of the command, which is not among the arguments.
        let places = (first - 1..last).step_by(step.max(1) as usize).filter(move |_| first > 0);
        places.filter_map(|place| arguments.get(place as usize))
    }

    /// Whether the second word is the name of a subcommand.
    fn has_subcommands(&self) -> bool {
        ["client", "command", "config", "object", "pubsub", "script"].contains(&self.name)
    }

    /// Whether a subscribed RESP2 client may send this command.
    pub fn is_for_subscribers(&self) -> bool {
        self.name.ends_with("subscribe") || ["ping", "quit", "reset"].contains(&self.name)
    }

    /// Whether this command runs immediately between `MULTI` and `EXEC`, instead of being queued.
    pub fn runs_in_transaction(&self) -> bool {
        ["multi", "exec", "discard", "watch", "quit", "reset"].contains(&self.name)
    }
}

/// Parses `BLMPOP` and `BZMPOP`, in which the time-out comes first.
fn with_timeout(
    arguments: &[Bytes],
    rest: fn(&[Bytes]) -> Result<BlockingCommand, Failure>,
) -> Result<BlockingCommand, Failure> {
    let timeout = timeout(&arguments[0])?;
    Ok(BlockingCommand { timeout, ..rest(&arguments[1..])? })
}

/// All commands by name, each followed by its subcommands.
#[rustfmt::skip]
pub static COMMANDS: &[CommandSpec] = &[
    row("append", 3, "write denyoom fast", (1, 1, 1), Keys(strings::append)),
    row("asking", 1, "fast", (0, 0, 0), Data(server::refuse_cluster)),
    row("auth", -2, "noscript loading stale fast no_auth allow_busy", (0, 0, 0), Server(connection::auth)),
    row("blmove", 6, "write denyoom noscript blocking", (1, 2, 1), Blocking(|args| lists::move_element(args)?.with_timeout(&args[4]))),
    row("blmpop", -5, "write blocking movablekeys", (0, 0, 0), Blocking(|args| with_timeout(args, lists::pop_from_first))),
    row("blpop", -3, "write noscript blocking", (1, -2, 1), Blocking(|args| lists::wait_and_pop(args, ListEnd::Left))),
    row("brpop", -3, "write noscript blocking", (1, -2, 1), Blocking(|args| lists::wait_and_pop(args, ListEnd::Right))),
    row("brpoplpush", 4, "write denyoom noscript blocking", (1, 2, 1), Blocking(|args| lists::pop_and_push(args, ListEnd::Right, ListEnd::Left).with_timeout(&args[2]))),
    row("bzmpop", -5, "write blocking movablekeys", (0, 0, 0), Blocking(|args| with_timeout(args, sorted_sets::pop_from_first))),
    row("bzpopmax", -3, "write noscript blocking fast", (1, -2, 1), Blocking(|args| sorted_sets::wait_and_pop(args, true))),
    row("bzpopmin", -3, "write noscript blocking fast", (1, -2, 1), Blocking(|args| sorted_sets::wait_and_pop(args, false))),
    row("client", -2, "", (0, 0, 0), Data(|_, _, _| Err(Failure::SYNTAX))),
    row("client|getname", 2, "noscript", (0, 0, 0), Server(connection::name)),
    row("client|id", 2, "noscript", (0, 0, 0), Server(connection::id)),
    row("client|info", 2, "noscript", (0, 0, 0), Server(connection::info)),
    row("client|kill", -3, "noscript", (0, 0, 0), Server(connection::kill)),
    row("client|list", -2, "noscript", (0, 0, 0), Server(connection::list)),
    row("client|reply", 3, "noscript", (0, 0, 0), Server(connection::set_replies)),
    row("client|setname", 3, "noscript", (0, 0, 0), Server(connection::set_name)),
    row("client|caching", 3, "noscript", (0, 0, 0), Server(tracking::cache_next)),
    row("client|getredir", 2, "noscript", (0, 0, 0), Server(tracking::redirection)),
    row("client|tracking", -3, "noscript", (0, 0, 0), Server(tracking::track)),
    row("client|trackinginfo", 2, "noscript", (0, 0, 0), Server(tracking::info)),
    row("client|unblock", -3, "noscript", (0, 0, 0), Server(connection::unblock)),
    row("client|no-evict", 3, "admin noscript", (0, 0, 0), Server(connection::accept)),
    row("cluster", -2, "", (0, 0, 0), Data(server::refuse_cluster)),
    row("command", -1, "loading stale", (0, 0, 0), Data(server::describe_all)),
    row("command|count", 2, "loading stale", (0, 0, 0), Data(server::count_commands)),
    row("command|info", -2, "loading stale", (0, 0, 0), Data(server::describe_some)),
    row("command|docs", -2, "loading stale", (0, 0, 0), Data(server::documentation)),
    row("config", -2, "", (0, 0, 0), Data(|_, _, _| Err(Failure::SYNTAX))),
    row("config|get", -3, "admin noscript", (0, 0, 0), Server(server::settings)),
    row("config|set", -4, "admin noscript", (0, 0, 0), Server(server::change_settings)),
    row("config|resetstat", 2, "admin noscript", (0, 0, 0), Server(connection::accept)),
    row("copy", -3, "write denyoom", (1, 2, 1), Data(keys::copy)),
    row("dbsize", 1, "readonly fast", (0, 0, 0), Keys(keys::size)),
    row("decr", 2, "write denyoom fast", (1, 1, 1), Keys(|db, args| strings::add(db, &args[0], -1))),
    row("decrby", 3, "write denyoom fast", (1, 1, 1), Keys(strings::subtract_by)),
    row("del", -2, "write", (1, -1, 1), Keys(keys::delete)),
    row("delex", -2, "write fast", (1, 1, 1), Keys(comparisons::delete_if)),
    row("delifeq", 3, "write fast", (1, 1, 1), Keys(comparisons::delete_if_equal)),
    row("digest", 2, "readonly fast", (1, 1, 1), Keys(comparisons::digest)),
    row("discard", 1, "noscript loading stale fast allow_busy", (0, 0, 0), Server(transactions::discard)),
    row("echo", 2, "loading stale fast", (0, 0, 0), Data(|_, _, args| Ok(RespReply::Bulk(args[0].clone())))),
    row("eval", -3, "noscript stale skip_monitor no_mandatory_keys movablekeys", (0, 0, 0), Server(|server, from, args| scripting::eval(server, from, args, Scripts::load, false))),
    row("eval_ro", -3, "readonly noscript stale skip_monitor no_mandatory_keys movablekeys", (0, 0, 0), Server(|server, from, args| scripting::eval(server, from, args, Scripts::load, true))),
    row("evalsha", -3, "noscript stale skip_monitor no_mandatory_keys movablekeys", (0, 0, 0), Server(|server, from, args| scripting::eval(server, from, args, Scripts::find, false))),
    row("evalsha_ro", -3, "readonly noscript stale skip_monitor no_mandatory_keys movablekeys", (0, 0, 0), Server(|server, from, args| scripting::eval(server, from, args, Scripts::find, true))),
    row("exec", 1, "noscript loading stale skip_slowlog", (0, 0, 0), Server(transactions::execute)),
    row("exists", -2, "readonly fast", (1, -1, 1), Keys(keys::exists)),
    row("expire", -3, "write fast", (1, 1, 1), Keys(|db, args| expiry::expire(db, args, TimeFormat::Seconds, "expire"))),
    row("expireat", -3, "write fast", (1, 1, 1), Keys(|db, args| expiry::expire(db, args, TimeFormat::AtSecond, "expireat"))),
    row("expiretime", 2, "readonly fast", (1, 1, 1), Keys(|db, args| expiry::time_to_live(db, args, TimeFormat::AtSecond))),
    row("flushall", -1, "write", (0, 0, 0), Data(keys::flush_all)),
    row("flushdb", -1, "write", (0, 0, 0), Data(keys::flush)),
    row("get", 2, "readonly fast", (1, 1, 1), Keys(strings::get)),
    row("getdel", 2, "write fast", (1, 1, 1), Keys(strings::get_and_delete)),
    row("getex", -2, "write fast", (1, 1, 1), Keys(strings::get_and_expire)),
    row("getrange", 4, "readonly", (1, 1, 1), Keys(strings::get_range)),
    row("getset", 3, "write denyoom fast", (1, 1, 1), Keys(strings::get_and_set)),
    row("hdel", -3, "write fast", (1, 1, 1), Keys(hashes::delete)),
    row("hello", -1, "noscript loading stale fast no_auth allow_busy", (0, 0, 0), Server(connection::hello)),
    row("hexists", 3, "readonly fast", (1, 1, 1), Keys(hashes::exists)),
    row("hget", 3, "readonly fast", (1, 1, 1), Keys(hashes::get)),
    row("hgetall", 2, "readonly", (1, 1, 1), Keys(hashes::get_all)),
    row("hincrby", 4, "write denyoom fast", (1, 1, 1), Keys(hashes::add)),
    row("hincrbyfloat", 4, "write denyoom fast", (1, 1, 1), Keys(hashes::add_float)),
    row("hkeys", 2, "readonly", (1, 1, 1), Keys(hashes::fields)),
    row("hlen", 2, "readonly fast", (1, 1, 1), Keys(hashes::size)),
    row("hmget", -3, "readonly fast", (1, 1, 1), Keys(hashes::get_many)),
    row("hmset", -4, "write denyoom fast", (1, 1, 1), Keys(|db, args| hashes::set(db, args, "hmset"))),
    row("hrandfield", -2, "readonly", (1, 1, 1), Keys(hashes::random)),
    row("hscan", -3, "readonly", (1, 1, 1), Keys(hashes::scan)),
    row("hset", -4, "write denyoom fast", (1, 1, 1), Keys(|db, args| hashes::set(db, args, "hset"))),
    row("hsetnx", 4, "write denyoom fast", (1, 1, 1), Keys(hashes::set_if_absent)),
    row("hstrlen", 3, "readonly fast", (1, 1, 1), Keys(hashes::value_length)),
    row("hvals", 2, "readonly", (1, 1, 1), Keys(hashes::values)),
    row("incr", 2, "write denyoom fast", (1, 1, 1), Keys(|db, args| strings::add(db, &args[0], 1))),
    row("incrby", 3, "write denyoom fast", (1, 1, 1), Keys(|db, args| strings::add(db, &args[0], integer(&args[1])?))),
    row("incrbyfloat", 3, "write denyoom fast", (1, 1, 1), Keys(strings::add_float)),
    row("info", -1, "loading stale", (0, 0, 0), Server(server::info)),
    row("keys", 2, "readonly", (0, 0, 0), Keys(keys::keys)),
    row("lastsave", 1, "loading stale fast", (0, 0, 0), Data(|data, _, _| Ok(RespReply::Integer(data.now.as_millis() / 1000)))),
    row("lindex", 3, "readonly", (1, 1, 1), Keys(lists::index)),
    row("linsert", 5, "write denyoom", (1, 1, 1), Keys(lists::insert)),
    row("llen", 2, "readonly fast", (1, 1, 1), Keys(lists::length)),
    row("lmove", 5, "write denyoom", (1, 2, 1), Keys(|db, args| lists::move_element(args)?.try_once(db))),
    row("lmpop", -4, "write movablekeys", (0, 0, 0), Keys(|db, args| lists::pop_from_first(args)?.try_once(db))),
    row("lpop", -2, "write fast", (1, 1, 1), Keys(|db, args| lists::pop(db, args, ListEnd::Left, "lpop"))),
    row("lpos", -3, "readonly", (1, 1, 1), Keys(lists::position)),
    row("lpush", -3, "write denyoom fast", (1, 1, 1), Keys(|db, args| lists::push(db, args, ListEnd::Left, false))),
    row("lpushx", -3, "write denyoom fast", (1, 1, 1), Keys(|db, args| lists::push(db, args, ListEnd::Left, true))),
    row("lrange", 4, "readonly", (1, 1, 1), Keys(lists::range)),
    row("lrem", 4, "write", (1, 1, 1), Keys(lists::remove)),
    row("lset", 4, "write denyoom", (1, 1, 1), Keys(lists::set)),
    row("ltrim", 4, "write", (1, 1, 1), Keys(lists::trim)),
    row("mget", -2, "readonly fast", (1, -1, 1), Keys(strings::get_many)),
    row("move", 3, "write fast", (1, 1, 1), Data(keys::move_to)),
    row("mset", -3, "write denyoom", (1, -1, 2), Keys(strings::set_many)),
    row("msetnx", -3, "write denyoom", (1, -1, 2), Keys(strings::set_many_if_absent)),
    row("multi", 1, "noscript loading stale fast allow_busy", (0, 0, 0), Server(transactions::begin)),
    row("object", -2, "", (0, 0, 0), Data(|_, _, _| Err(Failure::SYNTAX))),
    row("object|encoding", 3, "readonly", (2, 2, 1), Keys(keys::encoding)),
    row("persist", 2, "write fast", (1, 1, 1), Keys(expiry::persist)),
    row("pexpire", -3, "write fast", (1, 1, 1), Keys(|db, args| expiry::expire(db, args, TimeFormat::Millis, "pexpire"))),
    row("pexpireat", -3, "write fast", (1, 1, 1), Keys(|db, args| expiry::expire(db, args, TimeFormat::AtMilli, "pexpireat"))),
    row("pexpiretime", 2, "readonly fast", (1, 1, 1), Keys(|db, args| expiry::time_to_live(db, args, TimeFormat::AtMilli))),
    row("ping", -1, "fast", (0, 0, 0), Server(connection::ping)),
    row("psetex", 4, "write denyoom", (1, 1, 1), Keys(|db, args| strings::set_with_expiry(db, args, TimeFormat::Millis, "psetex"))),
    row("psubscribe", -2, "pubsub noscript loading stale", (0, 0, 0), Server(|server, from, args| pubsub::subscribe(server, from, args, SubscriptionKind::Pattern))),
    row("pttl", 2, "readonly fast", (1, 1, 1), Keys(|db, args| expiry::time_to_live(db, args, TimeFormat::Millis))),
    row("publish", 3, "pubsub loading stale fast", (0, 0, 0), Data(|data, _, args| pubsub::publish(data, args, SubscriptionKind::Channel))),
    row("pubsub", -2, "", (0, 0, 0), Data(|_, _, _| Err(Failure::SYNTAX))),
    row("pubsub|channels", -2, "pubsub", (0, 0, 0), Data(|data, _, args| pubsub::channels(data, args, SubscriptionKind::Channel))),
    row("pubsub|numsub", -2, "pubsub", (0, 0, 0), Data(|data, _, args| pubsub::subscribers(data, args, SubscriptionKind::Channel))),
    row("pubsub|shardchannels", -2, "pubsub", (0, 0, 0), Data(|data, _, args| pubsub::channels(data, args, SubscriptionKind::ShardChannel))),
    row("pubsub|shardnumsub", -2, "pubsub", (0, 0, 0), Data(|data, _, args| pubsub::subscribers(data, args, SubscriptionKind::ShardChannel))),
    row("pubsub|numpat", 2, "pubsub", (0, 0, 0), Data(pubsub::patterns)),
    row("punsubscribe", -1, "pubsub noscript loading stale", (0, 0, 0), Server(|server, from, args| pubsub::unsubscribe(server, from, args, SubscriptionKind::Pattern))),
    row("quit", -1, "noscript loading stale fast no_auth allow_busy", (0, 0, 0), Server(connection::quit)),
    row("randomkey", 1, "readonly", (0, 0, 0), Keys(keys::random)),
    row("readonly", 1, "loading stale fast", (0, 0, 0), Data(server::refuse_cluster)),
    row("readwrite", 1, "loading stale fast", (0, 0, 0), Data(server::refuse_cluster)),
    row("rename", 3, "write", (1, 2, 1), Keys(|db, args| keys::rename(db, args, false))),
    row("renamenx", 3, "write fast", (1, 2, 1), Keys(|db, args| keys::rename(db, args, true))),
    row("reset", 1, "noscript loading stale fast no_auth allow_busy", (0, 0, 0), Server(connection::reset)),
    row("role", 1, "noscript loading stale fast", (0, 0, 0), Data(server::role)),
    row("rpop", -2, "write fast", (1, 1, 1), Keys(|db, args| lists::pop(db, args, ListEnd::Right, "rpop"))),
    row("rpoplpush", 3, "write denyoom", (1, 2, 1), Keys(|db, args| lists::pop_and_push(args, ListEnd::Right, ListEnd::Left).try_once(db))),
    row("rpush", -3, "write denyoom fast", (1, 1, 1), Keys(|db, args| lists::push(db, args, ListEnd::Right, false))),
    row("rpushx", -3, "write denyoom fast", (1, 1, 1), Keys(|db, args| lists::push(db, args, ListEnd::Right, true))),
    row("sadd", -3, "write denyoom fast", (1, 1, 1), Keys(sets::add)),
    row("scan", -2, "readonly", (0, 0, 0), Keys(keys::scan)),
    row("scard", 2, "readonly fast", (1, 1, 1), Keys(sets::size)),
    row("script", -2, "", (0, 0, 0), Data(|_, _, _| Err(Failure::SYNTAX))),
    row("script|exists", -3, "noscript", (0, 0, 0), Server(scripting::exist)),
    row("script|flush", -2, "noscript", (0, 0, 0), Server(scripting::flush)),
    row("script|kill", 2, "noscript", (0, 0, 0), Server(scripting::kill)),
    row("script|load", 3, "noscript", (0, 0, 0), Server(scripting::load)),
    row("sdiff", -2, "readonly", (1, -1, 1), Keys(|db, args| sets::combine(db, args, SetOperation::Difference))),
    row("sdiffstore", -3, "write denyoom", (1, -1, 1), Keys(|db, args| sets::combine_and_store(db, args, SetOperation::Difference))),
    row("select", 2, "loading stale fast", (0, 0, 0), Data(keys::select)),
    row("set", -3, "write denyoom", (1, 1, 1), Keys(strings::set)),
    row("setex", 4, "write denyoom", (1, 1, 1), Keys(|db, args| strings::set_with_expiry(db, args, TimeFormat::Seconds, "setex"))),
    row("setnx", 3, "write denyoom fast", (1, 1, 1), Keys(strings::set_if_absent)),
    row("setrange", 4, "write denyoom", (1, 1, 1), Keys(strings::set_range)),
    row("sinter", -2, "readonly", (1, -1, 1), Keys(|db, args| sets::combine(db, args, SetOperation::Intersection))),
    row("sintercard", -3, "readonly movablekeys", (0, 0, 0), Keys(sets::size_of_intersection)),
    row("sinterstore", -3, "write denyoom", (1, -1, 1), Keys(|db, args| sets::combine_and_store(db, args, SetOperation::Intersection))),
    row("sismember", 3, "readonly fast", (1, 1, 1), Keys(sets::contains)),
    row("smembers", 2, "readonly", (1, 1, 1), Keys(|db, args| sets::combine(db, args, SetOperation::Union))),
    row("smismember", -3, "readonly fast", (1, 1, 1), Keys(sets::contains_each)),
    row("smove", 4, "write fast", (1, 2, 1), Keys(sets::move_member)),
    row("spop", -2, "write fast", (1, 1, 1), Keys(sets::pop)),
    row("spublish", 3, "pubsub loading stale fast", (1, 1, 1), Data(|data, _, args| pubsub::publish(data, args, SubscriptionKind::ShardChannel))),
    row("srandmember", -2, "readonly", (1, 1, 1), Keys(sets::random)),
    row("srem", -3, "write fast", (1, 1, 1), Keys(sets::remove)),
    row("sscan", -3, "readonly", (1, 1, 1), Keys(sets::scan)),
    row("ssubscribe", -2, "pubsub noscript loading stale", (1, -1, 1), Server(|server, from, args| pubsub::subscribe(server, from, args, SubscriptionKind::ShardChannel))),
    row("strlen", 2, "readonly fast", (1, 1, 1), Keys(strings::length)),
    row("subscribe", -2, "pubsub noscript loading stale", (0, 0, 0), Server(|server, from, args| pubsub::subscribe(server, from, args, SubscriptionKind::Channel))),
    row("substr", 4, "readonly", (1, 1, 1), Keys(strings::get_range)),
    row("sunion", -2, "readonly", (1, -1, 1), Keys(|db, args| sets::combine(db, args, SetOperation::Union))),
    row("sunionstore", -3, "write denyoom", (1, -1, 1), Keys(|db, args| sets::combine_and_store(db, args, SetOperation::Union))),
    row("sunsubscribe", -1, "pubsub noscript loading stale", (1, -1, 1), Server(|server, from, args| pubsub::unsubscribe(server, from, args, SubscriptionKind::ShardChannel))),
    row("swapdb", 3, "write fast", (0, 0, 0), Data(keys::swap)),
    row("time", 1, "loading stale fast", (0, 0, 0), Data(server::time)),
    row("touch", -2, "readonly fast", (1, -1, 1), Keys(keys::exists)),
    row("ttl", 2, "readonly fast", (1, 1, 1), Keys(|db, args| expiry::time_to_live(db, args, TimeFormat::Seconds))),
    row("type", 2, "readonly fast", (1, 1, 1), Keys(keys::type_of)),
    row("unlink", -2, "write fast", (1, -1, 1), Keys(keys::delete)),
    row("unsubscribe", -1, "pubsub noscript loading stale", (0, 0, 0), Server(|server, from, args| pubsub::unsubscribe(server, from, args, SubscriptionKind::Channel))),
    row("unwatch", 1, "noscript loading stale fast allow_busy", (0, 0, 0), Server(transactions::unwatch)),
    row("wait", 3, "noscript", (0, 0, 0), Blocking(server::wait_for_replicas)),
    row("watch", -2, "noscript loading stale fast allow_busy", (1, -1, 1), Server(transactions::watch)),
    row("zadd", -4, "write denyoom fast", (1, 1, 1), Keys(sorted_sets::add)),
    row("zcard", 2, "readonly fast", (1, 1, 1), Keys(sorted_sets::size)),
    row("zcount", 4, "readonly fast", (1, 1, 1), Keys(|db, args| ranges::count(db, args, RangeKind::Score))),
    row("zdiff", -3, "readonly movablekeys", (0, 0, 0), Keys(|db, args| sorted_sets::combine(db, args, SetOperation::Difference, "zdiff"))),
    row("zdiffstore", -4, "write denyoom movablekeys", (1, 1, 1), Keys(|db, args| sorted_sets::combine_and_store(db, args, SetOperation::Difference, "zdiffstore"))),
    row("zincrby", 4, "write denyoom fast", (1, 1, 1), Keys(sorted_sets::increment)),
    row("zinter", -3, "readonly movablekeys", (0, 0, 0), Keys(|db, args| sorted_sets::combine(db, args, SetOperation::Intersection, "zinter"))),
    row("zintercard", -3, "readonly movablekeys", (0, 0, 0), Keys(sorted_sets::size_of_intersection)),
    row("zinterstore", -4, "write denyoom movablekeys", (1, 1, 1), Keys(|db, args| sorted_sets::combine_and_store(db, args, SetOperation::Intersection, "zinterstore"))),
    row("zlexcount", 4, "readonly fast", (1, 1, 1), Keys(|db, args| ranges::count(db, args, RangeKind::Name))),
    row("zmpop", -4, "write movablekeys", (0, 0, 0), Keys(|db, args| sorted_sets::pop_from_first(args)?.try_once(db))),
    row("zmscore", -3, "readonly fast", (1, 1, 1), Keys(sorted_sets::scores)),
    row("zpopmax", -2, "write fast", (1, 1, 1), Keys(|db, args| sorted_sets::pop(db, args, true))),
    row("zpopmin", -2, "write fast", (1, 1, 1), Keys(|db, args| sorted_sets::pop(db, args, false))),
    row("zrandmember", -2, "readonly", (1, 1, 1), Keys(sorted_sets::random)),
    row("zrange", -4, "readonly", (1, 1, 1), Keys(|db, args| ranges::range(db, args, None))),
    row("zrangebylex", -4, "readonly", (1, 1, 1), Keys(|db, args| ranges::range(db, args, Some((RangeKind::Name, false))))),
    row("zrangebyscore", -4, "readonly", (1, 1, 1), Keys(|db, args| ranges::range(db, args, Some((RangeKind::Score, false))))),
    row("zrangestore", -5, "write denyoom", (1, 2, 1), Keys(ranges::range_and_store)),
    row("zrank", 3, "readonly fast", (1, 1, 1), Keys(|db, args| sorted_sets::rank(db, args, false))),
    row("zrem", -3, "write fast", (1, 1, 1), Keys(sorted_sets::remove)),
    row("zremrangebylex", 4, "write", (1, 1, 1), Keys(|db, args| ranges::remove(db, args, RangeKind::Name))),
    row("zremrangebyrank", 4, "write", (1, 1, 1), Keys(|db, args| ranges::remove(db, args, RangeKind::Rank))),
    row("zremrangebyscore", 4, "write", (1, 1, 1), Keys(|db, args| ranges::remove(db, args, RangeKind::Score))),
    row("zrevrange", -4, "readonly", (1, 1, 1), Keys(|db, args| ranges::range(db, args, Some((RangeKind::Rank, true))))),
    row("zrevrangebylex", -4, "readonly", (1, 1, 1), Keys(|db, args| ranges::range(db, args, Some((RangeKind::Name, true))))),
    row("zrevrangebyscore", -4, "readonly", (1, 1, 1), Keys(|db, args| ranges::range(db, args, Some((RangeKind::Score, true))))),
    row("zrevrank", 3, "readonly fast", (1, 1, 1), Keys(|db, args| sorted_sets::rank(db, args, true))),
    row("zscan", -3, "readonly", (1, 1, 1), Keys(sorted_sets::scan)),
    row("zscore", 3, "readonly fast", (1, 1, 1), Keys(sorted_sets::score)),
    row("zunion", -3, "readonly movablekeys", (0, 0, 0), Keys(|db, args| sorted_sets::combine(db, args, SetOperation::Union, "zunion"))),
    row("zunionstore", -4, "write denyoom movablekeys", (1, 1, 1), Keys(|db, args| sorted_sets::combine_and_store(db, args, SetOperation::Union, "zunionstore"))),
];
