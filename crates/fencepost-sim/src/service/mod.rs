//! A lock with its own servers, of which only the protocol is given.

mod descriptor;
mod process;

pub use descriptor::FixedServers;

use crate::invariant::{Invariant, ReportedState};
use crate::world::TTL;
use crate::{
    ClientContext, NoProjection, NotStarted, Projection, RealRun, Server, SimEnv, SimSystem, StatedPromises,
};
use descriptor::Shape;
use fencepost_check::property::{self, Property};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::property_name::plain_description;
use fencepost_model::{Descriptor, FaultKind, LockKind, Plan, ProcessId, Roster, Span};
use process::Process;
use std::rc::Rc;
use std::sync::Arc;

/// A lock service without a data sheet. It is judged by what its clients learn, and held to the usual promises of
/// a lease lock. Its settings are `ttl` and `renew`.
///
/// `docs/own-lock.md` is the guide. For servers and clients on tokio, see the crate `fencepost-io`.
pub struct Service {
    shape: Shape,
    code: Code,
    promises: StatedPromises,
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
        Service {
            shape: Shape::new(servers, false),
            code: Code::Handlers(Arc::new(server), lock),
            promises: StatedPromises::default(),
        }
    }

    #[doc(hidden)]
    #[track_caller]
    pub fn on_tokio(servers: usize, start: Box<Start>) -> Service {
        let promises =
            StatedPromises { file_faults: vec![FaultKind::DiskError], ..StatedPromises::default() };
        Service { shape: Shape::new(servers, true), code: Code::Tokio(start), promises }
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

    /// Says that the service survives a damaged block on one server, the fault `corrupt`. Panics unless it is on tokio.
    #[must_use]
    #[track_caller]
    pub fn tolerating_corruption(self) -> Service {
        self.tolerating(FaultKind::Corrupt)
    }

    /// Says that the service survives an empty disk on one server, the fault `wipe`. Panics unless it is on tokio.
    #[must_use]
    #[track_caller]
    pub fn tolerating_wipe(self) -> Service {
        self.tolerating(FaultKind::Wipe)
    }

    #[track_caller]
    fn tolerating(mut self, fault: FaultKind) -> Service {
        assert!(self.shape.is_on_tokio, "the fault `{}` needs the files of a service on tokio", fault.word());
        self.promises.file_faults.push(fault);
        self
    }

    /// Adds a property that has to hold under every fault. Whenever a server passes a `T` to `report_state`, `check`
    /// gets the last `T` of each server that has reported one. Its error says what is wrong.
    ///
    /// # Panics
    ///
    /// Panics if another property has this name, or if it has more than small letters, digits and `-`.
    #[must_use]
    #[track_caller]
    pub fn with_invariant<T: 'static>(
        mut self,
        name: &'static str,
        check: impl Fn(&[ReportedState<'_, T>]) -> Result<(), String> + Send + Sync + 'static,
    ) -> Service {
        let is_plain =
            !name.is_empty() && name.bytes().all(|it| matches!(it, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        assert!(is_plain, "{name:?} cannot name a property; use small letters, digits and `-`");
        let is_new =
            plain_description(name) == name && self.promises.invariants.iter().all(|it| it.name != name);
        assert!(is_new, "two properties are called `{name}`");
        self.promises.invariants.push(Invariant::new(name, check));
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

    fn kind(&self) -> LockKind {
        if self.shape.is_on_tokio { LockKind::TokioService } else { LockKind::Service }
    }

    fn stated_promises(&self) -> StatedPromises {
        self.promises.clone()
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        let own =
            self.promises.invariants.iter().map(|it| Box::new(property::Invariant::named(it.name)) as _);
        property::log::all().into_iter().chain(own).collect()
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
