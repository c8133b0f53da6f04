//! Acquire, renewal, release and status of a lock that is a row.

use super::commands::LockRows;
use super::defects::SqlTableDefect;
use crate::shared::background_renewal::OwnedTask;
use crate::shared::polling::pause_in_background;
use crate::stores::Purpose;
use crate::stores::sql::{RowCondition, RowStatement, SqlAnswer};
use fencepost_lock::{
    AcquireRequest, Acquired, DataAccess, Env, Extended, Grant, Lease, Lock, Released, Reply,
    ResourceRequest, Status, TaskHandle, race,
};
use fencepost_model::{Mono, Refusal, Site, Span, Token, Wall};
use fencepost_sim::SimTask;
use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

pub(super) struct TableLock(pub Rc<LockRows>);

/// A row that an acquire has written, or may have written.
struct OwnRow {
    rows: Rc<LockRows>,
    name: Arc<str>,
    owner: u64,
    /// The lease's deadline. It is tracked even if the lock does not expose it to the owner.
    until: Cell<Mono>,
    /// The end of the lease by the client's wall clock; `None` unless the renewal checks it.
    expiry: Cell<Option<Wall>>,
}

pub(super) struct TableProof {
    row: Rc<OwnRow>,
    renewal: Option<OwnedTask<SimTask>>,
    sent: Mono,
}

/// A guard that frees the lock's row in the background if an acquire ends with an unknown outcome.
struct UnknownOutcome(Option<Rc<OwnRow>>);

impl Drop for UnknownOutcome {
    fn drop(&mut self) {
        let Some(row) = self.0.take() else { return };
        let client = &row.rows.setup.client;
        if !client.has(SqlTableDefect::AmbiguousAcquireAbandoned) {
            row.clean_up(client.ttl);
        }
    }
}

impl OwnRow {
    fn deadline(&self) -> Option<Mono> {
        self.rows.setup.lease.deadline.then(|| self.until.get())
    }

    /// Frees the lock's row in the background, retrying on failure. If the row is not found, keeps trying for
    /// `retry_for`, because a delayed acquire may still write it.
    fn clean_up(self: &Rc<Self>, retry_for: Span) {
        if !self.rows.setup.client.clean_up {
            return;
        }
        let row = self.clone();
        self.rows.driver.env.spawn(async move {
            let (env, client) = (&row.rows.driver.env, &row.rows.setup.client);
            let (end, mut pause) = (env.mono() + retry_for, client.retry_min);
            loop {
                let is_last = env.mono() >= end;
                let slowest = match row.rows.clear_row(&row.name, RowCondition::Owner(row.owner)).await {
                    Reply::Done(SqlAnswer::Row(_)) => return,
                    Reply::Done(SqlAnswer::Nothing) if is_last => return,
                    // The row is gone, so further attempts are only a precaution.
                    Reply::Done(SqlAnswer::Nothing) if env.skips_long_waits() => retry_for,
                    _ => client.command_timeout,
                };
                pause_in_background(env, pause).await;
                pause = pause.saturating_mul(4).min(slowest);
            }
        });
    }

    fn expiry_from_now(&self) -> Option<Wall> {
        let client = &self.rows.setup.client;
        let is_checked = client.renew_checks_clock && client.renew.is_some();
        is_checked.then(|| Wall(self.rows.driver.env.wall().0 + client.ttl.0 as i64))
    }

    async fn extend(&self) -> Extended {
        let sent = self.rows.driver.env.mono();
        let expiry = self.expiry_from_now();
        match self.rows.extend(&self.name, self.owner).await {
            Reply::Done(SqlAnswer::Row(_)) => {
                self.until.set(sent + self.rows.setup.lease.validity());
                self.expiry.set(expiry);
                Extended::Until(self.deadline())
            }
            Reply::Done(SqlAnswer::Nothing) => Extended::NotHeld,
            Reply::Done(_) | Reply::Refused | Reply::Unknown => Extended::Unknown,
        }
    }

    /// Renews the lease until it is lost, and then tells the owner if the settings say so.
    async fn keep_renewing(self: Rc<Self>, every: Span, lease: Lease) {
        let (env, setup) = (&self.rows.driver.env, &self.rows.setup);
        let renewals = async {
            loop {
                env.sleep(every).await;
                if self.expiry.get().is_some_and(|expiry| env.wall() >= expiry) {
                    return;
                }
                let before = self.until.get();
                match self.extend().await {
                    // Ignore a renewal that succeeds after the deadline: the owner already considers the lock
                    // lost.
                    Extended::Until(Some(_)) if env.mono() >= before => return,
                    Extended::Until(deadline) => lease.renew(deadline),
                    Extended::Unknown if setup.client.renew_after_error => {}
                    _ => return,
                }
            }
        };
        if !setup.lease.loss_notice {
            return renewals.await;
        }
        let expiry = async {
            while env.mono() < self.until.get() {
                env.sleep_until(self.until.get()).await;
            }
        };
        race(expiry, renewals).await;
        lease.lose();
    }

    /// `sent` is the time of the request, from which ShedLock counts `min-hold`.
    fn grant(self: Rc<Self>, version: u64, sent: Mono) -> Grant<TableProof> {
        let (env, client) = (&self.rows.driver.env, &self.rows.setup.client);
        let (lease, token) = (Lease::until(self.deadline()), client.fencing.then_some(Token(version)));
        let renewal =
            client.renew.map(|every| OwnedTask(env.spawn(self.clone().keep_renewing(every, lease.clone()))));
        Grant::new(TableProof { row: self, renewal, sent }, lease, token)
    }
}

impl Lock for TableLock {
    type Proof = TableProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<TableProof> {
        let (env, lease) = (&self.0.driver.env, &self.0.setup.lease);
        // The owner id must not be zero, which means "no owner".
        let owner = env.holder_id() | 1;
        let row = Rc::new(OwnRow {
            rows: self.0.clone(),
            name: ask.name,
            owner,
            until: Cell::new(Mono(0)),
            expiry: Cell::new(None),
        });
        loop {
            let (sent, mut unknown) = (env.mono(), UnknownOutcome(Some(row.clone())));
            row.until.set(sent + lease.validity());
            row.expiry.set(row.expiry_from_now());
            let reply = self.0.take(&row.name, owner).await;
            let now = env.mono();
            let has_expired = (lease.deadline || lease.loss_notice) && now >= row.until.get();
            let is_late = has_expired || lease.expiry && now > sent + lease.command_timeout;
            match reply {
                Reply::Done(SqlAnswer::Row(taken)) if !is_late => {
                    unknown.0 = None;
                    return Acquired::Granted(row.grant(taken.version, sent));
                }
                Reply::Done(SqlAnswer::Row(_)) | Reply::Unknown => return Acquired::Unknown,
                Reply::Done(_) | Reply::Refused => unknown.0 = None,
            }
            let next = now + env.random_span(lease.retry_min, lease.retry_max);
            if next >= ask.wait_until {
                return Acquired::Refused(Refusal::TimedOut);
            }
            env.sleep_until_retry(next).await;
        }
    }

    async fn extend(&self, proof: &TableProof) -> Extended {
        proof.row.extend().await
    }

    fn access_data(&self, _: &TableProof, request: ResourceRequest, deadline: Mono) -> Option<DataAccess> {
        if !self.0.setup.server.keeps_data() || request.operation.site() != Site::Resource {
            return None;
        }
        let rows = self.0.clone();
        Some(Box::pin(async move { rows.driver.access_data_pooled(request, deadline).await }))
    }

    async fn release(&self, proof: &TableProof) -> Released {
        proof.renewal.iter().for_each(|task| task.0.cancel());
        let env = &self.0.driver.env;
        if let Some(least) = self.0.setup.client.min_hold {
            env.sleep_until(proof.sent + least).await;
        }
        let is_blind = self.0.setup.client.has(SqlTableDefect::ReleaseNoOwnerCheck);
        let condition = if is_blind { RowCondition::Always } else { RowCondition::Owner(proof.row.owner) };
        match self.0.clear_row(&proof.row.name, condition).await {
            Reply::Done(SqlAnswer::Row(_)) => Released::Released,
            Reply::Done(SqlAnswer::Nothing) => Released::NotHeld,
            _ => {
                proof.row.clean_up(Span::ZERO);
                Released::Unknown
            }
        }
    }

    async fn status(&self, name: Arc<str>, proof: Option<&TableProof>) -> Status {
        match self.0.run(Purpose::Status, &name, RowStatement::Select).await {
            Reply::Done(SqlAnswer::Row(row)) if row.owner != 0 => {
                Status::Held { by_me: proof.is_some_and(|proof| proof.row.owner == row.owner) }
            }
            Reply::Done(SqlAnswer::Row(_) | SqlAnswer::Nothing) => Status::Free,
            _ => Status::Unknown,
        }
    }
}
