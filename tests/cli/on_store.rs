//! The lock of the template `store`, and copies of it with one planted flaw each.

#[path = "../../crates/fencepost/src/command/new/store/lib.rs"]
mod template;

use fencepost::Catalogue;
use fencepost::lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Reply};
use fencepost::model::{Mono, Span};
use fencepost::sim::SimEnv;
use fencepost::store::{self, Expect, Object, SimStore, Store, Version};
use fencepost::stores::Purpose;
use template::{Holding, MyLock};

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    /// A release writes without its condition.
    Blind,
    /// The lease counts from the last answer of an acquire.
    LateTimer,
    /// The process ends at an unanswered request.
    Aborts,
    Panics,
    Prints,
    WaitsForMadsim,
}

pub fn with_locks(catalogue: Catalogue) -> Catalogue {
    let flaws = [
        ("blind", Flaw::Blind),
        ("late-timer", Flaw::LateTimer),
        ("aborts", Flaw::Aborts),
        ("panics", Flaw::Panics),
        ("prints", Flaw::Prints),
        ("waits-for-madsim", Flaw::WaitsForMadsim),
    ];
    flaws.into_iter().fold(catalogue.with("lease", template::system()), |catalogue, (name, flaw)| {
        let lock = move |env: SimEnv, store, ttl| FlawedLock {
            lock: MyLock::new(env.clone(), FlawedStore { store, flaw }, ttl),
            env,
            ttl,
            flaw,
        };
        catalogue.with(name, store::service(lock).with_tokens())
    })
}

struct FlawedStore {
    store: SimStore,
    flaw: Flaw,
}

impl Store for FlawedStore {
    async fn get(&self, purpose: Purpose, key: &str, until: Mono) -> Reply<Option<Object>> {
        let reply = self.store.get(purpose, key, until).await;
        match self.flaw {
            Flaw::Aborts if reply == Reply::Unknown => std::process::abort(),
            Flaw::Panics if reply == Reply::Unknown => panic!("planted"),
            Flaw::Prints => {
                println!("read {key}");
                eprintln!("got {reply:?}");
            }
            #[cfg(madsim)]
            Flaw::WaitsForMadsim => {
                fencepost::sim::madsim::time::sleep(std::time::Duration::from_millis(5)).await
            }
            _ => {}
        }
        reply
    }

    async fn put(
        &self,
        purpose: Purpose,
        key: &str,
        value: &str,
        expect: Expect,
        until: Mono,
    ) -> Reply<Option<Version>> {
        let is_blind = self.flaw == Flaw::Blind && purpose == Purpose::Release;
        self.store.put(purpose, key, value, if is_blind { Expect::Anything } else { expect }, until).await
    }

    async fn delete(&self, purpose: Purpose, key: &str, expect: Expect, until: Mono) -> Reply<bool> {
        self.store.delete(purpose, key, expect, until).await
    }
}

struct FlawedLock {
    lock: MyLock<SimEnv, FlawedStore>,
    env: SimEnv,
    ttl: Span,
    flaw: Flaw,
}

impl Lock for FlawedLock {
    type Proof = Holding;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Holding> {
        match self.lock.acquire(ask).await {
            Acquired::Granted(grant) if self.flaw == Flaw::LateTimer => {
                let deadline = self.env.mono() + self.ttl.millionths(900_000);
                Acquired::Granted(Grant::new(grant.proof, Lease::until(Some(deadline)), grant.token))
            }
            other => other,
        }
    }

    async fn extend(&self, holding: &Holding) -> Extended {
        self.lock.extend(holding).await
    }

    async fn release(&self, holding: &Holding) -> Released {
        self.lock.release(holding).await
    }
}
