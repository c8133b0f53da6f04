//! The role of a server, primary or replica, and how it changes.

use super::super::KvServer;
use super::super::failover::{FailoverMessage, ReplicationReport};
use super::super::server::{ReplicationEvent, arm, next_beat};
use super::{CRON, FromPrimary, FromReplica, PING_EVERY, TIMEOUT, WAIT_TIMER};
use fencepost_model::{ProcessId, RowChange};
use fencepost_sim::ServerContext;
use std::sync::Arc;

/// The id of the timer that fires every [`CRON`].
const CRON_TIMER: u32 = 3;

impl KvServer {
    /// Whether this server is a replica, and so changes no keys itself.
    pub(in crate::stores::kv) fn is_replica(&self) -> bool {
        self.replication.as_ref().is_some_and(|replication| replication.follows.is_some())
    }

    /// Reports a change to a key as a store event, marked as replicated if this server is a replica.
    pub(in crate::stores::kv) fn tell_row(
        &self,
        world: &mut ServerContext<'_>,
        key: &Arc<str>,
        change: RowChange,
    ) {
        if self.is_replica() { world.report_replica_row(key, change) } else { world.report_row(key, change) }
    }

    /// Begins a new replication stream at start-up, because the offset is not stored on disk.
    pub(in crate::stores::kv) fn begin_replication(&mut self, world: &mut ServerContext<'_>) {
        if let Some(replication) = &mut self.replication {
            let id = world.random();
            replication.history.reset(id, 0);
            replication.follow(world);
            arm(world, CRON, CRON_TIMER);
        }
    }

    pub(in crate::stores::kv) fn replicate(
        &mut self,
        world: &mut ServerContext<'_>,
        event: ReplicationEvent,
    ) {
        let Some(replication) = &mut self.replication else { return };
        match event {
            ReplicationEvent::Linked(link, peer) => replication.linked(link, peer),
            ReplicationEvent::Unlinked(link) => replication.unlinked(link),
            ReplicationEvent::Stream(link, body) if replication.is_upstream(link) => {
                if let Ok(message) = body.downcast::<FromPrimary>() {
                    self.handle_primary_message(world, *message);
                }
            }
            ReplicationEvent::Stream(link, body) => {
                if let Ok(message) = body.downcast::<FromReplica>() {
                    self.handle_replica_message(link, *message);
                }
            }
            ReplicationEvent::Message(from, control) => self.handle_failover(world, from, control),
            ReplicationEvent::Timer(CRON_TIMER) => {
                replication.cron_ticks += 1;
                if replication.follows.is_none() && replication.cron_ticks % PING_EVERY == 0 {
                    replication.ping_replicas();
                }
                if replication.is_cron_postponed {
                    // The primary's pings were postponed too, and a dead link had timed out before that.
                    replication.upstream.heard = world.mono();
                }
                replication.maintain_upstream(world);
                let next = next_beat(world, CRON);
                replication.is_cron_postponed = world.detector_timer(next, CRON_TIMER, TIMEOUT + CRON + CRON);
            }
            ReplicationEvent::Timer(timer) => self.end_wait(timer - WAIT_TIMER),
        }
    }

    /// Handles a message from a sentinel or a manager, which asks for a report or assigns a role.
    fn handle_failover(&mut self, world: &mut ServerContext<'_>, from: ProcessId, control: FailoverMessage) {
        let Some(replication) = &self.replication else { return };
        match control {
            FailoverMessage::Ping => {
                let report = ReplicationReport { follows: replication.follows, offset: replication.offset() };
                world.send(from, "pong", FailoverMessage::Pong(report));
            }
            FailoverMessage::ReplicaOf(None, epoch) => self.become_primary(world, epoch),
            FailoverMessage::ReplicaOf(Some(primary), _) => self.become_replica(world, primary),
            _ => {}
        }
    }

    /// `REPLICAOF NO ONE`: from now on, this server accepts writes and expires keys by its own clock.
    fn become_primary(&mut self, world: &mut ServerContext<'_>, epoch: u64) {
        let Some(replication) = &mut self.replication else { return };
        if replication.follows.take().is_none() {
            return;
        }
        replication.leave(world);
        let id = world.random();
        replication.history.branch_off(id);
        world.promoted();
        if self.counts_in_epochs {
            self.keys.count_from(epoch);
        }
        let now = world.wall().as_millis();
        // Remove the expired keys that this server kept while it was a replica.
        self.keys.expire_some(now);
        self.report_changes(world);
        let found: Vec<_> =
            self.keys.rows().iter().map(|(key, row)| (key.clone(), row.found(now, true))).collect();
        found.iter().for_each(|(key, change)| world.report_row(key, *change));
        self.arm_cycle(world);
    }

    /// `REPLICAOF primary`: writes that are not in the primary's stream will be lost at the next
    /// resync.
    fn become_replica(&mut self, world: &mut ServerContext<'_>, primary: ProcessId) {
        if primary == world.me() {
            return;
        }
        let Some(replication) = &mut self.replication else { return };
        let before = replication.follows.replace(primary);
        if before == Some(primary) {
            return;
        }
        if before.is_none() {
            world.demoted();
        }
        replication.leave(world);
        self.stop_being_primary(world);
        if let Some(replication) = &mut self.replication {
            replication.follow(world);
        }
    }
}
