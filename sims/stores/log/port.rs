//! The interface through which a client talks to the members of a log.

use super::StateMachine;
use super::message::{LogAnswerOf, LogRequestOf};
use crate::stores::Purpose;
use fencepost_lock::{AnyLock, ErasedLock, Lock, Reply};
use fencepost_model::{Mono, Plan, ProcessId};
use fencepost_sim::{ClientContext, SimEnv};
use std::future::Future;
use std::rc::Rc;

/// Connections to the members of a log with the state machine `M`.
pub trait Members<M: StateMachine>: Clone + 'static {
    fn count(&self) -> usize;

    /// The member with which each call begins; `None` for the one that has answered last.
    fn entry_point(&self) -> Option<usize> {
        None
    }

    /// Asks one member, and waits for its answer until `deadline` on the local monotonic clock.
    fn ask(
        &self,
        member: usize,
        purpose: Purpose,
        ask: LogRequestOf<M>,
        deadline: Mono,
    ) -> impl Future<Output = Reply<LogAnswerOf<M>>> + 'static;
}

/// Returns the members' processes. Each server machine runs one, with the same id as the machine.
pub(super) fn members_of(plan: &Plan) -> Vec<ProcessId> {
    let theirs = plan.machines.iter().enumerate().filter(|(_, machine)| machine.role == "store");
    theirs.map(|(index, _)| ProcessId(index as u32)).collect()
}

/// Creates the client side of a lock for one process, connected to all members of the replicated log.
pub(crate) fn connect<S, L: Lock>(
    client: ClientContext,
    settings: fn(&Plan) -> S,
    make: impl Fn(SimEnv, SimMembers, S) -> L,
) -> Rc<dyn AnyLock> {
    let members = SimMembers::new(client.env.clone(), client.servers);
    ErasedLock::boxed(make(client.env, members, settings(&client.plan)))
}

/// Simulated connections to all members of a replicated log.
#[derive(Clone)]
pub struct SimMembers {
    env: SimEnv,
    members: Rc<[ProcessId]>,
    entry_point: Option<usize>,
}

impl SimMembers {
    pub fn new(env: SimEnv, members: Rc<[ProcessId]>) -> SimMembers {
        let entry_point =
            env.deployed_servers().and_then(|servers| members.iter().position(|it| *it == servers[0]));
        SimMembers { env, members, entry_point }
    }
}

impl<M: StateMachine> Members<M> for SimMembers {
    fn count(&self) -> usize {
        self.members.len()
    }

    fn entry_point(&self) -> Option<usize> {
        self.entry_point
    }

    fn ask(
        &self,
        member: usize,
        purpose: Purpose,
        ask: LogRequestOf<M>,
        deadline: Mono,
    ) -> impl Future<Output = Reply<LogAnswerOf<M>>> + 'static {
        self.env.request(self.members[member], purpose.label(), ask, deadline)
    }
}
