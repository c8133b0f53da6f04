//! A lock on a store that keeps sessions on a replicated log, as a system for the simulator.

use super::SessionStore;
use crate::contender_queue::ContenderQueue;
use crate::stores::log::{LogServer, LogSettings, SimMembers, members_of, properties};
use fencepost_check::Property;
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv, SimSystem};
use std::marker::PhantomData;
use std::rc::Rc;

/// The settings of a session-based lock.
pub(crate) trait SessionSettings: 'static {
    fn of_plan(plan: &Plan) -> Self;
    fn log(&self) -> LogSettings;
}

/// A session-based lock and its simulated servers. `M` is the store's state machine and `S` the settings.
/// `make` builds the lock for one client process.
pub(crate) struct SessionSystem<M, S, F> {
    make: F,
    descriptor: Descriptor,
    types: PhantomData<fn() -> (M, S)>,
}

impl<M, S, F> SessionSystem<M, S, F> {
    pub fn new(make: F, descriptor: Descriptor) -> Self {
        SessionSystem { make, descriptor, types: PhantomData }
    }
}

impl<M, S, L, F> SimSystem for SessionSystem<M, S, F>
where
    M: SessionStore + Default,
    S: SessionSettings,
    L: Lock,
    F: Fn(SimEnv, SimMembers, S) -> L + Send + Sync,
{
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        Box::new(LogServer::new(S::of_plan(plan).log(), members_of(plan), index, M::default()))
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let members = SimMembers::new(client.env.clone(), client.servers.clone());
        ErasedLock::boxed((self.make)(client.env, members, S::of_plan(&client.plan)))
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        properties::all()
    }

    fn projection(&self, _plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(ContenderQueue::new(cast))
    }
}
