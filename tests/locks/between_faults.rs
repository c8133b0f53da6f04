//! Tests that `verify` finds bugs that leave a lock safe but unusable. The bugs are planted in a
//! user-written lock that declares nothing about its renewal.

use fencepost::lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Status};
use fencepost::model::{Mono, Span};
use fencepost::redis::{self, RedisLock, RedisProof, RedisSettings};
use fencepost::sim::SimEnv;
use fencepost::stores::kv::SimKeyValue;
use fencepost::{Exit, verify};
use std::rc::{Rc, Weak};
use std::sync::Arc;

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    WaitsForLeaseAfterLostReply,
    CountsFromFirstAttempt,
    GivesUpRenewing,
    RenewsForEver,
    RestartsMaxHoldAfterError,
}

#[derive(Clone)]
struct RenewingLock {
    inner: RedisLock<SimEnv, SimKeyValue>,
    env: SimEnv,
    settings: RedisSettings,
    bug: Bug,
}

impl RenewingLock {
    async fn renew(self, proof: Weak<RedisProof<SimEnv>>, lease: Lease) {
        let limit = self.settings.max_hold.filter(|_| self.bug != Bug::RenewsForEver);
        let mut end = limit.map_or(Mono(u64::MAX), |limit| self.env.mono() + limit);
        let is_valid = || Some(self.env.mono()) < lease.deadline();
        while self.env.mono() < end {
            self.env.sleep(Span(self.settings.validity().0 / 3)).await;
            let Some(proof) = proof.upgrade().filter(|_| is_valid()) else { return };
            match self.inner.extend(&proof).await {
                Extended::Until(deadline) if is_valid() => lease.renew(deadline),
                _ if self.bug == Bug::GivesUpRenewing => return,
                _ if self.bug == Bug::RestartsMaxHoldAfterError => {
                    end = limit.map_or(end, |limit| self.env.mono() + limit)
                }
                _ => {}
            }
        }
    }
}

impl Lock for RenewingLock {
    type Proof = Rc<RedisProof<SimEnv>>;

    async fn acquire(&self, mut ask: AcquireRequest) -> Acquired<Self::Proof> {
        let (began, gives_up) = (self.env.mono(), ask.wait_until);
        if self.bug == Bug::WaitsForLeaseAfterLostReply {
            ask.wait_until = began;
        }
        match self.inner.acquire(ask).await {
            Acquired::Granted(Grant { proof, lease, token, slot }) => {
                if self.bug == Bug::CountsFromFirstAttempt {
                    lease.renew(Some(began + self.settings.validity()));
                }
                let proof = Rc::new(proof);
                self.env.spawn(self.clone().renew(Rc::downgrade(&proof), lease.clone()));
                Acquired::Granted(Grant { proof, lease, token, slot })
            }
            Acquired::Refused(reason) => Acquired::Refused(reason),
            Acquired::Unknown => {
                if self.bug == Bug::WaitsForLeaseAfterLostReply {
                    self.env.sleep_until(gives_up.min(began + self.settings.ttl)).await;
                }
                Acquired::Unknown
            }
        }
    }

    async fn extend(&self, proof: &Self::Proof) -> Extended {
        self.inner.extend(proof).await
    }

    async fn release(&self, proof: &Self::Proof) -> Released {
        self.inner.release(proof).await
    }

    async fn status(&self, name: Arc<str>, proof: Option<&Self::Proof>) -> Status {
        self.inner.status(name, proof.map(Rc::as_ref)).await
    }
}

#[test]
#[ignore = "needs the gate"]
fn verify_finds_each_bug_and_nothing_else() {
    let mut wrong = Vec::new();
    for (bug, expected) in [
        (Bug::None, None),
        (Bug::WaitsForLeaseAfterLostReply, Some("available")),
        (Bug::CountsFromFirstAttempt, Some("usable-lease")),
        (Bug::GivesUpRenewing, Some("keeps-renewing")),
        (Bug::RenewsForEver, Some("bounded-hold")),
        (Bug::RestartsMaxHoldAfterError, Some("bounded-hold")),
    ] {
        let system = redis::system(move |env: SimEnv, store, settings: RedisSettings| RenewingLock {
            inner: RedisLock::new(env.clone(), store, settings.clone()),
            env,
            settings,
            bug,
        });
        let result = verify("mine", system).setting("max-hold", "30s").effort(0.1).run().unwrap();
        let exit = if expected.is_some() { Exit::Unexpected } else { Exit::AsExpected };
        if result.exit != exit
            || expected.is_some_and(|property| !result.message.contains(&format!("({property})")))
        {
            wrong.push(format!("expected {expected:?}:\n{}", result.message));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
