//! Acquire, extend, release and status of the leader election.

use super::KubernetesSettings;
use super::candidate::{Candidate, Observed};
use crate::shared::background_renewal::OwnedTask;
use crate::shared::polling::{TimedAcquire, pause_before_retry};
use crate::stores::Purpose;
use crate::stores::kubernetes::{LeaseObjects, LeaseQuery};
use crate::stores::log::{LogClient, Members};
use fencepost_lock::{
    AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Reply, Status, TaskHandle,
};
use fencepost_model::{Refusal, Span};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// The leader election of `client-go`.
///
/// The holder of a `Lease` object updates it again and again. A candidate takes it over if it has not
/// seen a new version for as long as the lease lasts.
pub struct KubernetesLock<E, P> {
    pub(super) env: E,
    pub(super) log: LogClient<E, P, LeaseObjects>,
    pub(super) settings: Rc<KubernetesSettings>,
    pub(super) observed: RefCell<BTreeMap<Arc<str>, Rc<Observed>>>,
}

/// The candidate that has the lease, and the task that renews it.
pub struct LeaderProof<E: Env, P> {
    renewal: OwnedTask<E::Task>,
    candidate: Rc<Candidate<E, P>>,
}

impl<E: Env, P: Members<LeaseObjects>> KubernetesLock<E, P> {
    pub fn new(env: E, members: P, settings: KubernetesSettings) -> KubernetesLock<E, P> {
        let log = LogClient::new(env.clone(), members, settings.command_timeout, Span::from_millis(25));
        KubernetesLock { env, log, settings: Rc::new(settings), observed: RefCell::default() }
    }
}

impl<E: Env, P: Members<LeaseObjects>> Lock for KubernetesLock<E, P> {
    type Proof = LeaderProof<E, P>;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<LeaderProof<E, P>> {
        let ask = TimedAcquire::begin(&self.env, ask, self.settings.renew_deadline);
        let candidate = Rc::new(Candidate::new(self, ask.name));
        while !candidate.acquire_or_renew(Purpose::Acquire, ask.answer_by).await {
            if !pause_before_retry(&self.env, self.settings.poll(), ask.wait_until).await {
                // Give up without cleaning up. An unanswered update may still make this candidate the holder,
                // but nobody renews that lease, so it expires.
                return Acquired::Refused(Refusal::TimedOut);
            }
        }
        let (lease, leader) = (Lease::until(None), candidate.clone());
        let renewed = lease.clone();
        let renewal = self.env.spawn(async move { leader.keep_leading(renewed).await });
        let proof = LeaderProof { renewal: OwnedTask(renewal), candidate };
        Acquired::Granted(Grant::new(proof, lease, None))
    }

    async fn extend(&self, proof: &LeaderProof<E, P>) -> Extended {
        let until = self.env.mono() + self.settings.renew_deadline;
        match proof.candidate.acquire_or_renew(Purpose::Extend, until).await {
            true => Extended::Until(None),
            false => Extended::Unknown,
        }
    }

    async fn release(&self, proof: &LeaderProof<E, P>) -> Released {
        proof.renewal.0.cancel();
        if !self.settings.release {
            return Released::Unreachable;
        }
        proof.candidate.release(self.env.mono() + self.settings.renew_deadline).await
    }

    async fn status(&self, name: Arc<str>, proof: Option<&LeaderProof<E, P>>) -> Status {
        let until = self.env.mono() + self.settings.command_timeout;
        let Reply::Done(found) = self.log.query(Purpose::Status, LeaseQuery { name }, until).await else {
            return Status::Unknown;
        };
        match found.and_then(|object| object.record.holder) {
            Some(holder) => {
                Status::Held { by_me: proof.is_some_and(|proof| proof.candidate.identity == holder) }
            }
            None => Status::Free,
        }
    }
}
