//! Tests the published crate rslock on three simulated Redis servers.

use fencepost_io::{AcquireRequest, Acquired, Extended, Grant, Lock, Mono, Refusal, Released, mono};
use rslock::LockManager;
use std::time::{Duration, Instant};

pub fn system() -> fencepost_io::RedisSystem {
    fencepost_io::redis(3, |servers| Rslock { manager: LockManager::new(servers.urls), ttl: servers.ttl })
}

struct Rslock {
    manager: LockManager,
    ttl: Duration,
}

fn deadline(lock: &rslock::Lock) -> Mono {
    mono(Instant::now() + Duration::from_millis(lock.validity_time as u64))
}

impl Lock for Rslock {
    type Proof = rslock::Lock;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<rslock::Lock> {
        match self.manager.lock(&*ask.name, self.ttl).await {
            Ok(lock) => Acquired::Granted(Grant::until(deadline(&lock), lock)),
            Err(_) => Acquired::Refused(Refusal::TimedOut),
        }
    }

    async fn extend(&self, lock: &rslock::Lock) -> Extended {
        let extended = self.manager.extend(lock, self.ttl).await;
        extended.map_or(Extended::Unknown, |lock| Extended::Until(Some(deadline(&lock))))
    }

    async fn release(&self, lock: &rslock::Lock) -> Released {
        self.manager.unlock(lock).await;
        Released::Unknown
    }
}
