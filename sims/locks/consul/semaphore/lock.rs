//! Consul's semaphore. A contender locks its own key to show that it is alive. It then adds its session to
//! the list of holders, and removes listed sessions that have no such key.

use super::HOLDERS;
use crate::consul::settings::EndOfSession;
use crate::consul::{ConsulLock, ConsulProof, ConsulSettings};
use crate::shared::contender_queue::prefix_of;
use crate::shared::polling::{TimedAcquire, repeat_attempts};
use crate::shared::recipe::permits;
use crate::shared::session::SessionId;
use crate::stores::Purpose;
use crate::stores::consul::{ConsulAnswer, ConsulCommand, ConsulFolder, ConsulQuery, ConsulView, KeyChange};
use crate::stores::log::SimMembers;
use fencepost_lock::{
    AcquireRequest, Acquired, AnyLock, Env, ErasedLock, Extended, Grant, Lease, Lock, Released, TaskHandle,
};
use fencepost_model::{Mono, Refusal, Span};
use fencepost_sim::{ClientContext, SimEnv};
use std::rc::Rc;
use std::sync::Arc;

/// The data needed to release a permit. Its `name` is the semaphore's key prefix.
type Proof = ConsulProof<SimEnv, SimMembers>;

pub(super) struct Semaphore {
    mutex: ConsulLock<SimEnv, SimMembers>,
    permits: usize,
}

impl Semaphore {
    pub fn boxed(client: ClientContext) -> Rc<dyn AnyLock> {
        let members = SimMembers::new(client.env.clone(), client.servers);
        let mut settings = ConsulSettings::of_plan(&client.plan);
        if client.plan.rules.exact_timers {
            // A contender's key ends with its session. Nobody asks for it again, so it needs no lock-delay.
            settings.behavior = EndOfSession::Delete;
            settings.lock_delay = Span::ZERO;
        }
        let mutex = ConsulLock::new(client.env, members, settings);
        ErasedLock::boxed(Semaphore { mutex, permits: permits(&client.plan.variant.settings) })
    }

    /// Tries once to acquire a permit. `None` means that the caller should retry.
    async fn try_acquire(&self, ask: &TimedAcquire) -> Option<Acquired<Proof>> {
        let (log, name, until) = (&self.mutex.log, prefix_of(&ask.name), ask.answer_by);
        let session = self.mutex.session(ask).await.done()?;
        let clean_up = session.close_on_drop();
        let own: Arc<str> = format!("{name}{:x}", session.id).into();
        let contend = ConsulCommand::Acquire { key: own.clone(), session: session.id };
        let ConsulAnswer::Acquired(key) = log.send(Purpose::Acquire, contend, until).await.done()? else {
            return None;
        };
        loop {
            let mut folder = self.read(Purpose::Acquire, &name, until).await?;
            folder.list.retain(|holder| folder.sessions.contains(holder));
            if folder.list.len() >= self.permits {
                let change = KeyChange { key: name.clone(), after: folder.modified };
                log.watch(Purpose::Acquire, change, ask.wait_until).await.done()?;
                continue;
            }
            folder.list.push(session.id);
            match self.write(Purpose::Acquire, &name, folder, until).await {
                Some(true) => break,
                Some(false) => {}
                None => return Some(Acquired::Unknown),
            }
        }
        clean_up.settled();
        let lease = Lease::until(None);
        let monitor = self.mutex.monitor(&own, key, &lease);
        let proof = ConsulProof { session, name, key, monitor };
        Some(Acquired::Granted(Grant::new(proof, lease, None)))
    }

    /// Removes the session from the list of permit holders. `None` if the outcome is unknown.
    async fn release_permit(&self, name: &Arc<str>, session: SessionId) -> Option<Released> {
        let until = self.mutex.env.mono() + self.mutex.settings.call_timeout;
        loop {
            let mut folder = self.read(Purpose::Release, name, until).await?;
            if !folder.sessions.contains(&session) {
                return Some(Released::NotHeld);
            }
            folder.list.retain(|holder| *holder != session);
            if self.write(Purpose::Release, name, folder, until).await? {
                return Some(Released::Released);
            }
        }
    }

    async fn read(&self, purpose: Purpose, name: &Arc<str>, until: Mono) -> Option<ConsulFolder> {
        match self.mutex.log.query(purpose, ConsulQuery::Folder(name.clone()), until).await.done()? {
            ConsulView::Folder(folder) => Some(folder),
            _ => None,
        }
    }

    /// Updates the list of permit holders by compare-and-swap. Returns whether that succeeded, or `None`
    /// without a reply.
    async fn write(&self, purpose: Purpose, name: &str, folder: ConsulFolder, until: Mono) -> Option<bool> {
        let key = format!("{name}{HOLDERS}").into();
        let swap = ConsulCommand::Swap { key, modified: folder.list_modified, list: folder.list };
        Some(self.mutex.log.send(purpose, swap, until).await.done()? == ConsulAnswer::Swapped(true))
    }
}

impl Lock for Semaphore {
    type Proof = Proof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Proof> {
        let ask = TimedAcquire::begin(&self.mutex.env, ask, self.mutex.settings.call_timeout);
        let attempt = async || self.try_acquire(&ask).await.ok_or(Refusal::TimedOut);
        repeat_attempts(&self.mutex.env, || self.mutex.settings.retry, ask.wait_until, attempt).await
    }

    async fn extend(&self, proof: &Proof) -> Extended {
        self.mutex.extend(proof).await
    }

    async fn release(&self, proof: &Proof) -> Released {
        proof.monitor.0.cancel();
        let _closes_session = proof.session.close_on_drop();
        self.release_permit(&proof.name, proof.session.id).await.unwrap_or(Released::Unknown)
    }
}
