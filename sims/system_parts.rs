//! The shortest way to connect a lock to the simulator.

use fencepost_check::Property;
use fencepost_lock::AnyLock;
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
use std::rc::Rc;

/// A system that is put together from plain functions, one for each method of [`SimSystem`].
pub(crate) struct SystemParts {
    pub descriptor: Descriptor,
    pub server: fn(&Plan, usize) -> Box<dyn Server>,
    pub lock: fn(ClientContext) -> Rc<dyn AnyLock>,
    pub projection: fn(&Plan, &Cast) -> Box<dyn Projection>,
    pub properties: fn() -> Vec<Box<dyn Property>>,
    pub is_self_contained: bool,
}

impl SimSystem for SystemParts {
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        (self.server)(plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        (self.lock)(client)
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        (self.properties)()
    }

    fn projection(&self, plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        (self.projection)(plan, cast)
    }

    fn is_self_contained(&self) -> bool {
        self.is_self_contained
    }
}
