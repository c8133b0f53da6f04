//! Gives some clients another configuration than the rest.

use super::FaultOutcome;
use crate::topology::{PROBE, find_process};
use crate::world::WorldState;
use fencepost_model::{Digest, Fault, Plan, ProcessId, Span};
use std::cell::Cell;
use std::hash::Hash;
use std::rc::Rc;
use std::sync::Arc;

/// The configuration that a `deploy` has given to its clients.
pub(crate) struct Deployment {
    fault: u32,
    /// The plan of the run, with their settings.
    pub plan: Arc<Plan>,
    /// Their name for each lock.
    pub lock_names: Arc<[Arc<str>]>,
    pub identity: Offered<u64>,
    pub servers: Offered<Rc<[ProcessId]>>,
}

/// A value that only some locks ask for.
pub(crate) struct Offered<T> {
    value: Option<T>,
    was_read: Cell<bool>,
}

impl<T: Clone> Offered<T> {
    fn new(value: Option<T>) -> Offered<T> {
        Offered { value, was_read: Cell::new(false) }
    }

    pub fn read(&self) -> Option<T> {
        self.was_read.set(true);
        self.value.clone()
    }

    fn is_ignored(&self) -> bool {
        self.value.is_some() && !self.was_read.get()
    }
}

impl WorldState {
    #[inline]
    pub fn deployment_of(&self, client: ProcessId) -> Option<Rc<Deployment>> {
        self.faults.operations.deployments.get(&client).cloned()
    }

    /// Whether this is a `deploy` with a server or a setting that the lock lacks.
    pub(super) fn cannot_deploy(&self, what: &Fault) -> bool {
        let Fault::Deploy { servers, settings, .. } = what else { return false };
        !self.faults.operations.are_models
            || servers.iter().any(|name| find_process(&self.roster, name).is_none())
            || settings.iter().any(|(name, _)| self.plan.variant.settings.get(name).is_none())
    }

    pub(super) fn deploy(&mut self, fault: u32, clients: &[ProcessId], restart_after: Span) {
        let deployment = Rc::new(self.deployment(fault));
        self.faults.operations.all_deployments.push(deployment.clone());
        if clients.len() == self.plan.clients.len() {
            let probe = self.process_named(PROBE);
            self.faults.operations.deployments.insert(probe, deployment.clone());
        }
        for &client in clients {
            self.faults.operations.deployments.insert(client, deployment.clone());
            self.kill(client);
            self.restart_after(client, Some(restart_after));
        }
    }

    fn deployment(&self, fault: u32) -> Deployment {
        let Fault::Deploy { lock_name, identity, servers, settings, .. } =
            &self.plan.faults[fault as usize].what
        else {
            unreachable!("only `deploy` configures clients")
        };
        let mut plan = Plan::clone(&self.plan);
        settings.iter().for_each(|(name, value)| plan.variant.settings.set(name, value.clone()));
        let renamed = |lock: &String| match lock_name {
            None => Arc::from(lock.as_str()),
            Some(name) if plan.workload.locks.len() == 1 => Arc::from(name.as_str()),
            Some(name) => Arc::from(format!("{name}-{lock}")),
        };
        let servers =
            (!servers.is_empty()).then(|| servers.iter().map(|name| self.process_named(name)).collect());
        Deployment {
            fault,
            lock_names: plan.workload.locks.iter().map(renamed).collect(),
            identity: Offered::new(identity.as_deref().map(number_of)),
            servers: Offered::new(servers),
            plan: Arc::new(plan),
        }
    }

    /// Marks a deployment as not offered if the lock has never asked for a part of it. Called when the run is over.
    pub fn note_ignored_deployments(&mut self) {
        for deployment in &self.faults.operations.all_deployments {
            if deployment.identity.is_ignored() || deployment.servers.is_ignored() {
                self.faults.states[deployment.fault as usize].outcome = FaultOutcome::NotOffered;
            }
        }
    }
}

fn number_of(identity: &str) -> u64 {
    let mut digest = Digest::default();
    identity.hash(&mut digest);
    digest.value()
}
