//! Hands a client on tokio to the simulator, together with models of Redis that it reaches over TCP.

mod calls;
mod server;
mod traffic;

use super::programs::Programs;
use super::tcp::{Network, address_of};
use calls::{CallLog, LoggedLock};
use fencepost_catalogue::redis::Keys;
use fencepost_catalogue::redlock;
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Descriptor, Event, Plan, ProcessId, Roster, UnclearReason};
use fencepost_sim::{ClientContext, FaultOutcome, NotStarted, Projection, RealRun, Server, SimSystem};
use server::{PORT, RedisServer};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use traffic::Traffic;

/// The configuration that a client of [`redis`] gets.
#[derive(Clone, Debug)]
pub struct RedisServers {
    /// The address of each server, such as `redis://10.0.0.1:6379`.
    pub urls: Vec<String>,
    /// The length of a lease.
    pub ttl: Duration,
}

type NewLock = dyn Fn(RedisServers) -> Rc<dyn AnyLock> + Send + Sync;

/// A client on tokio with independent Redis servers, of which it needs a majority. It is held to the guarantees of Redlock.
pub struct RedisSystem {
    descriptor: Descriptor,
    servers: usize,
    keys: Keys,
    new_lock: Arc<NewLock>,
}

/// Makes a lock for fencepost out of a client that connects to Redis with tokio, as the crate `redis` does.
///
/// `client` makes the lock in a client process. It is called on a new runtime at each start of that process.
///
/// # Panics
///
/// Panics unless there are 1 to 9 servers.
#[track_caller]
pub fn redis<L: Lock>(
    servers: usize,
    client: impl Fn(RedisServers) -> L + Send + Sync + 'static,
) -> RedisSystem {
    RedisSystem {
        descriptor: redlock::descriptor_of_any_client(servers, true),
        servers,
        keys: Keys::SHIPPED,
        new_lock: Arc::new(move |servers| ErasedLock::boxed(client(servers))),
    }
}

impl RedisSystem {
    /// Says which key exists while a lock is held. By default, it has the name of the lock.
    #[must_use]
    pub fn with_key(self, key_of_lock: fn(&str) -> String) -> RedisSystem {
        RedisSystem { keys: Keys { lock: key_of_lock, ..self.keys }, ..self }
    }

    /// Says that a lease cannot be extended.
    #[must_use]
    pub fn without_extend(self) -> RedisSystem {
        RedisSystem { descriptor: redlock::descriptor_of_any_client(self.servers, false), ..self }
    }
}

impl SimSystem for RedisSystem {
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, _: &Plan, _: usize) -> Box<dyn Server> {
        unreachable!("programs replace the servers")
    }

    fn lock(&self, _: ClientContext) -> Rc<dyn AnyLock> {
        unreachable!("programs replace the lock")
    }

    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
        redlock::projection(plan, roster, self.keys)
    }

    fn start_programs(&self, plan: &Plan, roster: &Roster) -> Result<Option<Box<dyn RealRun>>, NotStarted> {
        let calls = Rc::new(CallLog::new(self.keys.lock));
        let traffic = Rc::new(Traffic::new(calls.clone(), self.servers));
        let mut network = Network::of(roster, plan);
        network.tap = Some(traffic.clone());
        let url = |server| format!("redis://{}:{PORT}", address_of(ProcessId(server)));
        let ttl = Duration::from_nanos(plan.variant.settings.span("ttl").0);
        Ok(Some(Box::new(Run {
            new_lock: self.new_lock.clone(),
            servers: RedisServers { urls: (0..self.servers as u32).map(url).collect(), ttl },
            plan: plan.clone(),
            programs: Programs::start(plan, roster, network)?,
            calls,
            traffic,
        })))
    }
}

struct Run {
    new_lock: Arc<NewLock>,
    servers: RedisServers,
    plan: Plan,
    programs: Programs,
    calls: Rc<CallLog>,
    traffic: Rc<Traffic>,
}

impl RealRun for Run {
    fn program(&self, process: ProcessId) -> Box<dyn Server> {
        if process.index() < self.servers.urls.len() {
            let network = self.programs.network.clone();
            return Box::new(RedisServer::new(redlock::node(&self.plan), network, self.traffic.clone()));
        }
        let (lock, servers) = (self.new_lock.clone(), self.servers.clone());
        self.programs.client(process, move || lock(servers.clone()))
    }

    fn lock(&self, ClientContext { env, .. }: ClientContext) -> Rc<dyn AnyLock> {
        let remote = self.programs.remote(env.clone());
        ErasedLock::boxed(LoggedLock { lock: remote, env, calls: self.calls.clone() })
    }

    fn doubt(&self, _: &[FaultOutcome]) -> Option<UnclearReason> {
        self.programs.doubt().or_else(|| self.calls.doubt())
    }

    fn complete(&self, history: &mut [Event]) {
        self.traffic.transcribe(history);
    }
}
