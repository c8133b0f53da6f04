//! Lua versions of the built-in scripts, and tests that both behave the same. The simulator uses the Rust
//! versions, which are faster.

use super::redis_commands::text_of;
use super::{Answer, Command, Eviction, KvServer, Persistence, Script};
use fencepost_model::{RowChange, Span, StoreValue, Wall};
use proptest::prelude::*;
use std::sync::Arc;

const SET_AND_COUNT: &str = "\
    if redis.call('exists', KEYS[1]) == 1 then return nil end \
    local count = redis.call('incr', KEYS[2]) \
    if ARGV[2] then redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2]) \
    else redis.call('set', KEYS[1], ARGV[1]) end \
    return count";
const SET_OR_FIND: &str = "\
    local found = redis.call('get', KEYS[1]) \
    if found == ARGV[1] then \
    local count = KEYS[2] and redis.call('get', KEYS[2]) \
    return count and tonumber(count) or redis.status_reply('OK') \
    end \
    if found then return nil end \
    local count = KEYS[2] and redis.call('incr', KEYS[2]) \
    if ARGV[2] then redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2]) \
    else redis.call('set', KEYS[1], ARGV[1]) end \
    return count or redis.status_reply('OK')";
const SET_OR_TTL: &str = "\
    local found = redis.call('get', KEYS[1]) \
    if found == ARGV[1] then \
    local count = KEYS[2] and redis.call('get', KEYS[2]) \
    return count and tonumber(count) or redis.status_reply('OK') \
    end \
    if found then return {redis.call('pttl', KEYS[1])} end \
    local count = KEYS[2] and redis.call('incr', KEYS[2]) \
    if ARGV[2] then redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2]) \
    else redis.call('set', KEYS[1], ARGV[1]) end \
    return count or redis.status_reply('OK')";
const SET_IF_ROOM: &str = "\
    local found = redis.call('get', KEYS[1]) \
    if found then return found == ARGV[1] and redis.status_reply('OK') end \
    local count = 0 \
    for place = 7, #ARGV do count = count + #redis.call('keys', ARGV[place] .. '*') end \
    if count >= tonumber(ARGV[3]) and redis.call('exists', ARGV[4]) == 0 then \
        if ARGV[5] ~= '' then redis.call('set', ARGV[5], '0000000000000001', 'px', ARGV[6]) end \
        return nil \
    end \
    redis.call('del', ARGV[5]) \
    if ARGV[2] == '' then return redis.call('set', KEYS[1], ARGV[1]) end \
    return redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2])";
const DECREMENT_HOLDS: &str = "\
    if redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return nil end \
    local count = redis.call('hincrby', KEYS[1], ARGV[1], -ARGV[2]) \
    if count > 0 then \
    if ARGV[3] ~= '' then redis.call('pexpire', KEYS[1], ARGV[3]) end \
    return count \
    end \
    redis.call('del', KEYS[1]) \
    if ARGV[4] then redis.call('publish', ARGV[4], '0') end \
    return 0";

/// The `EVAL` command with the Lua version of a built-in script.
fn in_lua(script: &Script) -> Command {
    let value = |value: &StoreValue| String::from_utf8(text_of(*value)).expect("text");
    let millis = |lives: &Span| lives.as_millis().to_string();
    let eval = |text: &str, keys: &[Option<&Arc<str>>], arguments: &[Option<String>]| {
        let keys: Vec<&str> = keys.iter().flatten().map(|key| &***key).collect();
        let arguments: Vec<&str> = arguments.iter().flatten().map(String::as_str).collect();
        Command::script(text, &keys, &arguments)
    };
    match script {
        #[allow(deprecated, reason = "the old names still run")]
        Script::TakeOrTell { .. } | Script::TakeOnceMore { .. } | Script::GiveBack { .. } => {
            in_lua(&script.with_current_name())
        }
        Script::SetIfAbsentAndCount { key, value: new, lives, counter } => {
            eval(SET_AND_COUNT, &[Some(key), Some(counter)], &[Some(value(new)), lives.as_ref().map(millis)])
        }
        Script::SetIfAbsentOrEqual { key, value: new, lives, counter } => {
            eval(SET_OR_FIND, &[Some(key), counter.as_ref()], &[Some(value(new)), lives.as_ref().map(millis)])
        }
        Script::SetOrReturnTtl { key, value: new, lives, counter } => {
            eval(SET_OR_TTL, &[Some(key), counter.as_ref()], &[Some(value(new)), lives.as_ref().map(millis)])
        }
        Script::SetIfRoom { key, value: new, lives, room } => {
            let (mark, marked) = room.mark.clone().unwrap_or_default();
            let (lives, pass) =
                (lives.as_ref().map(millis).unwrap_or_default(), room.pass.clone().unwrap_or_default());
            let fixed = [
                value(new),
                lives,
                room.limit.to_string(),
                pass.to_string(),
                mark.to_string(),
                millis(&marked),
            ];
            let arguments: Vec<_> = fixed.into_iter().chain(room.prefixes.clone()).map(Some).collect();
            eval(SET_IF_ROOM, &[Some(key)], &arguments)
        }
        Script::DeleteIfEqualAndPublish { key, value: own, channel } => eval(
            "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end \
             redis.call('del', KEYS[1]) \
             redis.call('publish', ARGV[2], '0') \
             return 1",
            &[Some(key)],
            &[Some(value(own)), Some(channel.to_string())],
        ),
        Script::DeleteIfEqual { key, value: own } => eval(
            "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0",
            &[Some(key)],
            &[Some(value(own))],
        ),
        // In Lua, a re-entrant lock is a hash that maps the owner's value to its hold count.
        Script::IncrementHolds { key, value: own, lives } => eval(
            "if redis.call('hexists', KEYS[1], ARGV[1]) == 0 then return nil end \
             if ARGV[2] then redis.call('pexpire', KEYS[1], ARGV[2]) end \
             return redis.call('hincrby', KEYS[1], ARGV[1], 1)",
            &[Some(key)],
            &[Some(value(own)), lives.as_ref().map(millis)],
        ),
        Script::DecrementHolds { key, value: own, holds, lives, channel } => eval(
            DECREMENT_HOLDS,
            &[Some(key)],
            &[
                Some(value(own)),
                Some(holds.to_string()),
                Some(lives.as_ref().map(millis).unwrap_or_default()),
                channel.as_ref().map(|channel| channel.to_string()),
            ],
        ),
        Script::ExpireIfEqual { key, value: own, lives } => eval(
            "if redis.call('get', KEYS[1]) == ARGV[1] \
             then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0",
            &[Some(key)],
            &[Some(value(own)), Some(millis(lives))],
        ),
        Script::ExpireIfEqualOrSet { key, value: own, lives } => eval(
            "if redis.call('get', KEYS[1]) == ARGV[1] \
             then return redis.call('pexpire', KEYS[1], ARGV[2]) end \
             if redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]) then return 1 end return 0",
            &[Some(key)],
            &[Some(value(own)), Some(millis(lives))],
        ),
        Script::ReplaceIfEqual { key, old, value: new, counter } => eval(
            "if redis.call('get', KEYS[1]) ~= ARGV[1] then return nil end \
             redis.call('set', KEYS[1], ARGV[2]) \
             return KEYS[2] and redis.call('incr', KEYS[2]) or 1",
            &[Some(key), counter.as_ref()],
            &[Some(value(old)), Some(value(new))],
        ),
    }
}

/// Converts an answer to the form that a real server would send.
fn as_real(answer: Answer) -> Answer {
    match answer {
        Answer::TimeToLive(lives) => {
            let millis = lives.map_or(-1, |lives| lives.as_millis() as i64);
            Answer::List([Answer::Integer(millis)].into())
        }
        answer => answer,
    }
}

/// Two servers with the same keys. One runs the Rust code of a script, the other its Lua text.
struct Twins {
    rust: KvServer,
    lua: KvServer,
}

impl Twins {
    fn new() -> Twins {
        let server = || KvServer::new(Persistence::None, Eviction::Never);
        Twins { rust: server(), lua: server() }
    }

    /// Runs a script in Rust and in Lua, and checks that answers, changes and keys are the same.
    fn run(&mut self, script: &Script, now: i64) -> Answer {
        let Command::Redis(words) = in_lua(script) else {
            unreachable!("a Lua script is a `Command::Redis`")
        };
        let answer = as_real(self.rust.keys.execute(&Command::Eval(script.clone()), now));
        let in_lua = self.lua.run_redis(&words, Wall(now * 1_000_000));
        assert_eq!(in_lua, answer, "{script:?} at {now}");
        let changes = |server: &mut KvServer| {
            let changes = server.keys.take_changes();
            changes.filter(|(_, change)| *change != RowChange::Attempted).collect::<Vec<_>>()
        };
        assert_eq!(changes(&mut self.lua), changes(&mut self.rust), "{script:?} at {now}");
        assert_eq!(self.lua.keys.rows(), self.rust.keys.rows(), "{script:?} at {now}");
        answer
    }
}

fn script() -> impl Strategy<Value = Script> {
    let key = prop_oneof![Just(Arc::from("a")), Just(Arc::from("b"))];
    let counter: Arc<str> = Arc::from("count");
    (key, 0_u64..3, proptest::option::of(1_u64..6), 0..8).prop_map(move |(key, value, millis, kind)| {
        let (value, lives) = (StoreValue::Opaque(value), millis.map(Span::from_millis));
        let life = lives.unwrap_or(Span::from_millis(3));
        let counter = counter.clone();
        match kind {
            0 => Script::SetIfAbsentAndCount { key, value, lives, counter },
            1 => Script::SetIfAbsentOrEqual { key, value, lives, counter: Some(counter) },
            2 => Script::SetOrReturnTtl { key, value, lives, counter: None },
            3 => Script::DeleteIfEqualAndPublish { key, value, channel: counter },
            4 => Script::DeleteIfEqual { key, value },
            5 => Script::ExpireIfEqual { key, value, lives: life },
            6 => Script::ExpireIfEqualOrSet { key, value, lives: life },
            _ => Script::ReplaceIfEqual {
                key,
                old: value,
                value: StoreValue::Opaque(9),
                counter: Some(counter),
            },
        }
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn a_script_does_the_same_in_rust_and_in_lua(scripts in proptest::collection::vec(script(), 1..40)) {
        let mut twins = Twins::new();
        for (now, script) in scripts.iter().enumerate() {
            twins.run(script, now as i64);
        }
    }
}

/// The Rust and Lua scripts agree on hold counts, although only Lua stores them in a hash.
#[test]
fn holds_are_counted_the_same_in_rust_and_in_lua() {
    let (key, value): (Arc<str>, _) = (Arc::from("orders"), StoreValue::Opaque(1));
    let lives = Some(Span::from_millis(100));
    let mut twins = Twins::new();
    twins.rust.keys.execute(&Command::SetIfAbsent { key: key.clone(), value, lives }, 0);
    let Command::Redis(words) = Command::redis(&["HSET", "orders", "0000000000000001", "1"]) else {
        unreachable!("it is a `Command::Redis`")
    };
    assert_eq!(twins.lua.run_redis(&words, Wall(0)), Answer::Integer(1));
    let enter = |value| Script::IncrementHolds { key: key.clone(), value, lives };
    let leave = |holds| Script::DecrementHolds { key: key.clone(), value, holds, lives, channel: None };
    for (script, answer) in [
        (enter(value), Answer::Integer(2)),
        (enter(StoreValue::Opaque(2)), Answer::Nil),
        (leave(1), Answer::Integer(1)),
        (leave(1), Answer::Integer(0)),
        (leave(1), Answer::Nil),
    ] {
        let Command::Redis(words) = in_lua(&script) else { unreachable!("it is a `Command::Redis`") };
        assert_eq!(twins.rust.keys.execute(&Command::Eval(script.clone()), 1), answer, "{script:?}");
        assert_eq!(twins.lua.run_redis(&words, Wall(1_000_000)), answer, "{script:?}");
    }
}

#[test]
fn room_is_counted_the_same_in_rust_and_in_lua() {
    let (mut twins, lives) = (Twins::new(), Span::from_millis(100));
    for (key, value, pass, answer) in [
        ("a/1", 1, None, Answer::Ok),
        ("b/1", 1, None, Answer::Ok),
        ("a/2", 1, None, Answer::Nil),
        ("a/1", 1, None, Answer::Ok),
        ("a/1", 2, None, Answer::Nil),
        ("a/2", 1, Some("c"), Answer::Nil),
        ("a/2", 1, Some("b/1"), Answer::Ok),
    ] {
        let prefixes = vec!["a/".to_owned(), "b/".to_owned()];
        let room = super::KeyLimit {
            prefixes,
            limit: 2,
            pass: pass.map(Arc::from),
            mark: Some(("mark".into(), lives)),
        };
        let script = Script::SetIfRoom {
            key: key.into(),
            value: StoreValue::Opaque(value),
            lives: Some(lives),
            room: room.into(),
        };
        assert_eq!(twins.run(&script, 0), answer, "{script:?}");
    }
}
