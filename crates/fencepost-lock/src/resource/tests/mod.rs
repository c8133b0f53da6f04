//! Tests of the resource, one request after the other.

mod gates;
mod transactions;

use super::*;

fn read(token: u64, sequence: u32) -> ResourceRequest {
    let (lock, token) = (LockId(0), Some(Token(token)));
    ResourceRequest { lock, operation: ResourceOperation::Read, token, sequence, transaction: None }
}

fn write(token: u64, sequence: u32, parent: u64) -> ResourceRequest {
    ResourceRequest { operation: ResourceOperation::Write { parent }, ..read(token, sequence) }
}

/// Sends a request to the resource and returns the result. Panics if the request has to wait.
fn execute(resource: &mut Resource, request: ResourceRequest) -> ResourceResult {
    match resource.check(request) {
        CheckResult::Done(result) => result,
        other => panic!("{request:?} did not complete at once: {other:?}"),
    }
}

/// Sends these requests in order to a new resource with this gate, and returns the replies.
fn answers<const N: usize>(gate: Gate, requests: [ResourceRequest; N]) -> [ResourceReply; N] {
    let mut resource = Resource::new(gate, 1);
    requests.map(|request| execute(&mut resource, request).reply)
}
