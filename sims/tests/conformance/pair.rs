//! Sends the same commands to a real server and to the model, and compares their output.

use crate::real::{Client, RealRedis, sleep};
use crate::replies;
use fencepost_model::Wall;
use fencepost_resp::{ClientId, RespServer, ServerOutput};
use std::cell::RefCell;
use std::time::Duration;

/// The answer of `PEXPIRETIME` for a key that does not exist.
const ABSENT: i64 = -2;

pub struct RealAndModel {
    real: RealRedis,
    /// A separate connection that asks the real server for its time and the expiries of its keys.
    observer: RefCell<Client>,
    clients: Vec<Client>,
    model: RespServer,
    connections: Vec<ClientId>,
}

impl RealAndModel {
    pub fn start(program: &str) -> RealAndModel {
        let real = RealRedis::start(program);
        let observer = RefCell::new(real.connect());
        let (clients, connections) = (Vec::new(), Vec::new());
        RealAndModel { real, observer, clients, model: RespServer::new(Wall(0)), connections }
    }

    /// Resets the real server and the model, and opens this many client connections to each.
    pub fn begin(&mut self, connections: usize) {
        self.clients.clear();
        for command in [&["SELECT", "0"][..], &["FLUSHALL"], &["SCRIPT", "FLUSH"]] {
            assert_eq!(self.observe(command), "+OK\r\n");
        }
        self.model = RespServer::new(Wall(0));
        self.clients = (0..connections).map(|_| self.real.connect()).collect();
        self.connections = (0..connections).map(|client| self.connect_as(client)).collect();
    }

    /// Opens connections to the model until one gets the client id that the real server gave this client.
    fn connect_as(&mut self, client: usize) -> ClientId {
        self.clients[client].send(&encode(&["CLIENT", "ID"]));
        let reply = String::from_utf8(self.clients[client].reply()).expect("a number");
        let number: u64 = reply[1..].trim_end().parse().expect("a number");
        loop {
            let connection = self.model.connect();
            if connection.0 == number {
                return connection;
            }
            assert!(connection.0 < number, "the model begins later than the real server");
            self.model.disconnect(connection);
        }
    }

    /// Sends a command by one of the clients. `SLEEP millis` lets time pass instead. The error
    /// describes the difference between the outputs of the two servers.
    pub fn send<S: AsRef<str>>(&mut self, client: usize, words: &[S]) -> Result<(), String> {
        if words[0].as_ref() == "SLEEP" {
            sleep(Duration::from_millis(words[1].as_ref().parse().expect("a number")));
            return self.compare(client, &[], false);
        }
        self.compare(client, &encode(words), replies::is_unordered(words[0].as_ref()))
    }

    fn compare(&mut self, client: usize, command: &[u8], is_unordered: bool) -> Result<(), String> {
        let before = self.time();
        self.clients[client].send(command);
        let connection = self.connections[client];
        let guess = self.model.clone().receive(connection, command, at(before));
        let mut found = self.read_as_in(&guess);
        // Use `TIME` as a barrier: once Redis has answered it, all earlier replies have been sent.
        let after = self.time();
        for (client, bytes) in self.clients.iter_mut().zip(&mut found) {
            bytes.extend(client.rest());
        }
        let run = |millis| {
            let mut model = self.model.clone();
            let output = model.receive(connection, command, at(millis));
            (self.by_client(&output), model)
        };
        let fits = |(output, _): &(Vec<Vec<u8>>, _)| replies::are_equal(output, &found, is_unordered);
        let (first, last) = (run(before), run(after));
        let (expected, _) = last.clone();
        let is_certain =
            before == after || first.0 == last.0 && expiries(&first.1, before) == expiries(&last.1, after);
        let chosen = if is_certain {
            Some(first).filter(fits)
        } else {
            // The model has to run in the same millisecond as the real server, so that its keys
            // expire at the same instants.
            let (found, now) = self.real_expiries();
            let is_same = |(expected, found): (&i64, &i64)| {
                let has_expired_since = *found == ABSENT && (0..=now).contains(expected);
                expected == found || has_expired_since
            };
            let mut candidates = (before..=after).map(|millis| (millis, run(millis)));
            let same = candidates.find(|(millis, candidate)| {
                fits(candidate) && expiries(&candidate.1, *millis).iter().zip(&found).all(is_same)
            });
            same.map(|(_, candidate)| candidate)
        };
        if let Some((_, model)) = chosen {
            self.model = model;
            return Ok(());
        }
        let show = |output: &[Vec<u8>]| {
            let texts: Vec<_> = output.iter().map(|bytes| bytes.escape_ascii().to_string()).collect();
            texts.join("\n         ")
        };
        let command = command.escape_ascii();
        Err(format!("{command}\n  redis: {}\n  model: {}", show(&found), show(&expected)))
    }

    /// Returns the expiry times of the real server's keys, and its clock afterwards.
    fn real_expiries(&self) -> (Vec<i64>, i64) {
        let (question, count) = when_keys_expire();
        let mut observer = self.observer.borrow_mut();
        observer.send(&question);
        let found: Vec<u8> = (0..count).flat_map(|_| observer.reply()).collect();
        drop(observer);
        (numbers(&found), self.time())
    }

    /// Reads each client's replies from the real Redis. The model's output, `guess`, tells how many to wait
    /// for.
    fn read_as_in(&mut self, guess: &ServerOutput) -> Vec<Vec<u8>> {
        let guess = self.by_client(guess);
        let clients = self.clients.iter_mut().zip(&guess);
        clients
            .map(|(client, bytes)| (0..replies::count(bytes)).flat_map(|_| client.reply()).collect())
            .collect()
    }

    fn by_client(&self, output: &ServerOutput) -> Vec<Vec<u8>> {
        let to = |connection: &ClientId| {
            let own = output.iter().filter(|(receiver, _)| receiver == connection);
            own.flat_map(|(_, bytes)| bytes.iter().copied()).collect()
        };
        self.connections.iter().map(to).collect()
    }

    /// The clock of the real server, in milliseconds.
    fn time(&self) -> i64 {
        let reply = self.observe(&["TIME"]);
        let parts: Vec<i64> = reply.lines().filter_map(|line| line.parse().ok()).collect();
        parts[0] * 1_000 + parts[1] / 1_000
    }

    /// Sends a command to the real Redis over a connection that no test client uses, and returns the reply.
    fn observe(&self, words: &[&str]) -> String {
        let mut observer = self.observer.borrow_mut();
        observer.send(&encode(words));
        String::from_utf8(observer.reply()).expect("text")
    }
}

fn expiries(model: &RespServer, now: i64) -> Vec<i64> {
    let mut model = model.clone();
    let observer = model.connect();
    let output = model.receive(observer, &when_keys_expire().0, at(now));
    let own = output.into_iter().filter(|(receiver, _)| *receiver == observer);
    numbers(&own.flat_map(|(_, bytes)| bytes).collect::<Vec<u8>>())
}

/// Extracts the replies that are numbers.
fn numbers(replies: &[u8]) -> Vec<i64> {
    let text = String::from_utf8_lossy(replies);
    text.lines().filter_map(|line| line.strip_prefix(':')?.parse().ok()).collect()
}

/// Builds the commands that query the expiry of each test key. Also returns the number of replies to expect.
fn when_keys_expire() -> (Vec<u8>, usize) {
    let mut commands = Vec::new();
    for database in ["0", "1", "2", "5"] {
        commands.push(encode(&["SELECT", database]));
        commands.extend(('a'..='z').map(|key| encode(&["PEXPIRETIME", &key.to_string()])));
    }
    (commands.concat(), commands.len())
}

fn at(millis: i64) -> Wall {
    Wall(millis * 1_000_000)
}

fn encode<S: AsRef<str>>(words: &[S]) -> Vec<u8> {
    let mut bytes = format!("*{}\r\n", words.len()).into_bytes();
    for word in words {
        let word = word.as_ref();
        bytes.extend(format!("${}\r\n{word}\r\n", word.len()).bytes());
    }
    bytes
}
