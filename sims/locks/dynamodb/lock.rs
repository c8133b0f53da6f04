//! Acquire, extend, release and status of the DynamoDB lock client.

use super::lock_item::{LockItem, new_version};
use super::{DynamoDbDefect, DynamoDbSettings};
use crate::shared::background_renewal::{OwnedTask, until_expired};
use crate::shared::polling::pause_before_retry;
use crate::stores::Purpose;
use crate::stores::items::{Expected, Items, Swap};
use fencepost_lock::{
    AcquireRequest, Acquired, Env, Extended, Grant, Lock, Notify, Released, Reply, Status, TaskHandle,
};
use fencepost_model::{Mono, Refusal};
use fencepost_sim::{ClientContext, SimEnv, SimTask};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// A model of `AmazonDynamoDBLockClient`. DynamoDB expires nothing: each client times leases on its own
/// clock.
pub(super) struct DynamoDbLock {
    env: SimEnv,
    items: Items,
    settings: DynamoDbSettings,
    checks_expiry: bool,
    /// The latest record version that this client has read for each lock, and when it first read that
    /// version. A contender may take over the lock once the version has stayed the same for a whole lease.
    observed: RefCell<BTreeMap<Arc<str>, (u64, Mono)>>,
}

pub(super) struct DynamoDbProof {
    item: Rc<LockItem>,
    /// The background tasks that send heartbeats and notify the owner when the lease expires.
    tasks: Vec<OwnedTask<SimTask>>,
}

impl DynamoDbLock {
    pub fn new(client: &ClientContext) -> DynamoDbLock {
        let settings = DynamoDbSettings::of_plan(&client.plan);
        let (env, items) = (client.env.clone(), Items::new(client, settings.command_timeout));
        let checks_expiry = settings.checks_expiry(&client.plan.workload);
        DynamoDbLock { env, items, settings, checks_expiry, observed: RefCell::default() }
    }

    /// Reads the lock's item, and returns the write condition for acquiring it. `None` if it cannot be
    /// acquired now.
    async fn write_condition(&self, key: &Arc<str>) -> Option<Expected> {
        let read_at = self.env.mono();
        let Reply::Done(found) = self.items.read(Purpose::Acquire, key).await else { return None };
        let Some(version) = found else { return Some(Expected::Absent) };
        let (now, mut observed) = (self.env.mono(), self.observed.borrow_mut());
        if let Some((_, since)) = observed.get(key).filter(|(known, _)| *known == version) {
            return (now > *since + self.settings.takeover_wait()).then_some(Expected::Value(version));
        }
        let since = if self.settings.has(DynamoDbDefect::LookupTimeBeforeRead) { read_at } else { now };
        observed.insert(key.clone(), (version, since));
        None
    }

    fn grant(&self, key: Arc<str>, version: u64, deadline: Mono) -> Grant<DynamoDbProof> {
        let item = Rc::new(LockItem {
            env: self.env.clone(),
            items: self.items.clone(),
            key,
            validity: self.settings.validity(),
            version: Cell::new(version),
            is_in_doubt: Cell::new(false),
            is_busy: Cell::new(false),
            has_waiter: Cell::new(false),
            idle: Notify::new(),
        });
        let mut grant = Grant::until(deadline, DynamoDbProof { item: item.clone(), tasks: Vec::new() });
        if let Some(period) = self.settings.renew {
            let lease = grant.lease.clone();
            let heartbeats = async move { item.send_heartbeats(period, &lease).await };
            grant.proof.tasks.push(OwnedTask(self.env.spawn(heartbeats)));
        }
        if self.settings.loss_notice {
            let (env, lease) = (self.env.clone(), grant.lease.clone());
            grant.proof.tasks.push(OwnedTask(self.env.spawn(async move {
                until_expired(&env, &lease).await;
                lease.lose();
            })));
        }
        grant
    }
}

impl Lock for DynamoDbLock {
    type Proof = DynamoDbProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<DynamoDbProof> {
        if self.settings.has(DynamoDbDefect::PassiveNeverTakesOver) {
            self.observed.borrow_mut().remove(&ask.name);
        }
        loop {
            if let Some(expected) = self.write_condition(&ask.name).await {
                let (version, deadline) =
                    (new_version(&self.env), self.env.mono() + self.settings.validity());
                let swap = Swap { expected, value: Some(version), lives: None };
                match self.items.swap(Purpose::Acquire, &ask.name, swap).await {
                    Reply::Done(Some(_)) if !self.checks_expiry || self.env.mono() < deadline => {
                        return Acquired::Granted(self.grant(ask.name, version, deadline));
                    }
                    // The library does not undo an unanswered or late acquire. If the write succeeded, all
                    // clients, including this one, must wait out its lease.
                    Reply::Done(Some(_)) | Reply::Unknown => return Acquired::Unknown,
                    Reply::Done(None) | Reply::Refused => {}
                }
            }
            if !pause_before_retry(&self.env, self.settings.poll(), ask.wait_until).await {
                return Acquired::Refused(Refusal::TimedOut);
            }
        }
    }

    async fn extend(&self, proof: &DynamoDbProof) -> Extended {
        proof.item.heartbeat().await
    }

    async fn release(&self, proof: &DynamoDbProof) -> Released {
        let turn = proof.item.turn().await;
        proof.tasks.iter().for_each(|task| task.0.cancel());
        proof.item.replace(turn, Purpose::Release, None).await.released_if(|was_held| was_held)
    }

    async fn status(&self, name: Arc<str>, proof: Option<&DynamoDbProof>) -> Status {
        let own = || proof.map(|proof| proof.item.version.get());
        let before = own();
        let Reply::Done(found) = self.items.read(Purpose::Status, &name).await else {
            return Status::Unknown;
        };
        match found {
            None => Status::Free,
            _ if found == before || found == own() => Status::Held { by_me: true },
            // We cannot tell who holds the lock: the unfamiliar version may come from one of our own
            // heartbeats that ran during the read or went unanswered.
            _ if before != own() || proof.is_some_and(|proof| proof.item.is_in_doubt.get()) => {
                Status::Unknown
            }
            _ => Status::Held { by_me: false },
        }
    }
}
