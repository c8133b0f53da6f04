//! The semaphore and read-write lock on Redis. Each acquire sets its own key, `NAME/KIND/RANDOM`, with a
//! script that first checks the other holders' keys. Leases, retries and renewal reuse the mutex's code.

use super::{ReadWriteSettings, defects, has_replicas};
use crate::redis::{RedisLock, RedisProof, RedisSettings};
use crate::redis_failover;
use crate::stores::kv::{Command, KeyLimit, PubSub, Script, SimKeyValue};
use fencepost_lock::{AcquireRequest, Acquired, AnyLock, Env, ErasedLock, Extended, Lock, Released};
use fencepost_model::{Mode, Refusal};
use fencepost_sim::{ClientContext, SimEnv};
use std::rc::Rc;
use std::sync::Arc;

pub(super) const PERMIT: &str = "permit";
pub(super) const READ: &str = "read";
pub(super) const WRITE: &str = "write";
/// The key segment that marks a waiting writer.
pub(super) const WAITS: &str = "waits";

struct SharedLock<P> {
    mutex: RedisLock<SimEnv, P>,
    /// The semaphore's number of permits; `None` for a read-write lock.
    permits: Option<usize>,
    settings: ReadWriteSettings,
}

/// Builds the lock for one client process. `permits` is `None` for a read-write lock.
pub(super) fn boxed(permits: Option<usize>, client: ClientContext) -> Rc<dyn AnyLock> {
    match has_replicas(&client.plan.variant.settings) {
        true => SharedLock::boxed(redis_failover::connect(&client), permits, client),
        false => SharedLock::boxed(SimKeyValue::new(client.env.clone(), client.servers[0]), permits, client),
    }
}

impl<P: PubSub> SharedLock<P> {
    fn boxed(store: P, permits: Option<usize>, client: ClientContext) -> Rc<dyn AnyLock> {
        let mut mutex = RedisLock::new(
            client.env.clone(),
            store,
            client.plan.variant.settings.parse_cached(RedisSettings::of),
        );
        let settings = ReadWriteSettings::of_plan(&client.plan);
        if !client.plan.variant.defects.is_empty() {
            let settings = settings.clone();
            mutex.rewrite = Some(Rc::new(move |command| {
                defects::replacement(&command, &settings, &client.env).unwrap_or(command)
            }));
        }
        ErasedLock::boxed(SharedLock { mutex, permits, settings })
    }

    /// Returns a unique key for this acquire, and the limit on conflicting keys (permits, readers or writers)
    /// that the server checks before it sets the key.
    fn key_and_limit(&self, ask: &AcquireRequest) -> (Arc<str>, KeyLimit) {
        let (kind, rivals): (_, &[&str]) = match ask.mode {
            _ if self.permits.is_some() => (PERMIT, &[PERMIT]),
            Mode::Shared if self.settings.writers_first => (READ, &[WRITE, WAITS]),
            Mode::Shared => (READ, &[WRITE]),
            _ => (WRITE, &[WRITE, READ]),
        };
        let id = self.mutex.env.random();
        let key = |kind| Arc::from(format!("{}/{kind}/{id:x}", ask.name));
        let held = ask.held.as_ref().and_then(|proof| proof.downcast_ref::<RedisProof<SimEnv>>());
        let downgrades = |key: &Arc<str>| kind == READ && key.starts_with(&format!("{}/{WRITE}/", ask.name));
        let next_poll = self.mutex.settings.retry_max + self.mutex.settings.command_timeout;
        let limit = KeyLimit {
            prefixes: rivals.iter().map(|kind| format!("{}/{kind}/", ask.name)).collect(),
            limit: self.permits.unwrap_or(1),
            pass: held.map(|proof| proof.held.entry.key.clone()).filter(downgrades),
            mark: (kind == WRITE).then(|| (key(WAITS), next_poll)),
        };
        (key(kind), limit)
    }
}

fn limited(command: Command, room: &Arc<KeyLimit>) -> Command {
    match command {
        Command::SetIfAbsent { key, value, lives }
        | Command::Eval(Script::SetIfAbsentOrEqual { key, value, lives, .. }) => {
            Command::Eval(Script::SetIfRoom { key, value, lives, room: room.clone() })
        }
        other => other,
    }
}

impl<P: PubSub> Lock for SharedLock<P> {
    type Proof = RedisProof<SimEnv>;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Self::Proof> {
        let (name, room) = self.key_and_limit(&ask);
        let (room, mut mutex) = (Arc::new(room), self.mutex.clone());
        let defect = mutex.rewrite.take();
        mutex.rewrite = Some(Rc::new(move |command| match &defect {
            Some(defect) => defect(limited(command, &room)),
            None => limited(command, &room),
        }));
        if let Some(short) = self.settings.short_ttl
            && ask.mode == Mode::Shared
            && mutex.env.random().is_multiple_of(2)
        {
            Rc::make_mut(&mut mutex.settings).ttl = short.min(self.mutex.settings.ttl);
        }
        match mutex.acquire(AcquireRequest { name, ..ask }).await {
            // Do not report `Held`: the refusal may be due to a waiting writer while nobody holds the lock.
            Acquired::Refused(Refusal::Held) if self.settings.writers_first => {
                Acquired::Refused(Refusal::TimedOut)
            }
            acquired => acquired,
        }
    }

    async fn extend(&self, proof: &Self::Proof) -> Extended {
        self.mutex.extend(proof).await
    }

    async fn release(&self, proof: &Self::Proof) -> Released {
        self.mutex.release(proof).await
    }
}
