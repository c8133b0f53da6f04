//! Passes the calls of a workload, which runs in the simulator's tasks, to a lock that runs on tokio.
//!
//! Everything of the lock stays on tokio's side, because its destructors may need the runtime.

use super::machine::{Call, report};
use fencepost_lock::{
    AcquireRequest, Acquired, AnyLock, AnyProof, Env, Extended, Grant, Lease, LeaseChange, LocalBoxFuture,
    Lock, ReentryResult, Released, Status, TaskHandle, channel,
};
use fencepost_model::OpTag;
use fencepost_sim::{MessageLabel, ServerContext, SimEnv, SimTask};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use tokio::task::AbortHandle;

tokio::task_local! {
    /// The owner's call that a task carries out.
    static CALL: Option<OpTag>;
}

/// The work that waits for a client's runtime.
pub(super) type Jobs = Rc<RefCell<Vec<Box<dyn FnOnce(&Rc<Client>)>>>>;

/// Tells the simulator that the running call has chosen this id.
pub(crate) fn name_attempt(id: u64) {
    if let Ok(Some(call)) = CALL.try_with(|call| *call) {
        report(|| Call::Attempt(id, call));
    }
}

/// tokio's side. Calls are numbered, and a proof has the number of its acquire.
pub(super) struct Client {
    lock: Rc<dyn AnyLock>,
    jobs: Jobs,
    open: RefCell<BTreeMap<u64, OpenCall>>,
    proofs: RefCell<BTreeMap<u64, AnyProof>>,
}

struct OpenCall {
    task: AbortHandle,
    label: MessageLabel,
    /// The tag of an acquire that has sent nothing so far.
    unsent: Option<OpTag>,
}

impl Client {
    pub fn new(lock: Rc<dyn AnyLock>, jobs: Jobs) -> Rc<Client> {
        Rc::new(Client { lock, jobs, open: RefCell::default(), proofs: RefCell::default() })
    }

    pub fn do_jobs(self: &Rc<Client>) {
        self.jobs.take().into_iter().for_each(|job| job(self));
    }

    /// Takes what is written now for a request of the newest open call, and returns its label.
    pub fn label_request(&self, world: &mut ServerContext<'_>) -> Option<MessageLabel> {
        let mut open = self.open.borrow_mut();
        let call = open.values_mut().next_back()?;
        call.unsent.take().into_iter().for_each(|acquire| world.report_acquire_sent(acquire));
        Some(call.label)
    }

    fn proof(&self, number: u64) -> AnyProof {
        self.proofs.borrow()[&number].clone()
    }
}

/// The simulator's side: the lock that the workload uses.
#[derive(Clone)]
pub(super) struct Remote {
    env: SimEnv,
    jobs: Jobs,
    last_number: Rc<Cell<u64>>,
}

/// A call or a proof on tokio's side, which is dropped there when this is.
pub(super) struct Ticket {
    remote: Remote,
    number: u64,
    /// Whether anything is left on tokio's side.
    is_open: bool,
    /// The task that passes on the changes of a lease.
    relay: Option<SimTask>,
}

impl Remote {
    pub fn new(env: SimEnv, jobs: Jobs) -> Remote {
        // These belong to the process's last life.
        jobs.take();
        Remote { env, jobs, last_number: Rc::default() }
    }

    fn post(&self, job: impl FnOnce(&Rc<Client>) + 'static) {
        self.jobs.borrow_mut().push(Box::new(job));
        self.env.wake_program();
    }

    /// Runs a call as a task of tokio. `start` gets the call's number.
    async fn call<T: 'static>(
        &self,
        label: MessageLabel,
        start: impl FnOnce(&Rc<Client>, u64) -> LocalBoxFuture<T> + 'static,
    ) -> (T, Ticket) {
        let (number, tag) = (self.last_number.replace(self.last_number.get() + 1), self.env.running_call());
        let mut ticket = Ticket { remote: self.clone(), number, is_open: true, relay: None };
        let (answer, mut answered) = channel();
        self.post(move |client| {
            let (work, shared) = (CALL.scope(tag, start(client, number)), client.clone());
            let task = tokio::task::spawn_local(async move {
                answer.send(work.await);
                shared.open.borrow_mut().remove(&number);
            });
            let unsent = tag.filter(|tag| tag.is_acquire());
            client.open.borrow_mut().insert(number, OpenCall { task: task.abort_handle(), label, unsent });
        });
        // Without an answer the process has died, and this task is about to be dropped.
        let Some(result) = answered.receive().await else { return std::future::pending().await };
        ticket.is_open = false;
        (result, ticket)
    }

    async fn with_proof<T: 'static>(
        &self,
        label: MessageLabel,
        &Ticket { number, .. }: &Ticket,
        start: fn(&dyn AnyLock, AnyProof) -> LocalBoxFuture<T>,
    ) -> T {
        self.call(label, move |client, _| start(&*client.lock, client.proof(number))).await.0
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.relay.iter().for_each(TaskHandle::cancel);
        let number = self.number;
        if self.is_open {
            self.remote.post(move |client| {
                client.open.borrow_mut().remove(&number).into_iter().for_each(|call| call.task.abort());
                client.proofs.borrow_mut().remove(&number);
            });
        }
    }
}

impl Lock for Remote {
    type Proof = Ticket;

    async fn acquire(&self, mut ask: AcquireRequest) -> Acquired<Ticket> {
        let held = ask.held.take().and_then(|proof| Some(proof.downcast_ref::<Ticket>()?.number));
        let (change, mut changes) = channel();
        let start = move |client: &Rc<Client>, number| -> LocalBoxFuture<_> {
            let acquire =
                client.lock.acquire(AcquireRequest { held: held.map(|it| client.proof(it)), ..ask });
            let client = client.clone();
            Box::pin(async move {
                match acquire.await {
                    Acquired::Granted(Grant { proof, lease, token, slot }) => {
                        client.proofs.borrow_mut().insert(number, proof);
                        lease.is_lost().then(|| change.send(LeaseChange::Lost));
                        lease.listen(move |it| change.send(it));
                        Ok((lease.deadline(), token, slot))
                    }
                    Acquired::Refused(reason) => Err(Some(reason)),
                    Acquired::Unknown => Err(None),
                }
            })
        };
        let (result, mut proof) = self.call(MessageLabel::ACQUIRE, start).await;
        let (deadline, token, slot) = match result {
            Ok(granted) => granted,
            Err(refusal) => return refusal.map_or(Acquired::Unknown, Acquired::Refused),
        };
        // The owner's lease reports to the simulator, which it cannot do while the runtime runs.
        let lease = Lease::until(deadline);
        let owners = lease.clone();
        proof.is_open = true;
        proof.relay = Some(self.env.spawn(async move {
            while let Some(change) = changes.receive().await {
                match change {
                    LeaseChange::Renewed(deadline) => owners.renew(deadline),
                    LeaseChange::Lost => owners.lose(),
                }
            }
        }));
        Acquired::Granted(Grant { proof, lease, token, slot })
    }

    async fn extend(&self, proof: &Ticket) -> Extended {
        self.with_proof(MessageLabel::EXTEND, proof, |lock, proof| lock.extend(proof)).await
    }

    async fn enter(&self, proof: &Ticket) -> ReentryResult {
        self.with_proof(MessageLabel::ACQUIRE, proof, |lock, proof| lock.enter(proof)).await
    }

    async fn leave(&self, proof: &Ticket) -> ReentryResult {
        self.with_proof(MessageLabel::RELEASE, proof, |lock, proof| lock.leave(proof)).await
    }

    async fn release(&self, proof: &Ticket) -> Released {
        self.with_proof(MessageLabel::RELEASE, proof, |lock, proof| lock.release(proof)).await
    }

    async fn status(&self, name: Arc<str>, proof: Option<&Ticket>) -> Status {
        let held = proof.map(|proof| proof.number);
        let start = move |client: &Rc<Client>, _| client.lock.status(name, held.map(|it| client.proof(it)));
        self.call(MessageLabel::STATUS, start).await.0
    }
}
