//! The client of the real systems `systems/tokio-*.toml`. real/docs/systems.md has its protocol.
//!
//! Its arguments are `redis`, `sentinel` or `redlock`, the hosts with commas between them, and the lease in milliseconds.

use fencepost_tokio::lock::Released;
use fencepost_tokio::model::Span;
use fencepost_tokio::redis::RedisSettings;
use fencepost_tokio::redis_failover::FailoverSettings;
use fencepost_tokio::redlock::RedlockSettings;
use fencepost_tokio::{AcquireError, LockGuard, LockSetup, Locks, Sentinels};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, BufReader};

struct Client {
    locks: Locks,
    /// The guards that the owner has not released, without those that are lost.
    held: RefCell<BTreeMap<String, LockGuard>>,
}

impl Client {
    /// Answers requests until the standard input ends.
    async fn serve(&self) -> Result<(), Box<dyn Error>> {
        let mut lines = BufReader::new(tokio::io::stdin()).lines();
        while let Some(line) = lines.next_line().await? {
            let request: Value = serde_json::from_str(&line)?;
            let name = request["lock"].as_str().ok_or("a request names its lock")?;
            let mut answer = match request["wait_ms"].as_u64() {
                Some(wait) => self.acquire(name, Duration::from_millis(wait)).await,
                None => self.release(name).await,
            };
            answer["id"] = request["id"].clone();
            println!("{answer}");
        }
        Ok(())
    }

    async fn acquire(&self, name: &str, wait: Duration) -> Value {
        match self.locks.acquire(name, wait).await {
            Ok(guard) => {
                let answer = json!({ "ok": true, "token": guard.token(), "valid_ms": valid_ms(&guard) });
                self.held.borrow_mut().insert(name.to_owned(), guard);
                answer
            }
            Err(AcquireError::Refused { .. }) => json!({ "ok": false }),
            Err(error) => json!({ "error": error.to_string() }),
        }
    }

    async fn release(&self, name: &str) -> Value {
        let Some(guard) = self.held.borrow_mut().remove(name) else { return json!({ "ok": false }) };
        match guard.release().await {
            Released::Released => json!({ "ok": true }),
            Released::NotHeld => json!({ "ok": false }),
            failure => json!({ "error": format!("{failure:?}") }),
        }
    }

    /// Tells the owner what `check` says about each guard.
    fn report(&self) {
        self.held.borrow_mut().retain(|name, guard| {
            let is_held = guard.check().is_ok();
            let renewed = json!({ "renewed": name, "valid_ms": valid_ms(guard) });
            println!("{}", if is_held { renewed } else { json!({ "lost": name }) });
            is_held
        });
    }
}

/// The rest of the lease, rounded down.
fn valid_ms(guard: &LockGuard) -> u128 {
    guard.check().ok().flatten().unwrap_or_default().as_millis()
}

fn setup(kind: &str, hosts: &str, ttl: Span) -> Result<LockSetup, Box<dyn Error>> {
    let urls = |port: u16| hosts.split(',').map(move |host| format!("redis://{host}:{port}"));
    let renew = Some(Span(ttl.0 / 3));
    let redis = RedisSettings { ttl, renew, ..Default::default() };
    Ok(match kind {
        "redis" => LockSetup::redis(format!("redis://{hosts}"), RedisSettings { fencing: true, ..redis })?,
        "sentinel" => LockSetup::sentinel(
            Sentinels::new(urls(26379), "main")?,
            FailoverSettings { redis, ..Default::default() },
        )?,
        "redlock" => LockSetup::redlock(urls(6379), RedlockSettings { ttl, renew, ..Default::default() })?,
        _ => return Err(format!("there is no lock `{kind}`").into()),
    })
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let [_, kind, hosts, ttl_ms] = &Vec::from_iter(std::env::args())[..] else {
        return Err("give the kind of lock, the hosts and the lease in milliseconds".into());
    };
    let ttl_ms: u64 = ttl_ms.parse()?;
    let locks = setup(kind, hosts, Span::from_millis(ttl_ms))?.spawn()?;
    let client = Client { locks, held: RefCell::default() };
    let reports = async {
        loop {
            tokio::time::sleep(Duration::from_millis(ttl_ms) / 20).await;
            client.report();
        }
    };
    tokio::select! {
        result = client.serve() => result,
        never = reports => never,
    }
}
