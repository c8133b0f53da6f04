//! A Redis lock with fencing tokens, whose client finds the primary through a sentinel.

use super::process::eventually;
use super::story::LockClient;
use fencepost_wire::redis::frame;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// Returns the token, or 0. A retry recognises the key of its first attempt.
const ACQUIRE: &str = "
    local owner = redis.call('get', KEYS[1])
    if owner and owner ~= ARGV[1] then return 0 end
    local token = redis.call('incr', KEYS[2])
    redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2])
    return token";
const RENEW: &str =
    "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('pexpire', KEYS[1], ARGV[2]) or 0";
const RELEASE: &str = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

/// The time-out of a command. It is shorter than the pause of writes in a failover.
pub const TIMEOUT: Duration = Duration::from_secs(5);

fn connect(port: u16, timeout: Duration) -> Option<TcpStream> {
    let stream = TcpStream::connect(("127.0.0.1", port)).ok()?;
    stream.set_read_timeout(Some(timeout)).unwrap();
    Some(stream)
}

fn exchange(stream: &mut TcpStream, command: &[u8]) -> Option<String> {
    stream.write_all(command).ok()?;
    let (mut reply, mut buffer) = (Vec::new(), [0; 4096]);
    while frame::length(&reply).is_none() {
        let count = stream.read(&mut buffer).ok().filter(|count| *count > 0)?;
        reply.extend(&buffer[..count]);
    }
    String::from_utf8(reply).ok()
}

/// Retries a command until it succeeds, and returns the encoded reply.
pub fn call(port: u16, command: &str) -> String {
    eventually(&format!("{command} succeeds"), || {
        let reply = exchange(&mut connect(port, TIMEOUT)?, format!("{command}\r\n").as_bytes());
        reply.filter(|reply| !reply.starts_with('-'))
    })
}

/// The port of the primary, according to this sentinel.
pub fn primary_port(sentinel: u16) -> u16 {
    call(sentinel, "SENTINEL GET-MASTER-ADDR-BY-NAME main").lines().last().unwrap().parse().unwrap()
}

/// A client that keeps its connection until a command fails or times out.
pub struct RedisClient {
    name: &'static str,
    sentinel: u16,
    timeout: Duration,
    connection: Option<TcpStream>,
}

impl RedisClient {
    pub fn new(name: &'static str, sentinel: u16, timeout: Duration) -> RedisClient {
        RedisClient { name, sentinel, timeout, connection: None }
    }

    /// Returns the script's result, or 0 if the server is full.
    fn eval(&mut self, script: &str, lease: Duration) -> i64 {
        let millis = lease.as_millis().to_string();
        let command =
            frame::command(&["EVAL", script, "2", "lock", "fence", self.name, &millis].map(str::as_bytes));
        eventually("a primary answers", || {
            let mut stream =
                self.connection.take().or_else(|| connect(primary_port(self.sentinel), self.timeout))?;
            let reply = exchange(&mut stream, &command)?;
            let result = if reply.contains("OOM") { 0 } else { frame::integer(reply.as_bytes())? };
            self.connection = Some(stream);
            Some(result)
        })
    }
}

impl LockClient for RedisClient {
    fn acquire(&mut self, lease: Duration) -> Option<u64> {
        let token = self.eval(ACQUIRE, lease);
        (token > 0).then_some(token as u64)
    }

    fn renew(&mut self, lease: Duration) -> bool {
        self.eval(RENEW, lease) == 1
    }

    fn release(&mut self) -> bool {
        self.eval(RELEASE, Duration::ZERO) == 1
    }
}
