//! The interface that a lock system implements for the simulator: its servers and its client code, as models
//! or as real programs.

use crate::stated_promises::StatedPromises;
use crate::{FaultOutcome, Projection, Server, SimEnv, WithDescriptor, WithProjection};
use fencepost_check::Property;
use fencepost_lock::AnyLock;
use fencepost_model::{Descriptor, Event, LockKind, Plan, ProcessId, Roster, UnclearReason, UnusedSettings};
use std::rc::Rc;
use std::sync::Arc;

pub(crate) type StartedPrograms = Result<Option<Box<dyn RealRun>>, NotStarted>;

/// A lock together with the servers it needs, as it runs in the simulated world.
pub trait SimSystem: Send + Sync {
    fn descriptor(&self) -> Descriptor;

    /// A system that wraps another has to pass this on.
    fn kind(&self) -> LockKind {
        LockKind::implied_by(&self.descriptor())
    }

    /// Creates the server for the machine at `index` of [`Descriptor::machines`].
    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server>;

    /// Creates the lock's client code for a client process. This is called at each start of the
    /// process.
    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock>;

    /// Properties that the system adds to the built-in ones.
    fn properties(&self) -> Vec<Box<dyn Property>> {
        Vec::new()
    }

    /// Creates the component that interprets the servers' data changes as grants, extensions and releases.
    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection>;

    /// Whether the lock and its servers keep no state in statics or thread-locals, directly or through
    /// libraries, and read no clock or random generator of `std`. Their runs need no madsim, and a search
    /// can restore a snapshot instead of restarting the run, which is about twice as fast.
    fn is_self_contained(&self) -> bool {
        false
    }

    /// Whether the system ships with fencepost, so that it reads no clock or random generator of `std`.
    #[doc(hidden)]
    fn is_shipped(&self) -> bool {
        false
    }

    /// The function that lists the settings which the lock ignores or replaces. Results name those that a file
    /// states. By default, every setting is used as given.
    fn unused_settings(&self) -> UnusedSettings {
        |_| Vec::new()
    }

    /// Starts the programs of a real system or of a service on tokio, which then replace
    /// [`server`](SimSystem::server) and [`lock`](SimSystem::lock). `None` for a model.
    #[doc(hidden)]
    fn start_programs(&self, _plan: &Plan, _roster: &Roster) -> StartedPrograms {
        Ok(None)
    }

    /// The promises that a real system or a service states.
    #[doc(hidden)]
    fn stated_promises(&self) -> StatedPromises {
        StatedPromises::default()
    }

    /// Returns the same system with a changed descriptor. `change` may replace the description, the
    /// features, the claims and the time limits. Settings and machines have to stay, because the
    /// servers depend on them.
    fn with_descriptor(self, change: fn(Descriptor) -> Descriptor) -> WithDescriptor<Self>
    where
        Self: Sized,
    {
        WithDescriptor { system: self, change }
    }

    /// Returns the same system with a different mapping from store events to grants, for a lock with its own
    /// data layout.
    fn with_projection(self, make: fn(&Plan, &Roster) -> Box<dyn Projection>) -> WithProjection<Self>
    where
        Self: Sized,
    {
        WithProjection { system: self, make }
    }
}

/// The client process in which a lock's code runs.
#[derive(Clone)]
pub struct ClientContext {
    pub env: SimEnv,
    /// The plan, which contains the settings and defects of the variant.
    pub plan: Arc<Plan>,
    /// The system's servers, in the order of [`Descriptor::machines`].
    pub servers: Rc<[ProcessId]>,
}

/// The programs of a real system, or of a service on tokio, during one run.
#[doc(hidden)]
pub trait RealRun {
    /// The handler for the program of a server, a client or the probe.
    fn program(&self, process: ProcessId) -> Box<dyn Server>;

    /// The lock whose calls go to the client's program. This is called at each start, before the program's.
    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock>;

    /// The reason why the finished run cannot show that anything holds; `None` if it can.
    fn doubt(&self, faults: &[FaultOutcome]) -> Option<UnclearReason>;

    /// Adds details to the recorded history, after the programs have ended.
    fn complete(&self, _history: &mut [Event]) {}
}

/// A run whose programs did not get ready.
#[doc(hidden)]
pub struct NotStarted {
    pub(crate) reason: UnclearReason,
    pub(crate) printed: Vec<(ProcessId, String)>,
}

impl NotStarted {
    pub fn new(reason: UnclearReason, printed: Vec<(ProcessId, String)>) -> NotStarted {
        NotStarted { reason, printed }
    }
}
