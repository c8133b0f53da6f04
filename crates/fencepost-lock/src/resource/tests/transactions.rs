//! Tests of how transactions affect each other.

use super::*;
use crate::ResourceOperation::{Commit, RollBack};
use crate::ResourceReply::{AlreadyEnded, Committed, Read, Refused, RolledBack, Written};

/// A test resource in which each transaction's fencing token also serves as its id.
struct Table(Resource);

impl Table {
    fn new(gate: Gate) -> Table {
        Table(Resource::new(gate, 1))
    }

    /// Builds a request of the transaction with this number.
    fn request(number: u64, sequence: u32, operation: ResourceOperation) -> ResourceRequest {
        ResourceRequest { operation, transaction: Some(id(number)), ..read(number, sequence) }
    }

    fn ask(&mut self, number: u64, sequence: u32, operation: ResourceOperation) -> CheckResult {
        self.0.check(Table::request(number, sequence, operation))
    }

    fn answer_to(&mut self, number: u64, sequence: u32, operation: ResourceOperation) -> ResourceResult {
        execute(&mut self.0, Table::request(number, sequence, operation))
    }

    fn read(&mut self, number: u64) -> ResourceReply {
        self.answer_to(number, 1, ResourceOperation::Read).reply
    }

    fn write(&mut self, number: u64, parent: u64) -> ResourceReply {
        self.answer_to(number, 2, ResourceOperation::Write { parent }).reply
    }

    /// Sends a request, and panics unless it has to wait for the row.
    fn waits(&mut self, number: u64, operation: ResourceOperation) -> Ticket {
        match self.ask(number, 2, operation) {
            CheckResult::Waits(ticket) => ticket,
            other => panic!("{operation:?} of {number} does not wait: {other:?}"),
        }
    }

    fn commit(&mut self, number: u64) -> ResourceResult {
        self.answer_to(number, 9, Commit)
    }

    /// The requests that no longer wait for the row, with their replies.
    fn woken(&mut self) -> Vec<(Ticket, ResourceReply)> {
        std::iter::from_fn(|| self.0.next_ready())
            .map(|(ticket, _, checked)| match checked {
                CheckResult::Done(result) => (ticket, result.reply),
                other => panic!("an unblocked request should complete: {other:?}"),
            })
            .collect()
    }
}

fn id(number: u64) -> TransactionId {
    TransactionId { owner: OwnerId(number as u32), life: 0, number: 1 }
}

fn committed(parent: u64, version: u64) -> Option<Decision> {
    Some(Decision { access: Access::Commit { parent, version }, accepted: true })
}

const WRITE: ResourceOperation = ResourceOperation::Write { parent: 0 };

#[test]
fn a_write_is_seen_by_its_own_transaction_and_by_others_when_it_is_committed() {
    let mut table = Table::new(Gate::None);
    let staged = table.answer_to(1, 1, WRITE);
    let access = Access::Stage { parent: 0, version: 1 };
    assert_eq!(staged.decided, Some(Decision { access, accepted: true }), "the write is only staged");
    assert_eq!((table.read(1), table.read(2)), (Read { version: 1 }, Read { version: 0 }));
    assert_eq!(table.commit(1), ResourceResult { decided: committed(0, 1), reply: Committed });
    assert_eq!(table.read(2), Read { version: 1 });
}

/// This is how an update gets lost: the second transaction reads before the first one commits, and
/// writes afterwards.
#[test]
fn without_a_gate_a_write_based_on_an_old_read_loses_an_update() {
    let mut table = Table::new(Gate::None);
    table.write(1, 0);
    assert_eq!(table.read(2), Read { version: 0 });
    let ticket = table.waits(2, WRITE);
    assert_eq!(table.woken(), [], "the row is locked");
    table.commit(1);
    assert_eq!(table.woken(), [(ticket, Written { version: 2 })]);
    assert_eq!(table.commit(2).decided, committed(0, 2));
}

/// The gate checks a blocked write against the data that is committed when the write is unblocked.
#[test]
fn a_blocked_write_is_checked_against_committed_data() {
    let after = |gate, commits: bool| {
        let mut table = Table::new(gate);
        table.write(1, 0);
        let ticket = table.waits(2, WRITE);
        table.answer_to(1, 3, if commits { Commit } else { RollBack });
        let woken = table.woken();
        assert_eq!(woken[0].0, ticket);
        (woken[0].1, table.commit(2).decided)
    };
    assert_eq!(after(Gate::IfVersion, true), (Refused, None), "it finds no row of that version");
    assert_eq!(after(Gate::OncePerKey, true), (Written { version: 1 }, None), "the write is not repeated");
    for gate in [Gate::IfVersion, Gate::OncePerKey] {
        assert_eq!(after(gate, false), (Written { version: 1 }, committed(0, 1)), "after a rollback");
    }
}

#[test]
fn a_rollback_discards_writes_and_tokens() {
    let mut table = Table::new(Gate::Token);
    assert_eq!(table.read(7), Read { version: 0 });
    table.write(7, 0);
    assert_eq!(table.answer_to(7, 3, RollBack), ResourceResult { decided: None, reply: RolledBack });
    assert_eq!(table.read(3), Read { version: 0 }, "token 7 was rolled back");
    let mut table = Table::new(Gate::Token);
    table.read(7);
    table.commit(7);
    assert_eq!(table.read(3), Refused, "token 7 was committed");
}

#[test]
fn a_read_locks_the_row_only_where_the_gate_counts_it() {
    let read_waits_after = |gate, first| {
        let mut table = Table::new(gate);
        table.answer_to(1, 1, first);
        matches!(table.ask(2, 1, ResourceOperation::Read), CheckResult::Waits(_))
    };
    for (gate, ..) in Gate::ALL {
        for first in [ResourceOperation::Read, WRITE] {
            assert_eq!(read_waits_after(*gate, first), gate.counts_reads(), "{gate:?}, {first:?}");
        }
    }
}

/// If the gate records the fencing tokens of reads, a read blocks until another transaction's write is
/// committed, and then returns the new version.
#[test]
fn a_counted_read_sees_the_update_that_it_waited_for() {
    let mut table = Table::new(Gate::TokenSeq);
    table.read(1);
    table.write(1, 0);
    let ticket = table.waits(2, ResourceOperation::Read);
    table.commit(1);
    assert_eq!(table.woken(), [(ticket, Read { version: 1 })]);
}

#[test]
fn a_transaction_is_one_update_however_often_it_writes() {
    let mut table = Table::new(Gate::None);
    assert_eq!(table.write(1, 0), Written { version: 1 });
    assert_eq!(table.write(1, 1), Written { version: 2 });
    assert_eq!(table.commit(1).decided, committed(0, 2));
}

#[test]
fn a_transaction_that_wrote_nothing_is_no_update() {
    for gate in [Gate::None, Gate::Token] {
        let mut table = Table::new(gate);
        table.read(1);
        assert_eq!(table.commit(1), ResourceResult { decided: None, reply: Committed });
    }
}

#[test]
fn waiters_are_woken_in_order_until_one_locks_the_row_again() {
    let mut table = Table::new(Gate::IfVersion);
    table.write(1, 0);
    let outdated = table.waits(2, WRITE);
    let current = table.waits(3, ResourceOperation::Write { parent: 1 });
    let last = table.waits(4, ResourceOperation::Write { parent: 1 });
    table.commit(1);
    // A refused write does not lock the row, so the next waiting write proceeds immediately.
    assert_eq!(table.woken(), [(outdated, Refused), (current, Written { version: 2 })]);
    table.answer_to(3, 3, RollBack);
    assert_eq!(table.woken(), [(last, Written { version: 2 })]);
}

#[test]
fn a_closed_connection_rolls_back_and_waits_no_more() {
    let mut table = Table::new(Gate::None);
    table.write(1, 0);
    table.waits(2, WRITE);
    let last = table.waits(3, WRITE);
    table.0.connection_closed(id(2));
    assert_eq!(table.woken(), [], "the row is still locked by the first one");
    table.0.connection_closed(id(1));
    assert_eq!(table.woken(), [(last, Written { version: 1 })]);
    assert_eq!(table.read(4), Read { version: 0 });
}

/// Requests after a commit or rollback are rejected. If they began a new transaction, the client could commit
/// half of its work without noticing.
#[test]
fn a_transaction_that_is_over_stays_over() {
    for end in [Commit, RollBack] {
        let mut table = Table::new(Gate::None);
        table.write(1, 0);
        table.answer_to(1, 3, end);
        for operation in [ResourceOperation::Read, WRITE, Commit, RollBack] {
            assert_eq!(
                table.answer_to(1, 4, operation),
                ResourceResult { decided: None, reply: AlreadyEnded }
            );
        }
        assert_eq!(table.read(2), Read { version: u64::from(end == Commit) });
    }
}

#[test]
fn a_write_outside_a_transaction_waits_too() {
    let mut table = Table::new(Gate::None);
    table.write(1, 0);
    let CheckResult::Waits(ticket) = table.0.check(write(2, 1, 0)) else { panic!("the row is locked") };
    table.commit(1);
    assert_eq!(table.woken(), [(ticket, Written { version: 2 })]);
    assert_eq!(table.read(3), Read { version: 2 }, "it was committed with the write");
}

/// A two-step gate is atomic within a transaction, because the row stays locked from the check to the write.
#[test]
fn a_two_step_gate_is_atomic_in_a_transaction() {
    let mut table = Table::new(Gate::TokenTwoStep);
    assert_eq!(table.write(1, 0), Written { version: 1 });
    let ticket = table.waits(2, ResourceOperation::Read);
    table.commit(1);
    assert_eq!(table.woken(), [(ticket, Read { version: 1 })]);
}
