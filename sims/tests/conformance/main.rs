//! Tests the model of Redis against a real one: the same commands at the same time must get the
//! same bytes.
//!
//! A real `redis-server` has its own clock, so it is asked for the time before and after each
//! command. If the two times differ, the model may give the expected reply at any millisecond
//! between them.

mod grammar;
mod pair;
mod real;
mod replies;

use pair::RealAndModel;
use proptest::collection::vec;
use proptest::test_runner::{Config, RngAlgorithm, TestCaseError, TestError, TestRng, TestRunner};
use std::cell::RefCell;

/// Sends random command sequences from several clients to Redis and the model, and compares the replies.
#[track_caller]
fn same_replies_to_generated(program: &str, templates: &'static str, clients: usize, cases: u32) {
    let cases =
        std::env::var("FENCEPOST_REDIS_CASES").map_or(cases, |cases| cases.parse().expect("a number"));
    let config = Config { cases, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let pair = RefCell::new(RealAndModel::start(program));
    let commands = vec((0..clients, grammar::command(templates)), 1..40);
    let outcome = runner.run(&commands, |commands| {
        let mut pair = pair.borrow_mut();
        pair.begin(clients);
        let mut commands = commands.iter();
        commands.try_for_each(|(client, words)| pair.send(*client, words).map_err(TestCaseError::fail))
    });
    match outcome {
        Ok(()) => {}
        Err(TestError::Fail(reason, commands)) => {
            let lines: Vec<String> =
                commands.iter().map(|(client, words)| format!("{client} {}", words.join(" "))).collect();
            panic!("{}\nafter:\n{}", reason.message(), lines.join("\n"));
        }
        Err(TestError::Abort(reason)) => panic!("{reason}"),
    }
}

#[test]
#[ignore = "needs redis-server"]
fn generated_commands_get_the_same_replies() {
    same_replies_to_generated("redis-server", grammar::ALL, 1, 200);
}

#[test]
#[ignore = "needs redis-server"]
fn generated_commands_of_several_clients_get_the_same_replies() {
    same_replies_to_generated("redis-server", grammar::SHARED, 3, 100);
}

#[test]
#[ignore = "needs redis-server-8"]
fn conditional_commands_get_the_replies_of_redis_8() {
    same_replies_to_generated("redis-server-8", grammar::REDIS_8, 1, 200);
}

#[test]
#[ignore = "needs valkey-server-9"]
fn conditional_commands_get_the_replies_of_valkey_9() {
    same_replies_to_generated("valkey-server-9", grammar::VALKEY_9, 1, 100);
}

/// Sends the commands of several clients in order. Each line is `client command`.
#[track_caller]
fn same_replies(script: &str) {
    let mut pair = RealAndModel::start("redis-server");
    pair.begin(4);
    for line in script.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let (client, command) = line.split_once(' ').expect("a client and its command");
        let words: Vec<&str> = command.split(' ').collect();
        let client = client.parse().expect("the number of a client");
        pair.send(client, &words).unwrap_or_else(|difference| panic!("{line}: {difference}"));
    }
}

#[test]
#[ignore = "needs redis-server"]
fn blocked_clients_are_served_in_turn() {
    same_replies(
        "0 BLPOP a b 0
         1 BRPOP b a 0
         2 RPUSH b 1 2 3
         2 LRANGE b 0 -1
         0 BLMOVE a c LEFT RIGHT 0
         1 BLPOP c 0
         2 RPUSH a x
         2 EXISTS a c
         0 BZPOPMIN z 0.01
         2 SLEEP 30
         0 BLMPOP 0 2 a b LEFT COUNT 2
         2 MULTI
         2 LPUSH a 1 2 3
         2 SET k v
         2 EXEC
         0 WAIT 0 0
         0 WAIT 1 5
         2 SLEEP 120
         0 BLPOP q 0.001
         0 PING
         2 SLEEP 120",
    );
}

#[test]
#[ignore = "needs redis-server"]
fn messages_reach_whoever_is_subscribed() {
    same_replies(
        "0 SUBSCRIBE a b
         1 HELLO 3
         1 PSUBSCRIBE a*
         1 SUBSCRIBE a
         2 PUBLISH a hello
         2 SPUBLISH a hello
         3 SSUBSCRIBE a
         2 SPUBLISH a hello
         1 PUBLISH a own
         1 GET x
         0 GET x
         0 PING
         0 UNSUBSCRIBE a
         2 PUBLISH a again
         2 PUBSUB CHANNELS
         2 PUBSUB NUMSUB a b
         2 PUBSUB NUMPAT
         2 PUBSUB SHARDNUMSUB a
         0 UNSUBSCRIBE
         0 GET x
         1 PUNSUBSCRIBE
         1 UNSUBSCRIBE
         1 UNSUBSCRIBE
         1 RESET
         1 PING",
    );
}

#[test]
#[ignore = "needs redis-server"]
fn transactions_see_changes_of_watched_keys() {
    same_replies(
        "0 WATCH a b
         0 MULTI
         0 SET c 1
         1 HDEL a f
         0 EXEC
         0 WATCH a
         1 SET a 1
         0 MULTI
         0 SET c 2
         0 EXEC
         0 GET c
         0 SET d 1 PX 1000
         0 WATCH d
         0 SLEEP 1200
         0 MULTI
         0 SET c 3
         0 EXEC
         0 WATCH c
         0 MULTI
         0 FOO
         0 EXEC
         0 MULTI
         0 BLPOP q 0
         0 SELECT 1
         0 SET c 1
         0 EXEC
         0 GET c
         0 SELECT 0
         0 WATCH c
         1 FLUSHALL
         0 MULTI
         0 EXEC",
    );
}

#[test]
#[ignore = "needs redis-server"]
fn clients_are_told_when_keys_change_that_they_track() {
    same_replies(
        "0 HELLO 3
         0 CLIENT TRACKING ON
         0 CLIENT TRACKINGINFO
         0 GET k
         1 SET k 1
         1 SET k 2
         0 GET k
         0 SET k 3
         0 MGET x y
         1 MSET x 1 y 2
         0 EVAL return(redis.call('get',KEYS[1])) 1 x
         1 DEL x
         0 GET k
         1 FLUSHALL
         0 CLIENT TRACKING ON BCAST
         0 CLIENT TRACKING OFF
         0 CLIENT TRACKING ON BCAST PREFIX lock NOLOOP
         0 CLIENT TRACKING ON BCAST PREFIX lock:a
         0 CLIENT TRACKING ON BCAST PREFIX z PREFIX zz
         0 CLIENT TRACKINGINFO
         1 SET lock:a 1
         1 SET other 1
         1 MSET lock:b 1 lock:a 2
         0 SET lock:a 1
         1 SET lock:a 1 PX 20
         1 SLEEP 150
         0 CLIENT TRACKING OFF
         0 CLIENT TRACKING ON OPTIN
         0 GET k
         1 SET k 1
         0 CLIENT CACHING YES
         0 CLIENT TRACKINGINFO
         0 GET k
         0 CLIENT CACHING NO
         1 SET k 1
         0 CLIENT TRACKING OFF
         0 CLIENT TRACKING ON OPTOUT
         0 GET k
         1 SET k 1
         0 CLIENT CACHING NO
         0 GET k
         1 SET k 1
         0 CLIENT TRACKING ON OPTOUT OPTIN
         0 CLIENT TRACKING ON OPTIN BCAST
         0 CLIENT TRACKING ON PREFIX a
         0 CLIENT TRACKING ON REDIRECT 99999
         0 CLIENT TRACKING ON FOO
         0 CLIENT TRACKING FOO
         0 CLIENT GETREDIR
         1 CLIENT GETREDIR",
    );
}

#[test]
#[ignore = "needs redis-server"]
fn scripts_get_the_same_replies() {
    same_replies(
        "0 RPUSH l a b
         0 EVAL return(cjson.encode(redis.call('lrange',KEYS[1],0,-1))) 1 l
         0 EVAL return(cjson.encode({{},{1,2},{a=1},{[3]=1},1.5,'x/y'})) 0
         0 EVAL return(cjson.encode({[1]=1,[100]=2})) 0
         0 EVAL return(cjson.encode(1/0)) 0
         0 EVAL return{bit.band(5,3),bit.tohex(255),bit.bnot(0),bit.lshift(1,31)} 0
         0 EVAL return(redis.sha1hex('')) 0
         0 EVAL return(redis.sha1hex()) 0
         0 EVAL return(redis.error_reply('-My')) 0
         0 EVAL return(redis.status_reply()) 0
         0 EVAL return(foo) 0
         0 EVAL foo=1 0
         0 EVAL return(redis.call('get')) 0
         0 EVAL return(redis.call('foo')) 0
         0 EVAL return(redis.call('subscribe','a')) 0
         0 EVAL return(redis.call('get',{})) 0
         0 EVAL return{pcall(redis.call,'incr',KEYS[1])} 1 l
         0 EVAL local(x) 0
         0 EVAL return{1,2,nil,4} 0
         0 EVAL return(1e30) 0",
    );
}
