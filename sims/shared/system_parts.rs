//! Describes a lock to the simulator as a set of plain functions, without a trait implementation of its own.

use crate::shared::contender_queue::{Admission, ContenderQueue};
use crate::stores::log::properties;
use fencepost_check::Property;
use fencepost_lock::AnyLock;
use fencepost_model::{Descriptor, Plan, Roster, SettingValue, UnusedSettings};
use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
use std::rc::Rc;
use std::sync::Arc;

/// The constructors of all locks in one folder. Each folder has a constant `SYSTEMS` of this type, from which
/// the catalogue is built.
pub(crate) type Systems = &'static [fn() -> SystemParts];

/// Limits a client that counts votes to the nodes that a `deploy` has given it. It needs a majority of those.
pub(crate) fn with_deployed_nodes(mut client: ClientContext) -> ClientContext {
    if let Some(nodes) = client.env.deployed_servers() {
        let count = SettingValue::Number(nodes.len() as u64);
        Arc::make_mut(&mut client.plan).variant.settings.set("nodes", count);
        client.servers = nodes;
    }
    client
}

/// A system that is put together from plain functions, one for each method of [`SimSystem`].
pub struct SystemParts {
    pub descriptor: Descriptor,
    pub server: fn(&Plan, usize) -> Box<dyn Server>,
    pub lock: fn(ClientContext) -> Rc<dyn AnyLock>,
    pub projection: fn(&Plan, &Roster) -> Box<dyn Projection>,
    pub properties: fn() -> Vec<Box<dyn Property>>,
    pub unused_settings: UnusedSettings,
    pub is_self_contained: bool,
}

impl SystemParts {
    /// Assembles a lock that runs on a replicated log. Its runs are also checked for Raft's safety
    /// properties. The default projection treats the oldest contender as the holder.
    pub(crate) fn on_a_log(
        descriptor: Descriptor,
        server: fn(&Plan, usize) -> Box<dyn Server>,
        lock: fn(ClientContext) -> Rc<dyn AnyLock>,
    ) -> SystemParts {
        let projection =
            |_: &Plan, roster: &Roster| Box::new(ContenderQueue::new(roster, Admission::First)) as _;
        SystemParts {
            descriptor,
            server,
            lock,
            projection,
            properties: properties::all,
            unused_settings: crate::data_sheet::unused::by_common_rules,
            is_self_contained: false,
        }
    }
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

    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
        (self.projection)(plan, roster)
    }

    fn unused_settings(&self) -> UnusedSettings {
        self.unused_settings
    }

    fn is_self_contained(&self) -> bool {
        self.is_self_contained
    }
}

/// A lock of the catalogue. Lints keep its code from reading the clocks and random numbers of `std`, which they cannot
/// do for [`SystemParts`] that a user has put together.
pub(crate) struct Shipped(pub SystemParts);

impl SimSystem for Shipped {
    fn descriptor(&self) -> Descriptor {
        self.0.descriptor
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        self.0.server(plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        self.0.lock(client)
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        self.0.properties()
    }

    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
        self.0.projection(plan, roster)
    }

    fn unused_settings(&self) -> UnusedSettings {
        self.0.unused_settings
    }

    fn is_self_contained(&self) -> bool {
        self.0.is_self_contained
    }

    fn is_shipped(&self) -> bool {
        true
    }
}
