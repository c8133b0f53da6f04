//! Chooses a lock and its servers, and starts the task in which it runs.

use crate::port::{Sentinels, TokioFailoverKeyValue, TokioKeyValue, address};
use crate::runtime::{self, Clock};
use crate::service::serve;
use crate::{Locks, SetupError, TokioEnv, settings};
use fencepost_catalogue::redis::{Keys, RedisLock, RedisSettings};
use fencepost_catalogue::redis_failover::FailoverSettings;
use fencepost_catalogue::redlock::{RedlockLock, RedlockSettings};
use fencepost_lock::{AnyLock, ErasedLock, LocalBoxFuture, Lock};
use redis::{ConnectionInfo, IntoConnectionInfo};
use std::rc::Rc;
use tokio::sync::mpsc;

/// A lock with its servers and settings. Nothing connects before the first acquire.
#[must_use = "call `spawn` or `spawn_local`"]
pub struct LockSetup {
    /// Builds the lock on the thread that runs it.
    build: Box<dyn FnOnce(TokioEnv) -> Rc<dyn AnyLock> + Send>,
    /// The prefix of the keys that count tokens, which no name may have; `None` without `fencing`.
    counter_prefix: Option<String>,
}

impl LockSetup {
    /// The lock `redis`, on one server. `server` is a URL such as `redis://:password@host:6379/0`.
    pub fn redis(server: impl IntoConnectionInfo, settings: RedisSettings) -> Result<Self, SetupError> {
        Self::custom_redis(server, settings, RedisLock::new)
    }

    /// The lock `redis-failover`, on the primary that the sentinels name.
    pub fn sentinel(sentinels: Sentinels, settings: FailoverSettings) -> Result<Self, SetupError> {
        Self::custom_sentinel(sentinels, settings, RedisLock::new)
    }

    /// The lock `redlock`, on independent servers. Their number replaces the setting `nodes`.
    pub fn redlock(
        servers: impl IntoIterator<Item = impl IntoConnectionInfo>,
        settings: RedlockSettings,
    ) -> Result<Self, SetupError> {
        Self::custom_redlock(servers, settings, RedlockLock::new)
    }

    /// Your own lock on one server. `make` is what you pass to `redis::system` for the simulator.
    pub fn custom_redis<L: Lock>(
        server: impl IntoConnectionInfo,
        settings: RedisSettings,
        make: impl FnOnce(TokioEnv, TokioKeyValue, RedisSettings) -> L + Send + 'static,
    ) -> Result<Self, SetupError> {
        settings::check_redis(&settings)?;
        let server = address(server)?;
        Ok(Self::new(settings.fencing, |env| {
            ErasedLock::boxed(make(env.clone(), TokioKeyValue::new(env, server), settings))
        }))
    }

    /// Your own lock behind Sentinel. `make` is what you pass to `redis_failover::system` for the simulator.
    pub fn custom_sentinel<L: Lock>(
        sentinels: Sentinels,
        settings: FailoverSettings,
        make: impl FnOnce(TokioEnv, TokioFailoverKeyValue, RedisSettings) -> L + Send + 'static,
    ) -> Result<Self, SetupError> {
        settings::check_failover(&settings)?;
        Ok(Self::new(settings.redis.fencing, move |env| {
            let store =
                TokioFailoverKeyValue::new(env.clone(), sentinels, settings.replicas.required_copies());
            ErasedLock::boxed(make(env, store, settings.redis))
        }))
    }

    /// Your own lock on independent servers. `make` is what you pass to `redlock::system` for the simulator.
    pub fn custom_redlock<L: Lock>(
        servers: impl IntoIterator<Item = impl IntoConnectionInfo>,
        settings: RedlockSettings,
        make: impl FnOnce(TokioEnv, Vec<TokioKeyValue>, RedlockSettings) -> L + Send + 'static,
    ) -> Result<Self, SetupError> {
        let nodes = nodes(servers)?;
        let settings = RedlockSettings { nodes: nodes.len() as u64, ..settings };
        settings::check_redlock(&settings)?;
        Ok(Self::new(false, move |env| {
            let ports = nodes.into_iter().map(|node| TokioKeyValue::new(env.clone(), node)).collect();
            settings.with_renewal(env.clone(), ErasedLock::boxed(make(env, ports, settings.clone())))
        }))
    }

    /// Runs the lock on a thread of its own, where renewals go on even if your tasks block their threads.
    ///
    /// The thread ends when all handles and guards are dropped, and their releases are done.
    pub fn spawn(self) -> Result<Locks, SetupError> {
        let (locks, start) = self.split();
        let thread = std::thread::Builder::new().name("fencepost-lock".into()).spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.expect("the lock's thread gets a tokio runtime").block_on(start());
        });
        thread.map_err(|error| SetupError(format!("the lock's thread does not start: {error}")))?;
        Ok(locks)
    }

    /// Runs the lock as a local task of this thread, which saves callers on this thread two context switches a call.
    ///
    /// # Panics
    ///
    /// Outside of a `LocalSet` or `LocalRuntime`, as [`tokio::task::spawn_local`] does.
    pub fn spawn_local(self) -> Locks {
        let (locks, start) = self.split();
        tokio::task::spawn_local(start());
        locks
    }

    fn new(fencing: bool, build: impl FnOnce(TokioEnv) -> Rc<dyn AnyLock> + Send + 'static) -> Self {
        LockSetup { build: Box::new(build), counter_prefix: fencing.then(|| (Keys::SHIPPED.counter)("")) }
    }

    /// Returns a handle, and a function that creates the future that serves it.
    fn split(self) -> (Locks, impl FnOnce() -> LocalBoxFuture<()> + Send) {
        let ((requests, received), clock) = (mpsc::unbounded_channel(), Clock::start());
        let main = |env: TokioEnv| serve(env.clone(), (self.build)(env), self.counter_prefix, received);
        (Locks { requests, clock }, move || Box::pin(runtime::run(clock, main)))
    }
}

impl std::fmt::Debug for LockSetup {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("LockSetup").finish_non_exhaustive()
    }
}

fn nodes(
    servers: impl IntoIterator<Item = impl IntoConnectionInfo>,
) -> Result<Vec<ConnectionInfo>, SetupError> {
    let mut nodes: Vec<ConnectionInfo> = Vec::new();
    for server in servers {
        let node = address(server)?;
        if nodes.iter().any(|known| known.addr() == node.addr()) {
            return Err(SetupError(format!(
                "{} is named twice, but Redlock needs independent servers",
                node.addr()
            )));
        }
        nodes.push(node);
    }
    if nodes.is_empty() { Err(SetupError("Redlock needs at least one server".into())) } else { Ok(nodes) }
}
