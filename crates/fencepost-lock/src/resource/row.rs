//! The database row that a lock protects: its committed value, one open transaction's writes, and the
//! requests blocked on it.

use super::register::Register;
use super::{CheckResult, ResourceRequest, ResourceResult, Ticket, TransactionId};
use fencepost_model::{Access, Gate};
use std::collections::VecDeque;

#[derive(Clone, Debug, Default)]
pub(super) struct Row {
    committed: Register,
    /// The writes of the transaction that has locked the row.
    staged: Option<Staged>,
    /// Requests that wait for the row's lock, in the order of arrival.
    pub queue: VecDeque<(Ticket, ResourceRequest)>,
}

/// The uncommitted writes of a transaction.
#[derive(Clone, Debug)]
pub(super) struct Staged {
    transaction: TransactionId,
    register: Register,
    /// The version that the transaction's first write was based on; `None` if it has only read, and the gate
    /// stored the read's fencing token.
    parent: Option<u64>,
}

/// Whether a request modifies the row. Even a read does if the resource records its fencing token.
fn writes(gate: Gate, request: &ResourceRequest) -> bool {
    request.operation.parent().is_some() || gate.counts_reads()
}

impl Row {
    /// Whether the request has to wait for another transaction.
    pub fn is_locked_for(&self, gate: Gate, request: &ResourceRequest) -> bool {
        let other = self.staged.as_ref().filter(|staged| Some(staged.transaction) != request.transaction);
        other.is_some() && writes(gate, request)
    }

    /// Passes a read or a write through the gate, and applies it if accepted. The request must not be blocked
    /// by another transaction.
    pub fn check(&mut self, gate: Gate, request: ResourceRequest) -> CheckResult {
        if let Some(transaction) = request.transaction {
            return CheckResult::Done(self.stage(gate, request, transaction));
        }
        if let Some(result) = self.committed.check(None, gate, request) {
            return CheckResult::Done(result);
        }
        match gate == Gate::TokenTwoStep && request.operation.parent().is_some() {
            true => CheckResult::Deferred,
            false => CheckResult::Done(self.committed.apply(gate, request)),
        }
    }

    /// Applies a write that passed its token check earlier.
    pub fn write(&mut self, gate: Gate, request: ResourceRequest) -> ResourceResult {
        self.committed.apply(gate, request)
    }

    /// Runs a request against its transaction's private copy of the row. Locks the row only if the request is
    /// accepted and changes something.
    fn stage(&mut self, gate: Gate, request: ResourceRequest, transaction: TransactionId) -> ResourceResult {
        let own = self.staged.as_ref().filter(|staged| staged.transaction == transaction);
        let mut register =
            own.map_or_else(|| self.committed.working_copy(), |staged| staged.register.clone());
        let parent = own.and_then(|staged| staged.parent);
        let early_result = register.check(Some(&self.committed), gate, request);
        if let Some(result) = early_result {
            return result;
        }
        let result = register.apply(gate, request);
        if writes(gate, &request) {
            let parent = parent.or(request.operation.parent());
            self.staged = Some(Staged { transaction, register, parent });
        }
        result
    }

    /// Unlocks the row if this transaction has locked it, and returns the transaction's writes.
    pub fn unlock(&mut self, transaction: TransactionId) -> Option<Staged> {
        self.staged.take_if(|staged| staged.transaction == transaction)
    }

    /// Commits a transaction's writes, which makes them visible to others. Returns the update to report;
    /// `None` if the transaction changed only the stored fencing token.
    pub fn publish(&mut self, staged: Staged) -> Option<Access> {
        let Staged { register, parent, .. } = staged;
        self.committed.replace(register);
        parent.map(|parent| Access::Commit { parent, version: self.committed.version() })
    }
}
