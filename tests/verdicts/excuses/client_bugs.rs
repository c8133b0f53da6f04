//! Bugs that can be planted in the client of any lock, for excuses that no lock's own defect tests.

use fencepost::lock::{
    AcquireRequest, Acquired, AnyLock, AnyProof, Env, ErasedLock, Extended, Grant, Lock, ReentryResult,
    Released,
};
use fencepost::sim::{ClientContext, Projection, Server, SimEnv, SimSystem};
use fencepost_model::{Descriptor, Plan, Roster, Span, Token};
use std::cell::Cell;
use std::rc::Rc;

/// A bug in a client. Most affect only every third acquire, so that a fault can come first.
#[derive(Clone, Copy, PartialEq)]
pub enum ClientBug {
    Panics,
    /// Releases the lock, and then reports it as granted.
    ReleasesEarly,
    /// Reports a grant only after 5 s, when a short lease is over.
    GrantsLate,
    /// Reports a grant as unknown, and never releases it.
    ForgetsGrant,
    /// Answers with the previous grant, without asking a server.
    ReusesGrant,
    /// Passes on 1 as the token.
    ResetsToken,
    /// Gives up a healthy lease after 2 s.
    DropsLease,
    /// Returns a lease that it has marked as lost already.
    GrantsLost,
    /// Fails every acquire after its tenth grant, as if it had leaked its connections.
    WearsOut,
    /// Counts a nested acquire twice.
    EntersTwice,
    /// Extends the lease for ever, instead of releasing it.
    KeepsExtending,
}

pub const CLIENT_BUGS: [(&str, ClientBug); 11] = [
    ("client-keeps-extending", ClientBug::KeepsExtending),
    ("client-enters-twice", ClientBug::EntersTwice),
    ("client-grants-lost", ClientBug::GrantsLost),
    ("client-drops-lease", ClientBug::DropsLease),
    ("client-wears-out", ClientBug::WearsOut),
    ("client-reuses-grant", ClientBug::ReusesGrant),
    ("client-resets-token", ClientBug::ResetsToken),
    ("client-panics", ClientBug::Panics),
    ("client-releases-early", ClientBug::ReleasesEarly),
    ("client-grants-late", ClientBug::GrantsLate),
    ("client-forgets-grant", ClientBug::ForgetsGrant),
];

pub struct WithBug<'a>(pub &'a dyn SimSystem, pub ClientBug);

impl SimSystem for WithBug<'_> {
    fn descriptor(&self) -> Descriptor {
        self.0.descriptor()
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        self.0.server(plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let env = client.env.clone();
        ErasedLock::boxed(BuggyClient {
            lock: self.0.lock(client),
            bug: self.1,
            env,
            acquires: Cell::new(0),
            grants: Cell::new(0),
            last: Cell::new(None),
        })
    }

    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
        self.0.projection(plan, roster)
    }
}

struct BuggyClient {
    lock: Rc<dyn AnyLock>,
    bug: ClientBug,
    env: SimEnv,
    acquires: Cell<u32>,
    grants: Cell<u32>,
    last: Cell<Option<AnyProof>>,
}

impl Lock for BuggyClient {
    type Proof = AnyProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<AnyProof> {
        self.acquires.set(self.acquires.get() + 1);
        let bug = self.acquires.get().is_multiple_of(3).then_some(self.bug);
        assert!(self.bug != ClientBug::Panics, "planted");
        if bug == Some(ClientBug::ReusesGrant)
            && let Some(proof) = self.last.take()
        {
            return Acquired::Granted(Grant::until(self.env.mono() + Span::from_secs(1), proof));
        }
        if self.bug == ClientBug::WearsOut && self.grants.get() >= 10 {
            self.env.sleep_until(ask.wait_until).await;
            return Acquired::Unknown;
        }
        let mut answer = self.lock.acquire(ask).await;
        let Acquired::Granted(grant) = &mut answer else { return answer };
        self.grants.set(self.grants.get() + 1);
        match bug {
            Some(ClientBug::DropsLease) => {
                let (lease, pause) = (grant.lease.clone(), self.env.sleep(Span::from_secs(2)));
                self.env.spawn(async move {
                    pause.await;
                    lease.lose();
                });
            }
            Some(ClientBug::GrantsLost) => grant.lease.lose(),
            Some(ClientBug::ReleasesEarly) => _ = self.release(&grant.proof).await,
            Some(ClientBug::GrantsLate) => self.env.sleep(Span::from_secs(5)).await,
            Some(ClientBug::ForgetsGrant) => return Acquired::Unknown,
            Some(ClientBug::ResetsToken) => grant.token = grant.token.map(|_| Token(1)),
            _ if self.bug == ClientBug::ReusesGrant => self.last.set(Some(grant.proof.clone())),
            _ => {}
        }
        answer
    }

    async fn extend(&self, proof: &AnyProof) -> Extended {
        self.lock.extend(proof.clone()).await
    }

    async fn enter(&self, proof: &AnyProof) -> ReentryResult {
        if self.bug == ClientBug::EntersTwice && self.acquires.get().is_multiple_of(3) {
            self.lock.enter(proof.clone()).await;
        }
        self.lock.enter(proof.clone()).await
    }

    async fn leave(&self, proof: &AnyProof) -> ReentryResult {
        self.lock.leave(proof.clone()).await
    }

    async fn release(&self, proof: &AnyProof) -> Released {
        if self.bug == ClientBug::KeepsExtending && self.acquires.get().is_multiple_of(3) {
            let (env, lock, proof) = (self.env.clone(), self.lock.clone(), proof.clone());
            self.env.spawn(async move {
                loop {
                    lock.extend(proof.clone()).await;
                    env.sleep(Span::from_secs(1)).await;
                }
            });
            return Released::Unknown;
        }
        self.lock.release(proof.clone()).await
    }
}
