//! The data sheets of Curator's semaphore and read-write lock.

mod lock;
mod node_name;

use super::{DESCRIPTOR, ZooKeeperSettings};
use crate::shared::contender_queue::{Admission, ContenderQueue};
use crate::shared::recipe::{
    SemaphoreSettings, permits, read_write_features, semaphore_claims, semaphore_features, settings_with,
    without_fencing,
};
use crate::shared::system_parts::SystemParts;
use crate::stores::log::LogServer;
use crate::stores::zookeeper::Tree;
use fencepost_model::{Bounds, Descriptor, Plan};
use fencepost_sim::Server;
use lock::SharedLock;

defects! {
    /// The defect of the read-write lock.
    pub enum ReadWriteDefect {
        /// a writer that downgrades puts its read node at the end of the queue, behind other writers
        DowngradeOvertaken = "rw-downgrade-overtaken",
    }
}

pub(crate) fn semaphore() -> SystemParts {
    let descriptor = Descriptor {
        name: "zookeeper-semaphore",
        about: "Curator's semaphore on ZooKeeper: an ephemeral node for each permit, created under a mutex",
        not_modelled: "followers that serve clients, several permits in one call, a number of permits that changes",
        libraries: |_| &["`InterProcessSemaphoreV2` of Apache Curator"],
        features: |settings| semaphore_features(&DESCRIPTOR, settings),
        settings: settings_with(SemaphoreSettings::SPECS, &DESCRIPTOR, &["reentrant"]),
        defects: &[],
        claims: |context| semaphore_claims((DESCRIPTOR.claims)(context)),
        // Allow extra hand-over time: a contender that dies holding the semaphore's internal mutex blocks all
        // permits until its session expires.
        bounds: |settings| {
            (DESCRIPTOR.bounds)(settings).map(|it| Bounds { hand_over: it.hand_over + it.dead_holder, ..it })
        },
        ..DESCRIPTOR
    };
    SystemParts {
        projection: |plan, roster| {
            Box::new(ContenderQueue::new(roster, Admission::Permits(permits(&plan.variant.settings))))
        },
        unused_settings: super::settings::unused,
        ..SystemParts::on_a_log(descriptor, server, |client| {
            SharedLock::boxed(Some(permits(&client.plan.variant.settings)), client)
        })
    }
}

pub(crate) fn read_write() -> SystemParts {
    let descriptor = Descriptor {
        name: "zookeeper-rwlock",
        about: "Curator's read-write lock on ZooKeeper: one queue, in which a reader waits only for the writers before it",
        not_modelled: "followers that serve clients, re-entry",
        libraries: |_| &["`InterProcessReadWriteLock` of Apache Curator"],
        features: |settings| read_write_features(&DESCRIPTOR, settings),
        settings: settings_with(&[], &DESCRIPTOR, &["reentrant"]),
        defects: ReadWriteDefect::SPECS,
        claims: |context| without_fencing((DESCRIPTOR.claims)(context)),
        ..DESCRIPTOR
    };
    SystemParts {
        projection: |_, roster| {
            Box::new(ContenderQueue::new(roster, Admission::ReadWrite(node_name::mode_and_downgrade)))
        },
        unused_settings: super::settings::unused,
        ..SystemParts::on_a_log(descriptor, server, |client| SharedLock::boxed(None, client))
    }
}

fn server(plan: &Plan, index: usize) -> Box<dyn Server> {
    let settings = plan.variant.settings.parse_cached(ZooKeeperSettings::of);
    LogServer::boxed(settings.log(), plan, index, Tree::default())
}
