//! Tests of the whole Redis model that need no real `redis-server`.

use super::{ClientId, RespServer};
use fencepost_model::Wall;

const EPOCH: i64 = 1_700_000_000_000;

/// A server, and the milliseconds by which its clock has moved.
struct Fixture {
    server: RespServer,
    millis: i64,
}

impl Fixture {
    fn new() -> Fixture {
        Fixture { server: RespServer::new(Wall(EPOCH * 1_000_000)), millis: 0 }
    }

    fn now(&self) -> Wall {
        Wall((EPOCH + self.millis) * 1_000_000)
    }

    /// Sends lines as typed by a person. Returns the replies to the same client.
    fn send(&mut self, client: ClientId, lines: &str) -> String {
        let bytes = format!("{lines}\r\n");
        replies_to(self.server.receive(client, bytes.as_bytes(), self.now()), client)
    }

    fn advance(&mut self, client: ClientId) -> String {
        replies_to(self.server.advance(self.now()), client)
    }
}

fn replies_to(output: super::ServerOutput, client: ClientId) -> String {
    let own = output.into_iter().filter(|(receiver, _)| *receiver == client).flat_map(|(_, bytes)| bytes);
    String::from_utf8_lossy(&own.collect::<Vec<u8>>()).replace("\r\n", " ").trim_end().to_owned()
}

#[test]
fn a_lock_is_free_when_its_lease_is_over() {
    let mut fixture = Fixture::new();
    let (one, two) = (fixture.server.connect(), fixture.server.connect());
    assert_eq!(fixture.send(one, "SET lock:stock a NX PX 30000"), "+OK");
    fixture.millis = 30_000;
    assert_eq!(fixture.send(two, "SET lock:stock b NX PX 30000"), "$-1");
    fixture.millis = 30_001;
    assert_eq!(fixture.send(two, "SET lock:stock b NX PX 30000"), "+OK");
    assert_eq!(fixture.send(one, "GET lock:stock"), "$1 b");
}

#[test]
fn a_blocked_command_ends_at_its_deadline() {
    let mut fixture = Fixture::new();
    let client = fixture.server.connect();
    assert_eq!(fixture.server.next_deadline(), None);
    assert_eq!(fixture.send(client, "BLPOP queue 1.5\r\nPING"), "", "what was sent after it waits too");
    let deadline = fixture.server.next_deadline().expect("the command has a time-out");
    assert_eq!(deadline, Wall((EPOCH + 1_501) * 1_000_000));
    fixture.millis = 1_500;
    assert_eq!(fixture.advance(client), "");
    fixture.millis = 1_501;
    assert_eq!(fixture.advance(client), "*-1 +PONG");
    assert_eq!(fixture.server.next_deadline(), None);
}

#[test]
fn a_restart_closes_connections_and_may_lose_the_data() {
    for keeps_data in [true, false] {
        let mut fixture = Fixture::new();
        let client = fixture.server.connect();
        fixture.send(client, "SET stock 5\r\nSET lock a PX 1000");
        fixture.millis = 500;
        let now = fixture.now();
        fixture.server.restart(keeps_data, now);
        assert!(!fixture.server.is_open(client));
        let again = fixture.server.connect();
        assert_ne!(again, client);
        let expected = if keeps_data { "$1 5 :500" } else { "$-1 :-2" };
        assert_eq!(fixture.send(again, "GET stock\r\nPTTL lock"), expected);
    }
}

#[test]
fn a_clone_goes_its_own_way() {
    let mut fixture = Fixture::new();
    let client = fixture.server.connect();
    let script = "EVAL \"return redis.call('incr', KEYS[1])\" 1 stock";
    assert_eq!(fixture.send(client, script), ":1");
    let mut other = Fixture { server: fixture.server.clone(), millis: 0 };
    assert_eq!(other.send(client, script), ":2");
    assert_eq!(other.send(client, script), ":3");
    assert_eq!(fixture.send(client, script), ":2");
}

#[test]
fn what_the_model_lacks_is_named() {
    let mut fixture = Fixture::new();
    let client = fixture.server.connect();
    assert!(fixture.send(client, "GEOADD a 1 2 b").starts_with("-ERR unknown command 'GEOADD'"));
    fixture
        .send(client, "geoadd a 1 2 b\r\nCONFIG SET notify-keyspace-events Ex\r\nCLIENT SETINFO a b\r\nGET");
    fixture.send(client, "EVAL \"return struct.pack('I', 1)\" 0");
    let missing: Vec<_> =
        fixture.server.missing_features().iter().map(|(name, count)| (name.as_str(), *count)).collect();
    assert_eq!(missing, [("CONFIG SET notify-keyspace-events", 1), ("GEOADD", 2), ("struct in a script", 1)]);
}

#[test]
fn a_connection_is_closed_after_quit_and_after_garbage() {
    let mut fixture = Fixture::new();
    for (bytes, reply) in [("QUIT\r\nPING", "+OK"), ("*x", "-ERR Protocol error: invalid multibulk length")] {
        let client = fixture.server.connect();
        assert_eq!(fixture.send(client, bytes), reply);
        assert!(!fixture.server.is_open(client));
        assert_eq!(fixture.send(client, "PING"), "", "nobody listens");
    }
}

#[test]
fn a_transaction_may_change_a_tracked_key_and_end_the_tracking() {
    let mut fixture = Fixture::new();
    let client = fixture.server.connect();
    fixture.send(client, "CLIENT TRACKING ON\r\nGET a\r\nMULTI\r\nSET a 1\r\nCLIENT TRACKING OFF");
    assert_eq!(fixture.send(client, "EXEC"), "*2 +OK +OK");
}

#[test]
fn a_script_without_an_end_is_stopped() {
    let mut fixture = Fixture::new();
    let client = fixture.server.connect();
    let reply = fixture.send(client, "EVAL \"while true do end\" 0");
    assert!(reply.contains("the script runs for too long"), "{reply}");
    assert_eq!(fixture.send(client, "EVAL \"return 1\" 0"), ":1");
}

#[test]
fn a_reply_that_contains_itself_is_an_error() {
    let mut fixture = Fixture::new();
    let client = fixture.server.connect();
    let reply = fixture.send(client, "EVAL \"local t = {} t[1] = t return t\" 0");
    assert!(reply.starts_with("-ERR") && reply.contains("reached lua stack limit"), "{reply}");
}

/// Replies that are random or unordered in real Redis are deterministic in the model.
#[test]
fn the_same_commands_get_the_same_bytes() {
    let run = || {
        let mut fixture = Fixture::new();
        let client = fixture.server.connect();
        let fields = (0..300).map(|n| format!("f{n} {n}")).collect::<Vec<_>>().join(" ");
        let mut replies = fixture.send(client, &format!("HSET h {fields}\r\nSADD s {fields}"));
        for command in [
            "HGETALL h",
            "HRANDFIELD h 5",
            "HSCAN h 0",
            "SPOP s 5",
            "SRANDMEMBER s -5",
            "SSCAN s 0",
            "RANDOMKEY",
            "EVAL \"local t = {} for k in pairs(redis) do t[#t + 1] = k end return t\" 0",
            "EVAL \"return {tostring(math.random()), math.random(9)}\" 0",
            "EVAL \"return cjson.encode({a = 1, b = 2, c = 3, d = {x = 1, y = 2}})\" 0",
            "INFO",
            "CLIENT LIST",
        ] {
            replies += &fixture.send(client, command);
        }
        replies
    };
    assert_eq!(run(), run());
}

#[test]
fn a_huge_count_of_random_elements_is_refused() {
    let mut fixture = Fixture::new();
    let client = fixture.server.connect();
    assert_eq!(
        fixture.send(client, "SADD s a\r\nSRANDMEMBER s -2000000000"),
        ":1 -ERR value is out of range"
    );
}

/// No bytes make the server panic, and the size of the chunks does not change its replies.
#[test]
fn random_input_is_answered_the_same_in_any_chunks() {
    const PIECES: &str = "*1\r\n$4\r\nPING\r\n|*2\r\n$3\r\nGET\r\n|$1\r\na\r\n|*0\r\n|*-1\r\n|*|$|\r\n|\n|\r| |\"|'|\\|\\x4|\
        SET a |INCR a\n|ECHO |MULTI\n|EXEC\n|HELLO 3\n|9223372036854775807|-1|é|\0";
    let pieces: Vec<&str> = PIECES.split('|').collect();
    let mut random = 1_u64;
    let mut below = |limit: usize| {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (random >> 33) as usize % limit
    };
    let mut answered = 0;
    for _ in 0..2_000 {
        let input: String = (0..12).map(|_| pieces[below(pieces.len())]).collect();
        let [whole, split] = [usize::MAX, 1 + below(5)].map(|size| {
            let mut fixture = Fixture::new();
            let (client, now) = (fixture.server.connect(), fixture.now());
            let output = input.as_bytes().chunks(size).flat_map(|it| fixture.server.receive(client, it, now));
            replies_to(output.collect(), client)
        });
        assert_eq!(whole, split, "{input:?}");
        answered += usize::from(whole.contains("+PONG"));
    }
    assert!(answered > 50, "only {answered} inputs reached a command");
}
