//! The interface that a lock system implements for the simulator: its servers, its client code, and how to
//! interpret store changes as grants.

use crate::{NotStarted, RealRun, Server, SimEnv, WithDescriptor, WithProjection};
use fencepost_check::Property;
use fencepost_lock::AnyLock;
use fencepost_model::{
    Descriptor, EndReason, FaultKind, LockId, Mode, NodeId, OpTag, Plan, ProcessId, Roster, Slot, Span,
    StoreEvent, Token, UnusedSettings, Wall,
};
use std::rc::Rc;
use std::sync::Arc;

pub(crate) type StartedPrograms = Result<Option<Box<dyn RealRun>>, NotStarted>;

/// The promises in the file of a real system. Where it is silent, the usual ones apply.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
pub struct StatedPromises {
    pub properties: Option<Vec<&'static str>>,
    /// The faults under which the properties have to hold.
    pub faults: Option<Vec<FaultKind>>,
}

/// A lock together with the servers it needs, as it runs in the simulated world.
pub trait SimSystem: Send + Sync {
    fn descriptor(&self) -> Descriptor;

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

    /// The promises that the file of a real system states.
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

    #[doc(hidden)]
    #[deprecated = "use `with_descriptor`"]
    fn described(self, change: fn(Descriptor) -> Descriptor) -> WithDescriptor<Self>
    where
        Self: Sized,
    {
        self.with_descriptor(change)
    }

    #[doc(hidden)]
    #[deprecated = "use `with_projection`"]
    fn projected(self, make: fn(&Plan, &Roster) -> Box<dyn Projection>) -> WithProjection<Self>
    where
        Self: Sized,
    {
        self.with_projection(make)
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

/// Reads the wall clock of a server at the time of an event.
pub type WallClocks<'a> = dyn Fn(NodeId) -> Wall + 'a;

/// Interprets store events, in order, as grants, extensions and releases of locks. It has no side effects.
pub trait Projection {
    /// Appends the lock changes that `event` implies to `changes`. Each grant is identified by the operation
    /// that stored it. `wall` is for locks that store timestamps, such as the end of a lease.
    fn project(&mut self, event: &StoreEvent, wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>);

    /// Returns an id that distinguishes the lock entries created by one operation. Called for each grant.
    ///
    /// An acquire that asks several nodes, fails, and retries creates several entries. Entries with the same
    /// id belong to one tenure. A lock that only has one entry at a time, on one node, does not need this.
    fn state(&self, _node: NodeId, _created_by: OpTag) -> u64 {
        0
    }

    /// Returns the id of the entry that a change of the last event is about, in place of [`state`](Self::state).
    ///
    /// Only a lock in which one acquire can have several entries on one node at once needs this. Ids are above 0.
    fn entry_of_change(&self, _index: usize) -> Option<u64> {
        None
    }
}

/// A no-op `Projection` for a system without servers.
pub struct NoProjection;

impl Projection for NoProjection {
    fn project(&mut self, _event: &StoreEvent, _wall: &WallClocks<'_>, _changes: &mut Vec<TenureChange>) {}
}

/// A change to the lock entry that the operation `created_by` stored at `node`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TenureChange {
    Granted {
        node: NodeId,
        created_by: OpTag,
        lock: LockId,
        slot: Slot,
        mode: Mode,
        /// `None` if the grant lasts until the lock is released.
        promised: Option<Span>,
        token: Option<Token>,
    },
    /// The service put an acquire into its queue of waiters.
    Waits {
        node: NodeId,
        created_by: OpTag,
        lock: LockId,
    },
    /// The acquire left the queue without a grant.
    WaitsNoMore {
        node: NodeId,
        created_by: OpTag,
        lock: LockId,
    },
    Extended {
        node: NodeId,
        created_by: OpTag,
        /// The new lease duration, counted from now; `None` if the grant lasts until the lock is released.
        promised: Option<Span>,
    },
    Gone {
        node: NodeId,
        created_by: OpTag,
        reason: EndReason,
    },
}
