//! A lease in one object of a store with conditional writes, such as S3, MongoDB or a table.
//!
//! The object has a fencing token and a holder. It is never deleted, so its token never starts again.
//! No two clocks have to agree: a client takes over once it has seen the same version for a whole lease.

use fencepost::lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Reply};
use fencepost::model::{Mono, Refusal, Span, Token};
use fencepost::store::{self, Expect, Object, Store, Version};
use fencepost::stores::Purpose;
use std::cell::RefCell;
use std::collections::BTreeMap;

/// The lock together with a simulated store.
pub fn system() -> fencepost::sim::Service {
    store::service(MyLock::new).with_tokens()
}

/// The holder of a lock that has been released.
const NOBODY: u64 = 0;

pub struct MyLock<E, S> {
    env: E,
    store: S,
    ttl: Span,
    /// The last version of each lock that this client has read, and the time at which it first did.
    seen: RefCell<BTreeMap<String, (Version, Mono)>>,
}

pub struct Holding {
    key: String,
    record: Record,
}

/// The content of the object.
#[derive(Clone, Copy, PartialEq)]
struct Record {
    token: u64,
    /// A random number that identifies one attempt to get the lock.
    holder: u64,
}

impl Record {
    fn of(object: &Object) -> Record {
        let (token, holder) = object.value.split_once(' ').expect("a record has two numbers");
        Record { token: token.parse().expect("a token"), holder: holder.parse().expect("a holder") }
    }

    fn text(self) -> String {
        format!("{} {}", self.token, self.holder)
    }
}

impl<E: Env, S: Store> MyLock<E, S> {
    pub fn new(env: E, store: S, ttl: Span) -> Self {
        MyLock { env, store, ttl, seen: RefCell::default() }
    }

    /// The time at which a request that is sent now is given up.
    fn time_out(&self) -> Mono {
        self.env.mono() + self.ttl.millionths(500_000)
    }

    /// The end of a lease that is asked for now. A tenth is left for clocks that drift.
    fn deadline(&self) -> Mono {
        self.env.mono() + self.ttl.millionths(900_000)
    }

    /// Whether this client has seen this version for a whole lease.
    fn has_expired(&self, key: &str, version: &Version) -> bool {
        let (mut seen, now) = (self.seen.borrow_mut(), self.env.mono());
        let (known, since) = seen.entry(key.to_owned()).or_insert((version.clone(), now));
        if known != version {
            (*known, *since) = (version.clone(), now);
        }
        now >= *since + self.ttl
    }

    async fn try_acquire(&self, key: &str) -> Option<Grant<Holding>> {
        let (last_token, expect) =
            match self.store.get(Purpose::Acquire, key, self.time_out()).await.done()? {
                None => (0, Expect::Absent),
                Some(old) if Record::of(&old).holder == NOBODY || self.has_expired(key, &old.version) => {
                    (Record::of(&old).token, Expect::Version(old.version))
                }
                Some(_) => return None,
            };
        let record = Record { token: last_token + 1, holder: self.env.random().max(1) };
        let deadline = self.deadline();
        self.store.put(Purpose::Acquire, key, &record.text(), expect, self.time_out()).await.done()??;
        let holding = Holding { key: key.to_owned(), record };
        let grant = Grant::new(holding, Lease::until(Some(deadline)), Some(Token(record.token)));
        (self.env.mono() < deadline).then_some(grant)
    }

    /// Writes a new version, and answers whether the object was still ours.
    async fn replace(&self, purpose: Purpose, holding: &Holding, new: Record) -> Reply<bool> {
        match self.store.get(purpose, &holding.key, self.time_out()).await {
            Reply::Done(Some(old)) if Record::of(&old) == holding.record => {
                let expect = Expect::Version(old.version);
                let reply = self.store.put(purpose, &holding.key, &new.text(), expect, self.time_out()).await;
                // An earlier write of ours may have arrived in between, so a conflict says nothing.
                if reply == Reply::Done(None) { Reply::Unknown } else { reply.map(|_| true) }
            }
            other => other.map(|_| false),
        }
    }
}

impl<E: Env, S: Store> Lock for MyLock<E, S> {
    type Proof = Holding;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Holding> {
        loop {
            if let Some(grant) = self.try_acquire(&ask.name).await {
                return Acquired::Granted(grant);
            }
            if self.env.mono() >= ask.wait_until {
                return Acquired::Refused(Refusal::TimedOut);
            }
            // A random pause, so that waiting clients do not all ask at the same time.
            let pause = self.env.random_span(self.ttl.millionths(10_000), self.ttl.millionths(50_000));
            self.env.sleep_until(ask.wait_until.min(self.env.mono() + pause)).await;
        }
    }

    async fn extend(&self, holding: &Holding) -> Extended {
        let deadline = self.deadline();
        match self.replace(Purpose::Extend, holding, holding.record).await {
            Reply::Done(true) => Extended::Until(Some(deadline)),
            Reply::Done(false) => Extended::NotHeld,
            Reply::Refused | Reply::Unknown => Extended::Unknown,
        }
    }

    async fn release(&self, holding: &Holding) -> Released {
        let free = Record { holder: NOBODY, ..holding.record };
        self.replace(Purpose::Release, holding, free).await.released_if(|was_ours| was_ours)
    }
}
