//! Carries out what operators do. The simulator stops and starts the processes, and the servers change their own data.

use super::FaultOutcome;
use super::deployment::Deployment;
use crate::machine::machine_of;
use crate::world::{Notification, ScheduledStep, WorldState};
use fencepost_model::{Assumption, Fault, FaultKind, ProcessId, Span};
use std::any::Any;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// The writes that a store does not take, from the fewest to the most.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WriteBlock {
    /// Writes fail if they add data.
    Full,
    /// Every write fails.
    Refused,
    /// Writes get no answer.
    Paused,
}

#[derive(Default)]
pub(crate) struct Operations {
    /// Whether the servers are models. Others take only the operations that need no view into them.
    pub are_models: bool,
    /// Whether an operation has broken an assumption of every lock.
    pub has_intervened: bool,
    /// The number of operations that the servers were told of.
    pub count: u64,
    /// The last backup.
    pub backups: Vec<(ProcessId, Rc<dyn Any>)>,
    /// By fault: the servers on which it can have an effect.
    offered: BTreeMap<u32, Vec<ProcessId>>,
    /// By fault: the servers that it keeps from writing.
    blocks: BTreeMap<u32, (WriteBlock, Vec<ProcessId>)>,
    /// By fault: the processes that a rolling restart has yet to reach.
    rolling: BTreeMap<u32, VecDeque<ProcessId>>,
    pub(super) deployments: BTreeMap<ProcessId, Rc<Deployment>>,
    /// Every deployment so far, including the replaced ones.
    pub(super) all_deployments: Vec<Rc<Deployment>>,
}

impl Operations {
    #[inline]
    pub fn write_block(&self, server: ProcessId) -> Option<WriteBlock> {
        if self.blocks.is_empty() {
            return None;
        }
        self.blocks.values().filter(|(_, servers)| servers.contains(&server)).map(|(block, _)| *block).max()
    }

    /// Ends a fault's effect on writes, and returns whether it had one.
    pub(super) fn unblock(&mut self, fault: u32) -> bool {
        self.blocks.remove(&fault).is_some()
    }
}

impl WorldState {
    /// Finds the servers on which each fault can have an effect. A fault without any is not offered.
    pub fn note_offers(&mut self, servers_offering: impl Fn(FaultKind) -> Vec<ProcessId>) {
        let are_models = self.faults.operations.are_models;
        for (index, fault) in (0..).zip(&self.plan.faults) {
            let kind = fault.what.kind();
            let servers = match kind {
                _ if kind.facts().needs.is_none() || kind == FaultKind::Deploy => continue,
                _ if are_models => servers_offering(kind),
                _ if kind.is_operation() => Vec::new(),
                _ => continue,
            };
            if servers.is_empty() {
                self.faults.states[index as usize].outcome = FaultOutcome::NotOffered;
            }
            self.faults.operations.offered.insert(index, servers);
        }
    }

    pub(super) fn can_operate(&self, fault: u32, what: &Fault, process: ProcessId) -> bool {
        let Operations { offered, backups, .. } = &self.faults.operations;
        let is_ready = match what {
            Fault::Backup { .. } | Fault::DeleteLock { .. } | Fault::Flush { .. } => {
                self.machines[process].running()
            }
            Fault::Restore { .. } => !backups.is_empty(),
            _ => true,
        };
        is_ready && offered.get(&fault).is_none_or(|servers| servers.contains(&process))
    }

    /// Notes that a fault is about to break an assumption of every lock, and returns that assumption.
    pub(super) fn intervene(&mut self, what: &Fault) -> Option<Assumption> {
        let assumption =
            what.facts().exceeds.filter(|_| !self.promises.file_faults.contains(&what.kind()))?;
        self.faults.operations.has_intervened = true;
        if self.faults.operations.are_models {
            self.observer.hide_store();
        }
        Some(assumption)
    }

    /// Returns how long the operation lasts; `None` if it has no end.
    pub(super) fn begin_operation(
        &mut self,
        fault: u32,
        what: &Fault,
        targets: &[ProcessId],
    ) -> Option<Span> {
        let block = match *what {
            Fault::RefuseWrites { hold, full: true, .. } => Some((WriteBlock::Full, hold)),
            Fault::RefuseWrites { hold, .. } => Some((WriteBlock::Refused, hold)),
            Fault::Failover { pause_writes, .. } => pause_writes.map(|hold| (WriteBlock::Paused, hold)),
            _ => None,
        };
        self.faults.operations.blocks.extend(block.map(|(block, _)| (fault, (block, targets.to_vec()))));
        match *what {
            Fault::RefuseWrites { .. } => {}
            Fault::Deploy { restart_after, .. } => self.deploy(fault, targets, restart_after),
            Fault::RollingRestart { .. } => {
                self.faults.operations.rolling.insert(fault, targets.iter().copied().collect());
                self.restart_next(fault);
            }
            Fault::Wipe { restart_after, .. } => {
                targets.iter().for_each(|server| self.cut_power(machine_of(*server)));
                self.take_data_away(fault, targets, restart_after);
            }
            Fault::Restore { restart_after, .. } | Fault::NewCluster { restart_after, .. } => {
                self.take_data_away(fault, targets, Some(restart_after));
            }
            _ => self.notifications.push_back(Notification::Operation(fault, targets.into())),
        }
        block.map(|(_, hold)| hold)
    }

    fn take_data_away(&mut self, fault: u32, servers: &[ProcessId], restart_after: Option<Span>) {
        for &server in servers {
            self.kill(server);
            self.machines[machine_of(server)].disk.erase();
            self.restart_after(server, restart_after);
        }
        self.notifications.push_back(Notification::Operation(fault, servers.into()));
    }

    /// Takes the next step of a rolling restart.
    pub fn restart_next(&mut self, fault: u32) {
        let Fault::RollingRestart { restart_after, gap, .. } = self.plan.faults[fault as usize].what else {
            unreachable!("only a rolling restart has steps")
        };
        let Some(process) = self.faults.operations.rolling.entry(fault).or_default().pop_front() else {
            return;
        };
        if !self.in_tail {
            self.kill(process);
            self.restart_after(process, Some(restart_after));
            self.queue.push(self.now + restart_after + gap, ScheduledStep::RestartNext(fault));
        }
    }

    /// Notes that no server has acted on an operation.
    pub fn operation_was_idle(&mut self, fault: u32) {
        self.faults.states[fault as usize].outcome = FaultOutcome::NotFired;
    }
}
