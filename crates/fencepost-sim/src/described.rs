//! Wrappers that replace a system's data sheet, or the way its store events are interpreted as grants. They
//! let users run their own locks on the built-in servers.

use crate::system::StartedPrograms;
use crate::{ClientContext, Projection, Server, SimSystem, StatedPromises};
use fencepost_check::Property;
use fencepost_lock::AnyLock;
use fencepost_model::{Descriptor, LockKind, Plan, Roster, UnusedSettings};
use std::rc::Rc;

/// A simulated system with a modified data sheet. [`SimSystem::with_descriptor`] returns it.
pub struct WithDescriptor<S> {
    pub(crate) system: S,
    pub(crate) change: fn(Descriptor) -> Descriptor,
}

/// A simulated system with its own way of deriving grants from store events. [`SimSystem::with_projection`]
/// returns it.
pub struct WithProjection<S> {
    pub(crate) system: S,
    pub(crate) make: fn(&Plan, &Roster) -> Box<dyn Projection>,
}

impl<S: SimSystem> SimSystem for WithDescriptor<S> {
    fn descriptor(&self) -> Descriptor {
        (self.change)(self.system.descriptor())
    }

    fn kind(&self) -> LockKind {
        self.system.kind()
    }

    fn stated_promises(&self) -> StatedPromises {
        self.system.stated_promises()
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        self.system.server(plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        self.system.lock(client)
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        self.system.properties()
    }

    fn start_programs(&self, plan: &Plan, roster: &Roster) -> StartedPrograms {
        self.system.start_programs(plan, roster)
    }

    fn unused_settings(&self) -> UnusedSettings {
        self.system.unused_settings()
    }

    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
        self.system.projection(plan, roster)
    }
}

impl<S: SimSystem> SimSystem for WithProjection<S> {
    fn descriptor(&self) -> Descriptor {
        self.system.descriptor()
    }

    fn kind(&self) -> LockKind {
        self.system.kind()
    }

    fn stated_promises(&self) -> StatedPromises {
        self.system.stated_promises()
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        self.system.server(plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        self.system.lock(client)
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        self.system.properties()
    }

    fn start_programs(&self, plan: &Plan, roster: &Roster) -> StartedPrograms {
        self.system.start_programs(plan, roster)
    }

    fn unused_settings(&self) -> UnusedSettings {
        self.system.unused_settings()
    }

    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
        (self.make)(plan, roster)
    }
}
