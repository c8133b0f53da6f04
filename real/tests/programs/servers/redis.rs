//! Tests that the Redis model and a real Redis send identical replies to lock commands, across expiries and a
//! restart. The tests in `conformance` cover far more commands, but only in real time.

use crate::real_server::RealServer;
use crate::sequences::{Choices, batches, sequence_count};
use fencepost_model::{Span, Wall};
use fencepost_resp::{ClientId, RespServer, ServerOutput};
use fencepost_try::store::{ServerKind, StoreLink};
use fencepost_wire::redis::frame;
use std::collections::BTreeMap;
use std::ops::Range;

const ROUNDS: u64 = 8;
const ROUND: Span = Span::from_millis(500);
/// TTLs in milliseconds. Commands are sent every 500 ms, so keys expire just before, at or just after a later
/// command.
const MILLIS: [&str; 7] = ["1", "499", "500", "501", "999", "1000", "2200"];

/// Templates for random commands. `#` stands for the number of the command sequence, `$t` for a TTL, `$v` for
/// a value, and `~` for a space within an argument.
const COMMANDS: &[&str] = &[
    "SET #key $v NX PX $t",
    "SET #key $v NX PX $t; PTTL #key",
    "SET #key $v XX KEEPTTL GET",
    "SETNX #key $v; EXPIRE #key 1",
    "GETSET #key $v",
    "GET #key; TTL #key",
    "PEXPIRE #key $t",
    "PEXPIRE #key $t GT",
    "PERSIST #key",
    "DEL #key",
    "INCR #count; PEXPIRE #count $t NX",
    "WATCH #key #count",
    "MULTI; SET #key $v PX $t; INCR #count; EXEC",
    "EVAL if~redis.call('get',KEYS[1])==ARGV[1]~then~return~redis.call('del',KEYS[1])~end 1 #key $v",
    "EVAL if~redis.call('get',KEYS[1])==ARGV[1]~then~return~redis.call('pexpire',KEYS[1],$t)~end 1 #key $v",
    "EVAL return{redis.call('hincrby',KEYS[1],ARGV[1],1),redis.call('pexpire',KEYS[1],$t)} 1 #holds $v",
    "EVAL return{redis.call('time')[1],redis.call('pttl',KEYS[1])} 1 #holds",
    "HELLO 3; SUBSCRIBE #channel",
    "PUBLISH #channel $v",
    "LPUSH #signal $v; PEXPIRE #signal $t",
    "BLPOP #signal 0.7",
];

const STATE: &str = "MGET #key #count; HGETALL #holds; LRANGE #signal 0 -1; PEXPIRETIME #key; \
                     PEXPIRETIME #count; PEXPIRETIME #holds; PEXPIRETIME #signal";

struct Pair {
    real: RealServer,
    model: RespServer,
    /// The nanoseconds added to the model's wall clock, to align it with the real Redis or to skew it on
    /// purpose.
    ahead: i64,
    clients: BTreeMap<(u64, u64), Client>,
    expected: BTreeMap<ClientId, Vec<u8>>,
}

struct Client {
    real: StoreLink,
    model: ClientId,
    /// The first round of commands in which this client may send again after a `BLPOP`. Real Redis would
    /// delay commands queued behind it until its next tick.
    busy_until: u64,
}

impl Pair {
    fn wall(&self) -> Wall {
        Wall(self.real.wall().0 + self.ahead)
    }

    fn expect(&mut self, output: ServerOutput) {
        output.into_iter().for_each(|(client, bytes)| self.expected.entry(client).or_default().extend(bytes));
    }

    /// Sends one client's commands to the real Redis and to the model, and compares what each client of that
    /// command sequence receives.
    fn send(&mut self, (number, client): (u64, u64), round: u64, commands: &str) -> Result<(), String> {
        let connect = || Client { real: self.real.connect(), model: self.model.connect(), busy_until: 0 };
        let client = self.clients.entry((number, client)).or_insert_with(connect);
        if round < client.busy_until {
            return Ok(());
        }
        client.busy_until = if commands.starts_with("BLPOP") { round + 2 } else { 0 };
        let (real, model) = (client.real, client.model);
        for command in commands.replace('#', &number.to_string()).split("; ") {
            let words: Vec<String> = command.split(' ').map(|word| word.replace('~', " ")).collect();
            let bytes = frame::command(&words.iter().map(String::as_bytes).collect::<Vec<_>>());
            self.real.send(real, &bytes);
            let output = self.model.receive(model, &bytes, self.wall());
            self.expect(output);
            for (_, client) in self.clients.range((number, 0)..(number + 1, 0)) {
                let real = std::mem::take(self.real.unread(client.real));
                let model = self.expected.remove(&client.model).unwrap_or_default();
                // Do not compare replies to `HELLO`, which contain the server's version and the connection
                // id.
                if real != model && !command.starts_with("HELLO") {
                    let (real, model) = (real.escape_ascii(), model.escape_ascii());
                    return Err(format!("round {round}: {command}\n  real:  {real}\n  model: {model}"));
                }
            }
        }
        Ok(())
    }

    /// Restarts the real Redis and the model. With `keeps_data`, the real one reloads a snapshot taken just
    /// before.
    fn restart(&mut self, keeps_data: bool) {
        let link = self.real.connect();
        self.real.send(link, b"SAVE\r\n");
        assert_eq!(self.real.unread(link), b"+OK\r\n");
        self.real.restart(keeps_data);
        // Align the model's wall clock with the restarted server's, because each traced process gets a
        // slightly different clock.
        let link = self.real.connect();
        self.real.send(link, b"TIME\r\n");
        let time = String::from_utf8_lossy(self.real.unread(link)).into_owned();
        let parts: Vec<i64> = time.lines().filter_map(|line| line.parse().ok()).collect();
        self.ahead = (parts[0] * 1_000_000 + parts[1]) * 1_000 - self.real.wall().0;
        self.model.restart(keeps_data, self.wall());
        self.clients.clear();
        self.expected.clear();
    }
}

/// Runs these command sequences on a real Redis and on the model, and fails if a reply differs. A non-zero
/// `gain` makes the model's clock run fast, to test that differences are detected.
fn compare(batch: u64, numbers: Range<u64>, gain: Span) -> Result<(), String> {
    let real = RealServer::start(ServerKind::Redis);
    let model = RespServer::new(real.wall());
    let mut pair = Pair { real, model, ahead: 0, clients: BTreeMap::new(), expected: BTreeMap::new() };
    let mut choices = Choices::new(batch);
    for round in 0..ROUNDS {
        for number in numbers.clone() {
            for _ in 0..choices.below(6) {
                let commands = choices.one_of(COMMANDS).replace("$t", choices.one_of(&MILLIS));
                let commands = commands.replace("$v", choices.one_of(&["a", "b"]));
                pair.send((number, choices.below(2)), round, &commands)?;
            }
        }
        if round == 2 + batch % 3 {
            pair.restart(batch % 4 < 3);
        }
        pair.real.pass(ROUND);
        pair.ahead += gain.0 as i64;
        let output = pair.model.advance(pair.wall());
        pair.expect(output);
    }
    numbers.into_iter().try_for_each(|number| pair.send((number, 2), ROUNDS, STATE))
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn redis_and_its_model_agree() {
    for (batch, numbers) in (0..).zip(batches(sequence_count(80))) {
        compare(batch, numbers, Span::ZERO).unwrap_or_else(|difference| panic!("{difference}"));
    }
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_model_whose_keys_expire_a_millisecond_early_is_noticed() {
    assert!(compare(0, 0..20, Span::from_millis(1)).is_err());
}
