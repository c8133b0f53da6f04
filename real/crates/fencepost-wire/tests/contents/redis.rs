use crate::server::{Server, objects, summary, undo};
use fencepost_model::Wall;
use fencepost_resp::{ClientId, RespServer};
use fencepost_wire::redis::{Dump, RedisContents};
use fencepost_wire::{Contents, Transport};
use serde_json::json;
use std::io;

/// The model of Redis, and its time.
struct Model(RespServer, Wall);

impl Transport for Model {
    fn connect(&mut self) -> io::Result<usize> {
        Ok(self.0.connect().0 as usize)
    }

    fn exchange(&mut self, connection: usize, bytes: &[u8]) -> io::Result<Vec<u8>> {
        let output = self.0.receive(ClientId(connection as u64), bytes, self.1);
        let answer: Vec<u8> = output.into_iter().flat_map(|(_, bytes)| bytes).collect();
        if answer.is_empty() { Err(io::ErrorKind::TimedOut.into()) } else { Ok(answer) }
    }
}

/// Sends commands that are separated by semicolons, and returns their replies.
fn send(server: &mut dyn Transport, commands: &str) -> String {
    let connection = server.connect().unwrap();
    let request = format!("{}\r\nPING\r\n", commands.replace("; ", "\r\n"));
    let mut replies = server.exchange(connection, request.as_bytes()).unwrap();
    while !replies.ends_with(b"+PONG\r\n") {
        replies.extend(server.exchange(connection, &[]).unwrap());
    }
    let replies = String::from_utf8_lossy(&replies).replace("+PONG\r\n", "");
    assert!(!replies.contains("-ERR"), "{replies}");
    replies.trim().to_owned()
}

fn common_types(server: &mut dyn Transport, contents: &mut RedisContents) {
    send(
        server,
        "SET s a; HSET h b 1 a 2; RPUSH l b a; SADD set b a; ZADD z 0.1 a inf b; SET lease a EX 100",
    );
    send(server, &(0..10_000).map(|n| format!("SET key{n} {n}")).collect::<Vec<_>>().join("; "));
    let script = send(server, "SCRIPT LOAD return(1)").split_off(5);
    contents.save(server).unwrap();
    send(server, r#"SET s "\xff"; HSET h a 3; LPOP l; SADD set c; ZREM z b; SELECT 3; SET new 1; SET h 1"#);
    let expected = json!({
        "s": [[{"value": "\\xff"}], [{"value": "a"}]],
        "h": [[{"a": "3", "b": "1"}], [{"a": "2", "b": "1"}]],
        "db3/h": [[{"value": "1"}], []],
        "l": [[{"value": ["a"]}], [{"value": ["b", "a"]}]],
        "set": [[{"value": ["a", "b", "c"]}], [{"value": ["a", "b"]}]],
        "z": [[{"value": [["a", "0.1"]]}], [{"value": [["a", "0.1"], ["b", "inf"]]}]],
        "db3/new": [[{"value": "1"}], []],
    });
    let digits = |text: String| text.replace("0.10000000000000001", "0.1");
    assert_eq!(digits(summary(&undo(contents, server)).to_string()), expected.to_string());
    send(server, "EXPIRE s 100; PERSIST lease; SET lock a EX 100");
    let changes = undo(contents, server);
    assert_eq!(objects(&changes), "lease lock s");
    assert_eq!(changes.iter().map(|change| change.expires).collect::<Vec<_>>(), [false, true, false]);
    send(server, "FLUSHALL");
    assert_eq!(undo(contents, server).len(), 10_006);
    assert_eq!(send(server, &format!("EVALSHA {script} 0")), ":1");
}

#[test]
fn changes_are_seen_and_undone_in_the_model() {
    let now = Wall(1_700_000_000_000_000_000);
    let (model, contents) = (&mut Model(RespServer::new(now), now), &mut RedisContents::default());
    common_types(model, contents);
    model.1.0 += 200_000_000_000;
    let changes = undo(contents, model);
    assert_eq!((summary(&changes), changes[0].expires), (json!({"lease": [[], [{"value": "a"}]]}), true));
    model.1.0 += 50_000_000_000;
    assert_eq!(undo(contents, model), []);
    assert_eq!(send(model, "PTTL lease"), ":100000");
    assert!(contents.versions(model).unwrap().is_empty() && model.0.missing_features().is_empty());
}

#[test]
fn a_dump_of_several_batches_carries_every_key_with_its_database_and_expiry() {
    let now = Wall(1_700_000_000_000_000_000);
    let original = &mut Model(RespServer::new(now), now);
    let for_each_key = |command: fn(u32) -> String| {
        Vec::from_iter((1..=10_001).map(|n| format!("SELECT {}; {}", n % 3, command(n)))).join("; ")
    };
    send(original, &for_each_key(|n| format!("SET key{n} {n} EX {n}")));
    let mut dump = Dump::default();
    dump.read_keys(original).unwrap();

    let later = Wall(now.0 + 50_000_000_000);
    let copy = &mut Model(RespServer::new(later), later);
    dump.load(copy).unwrap();
    let reads = for_each_key(|n| format!("GET key{n}; PTTL key{n}"));
    let copied = send(copy, &reads);
    assert!(copied.ends_with("10001\r\n:10001000"), "the last key is wrong");
    assert!(copied == send(original, &reads), "the copy differs");
}

#[test]
#[ignore = "needs shell, redis-server"]
fn changes_are_seen_and_undone_in_a_real_server() {
    let server =
        &mut Server::start("exec redis-server --port $PORT --bind 127.0.0.1 --save ''", "Ready to accept");
    let contents = &mut RedisContents::default();
    common_types(server, contents);
    send(server, "FLUSHALL; XADD jobs * n 1; XGROUP CREATE jobs workers 0");
    contents.save(server).unwrap();
    let versions = contents.versions(server).unwrap();
    send(server, "XADD jobs * n 2");
    assert_ne!(contents.versions(server).unwrap(), versions);
    assert_eq!(undo(contents, server)[0].added[0]["value"], json!([{"n": "1"}, {"n": "2"}]));
    send(server, "XREADGROUP GROUP workers w STREAMS jobs >");
    assert_eq!(undo(contents, server)[0].added[0]["groups"][0]["pending"], "1");
    // Only Redis 7.4 and newer have expiries of fields.
    if send(server, "COMMAND INFO hexpire").contains("hexpire") {
        send(server, "HSET offers new 1 old 2; HEXPIRE offers 900 FIELDS 1 old");
        contents.save(server).unwrap();
        send(server, "HEXPIRE offers 900 FIELDS 1 new; HPERSIST offers FIELDS 1 old");
        assert_eq!(
            json!(undo(contents, server)[0].added),
            json!([{"new": "1", "new (expires)": true, "old": "2"}])
        );
        send(server, "DEL offers");
        contents.save(server).unwrap();
    }
    server.restart();
    contents.reconnect();
    assert_eq!(objects(&undo(contents, server)), "jobs");
}
