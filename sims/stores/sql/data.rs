//! The protected data, if it is kept in the lock's own database.

use fencepost_lock::{CheckResult, Resource, ResourceRequest, ResourceResult};
use fencepost_model::{Gate, Plan};

/// Any session can write it, with or without the lock.
pub(super) struct ProtectedData {
    resource: Resource,
    gate: Gate,
    locks: usize,
}

impl ProtectedData {
    pub fn of(plan: &Plan) -> ProtectedData {
        let (gate, locks) = (plan.variant.gate, plan.workload.locks.len());
        ProtectedData { resource: Resource::new(gate, locks), gate, locks }
    }

    pub fn clear(&mut self) {
        self.resource = Resource::new(self.gate, self.locks);
    }

    /// One statement checks and writes, so even a flawed gate is atomic here.
    pub fn access(&mut self, request: ResourceRequest) -> ResourceResult {
        match self.resource.check(request) {
            CheckResult::Done(result) => result,
            CheckResult::Deferred => self.resource.write(request),
            CheckResult::Waits(_) => unreachable!("the transactions of a workload use the separate resource"),
        }
    }
}
