//! The interface through which a lock uses one node.

use super::{AcceptedVersion, Ballot, Version};
use crate::stores::Purpose;
use fencepost_lock::Reply;
use fencepost_model::{Mono, ProcessId};
use fencepost_sim::SimEnv;
use std::future::Future;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RegisterRequest {
    /// Asks for the register's last accepted version. Unlike `Prepare`, it does not change the node's state.
    Read { key: Arc<str> },
    /// Asks the node to accept nothing more under a smaller ballot. Returns the version that was
    /// accepted last, unless the node has promised a larger ballot.
    Prepare { key: Arc<str>, ballot: Ballot },
    /// Asks the node to accept a version. It does so unless it has promised a larger ballot.
    Accept { key: Arc<str>, ballot: Ballot, version: Version },
}

impl RegisterRequest {
    pub fn key(&self) -> &Arc<str> {
        match self {
            RegisterRequest::Read { key }
            | RegisterRequest::Prepare { key, .. }
            | RegisterRequest::Accept { key, .. } => key,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RegisterAnswer {
    /// The version that was accepted last; `None` if there was none.
    State(Option<AcceptedVersion>),
    Accepted,
    /// The request was rejected, because the node has already promised this larger ballot.
    Outbid(Ballot),
}

/// A connection to one node.
pub trait Registers: Clone + 'static {
    /// Sends a request, and waits for its answer until `deadline` on the local monotonic clock.
    fn run(
        &self,
        purpose: Purpose,
        request: RegisterRequest,
        deadline: Mono,
    ) -> impl Future<Output = Reply<RegisterAnswer>> + 'static;
}

/// A simulated connection to one register server.
#[derive(Clone)]
pub struct SimRegisters {
    env: SimEnv,
    server: ProcessId,
}

impl SimRegisters {
    pub fn new(env: SimEnv, server: ProcessId) -> SimRegisters {
        SimRegisters { env, server }
    }
}

impl Registers for SimRegisters {
    fn run(
        &self,
        purpose: Purpose,
        request: RegisterRequest,
        deadline: Mono,
    ) -> impl Future<Output = Reply<RegisterAnswer>> + 'static {
        self.env.request(self.server, purpose.label(), request, deadline)
    }
}
