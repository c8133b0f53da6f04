//! Tests a crate that talks to Redis over tokio. The crate runs as it is, and its servers are simulated.
//!
//! This sample makes the calls of the crate `redis`. Put those of your crate in their place.

use fencepost_io::{
    AcquireRequest, Acquired, Extended, Grant, Lock, Mono, RedisServers, RedisSystem, Refusal, Released,
};
use fencepost_io::{attempt_id, mono};
use redis::{Client, Cmd, RedisResult, cmd};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const EXTEND: &str = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0";
const RELEASE: &str =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

/// The lock together with one simulated Redis. For Redlock, ask for three or five.
pub fn system() -> RedisSystem {
    fencepost_io::redis(1, MyLock::new)
}

pub struct MyLock {
    client: Client,
    ttl: Duration,
}

/// All that the holder needs to extend and release the lock.
pub struct Holding {
    key: Arc<str>,
    value: u64,
}

impl MyLock {
    pub fn new(servers: RedisServers) -> MyLock {
        MyLock { client: Client::open(&*servers.urls[0]).expect("a valid URL"), ttl: servers.ttl }
    }

    fn ttl_in_millis(&self) -> u64 {
        self.ttl.as_millis() as u64
    }

    /// The end of a lease that is asked for now. A hundredth is left for clocks that drift.
    fn deadline(&self) -> Mono {
        mono(Instant::now() + self.ttl - self.ttl / 100)
    }

    /// Sends a command on a new connection, and returns whether it has had its effect.
    async fn send(&self, command: &Cmd) -> RedisResult<bool> {
        let mut connection = self.client.get_multiplexed_async_connection().await?;
        command.query_async(&mut connection).await
    }
}

impl Lock for MyLock {
    type Proof = Holding;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Holding> {
        loop {
            let (value, deadline) = (attempt_id(), self.deadline());
            let mut set = cmd("SET");
            set.arg(&*ask.name).arg(value).arg("NX").arg("PX").arg(self.ttl_in_millis());
            if self.send(&set).await.unwrap_or(false) && mono(Instant::now()) < deadline {
                return Acquired::Granted(Grant::until(deadline, Holding { key: ask.name, value }));
            }
            if mono(Instant::now()) >= ask.wait_until {
                return Acquired::Refused(Refusal::TimedOut);
            }
            sleep(self.ttl / 10).await;
        }
    }

    async fn extend(&self, holding: &Holding) -> Extended {
        let deadline = self.deadline();
        let mut extend = cmd("EVAL");
        extend.arg(EXTEND).arg(1).arg(&*holding.key).arg(holding.value).arg(self.ttl_in_millis());
        match self.send(&extend).await {
            Ok(true) => Extended::Until(Some(deadline)),
            Ok(false) => Extended::NotHeld,
            Err(_) => Extended::Unknown,
        }
    }

    async fn release(&self, holding: &Holding) -> Released {
        match self.send(cmd("EVAL").arg(RELEASE).arg(1).arg(&*holding.key).arg(holding.value)).await {
            Ok(true) => Released::Released,
            Ok(false) => Released::NotHeld,
            Err(_) => Released::Unknown,
        }
    }
}
