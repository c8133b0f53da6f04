//! Finds the healthy clients, and checks whether each can reach the servers that the lock needs.

use crate::Needs;
use fencepost_model::{
    FaultId, Impairment, Instant, MachineId, ProcessId, ProcessRole, Roster, Span, Struck, WorldEvent,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The situation of a client, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Condition {
    /// It is dead or paused, or a fault on clients has cut it off from all servers.
    Unhealthy,
    Healthy,
    /// It also reaches the servers that the lock needs, and these are healthy and connected.
    Connected,
}

#[derive(Debug, Default)]
pub(crate) struct Reach {
    /// The processes that are dead or paused.
    stopped: BTreeSet<ProcessId>,
    /// The impairments in force, each with the time until which it can have an effect.
    impairments: Vec<(FaultId, Arc<Struck>, Instant)>,
    /// The condition of each process; empty if no fault is in force.
    conditions: Vec<Condition>,
    /// The last time that a fault began or ended. It is in the future while an ended fault can still have an effect.
    pub steady_since: Instant,
    /// The time by which every message and sync that an ended fault has slowed down is done.
    pub drained: Instant,
    /// The last time that a fault stopped blocking messages.
    reconnected: Option<Instant>,
    /// The period in which partitions last held up replication. Its end is `NEVER` while one is in force.
    replication_stalled: Option<(Instant, Instant)>,
    /// The time by which each wall clock has made up for all its steps back.
    caught_up: BTreeMap<MachineId, Instant>,
    /// The server that was elected last.
    pub leader: Option<ProcessId>,
}

impl Reach {
    pub fn take(&mut self, event: &WorldEvent, at: Instant, roster: &Roster, needs: &Needs) {
        let mut settles = at;
        match event {
            WorldEvent::Killed { process } | WorldEvent::Paused { process } => {
                _ = self.stopped.insert(*process)
            }
            WorldEvent::Started { process, incarnation: 1.. } | WorldEvent::Resumed { process } => {
                self.stopped.remove(process);
            }
            WorldEvent::Fired { fault, struck, lasts, .. } if struck.impairment != Impairment::None => {
                self.impairments.push((*fault, struck.clone(), at + lasts.0));
            }
            WorldEvent::Fired { struck, lasts, .. } if struck.processes.is_empty() => {
                self.drained = self.drained.max(at + lasts.0)
            }
            WorldEvent::Healed { fault } => {
                if self.impairments.iter().any(|(id, it, _)| id == fault && it.impairment != Impairment::Slow)
                {
                    self.reconnected = Some(at);
                }
                // Faults that overlap add their delays.
                if self.impairments.iter().any(|(id, struck, _)| id == fault && struck.lingers > Span::ZERO) {
                    self.drained =
                        self.drained.max(self.impairments.iter().fold(at, |at, it| at + it.1.lingers));
                }
                settles =
                    self.impairments.extract_if(.., |it| it.0 == *fault).fold(at, |at, it| at.max(it.2));
            }
            // A lease ends late until a clock that was set back has caught up.
            WorldEvent::Stepped { machine, by } => {
                let caught_up = self.caught_up.entry(*machine).or_default();
                settles = at.max(*caught_up) + Span((*by).min(0).unsigned_abs());
                *caught_up = settles;
            }
            _ => return,
        }
        self.follow_replication(at, needs);
        self.steady_since = self.steady_since.max(settles).max(self.drained);
        self.update(roster, needs);
    }

    /// Extends a partition between a primary and its replicas up to the next retransmission. The intervals double, so
    /// that can take as long again. A client would open a new connection meanwhile, but replication keeps its stream.
    fn follow_replication(&mut self, at: Instant, needs: &Needs) {
        let Some((servers, _)) = needs.servers.first().filter(|_| needs.awaits_replicas) else { return };
        let is_cut = self.impairments.iter().any(|(_, it, _)| {
            it.impairment != Impairment::Slow
                && servers
                    .iter()
                    .any(|one| servers.iter().any(|other| one != other && it.faces(*one, *other)))
        });
        let stalled = self.replication_stalled.filter(|(_, until)| *until > at);
        if is_cut {
            self.replication_stalled = Some((stalled.map_or(at, |(since, _)| since), Instant::NEVER));
        } else if let Some((since, Instant::NEVER)) = stalled {
            let until = at + needs.tcp.longest_wait(at.since(since));
            (self.replication_stalled, self.drained) = (Some((since, until)), self.drained.max(until));
        }
    }

    /// The latest retransmission of a message that was first sent at `sent`; `None` if no partition has ended since.
    #[inline]
    pub fn last_retransmission(&self, sent: Instant, needs: &Needs) -> Option<Instant> {
        self.reconnected.filter(|at| sent <= *at).map(|at| at + needs.tcp.longest_wait(at.since(sent)))
    }

    /// The time until which slow messages, slow syncs and clocks that were set back have an effect.
    pub fn lingers_until(&self) -> Instant {
        self.caught_up.values().copied().fold(self.drained, Instant::max)
    }

    /// Whether a process is stopped or an impairment is in force. If not, everybody reaches everybody.
    #[inline]
    pub fn has_faults(&self) -> bool {
        !self.stopped.is_empty() || !self.impairments.is_empty()
    }

    #[inline]
    pub fn condition(&self, client: ProcessId) -> Condition {
        self.conditions.get(client.index()).copied().unwrap_or(Condition::Connected)
    }

    /// The number of servers that keep data and do not answer this client in the usual time.
    pub fn silent_servers(&self, client: ProcessId, needs: &Needs) -> usize {
        let voters = needs.servers.iter().take(1).flat_map(|(group, _)| group);
        voters.filter(|server| !self.are_connected(client, **server)).count()
    }

    /// A machine that is in the way of this client, but that the servers on its side cannot replace, because they still
    /// hear from it. That is the leader, or one of the `keepers`, for which the lock is stored.
    pub fn half_failed(
        &self,
        client: ProcessId,
        keepers: impl Iterator<Item = ProcessId>,
        needs: &Needs,
    ) -> Option<ProcessId> {
        let misses_leader =
            |client: ProcessId| self.leader.is_some_and(|leader| !self.are_connected(client, leader));
        let keepers = keepers.filter(|it| self.condition(*it) < Condition::Connected || misses_leader(*it));
        let is_heard = |machine: &ProcessId| {
            let cuts =
                self.impairments.iter().map(|(_, it, _)| it).filter(|it| it.impairment == Impairment::Cut);
            let is_cut =
                |server| cuts.clone().any(|it| it.faces(*machine, server) || it.faces(server, *machine));
            let mut servers = needs.servers.iter().flat_map(|(group, _)| group);
            !self.stopped.contains(machine)
                && servers.any(|it| self.are_connected(client, *it) && !is_cut(*it))
        };
        self.leader.filter(|_| misses_leader(client)).into_iter().chain(keepers).find(is_heard)
    }

    pub fn update(&mut self, roster: &Roster, needs: &Needs) {
        self.conditions.clear();
        if !self.has_faults() {
            return;
        }
        let servers: Vec<ProcessId> = needs.servers.iter().flat_map(|(group, _)| group).copied().collect();
        // Most clients reach the same servers as the one before.
        let mut last: Option<(Vec<ProcessId>, bool)> = None;
        for (process, entry) in (0..).map(ProcessId).zip(&roster.processes) {
            let is_client = matches!(entry.role, ProcessRole::Client | ProcessRole::Probe);
            if !is_client || self.stopped.contains(&process) || self.is_cut_off(process, &servers) {
                self.conditions.push(Condition::Unhealthy);
                continue;
            }
            let reached = servers.iter().copied().filter(|server| self.are_connected(process, *server));
            last.take_if(|(known, _)| !reached.clone().eq(known.iter().copied()));
            let (_, suffice) = last.get_or_insert_with(|| {
                let reached: Vec<ProcessId> = reached.collect();
                let suffice = self.suffice(&reached, needs);
                (reached, suffice)
            });
            self.conditions.push(if *suffice { Condition::Connected } else { Condition::Healthy });
        }
    }

    /// Whether faults that are aimed at no server keep this client from all of them.
    fn is_cut_off(&self, client: ProcessId, servers: &[ProcessId]) -> bool {
        let all = self.impairments.iter().map(|(_, struck, _)| struck);
        let own = all
            .filter(|it| it.impairment != Impairment::Slow && !servers.iter().any(|server| it.hits(*server)));
        !servers.is_empty() && servers.iter().all(|server| own.clone().any(|it| it.faces(client, *server)))
    }

    /// Whether both processes run, and no fault is between them.
    fn are_connected(&self, one: ProcessId, other: ProcessId) -> bool {
        let is_between = |struck: &Struck| match struck.impairment {
            Impairment::Slow => struck.hits(one) || struck.hits(other),
            _ => struck.faces(one, other) || struck.faces(other, one),
        };
        !self.stopped.contains(&one)
            && !self.stopped.contains(&other)
            && !self.impairments.iter().any(|(_, struck, _)| is_between(struck))
    }

    /// Whether enough of these servers are all connected with each other. Such a set is grown from each in turn.
    fn suffice(&self, servers: &[ProcessId], needs: &Needs) -> bool {
        (0..servers.len().max(1)).any(|start| {
            let mut connected: Vec<ProcessId> = Vec::new();
            for server in servers[start..].iter().chain(&servers[..start]) {
                if connected.iter().all(|other| self.are_connected(*server, *other)) {
                    connected.push(*server);
                }
            }
            let count =
                |group: &[ProcessId]| group.iter().filter(|server| connected.contains(server)).count();
            needs.servers.iter().all(|(group, needed)| count(group) >= *needed)
        })
    }
}
