//! Tests that each built-in script does the same in Rust and in Lua.

use super::{Answer, Command, Eviction, KvServer, LuaArgument, LuaCall, Persistence, Script, text_of};
use fencepost_model::{RowChange, Span, StoreValue, Wall};
use proptest::prelude::*;
use std::sync::Arc;

/// The `EVAL` command with the Lua version of a built-in script.
fn in_lua(script: &Script) -> Command {
    let LuaCall { text, keys, arguments } = script.in_lua();
    let word = |argument: LuaArgument<'_>| match argument {
        LuaArgument::Value(value) => String::from_utf8(text_of(value)).expect("text"),
        LuaArgument::Number(number) => number.to_string(),
        LuaArgument::Text(text) => text.to_owned(),
    };
    let arguments: Vec<String> = arguments.into_iter().map(word).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    Command::script(text, &Vec::from_iter(keys.into_iter().flatten()), &arguments)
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
        let mut in_rust = changes(&mut self.rust);
        // The server logs a key that is written again as it was, without reporting a change.
        if let Some(key) = Command::Eval(script.clone()).rewritten(&answer)
            && in_rust.is_empty()
        {
            in_rust.push((key.clone(), self.rust.keys.rows()[key].found(now, true)));
        }
        assert_eq!(changes(&mut self.lua), in_rust, "{script:?} at {now}");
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
