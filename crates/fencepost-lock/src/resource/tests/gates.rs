//! Tests the checks that the resource makes on each request, such as comparing fencing tokens, outside
//! transactions.

use super::{CheckResult, LockId, Resource, ResourceRequest, answers, execute, read, write};
use crate::ResourceOperation;
use crate::ResourceReply::{Read, Refused, Written};
use fencepost_model::{Access, Gate};

#[test]
fn without_a_gate_an_old_token_writes() {
    let replies = answers(Gate::None, [read(2, 1), write(1, 1, 0)]);
    assert_eq!(replies, [Read { version: 0 }, Written { version: 1 }]);
}

/// Once a newer owner has read, a token gate refuses the older owner's reads and writes.
#[test]
fn a_token_gate_refuses_an_old_token_after_a_newer_read() {
    let late = [read(1, 1), read(2, 1), write(1, 2, 0), read(1, 3), write(2, 2, 0)];
    let replies = [Read { version: 0 }, Read { version: 0 }, Refused, Refused, Written { version: 1 }];
    for gate in [Gate::Token, Gate::TokenSeq] {
        assert_eq!(answers(gate, late), replies);
    }
    let mut resource = Resource::new(Gate::TokenTwoStep, 1);
    let two_step = [late[0], late[1], late[2], late[3]].map(|request| execute(&mut resource, request).reply);
    assert_eq!(two_step, replies[..4], "the two-step gate compares tokens correctly");
}

#[test]
fn a_writes_only_gate_accepts_a_stale_write_after_a_newer_read() {
    let late = [read(1, 1), read(2, 1), write(1, 2, 0), write(2, 2, 0)];
    let replies = answers(Gate::TokenWritesOnly, late);
    assert_eq!(replies[2..], [Written { version: 1 }, Written { version: 2 }], "the first update is lost");
    let after_a_write = [write(2, 1, 0), write(1, 1, 1), read(1, 2)];
    assert_eq!(answers(Gate::TokenWritesOnly, after_a_write), [Written { version: 1 }, Refused, Refused]);
}

#[test]
fn a_token_gate_alone_applies_a_doubled_write_twice() {
    let replies = answers(Gate::Token, [write(1, 1, 0), write(1, 1, 0)]);
    assert_eq!(replies, [Written { version: 1 }, Written { version: 2 }]);
}

#[test]
fn a_sequence_gate_applies_a_doubled_write_once_and_answers_it_twice() {
    let mut resource = Resource::new(Gate::TokenSeq, 1);
    let first = execute(&mut resource, write(1, 1, 0));
    let second = execute(&mut resource, write(1, 1, 0));
    assert_eq!(second.decided, None);
    assert_eq!(second.reply, first.reply);
    assert_eq!(execute(&mut resource, read(1, 2)).reply, Read { version: 1 });
}

/// A sequence gate refuses an operation that arrives after a later one of the same tenure.
#[test]
fn a_sequence_gate_refuses_what_was_overtaken() {
    let replies = answers(Gate::TokenSeq, [read(1, 2), write(1, 1, 0), write(1, 3, 0)]);
    assert_eq!(replies, [Read { version: 0 }, Refused, Written { version: 1 }]);
}

/// A strict gate accepts one write per token and ignores reads. So an older owner can still write after a
/// newer one has read.
#[test]
fn a_strict_gate_takes_one_write_of_each_token_and_counts_no_reads() {
    let replies = answers(Gate::TokenStrict, [write(1, 1, 0), write(1, 2, 1), write(2, 1, 1)]);
    assert_eq!(replies, [Written { version: 1 }, Refused, Written { version: 2 }]);
    let replies = answers(Gate::TokenStrict, [read(2, 1), write(1, 1, 0), write(2, 2, 0), write(1, 2, 2)]);
    assert_eq!(replies, [Read { version: 0 }, Written { version: 1 }, Written { version: 2 }, Refused]);
    let replies = answers(Gate::TokenStrict, [write(2, 1, 0), read(1, 1)]);
    assert_eq!(replies[1], Read { version: 1 }, "an old token reads");
}

/// The second request for a job gets the answer of the first one, and nothing is done again.
#[test]
fn an_idempotency_key_is_written_once() {
    let no_token = |request| ResourceRequest { token: None, ..request };
    let mut resource = Resource::new(Gate::OncePerKey, 1);
    let mut send = |request| execute(&mut resource, no_token(request));
    assert_eq!(send(write(1, 1, 0)).reply, Written { version: 1 });
    assert_eq!(send(write(2, 1, 1)).reply, Written { version: 2 });
    let again = send(write(3, 1, 0));
    assert_eq!((again.decided, again.reply), (None, Written { version: 1 }));
    assert_eq!(send(read(3, 2)).reply, Read { version: 2 });
}

/// A provider with idempotency keys does each job once. Any other provider does it as often as it is asked.
#[test]
fn a_provider_does_a_job_once_only_by_its_key() {
    let done = |gate: Gate| {
        let mut provider = Resource::new(gate, 1);
        let mut charge = |token, job| {
            let request = ResourceRequest { operation: ResourceOperation::Charge { job }, ..read(token, 1) };
            execute(&mut provider, request).decided.filter(|decision| decision.accepted).map(|it| it.access)
        };
        [charge(1, 5), charge(2, 5), charge(2, 6), charge(1, 7)]
    };
    let charged = |job, number| Some(Access::Charge { job, number });
    assert_eq!(done(Gate::None), [charged(5, 1), charged(5, 2), charged(6, 3), charged(7, 4)]);
    assert_eq!(done(Gate::OncePerKey), [charged(5, 1), None, charged(6, 2), charged(7, 3)]);
    // Fencing tokens do not prevent a double charge: the provider repeats job 5 for the newer owner.
    assert_eq!(done(Gate::Token), [charged(5, 1), charged(5, 2), charged(6, 3), None]);
}

#[test]
fn a_version_gate_accepts_only_writes_based_on_the_current_version() {
    let replies = answers(Gate::IfVersion, [write(1, 1, 0), write(2, 1, 0), read(1, 2), write(1, 3, 1)]);
    assert_eq!(replies, [Written { version: 1 }, Refused, Read { version: 1 }, Written { version: 2 }]);
}

/// A gate that checks and writes in separate steps lets a stale write overwrite a newer one.
#[test]
fn a_two_step_gate_accepts_a_stale_write() {
    let mut flawed = Resource::new(Gate::TokenTwoStep, 1);
    assert_eq!(flawed.check(write(1, 1, 0)), CheckResult::Deferred);
    assert_eq!(execute(&mut flawed, read(2, 1)).reply, Read { version: 0 });
    assert_eq!(flawed.check(write(2, 2, 0)), CheckResult::Deferred);
    assert_eq!(flawed.write(write(2, 2, 0)).reply, Written { version: 1 });
    assert_eq!(flawed.write(write(1, 1, 0)).reply, Written { version: 2 });
    let replies = answers(Gate::Token, [write(1, 1, 0), read(2, 1), write(2, 2, 1), write(1, 1, 0)]);
    assert_eq!(replies[3], Refused, "an atomic gate refuses the stale write");
}

#[test]
fn each_lock_has_its_own_register() {
    let mut resource = Resource::new(Gate::Token, 2);
    assert_eq!(execute(&mut resource, read(9, 1)).reply, Read { version: 0 });
    let other = ResourceRequest { lock: LockId(1), ..read(1, 1) };
    assert_eq!(execute(&mut resource, other).reply, Read { version: 0 });
}
