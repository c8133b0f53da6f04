//! A client for fencepost. Put your own library into `acquire` and `release`.
//!
//! Standard output is for answers only. If the library reports that a lock is gone or was renewed,
//! print `{"lost": name}` or `{"renewed": name, "valid_ms": 9000}` at any time.

use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::io::{self, BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

const DELETE_OWN: &str =
    r#""return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0""#;

struct Client {
    hosts: Vec<String>,
    held: BTreeMap<String, u64>,
}

impl Client {
    fn redis(&self, command: &str) -> io::Result<String> {
        let (mut stream, mut reply) = (TcpStream::connect((&*self.hosts[0], 6379))?, String::new());
        stream.set_read_timeout(Some(Duration::from_millis(500)))?;
        stream.write_all(format!("{command}\r\n").as_bytes())?;
        BufReader::new(stream).read_line(&mut reply)?;
        Ok(reply.trim().to_owned())
    }

    /// A grant may have a `token`. `valid_ms` says for how long from now it can be relied on.
    fn acquire(&mut self, name: &str, ttl: Duration, wait: Duration) -> io::Result<Value> {
        let (value, until) = (RandomState::new().hash_one(name), Instant::now() + wait);
        while Instant::now() < until {
            let asked = Instant::now();
            if self.redis(&format!("SET {name} {value} NX PX {}", ttl.as_millis()))? == "+OK" {
                self.held.insert(name.to_owned(), value);
                return Ok(
                    json!({ "ok": true, "valid_ms": ttl.saturating_sub(asked.elapsed()).as_millis() }),
                );
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        Ok(json!({ "ok": false }))
    }

    fn release(&mut self, name: &str) -> io::Result<Value> {
        let value = self.held.remove(name).unwrap_or_default();
        Ok(json!({ "ok": self.redis(&format!("EVAL {DELETE_OWN} 1 {name} {value}"))? == ":1" }))
    }
}

fn main() -> io::Result<()> {
    let hosts = std::env::args().nth(1).unwrap_or_default().split(',').map(str::to_owned).collect();
    let mut client = Client { hosts, held: BTreeMap::new() };
    for line in io::stdin().lines() {
        let request: Value = serde_json::from_str(&line?)?;
        let time = |key| Duration::from_millis(request[key].as_u64().unwrap_or_default());
        let name = request["lock"].as_str().unwrap_or_default();
        let answer = match request["op"].as_str() {
            Some("acquire") => client.acquire(name, time("ttl_ms"), time("wait_ms")),
            _ => client.release(name),
        };
        let mut answer = answer.unwrap_or_else(|error| json!({ "error": error.to_string() }));
        answer["id"] = request["id"].clone();
        println!("{answer}");
    }
    Ok(())
}
