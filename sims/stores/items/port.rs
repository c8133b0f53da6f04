//! The requests to the server, and the port through which a lock sends them.

use crate::stores::Purpose;
use fencepost_lock::{Env, Reply};
use fencepost_model::{ProcessId, Span};
use fencepost_sim::{ClientContext, SimEnv};
use std::sync::Arc;

/// The state that an item must be in for a compare-and-swap to succeed.
#[derive(Clone, Copy)]
pub(crate) enum Expected {
    Anything,
    Absent,
    Value(u64),
}

/// A conditional write.
#[derive(Clone, Copy)]
pub(crate) struct Swap {
    pub expected: Expected,
    /// The new value; `None` deletes the item.
    pub value: Option<u64>,
    /// The time after which the server deletes the item; `None` for never.
    pub lives: Option<Span>,
}

/// A read or compare-and-swap of one item. The reply is the value read or the write's revision; `None` if the
/// item is missing or the condition failed.
#[derive(Clone)]
pub(super) struct ItemRequest {
    pub key: Arc<str>,
    /// The conditional write to perform; `None` for a read.
    pub swap: Option<Swap>,
}

/// The connection of one client to the server.
#[derive(Clone)]
pub(crate) struct Items {
    env: SimEnv,
    server: ProcessId,
    timeout: Span,
}

impl Items {
    pub fn new(client: &ClientContext, timeout: Span) -> Items {
        Items { env: client.env.clone(), server: client.servers[0], timeout }
    }

    /// Returns the newest value; `None` if there is no such item.
    pub async fn read(&self, purpose: Purpose, key: &Arc<str>) -> Reply<Option<u64>> {
        self.send(purpose, ItemRequest { key: key.clone(), swap: None }).await
    }

    /// Performs a compare-and-swap. Returns the write's revision, which always increases, or `None` if the
    /// condition failed.
    pub async fn swap(&self, purpose: Purpose, key: &Arc<str>, swap: Swap) -> Reply<Option<u64>> {
        self.send(purpose, ItemRequest { key: key.clone(), swap: Some(swap) }).await
    }

    fn send(&self, purpose: Purpose, request: ItemRequest) -> impl Future<Output = Reply<Option<u64>>> {
        self.env.request(self.server, purpose.label(), request, self.env.mono() + self.timeout)
    }
}
