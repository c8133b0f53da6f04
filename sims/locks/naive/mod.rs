//! The naive majority lock: a client writes its name to more than half of several key-value stores, without
//! clocks or ballots. It shows that a majority alone is not enough.

mod claims;
mod descriptor;
mod lock;
mod projection;
mod settings;
mod vote;

pub use descriptor::DESCRIPTOR;
pub use lock::NaiveLock;
pub use settings::{NaiveSettings, VoteMethod};

use crate::shared::system_parts::{SystemParts, Systems, with_deployed_nodes};
use crate::stores::kv::{Eviction, KvServer, SimKeyValue};
use fencepost_lock::ErasedLock;
use projection::NaiveProjection;

pub(crate) const SYSTEMS: Systems = &[shipped];

/// The naive majority lock on simulated key-value stores.
pub fn shipped() -> SystemParts {
    SystemParts {
        descriptor: DESCRIPTOR,
        server: |plan, _| {
            let settings = NaiveSettings::of_plan(plan);
            Box::new(KvServer::new(settings.persistence, Eviction::Never))
        },
        lock: |client| {
            let client = with_deployed_nodes(client);
            let settings = NaiveSettings::of_plan(&client.plan);
            let node = |server: &_| SimKeyValue::new(client.env.clone(), *server);
            let nodes = client.servers.iter().map(node).collect();
            ErasedLock::boxed(NaiveLock::new(client.env, nodes, settings))
        },
        projection: |_, roster| Box::new(NaiveProjection::new(roster)),
        properties: Vec::new,
        unused_settings: settings::unused,
        is_self_contained: true,
    }
}
