//! Minimal systems for testing the simulator itself.

use super::Misbehaviour;
use super::echo::EchoServer;
use super::misbehaving::MisbehavingLock;
use super::pair::PairedServer;
use super::script::machine_of;
use fencepost_catalogue::trivial;
use fencepost_lock::{AnyLock, ErasedLock};
use fencepost_model::{Descriptor, MachineSpec, Plan, Roster};
use fencepost_sim::{ClientContext, NoProjection, Projection, Server, SimSystem};
use std::rc::Rc;

/// A system whose lock grants every acquire locally, and whose servers only log what they receive.
#[derive(Clone, Copy)]
pub enum TestSystem {
    /// One [`EchoServer`], called `store`.
    Echo,
    /// Two [`PairedServer`]s, called `a` and `b`.
    ServerPair,
    /// Like `Echo`, but the lock's code misbehaves in client `c1`.
    Misbehaving(Misbehaviour),
}

fn stores(names: &[&str]) -> Vec<MachineSpec> {
    names.iter().map(|name| MachineSpec { name: (*name).to_owned(), role: "store" }).collect()
}

impl SimSystem for TestSystem {
    fn descriptor(&self) -> Descriptor {
        Descriptor {
            name: "test",
            roles: &[("store", "a server that logs what it receives")],
            machines: match self {
                TestSystem::ServerPair => |_| stores(&["a", "b"]),
                _ => |_| stores(&["store"]),
            },
            ..trivial::none().descriptor()
        }
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        let names = plan.machines.iter().map(|machine| machine.name.clone()).collect();
        match self {
            TestSystem::ServerPair => Box::new(PairedServer { names, index, link: None }),
            _ => Box::new(EchoServer { names, late: Vec::new(), kept: Vec::new() }),
        }
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        if let TestSystem::Misbehaving(how) = *self
            && client.plan.machines.get(machine_of(&client.env)).is_some_and(|machine| machine.name == "c1")
        {
            return ErasedLock::boxed(MisbehavingLock { how, env: client.env, server: client.servers[0] });
        }
        trivial::none().lock(client)
    }

    fn projection(&self, _plan: &Plan, _roster: &Roster) -> Box<dyn Projection> {
        Box::new(NoProjection)
    }
}
