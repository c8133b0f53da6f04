//! A store with conditional writes, for a lock that is only a client. S3, MongoDB and a table all offer these calls.
//!
//! ```
//! # use fencepost_catalogue::store::{self, SimStore};
//! # use fencepost_sim::{Service, SimEnv};
//! # fn system<MyLock: fencepost_lock::Lock>(new: fn(SimEnv, SimStore, fencepost_model::Span) -> MyLock) -> Service {
//! store::service(new).with_tokens()
//! # }
//! ```
//!
//! The simulated store has one server, and loses no write that it has made. A request can be late or unanswered.

use crate::stores::Purpose;
use fencepost_lock::{Lock, Reply};
use fencepost_model::{Mono, ProcessId, Span};
use fencepost_sim::{DeathCause, ReplyTo, Server, ServerContext, Service, SimEnv, StartKind};
use serde::{Deserialize, Serialize};
use std::any::Any;
use std::collections::BTreeMap;

const FILE: &str = "objects";

/// Names one write of an object, like an ETag. No two writes have the same.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version(pub String);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Object {
    pub value: String,
    pub version: Version,
}

/// The condition of a write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expect {
    Anything,
    /// There is no object with this key.
    Absent,
    Version(Version),
}

/// The calls of the store. Implement them for your real store, and the same lock runs on that.
///
/// `purpose` names the message for faults. After `until`, the reply is `Unknown`, and a write may still happen.
pub trait Store: 'static {
    /// Answers `None` if there is no such object.
    fn get(&self, purpose: Purpose, key: &str, until: Mono) -> impl Future<Output = Reply<Option<Object>>>;

    /// Answers the new version, or `None` if the condition does not hold.
    fn put(
        &self,
        purpose: Purpose,
        key: &str,
        value: &str,
        expect: Expect,
        until: Mono,
    ) -> impl Future<Output = Reply<Option<Version>>>;

    /// Answers whether the condition holds.
    fn delete(
        &self,
        purpose: Purpose,
        key: &str,
        expect: Expect,
        until: Mono,
    ) -> impl Future<Output = Reply<bool>>;
}

/// A lock together with the simulated store. `lock` gets its environment, the store and the length of a lease.
pub fn service<L: Lock>(lock: impl Fn(SimEnv, SimStore, Span) -> L + Send + Sync + 'static) -> Service {
    Service::new(
        1,
        |_, _| Objects::default(),
        move |env, setup| lock(env.clone(), SimStore { env, server: setup.servers[0] }, setup.ttl),
    )
}

/// The connection of one client process to the simulated store.
#[derive(Clone)]
pub struct SimStore {
    env: SimEnv,
    server: ProcessId,
}

#[derive(Clone)]
enum Request {
    Get {
        key: String,
    },
    /// A write without a value deletes the object.
    Write {
        key: String,
        value: Option<String>,
        expect: Expect,
    },
}

impl Store for SimStore {
    async fn get(&self, purpose: Purpose, key: &str, until: Mono) -> Reply<Option<Object>> {
        self.env.request(self.server, purpose.label(), Request::Get { key: key.to_owned() }, until).await
    }

    async fn put(
        &self,
        purpose: Purpose,
        key: &str,
        value: &str,
        expect: Expect,
        until: Mono,
    ) -> Reply<Option<Version>> {
        let request = Request::Write { key: key.to_owned(), value: Some(value.to_owned()), expect };
        self.env.request(self.server, purpose.label(), request, until).await
    }

    async fn delete(&self, purpose: Purpose, key: &str, expect: Expect, until: Mono) -> Reply<bool> {
        let request = Request::Write { key: key.to_owned(), value: None, expect };
        let reply: Reply<Option<Version>> =
            self.env.request(self.server, purpose.label(), request, until).await;
        reply.map(|version| version.is_some())
    }
}

#[derive(Default, Serialize, Deserialize)]
struct Objects {
    by_key: BTreeMap<String, Object>,
    writes: u64,
}

impl Objects {
    /// `None` if the condition does not hold.
    fn write(&mut self, key: String, value: Option<String>, expect: &Expect) -> Option<Version> {
        let present = self.by_key.get(&key).map(|object| &object.version);
        let holds = match expect {
            Expect::Anything => true,
            Expect::Absent => present.is_none(),
            Expect::Version(version) => present == Some(version),
        };
        if !holds {
            return None;
        }
        self.writes += 1;
        let version = Version(format!("v{}", self.writes));
        match value {
            Some(value) => self.by_key.insert(key, Object { value, version: version.clone() }),
            None => self.by_key.remove(&key),
        };
        Some(version)
    }
}

impl Server for Objects {
    fn start(&mut self, world: &mut ServerContext<'_>, _: StartKind) {
        // A new disk has no bytes.
        *self = postcard::from_bytes(world.disk().read(FILE)).unwrap_or_default();
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        match *body.downcast().expect("only `SimStore` sends requests") {
            Request::Get { key } => world.reply(&from, self.by_key.get(&key).cloned()),
            Request::Write { key, value, expect } => {
                let version = self.write(key, value, &expect);
                if version.is_some() {
                    world.disk().install(FILE, postcard::to_vec(self).expect("objects are plain values"));
                }
                world.reply(&from, version);
            }
        }
    }

    fn died(&mut self, _: &mut ServerContext<'_>, _: DeathCause) {}
}
