//! The replicated table of leases, and this server's timers for them.

use crate::bug::Bug;
use crate::protocol::{Lease, Outcome, Request, Slot, Snapshot, Table, Value, Verb};
use fencepost_io::report_applied;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

const EXPIRY_RETRY: Duration = Duration::from_secs(1);

/// Applies chosen values in order. A timer starts when this server learns of a lease, which is after the
/// client asked.
pub struct Replica {
    pub applied: Slot,
    table: Table,
    timers: BTreeMap<String, (Lease, Instant)>,
    ttl: Duration,
    bug: Option<Bug>,
}

impl Replica {
    pub fn new(Snapshot { slot, table }: Snapshot, ttl: Duration, bug: Option<Bug>) -> Replica {
        let mut replica = Replica { applied: slot, table, timers: BTreeMap::new(), ttl, bug };
        replica.restart_timers();
        replica
    }

    pub fn snapshot(&self) -> Snapshot {
        Snapshot { slot: self.applied, table: self.table.clone() }
    }

    pub fn restore(&mut self, snapshot: Snapshot) {
        self.applied = self.applied.max(snapshot.slot);
        self.table = snapshot.table;
        if self.bug != Some(Bug::InstallSkipsTimers) {
            self.restart_timers();
        }
    }

    fn restart_timers(&mut self) {
        let due = Instant::now() + self.ttl;
        self.timers = self.table.leases.iter().map(|(lock, lease)| (lock.clone(), (*lease, due))).collect();
    }

    pub fn holder(&self, lock: &str) -> Option<u64> {
        self.table.leases.get(lock).map(|it| it.holder)
    }

    /// Returns the expiries that a leader should propose now.
    pub fn due_expiries(&mut self) -> Vec<Value> {
        let (now, mut expiries) = (Instant::now(), Vec::new());
        for (lock, (lease, due)) in &mut self.timers {
            if *due <= now {
                *due = now + EXPIRY_RETRY;
                expiries.push(Value::Expire {
                    lock: lock.clone(),
                    token: lease.token,
                    renewed: lease.renewed,
                });
            }
        }
        expiries
    }

    /// Applies the value of the next slot. Returns `None` unless it is a client's request.
    pub fn apply(&mut self, value: &Value) -> Option<Outcome> {
        self.applied += 1;
        let outcome = match value {
            Value::Noop => None,
            Value::Request(_, request) => Some(self.execute(request)),
            Value::Expire { lock, token, renewed } => {
                if let Some(lease) = self.table.leases.get(lock)
                    && lease.token == *token
                    && (lease.renewed == *renewed || self.bug == Some(Bug::ExpiresRenewedLease))
                {
                    self.free(lock);
                }
                None
            }
        };
        report_applied(self.applied, &self.table);
        outcome
    }

    fn execute(&mut self, request: &Request) -> Outcome {
        let token = match (request.verb, self.table.leases.get(&request.lock)) {
            (_, Some(lease)) if lease.holder != request.holder => return Outcome::Refused,
            (Verb::Acquire, None) => {
                self.table.last_token += 1;
                self.table.last_token
            }
            (Verb::Acquire, Some(lease)) => lease.token,
            (Verb::Extend { token }, Some(lease)) if lease.token == token => token,
            (Verb::Release, Some(_)) => {
                self.free(&request.lock);
                return Outcome::Released;
            }
            _ => return Outcome::Refused,
        };
        let lease = Lease { holder: request.holder, token, renewed: self.applied };
        self.table.leases.insert(request.lock.clone(), lease);
        self.timers.insert(request.lock.clone(), (lease, Instant::now() + self.ttl));
        Outcome::Granted { token }
    }

    fn free(&mut self, lock: &str) {
        self.table.leases.remove(lock);
        self.timers.remove(lock);
    }
}
