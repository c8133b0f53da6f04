//! A candidate for the leadership: reads the lease, and takes or renews it.

use super::{KubernetesDefect, KubernetesLock, KubernetesSettings};
use crate::stores::Purpose;
use crate::stores::kubernetes::{
    LeaseAnswer, LeaseObject, LeaseObjects, LeaseQuery, LeaseRecord, LeaseUpdate,
};
use crate::stores::log::{LogClient, Members};
use fencepost_lock::{Env, Lease, Released, Reply};
use fencepost_model::{Mono, Span};
use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

/// The latest version of the `Lease` object that this process has read, and when it first read that version.
pub(super) type Observed = Cell<Option<(LeaseObject, Mono)>>;

/// A contender in the leader election with its own random identity (`LeaderElector` in client-go).
pub(super) struct Candidate<E, P> {
    pub env: E,
    pub log: LogClient<E, P, LeaseObjects>,
    pub settings: Rc<KubernetesSettings>,
    pub name: Arc<str>,
    pub identity: u64,
    /// The last lease seen, shared by all candidates of a process. Otherwise a short-lived candidate would
    /// never watch a dead holder's lease long enough to take it over.
    observed: Rc<Observed>,
}

impl<E: Env, P: Members<LeaseObjects>> Candidate<E, P> {
    pub fn new(lock: &KubernetesLock<E, P>, name: Arc<str>) -> Self {
        // The identity must not be zero, which means "no holder".
        let identity = lock.env.holder_id() | 1;
        let (env, log, settings) = (lock.env.clone(), lock.log.clone(), lock.settings.clone());
        let observed = lock.observed.borrow_mut().entry(name.clone()).or_default().clone();
        Candidate { env, log, settings, name, identity, observed }
    }

    /// Whether this candidate is the holder, as far as it knows.
    pub fn leads(&self) -> bool {
        self.observed.get().is_some_and(|(object, _)| object.record.holder == Some(self.identity))
    }

    /// Takes the lease if it is free or has run out, or renews it. Returns whether that is confirmed.
    pub async fn acquire_or_renew(&self, purpose: Purpose, until: Mono) -> bool {
        let now = self.env.mono();
        // Fast path: the holder updates the lease without reading it first.
        if self.leads() && self.is_valid(now) && self.write(purpose, self.record(), until).await {
            return true;
        }
        if !self.read(purpose, until).await {
            return false;
        }
        let held = self.observed.get().is_some_and(|(object, _)| object.record.holder.is_some());
        if held && !self.leads() && self.is_valid(now) {
            return false;
        }
        self.write(purpose, self.record(), until).await
    }

    /// Clears the holder of the lease, retrying after conflicts until the deadline `until`.
    pub async fn release(&self, until: Mono) -> Released {
        let free = || LeaseRecord { holder: None, duration: Span::from_secs(1), renewed: self.env.wall() };
        while self.env.mono() < until && self.read(Purpose::Release, until).await {
            if !self.leads() {
                return Released::NotHeld;
            }
            if self.write(Purpose::Release, free(), until).await {
                return Released::Released;
            }
        }
        Released::Unknown
    }

    fn record(&self) -> LeaseRecord {
        LeaseRecord { holder: Some(self.identity), duration: self.settings.ttl, renewed: self.env.wall() }
    }

    /// Whether the last observed lease has not expired yet. It is timed from when this process first saw its
    /// version, so the candidates' clocks need not agree.
    fn is_valid(&self, now: Mono) -> bool {
        let Some((object, since)) = self.observed.get() else { return false };
        if self.settings.has(KubernetesDefect::ComparesWallClocks) {
            return self.env.wall().0 < object.record.renewed.0 + object.record.duration.0 as i64;
        }
        now < since + object.record.duration
    }

    fn request_until(&self, until: Mono) -> Mono {
        until.min(self.env.mono() + self.settings.command_timeout)
    }

    async fn read(&self, purpose: Purpose, until: Mono) -> bool {
        let query = LeaseQuery { name: self.name.clone() };
        let Reply::Done(found) = self.log.query(purpose, query, self.request_until(until)).await else {
            return false;
        };
        let is_known =
            self.observed.get().map(|(object, _)| object.version) == found.map(|object| object.version);
        if !is_known {
            self.observed.set(found.map(|object| (object, self.env.mono())));
        }
        true
    }

    /// Updates the lease, provided that it has not changed since it was last seen.
    async fn write(&self, purpose: Purpose, record: LeaseRecord, until: Mono) -> bool {
        let replaces = self.observed.get().map(|(object, _)| object.version);
        let update = LeaseUpdate { name: self.name.clone(), replaces, record };
        let timeout = self.settings.acquire_timeout.filter(|_| purpose == Purpose::Acquire);
        let written = self.log.send_patiently(purpose, update, self.request_until(until), timeout).await;
        let Reply::Done(LeaseAnswer::Written { version }) = written else { return false };
        self.observed.set(Some((LeaseObject { version, record }, self.env.mono())));
        true
    }

    /// Keeps renewing the lease. If renewals fail for as long as `renew-deadline`, tells the owner that it
    /// has lost the leadership.
    pub async fn keep_leading(&self, lease: Lease) {
        loop {
            self.env.sleep(self.settings.renew).await;
            let until = self.env.mono() + self.settings.renew_deadline;
            while !self.acquire_or_renew(Purpose::Extend, until).await {
                let next = self.env.mono() + self.settings.renew;
                if next < until {
                    self.env.sleep_until(next).await;
                } else if self.settings.has(KubernetesDefect::LeaderNeverTold) {
                    self.env.sleep(self.settings.renew).await;
                } else {
                    self.env.sleep_until(until).await;
                    if self.settings.release_first {
                        self.release(until + self.settings.renew_deadline).await;
                    }
                    if self.settings.loss_notice {
                        lease.lose();
                    }
                    return;
                }
            }
        }
    }
}
