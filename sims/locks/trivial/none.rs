//! The lock `none`, which is no lock at all.

use crate::SystemParts;
use fencepost_lock::{AcquireRequest, Acquired, ErasedLock, Extended, Grant, Lease, Lock, Released, Status};
use fencepost_model::{Descriptor, Features};
use fencepost_sim::NoProjection;
use std::sync::Arc;

/// Every acquire succeeds locally, without a server.
struct NoLock;

const DESCRIPTOR: Descriptor = Descriptor {
    name: "none",
    about: "no lock: everybody gets it at once, without a server",
    features: |_| Features { extend: true, ..Features::default() },
    claims: super::claims,
    ..Descriptor::EMPTY
};

/// Builds the lock `none`, which has no server and lets every acquire succeed.
pub fn none() -> SystemParts {
    SystemParts {
        descriptor: DESCRIPTOR,
        server: |plan, index| unreachable!("case {}: `none` has no server {index}", plan.case),
        lock: |_| ErasedLock::boxed(NoLock),
        projection: |_, _| Box::new(NoProjection),
        properties: Vec::new,
        unused_settings: |_| Vec::new(),
        is_self_contained: false,
    }
}

impl Lock for NoLock {
    type Proof = ();

    async fn acquire(&self, _ask: AcquireRequest) -> Acquired<()> {
        Acquired::Granted(Grant::new((), Lease::default(), None))
    }

    async fn extend(&self, _proof: &()) -> Extended {
        Extended::Until(None)
    }

    async fn release(&self, _proof: &()) -> Released {
        Released::Released
    }

    async fn status(&self, _name: Arc<str>, _proof: Option<&()>) -> Status {
        Status::Free
    }
}
