//! The naive majority lock: a client writes its name to more than half of several key-value stores, without
//! clocks or ballots. It shows that a majority alone is not enough.

mod claims;
mod descriptor;
mod lock;
mod projection;
mod settings;
mod vote;

pub use descriptor::DESCRIPTOR;
pub use lock::{NaiveLock, NaiveProof};
pub use settings::{NaiveSettings, VoteMethod};

use crate::stores::kv::{Eviction, KvServer, SimKeyValue};
use fencepost_lock::{AnyLock, ErasedLock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
use projection::NaiveProjection;
use std::rc::Rc;

/// The naive majority lock on simulated key-value stores.
pub struct Naive;

impl SimSystem for Naive {
    fn descriptor(&self) -> Descriptor {
        DESCRIPTOR
    }

    fn server(&self, plan: &Plan, _index: usize) -> Box<dyn Server> {
        let settings = NaiveSettings::of_plan(plan);
        Box::new(KvServer::new(settings.persistence, Eviction::Never))
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let settings = NaiveSettings::of_plan(&client.plan);
        let node = |server: &_| SimKeyValue::new(client.env.clone(), *server);
        let nodes = client.servers.iter().map(node).collect();
        ErasedLock::boxed(NaiveLock::new(client.env, nodes, settings))
    }

    fn projection(&self, _plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(NaiveProjection::new(cast))
    }

    fn is_self_contained(&self) -> bool {
        true
    }
}
