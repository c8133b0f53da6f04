//! The resource that locks protect: one versioned register per lock. A *gate*, such as a fencing-token check,
//! accepts or refuses each request. The resource is a pure state machine that handles requests in arrival
//! order.
//!
//! Most gates check a request and carry it out in one step, in [`Resource::check`]. The flawed
//! [`Gate::TokenTwoStep`] lets some time pass between the two. There, `check` only lets a write
//! through, and [`Resource::write`] carries it out later.
//!
//! # Transactions
//!
//! A request may belong to a transaction. The resource then behaves like PostgreSQL and MySQL at
//! the isolation level *read committed*, and each register is a row. See the PostgreSQL manual,
//! 13.2.1 "Read Committed Isolation Level", and the MySQL manual, 17.7.2.1 "Transaction Isolation
//! Levels".
//!
//! - A read sees committed data and what its own transaction has written. It does not wait.
//! - A write locks the row until its transaction ends. Others see it only after the commit. Other
//!   writers of the row wait, in the order in which they came. The gate checks a waiting write when
//!   its turn comes, against the data that is committed by then. So `UPDATE … WHERE version = $1`
//!   may no longer find a row.
//! - If the gate counts reads ([`Gate::counts_reads`]), a read stores its token, so it locks the
//!   row as well.
//! - A request that is refused, or that only gets an earlier answer again, changes nothing and
//!   leaves no lock behind, as in MySQL.
//! - A rollback discards all writes, including the tokens that the gate stored. So does closing
//!   the connection: [`Resource::connection_closed`].
//!
//! A transaction touches only the row of one lock. The row stays locked from the check to the write, so even
//! `Gate::TokenTwoStep` is atomic in a transaction.
//!
//! # A provider
//!
//! An external service that does jobs for owners, such as a payment service, is modelled as a
//! resource too. It has a gate, and a register for each lock whose version counts the jobs that
//! were done. Jobs ([`ResourceOperation::Charge`]) are all that it accepts. They never belong to a
//! transaction, because a charge cannot be rolled back.

mod register;
mod row;
#[cfg(test)]
mod tests;
mod ticket;

use fencepost_model::{Access, Gate, LockId, OwnerId, Site, Token};
use row::Row;
use std::collections::BTreeSet;
pub use ticket::Ticket;

/// Identifies a transaction by its owner and the acquire that it belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TransactionId {
    pub owner: OwnerId,
    /// Counts the restarts of the owner's process.
    pub life: u16,
    /// The operation number of the acquire that got the lock for this transaction.
    pub number: u32,
}

/// An operation that a client requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourceOperation {
    Read,
    Write {
        /// The version on which the new one is based.
        parent: u64,
    },
    /// A write that cancels the pending order. It raises the version by two, and so skips a claim and its record.
    Cancel {
        parent: u64,
    },
    Commit,
    RollBack,
    Charge {
        /// The job's idempotency key: the register version that the owner read before it requested the job.
        job: u64,
    },
}

impl ResourceOperation {
    pub const fn site(self) -> Site {
        match self {
            ResourceOperation::Charge { .. } => Site::Provider,
            _ => Site::Resource,
        }
    }

    /// The version on which a write or a job is based; `None` if nothing is written.
    pub const fn parent(self) -> Option<u64> {
        match self {
            ResourceOperation::Write { parent }
            | ResourceOperation::Cancel { parent }
            | ResourceOperation::Charge { job: parent } => Some(parent),
            ResourceOperation::Read | ResourceOperation::Commit | ResourceOperation::RollBack => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResourceRequest {
    /// The lock that protects the register to access.
    pub lock: LockId,
    pub operation: ResourceOperation,
    /// The fencing token of the tenure; `None` if the lock issues none.
    pub token: Option<Token>,
    /// The operation's number within the tenure, starting at 1.
    pub sequence: u32,
    /// The transaction that it belongs to; `None` if the operation is committed at once.
    pub transaction: Option<TransactionId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourceReply {
    Read {
        version: u64,
    },
    Written {
        /// The version that the write created. For a job at the provider, the number of jobs done so far.
        version: u64,
    },
    /// The gate refused the request, because its token or its parent version is too old.
    Refused,
    Committed,
    RolledBack,
    /// The transaction was already over when the request arrived.
    AlreadyEnded,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResourceResult {
    /// The operation to report to the checkers. `None` if a duplicate request got a cached reply, or if a
    /// transaction ended without writes.
    pub decided: Option<Decision>,
    pub reply: ResourceReply,
}

/// An operation on the resource, and whether it was accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Decision {
    pub access: Access,
    pub accepted: bool,
}

/// The state of a request after [`Resource::check`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckResult {
    /// The request was carried out or refused.
    Done(ResourceResult),
    /// The write passed a non-atomic token check. The caller must apply it later with [`Resource::write`].
    Deferred,
    /// The request waits for a row that another transaction has locked. [`Resource::next_ready`] returns it
    /// when its turn comes.
    Waits(Ticket),
}

/// The data that the locks protect, one register per lock. The fencing tokens that it has seen are as durable
/// as the data.
#[derive(Clone, Debug)]
pub struct Resource {
    gate: Gate,
    rows: Vec<Row>,
    /// Database rows that a transaction has just unlocked, and whose blocked requests have yet to be retried.
    unlocked: BTreeSet<LockId>,
    /// Transactions that have ended, but whose connections are still open.
    ended: BTreeSet<TransactionId>,
    tickets: Ticket,
}

impl Resource {
    /// Creates a register at version 0 for each of `locks` locks.
    pub fn new(gate: Gate, locks: usize) -> Resource {
        let (unlocked, ended) = (BTreeSet::new(), BTreeSet::new());
        Resource { gate, rows: vec![Row::default(); locks], unlocked, ended, tickets: Ticket::default() }
    }

    /// Handles an incoming request. Carries it out, unless the gate refuses it or another transaction has
    /// locked its row.
    ///
    /// Panics if the gate compares tokens and the request has none, or if a commit or a rollback names no
    /// transaction. Scenarios that would cause this are refused before they run.
    pub fn check(&mut self, request: ResourceRequest) -> CheckResult {
        if request.transaction.is_some_and(|id| self.ended.contains(&id)) {
            return CheckResult::Done(ResourceResult { decided: None, reply: ResourceReply::AlreadyEnded });
        }
        let row = &mut self.rows[request.lock.index()];
        match request.operation {
            ResourceOperation::Commit => CheckResult::Done(self.commit(request)),
            ResourceOperation::RollBack => CheckResult::Done(self.roll_back(request)),
            _ if row.is_locked_for(self.gate, &request) => {
                let ticket = self.tickets.issue();
                row.queue.push_back((ticket, request));
                CheckResult::Waits(ticket)
            }
            _ => row.check(self.gate, request),
        }
    }

    /// Applies a write that passed a non-atomic token check earlier, without checking it again. Not used in
    /// transactions.
    pub fn write(&mut self, request: ResourceRequest) -> ResourceResult {
        self.rows[request.lock.index()].write(self.gate, request)
    }

    /// Returns the next request whose wait for a row is over, with its new state. Call this after
    /// every request and every [`Resource::connection_closed`], until it returns `None`.
    pub fn next_ready(&mut self) -> Option<(Ticket, ResourceRequest, CheckResult)> {
        while let Some(lock) = self.unlocked.first().copied() {
            let row = &mut self.rows[lock.index()];
            match row.queue.front().copied() {
                Some((ticket, request)) if !row.is_locked_for(self.gate, &request) => {
                    row.queue.pop_front();
                    return Some((ticket, request, row.check(self.gate, request)));
                }
                _ => self.unlocked.remove(&lock),
            };
        }
        None
    }

    /// Ends a transaction whose connection was closed. Rolls it back if it is not over yet, and
    /// drops its waiting requests.
    pub fn connection_closed(&mut self, transaction: TransactionId) {
        self.ended.remove(&transaction);
        for (index, row) in self.rows.iter_mut().enumerate() {
            row.queue.retain(|(_, request)| request.transaction != Some(transaction));
            if row.unlock(transaction).is_some() {
                self.unlocked.insert(LockId(index as u16));
            }
        }
    }

    fn commit(&mut self, request: ResourceRequest) -> ResourceResult {
        let update = self.end(request).and_then(|(row, staged)| row.publish(staged));
        let decided = update.map(|access| Decision { access, accepted: true });
        ResourceResult { decided, reply: ResourceReply::Committed }
    }

    fn roll_back(&mut self, request: ResourceRequest) -> ResourceResult {
        self.end(request);
        ResourceResult { decided: None, reply: ResourceReply::RolledBack }
    }

    /// Ends a transaction and unlocks its row. Returns the row and the transaction's uncommitted writes;
    /// `None` if it had not locked the row.
    fn end(&mut self, request: ResourceRequest) -> Option<(&mut Row, row::Staged)> {
        let id = request.transaction.expect("a commit or rollback names its transaction");
        self.ended.insert(id);
        let row = &mut self.rows[request.lock.index()];
        let staged = row.unlock(id)?;
        self.unlocked.insert(request.lock);
        Some((row, staged))
    }
}
