//! A lock with its own servers, of which only the protocol is given.

mod descriptor;
mod process;

use crate::world::TTL;
use crate::{ClientContext, NoProjection, NotStarted, Projection, RealRun, Server, SimEnv, SimSystem};
use descriptor::Shape;
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Descriptor, Plan, ProcessId, Roster, Span};
use process::Process;
use std::rc::Rc;
use std::sync::Arc;

/// A lock service without a data sheet. It is judged by what its clients learn, and held to the usual promises of
/// a lease lock. Its only setting is `ttl`.
///
/// `docs/own-service.md` is the guide. For servers and clients on tokio, see the crate `fencepost-io`.
pub struct Service {
    shape: Shape,
    code: Code,
}

type NewServer = dyn Fn(&ServiceSetup, usize) -> Box<dyn Server> + Send + Sync;
type NewLock = dyn Fn(SimEnv, &ServiceSetup) -> Rc<dyn AnyLock> + Send + Sync;
type Start = dyn Fn(&ServiceSetup, &Roster) -> Result<Box<dyn RealRun>, NotStarted> + Send + Sync;

enum Code {
    Handlers(Arc<NewServer>, Box<NewLock>),
    Tokio(Box<Start>),
}

/// The configuration that each server and client of a [`Service`] gets at its start.
#[derive(Clone)]
#[non_exhaustive]
pub struct ServiceSetup {
    /// The length of a lease.
    pub ttl: Span,
    pub servers: Vec<ProcessId>,
    /// The plan of the run, with the variant's settings and defects.
    pub plan: Arc<Plan>,
}

impl Service {
    /// `server` makes the server with an index, and `client` the lock in a client process. Both are called at each
    /// start of their process, so only the disk outlives a crash.
    ///
    /// # Panics
    ///
    /// Panics unless there are 1 to 9 servers.
    #[track_caller]
    pub fn new<S: Server + 'static, L: Lock>(
        servers: usize,
        server: impl Fn(&ServiceSetup, usize) -> S + Send + Sync + 'static,
        client: impl Fn(SimEnv, &ServiceSetup) -> L + Send + Sync + 'static,
    ) -> Service {
        Service::of_boxed(servers, move |setup, index| Box::new(server(setup, index)), client)
    }

    #[doc(hidden)]
    #[track_caller]
    pub fn of_boxed<L: Lock>(
        servers: usize,
        server: impl Fn(&ServiceSetup, usize) -> Box<dyn Server> + Send + Sync + 'static,
        client: impl Fn(SimEnv, &ServiceSetup) -> L + Send + Sync + 'static,
    ) -> Service {
        let lock = Box::new(move |env, setup: &_| ErasedLock::boxed(client(env, setup)));
        Service { shape: Shape::new(servers, false), code: Code::Handlers(Arc::new(server), lock) }
    }

    #[doc(hidden)]
    #[track_caller]
    pub fn on_tokio(servers: usize, start: Box<Start>) -> Service {
        Service { shape: Shape::new(servers, true), code: Code::Tokio(start) }
    }

    /// Says that each grant has a fencing token, which has to be larger than all before.
    #[must_use]
    pub fn with_tokens(mut self) -> Service {
        self.shape.has_tokens = true;
        self
    }

    /// Says that one server leads, and reports when it begins to. Faults can then be aimed at the leader.
    #[must_use]
    pub fn with_leader(mut self) -> Service {
        self.shape.has_leader = true;
        self
    }

    /// Says that a lease cannot be extended.
    #[must_use]
    pub fn without_extend(mut self) -> Service {
        self.shape.extends = false;
        self
    }

    fn setup(&self, plan: Arc<Plan>) -> ServiceSetup {
        let servers = (0..self.shape.servers as u32).map(ProcessId).collect();
        ServiceSetup { ttl: plan.variant.settings.span(TTL), servers, plan }
    }
}

impl SimSystem for Service {
    fn descriptor(&self) -> Descriptor {
        self.shape.descriptor()
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        let Code::Handlers(server, _) = &self.code else { unreachable!("programs replace the servers") };
        let (server, setup) = (server.clone(), self.setup(Arc::new(plan.clone())));
        Box::new(Process::of(move || server(&setup, index)))
    }

    fn lock(&self, ClientContext { env, plan, .. }: ClientContext) -> Rc<dyn AnyLock> {
        let Code::Handlers(_, lock) = &self.code else { unreachable!("programs replace the lock") };
        lock(env, &self.setup(plan))
    }

    fn projection(&self, _: &Plan, _: &Roster) -> Box<dyn Projection> {
        Box::new(NoProjection)
    }

    fn start_programs(&self, plan: &Plan, roster: &Roster) -> Result<Option<Box<dyn RealRun>>, NotStarted> {
        let Code::Tokio(start) = &self.code else { return Ok(None) };
        start(&self.setup(Arc::new(plan.clone())), roster).map(Some)
    }
}
