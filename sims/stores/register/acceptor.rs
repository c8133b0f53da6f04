//! The Paxos acceptor, which decides how a node answers a request.

use super::{AcceptedVersion, Ballot, RegisterAnswer, RegisterRequest};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The state of one register on one node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RegisterState {
    /// The largest ballot that was promised. Nothing is accepted under a smaller one.
    pub promised: Ballot,
    /// The version that was accepted last.
    pub accepted: Option<AcceptedVersion>,
}

impl RegisterState {
    /// The ballot of the last accepted version; `None` if no version was accepted.
    pub(super) fn accepted_ballot(&self) -> Option<Ballot> {
        self.accepted.map(|accepted| accepted.ballot)
    }
}

/// Whether a node enforces the Paxos rule to reject writes with a smaller ballot than it has promised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BallotCheck {
    /// The node accepts nothing under a smaller ballot than it has promised.
    Enforced,
    /// The node accepts every write, whatever its ballot.
    Ignored,
}

/// The registers of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acceptor {
    ballots: BallotCheck,
    registers: BTreeMap<Arc<str>, RegisterState>,
}

impl Acceptor {
    pub fn new(ballots: BallotCheck) -> Acceptor {
        Acceptor { ballots, registers: BTreeMap::new() }
    }

    /// Executes a request. Returns the answer, and the register if it has changed.
    pub fn execute(&mut self, request: &RegisterRequest) -> (RegisterAnswer, Option<RegisterState>) {
        match request {
            RegisterRequest::Read { key } => (RegisterAnswer::State(self.register(key).accepted), None),
            RegisterRequest::Prepare { key, ballot } => {
                let register = self.registers.entry(key.clone()).or_default();
                if *ballot < register.promised {
                    return (RegisterAnswer::Outbid(register.promised), None);
                }
                let changed = register.promised != *ballot;
                register.promised = *ballot;
                (RegisterAnswer::State(register.accepted), changed.then_some(*register))
            }
            RegisterRequest::Accept { key, ballot, version } => {
                let register = self.registers.entry(key.clone()).or_default();
                if *ballot < register.promised && self.ballots == BallotCheck::Enforced {
                    return (RegisterAnswer::Outbid(register.promised), None);
                }
                let changed = register.accepted_ballot() != Some(*ballot);
                register.promised = register.promised.max(*ballot);
                register.accepted = Some(AcceptedVersion { ballot: *ballot, version: *version });
                (RegisterAnswer::Accepted, changed.then_some(*register))
            }
        }
    }

    /// The state of a register; an empty one if there was never a request for it.
    pub fn register(&self, key: &str) -> RegisterState {
        self.registers.get(key).copied().unwrap_or_default()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&Arc<str>, &RegisterState)> {
        self.registers.iter()
    }

    /// Sets a register to the state that was found on disk.
    pub(super) fn set(&mut self, key: &Arc<str>, register: RegisterState) {
        self.registers.insert(key.clone(), register);
    }
}

#[cfg(test)]
mod tests {
    use super::super::Version;
    use super::*;
    use fencepost_model::StoreValue;

    fn key() -> Arc<str> {
        Arc::from("orders")
    }

    fn ballot(number: u64) -> Ballot {
        Ballot { number, tie_breaker: 7 }
    }

    fn prepare(number: u64) -> RegisterRequest {
        RegisterRequest::Prepare { key: key(), ballot: ballot(number) }
    }

    fn accept(number: u64, content: u64) -> RegisterRequest {
        let version = Version { number, content: Some(StoreValue::Opaque(content)) };
        RegisterRequest::Accept { key: key(), ballot: ballot(number), version }
    }

    fn content(acceptor: &Acceptor) -> Option<StoreValue> {
        acceptor.register("orders").accepted.and_then(|accepted| accepted.version.content)
    }

    #[test]
    fn a_promise_shuts_out_smaller_ballots() {
        let mut node = Acceptor::new(BallotCheck::Enforced);
        assert_eq!(node.execute(&prepare(2)).0, RegisterAnswer::State(None));
        assert_eq!(node.execute(&prepare(1)), (RegisterAnswer::Outbid(ballot(2)), None));
        assert_eq!(node.execute(&accept(1, 10)), (RegisterAnswer::Outbid(ballot(2)), None));
        assert_eq!(node.execute(&accept(2, 20)).0, RegisterAnswer::Accepted);
        assert_eq!(content(&node), Some(StoreValue::Opaque(20)));
        // The node accepts a write whose ballot is larger than its promise, even without a prior `Prepare`.
        assert_eq!(node.execute(&accept(3, 30)).0, RegisterAnswer::Accepted);
        assert_eq!(node.execute(&prepare(2)).0, RegisterAnswer::Outbid(ballot(3)));
    }

    #[test]
    fn a_repeated_request_changes_nothing() {
        let mut node = Acceptor::new(BallotCheck::Enforced);
        assert!(node.execute(&prepare(1)).1.is_some());
        assert_eq!(node.execute(&prepare(1)), (RegisterAnswer::State(None), None));
        assert!(node.execute(&accept(1, 10)).1.is_some());
        assert_eq!(node.execute(&accept(1, 10)), (RegisterAnswer::Accepted, None));
    }

    #[test]
    fn a_read_promises_nothing() {
        let mut node = Acceptor::new(BallotCheck::Enforced);
        node.execute(&accept(2, 20));
        let (answer, changed) = node.execute(&RegisterRequest::Read { key: key() });
        assert!(matches!(answer, RegisterAnswer::State(Some(accepted)) if accepted.ballot == ballot(2)));
        assert_eq!(changed, None);
        assert_eq!(node.execute(&accept(2, 20)).0, RegisterAnswer::Accepted);
    }

    /// A node that ignores ballots lets a late write replace a newer one.
    #[test]
    fn a_node_that_ignores_ballots_accepts_a_stale_write() {
        let mut node = Acceptor::new(BallotCheck::Ignored);
        node.execute(&accept(2, 20));
        assert_eq!(node.execute(&accept(1, 10)).0, RegisterAnswer::Accepted);
        assert_eq!(content(&node), Some(StoreValue::Opaque(10)));
    }
}
