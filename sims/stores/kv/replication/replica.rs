//! The replica's side of replication: applies the primary's stream and acknowledges it. A replica expires no
//! keys itself, because the primary sends deletions.

use super::super::{KvServer, log};
use super::{FromPrimary, FromReplica, OutgoingMessage, Replication, TIMEOUT, Upstream};
use fencepost_model::ProcessId;
use fencepost_sim::{LinkId, ServerContext};
use std::sync::Arc;

impl Replication {
    /// Opens the link to the primary if there is none.
    pub(super) fn follow(&mut self, world: &mut ServerContext<'_>) {
        if let (Some(primary), None) = (self.follows, self.upstream.link) {
            let (link, heard) = (Some(world.connect(primary)), world.mono());
            self.upstream = Upstream { link, is_synced: false, heard };
        }
    }

    pub(super) fn leave(&mut self, world: &mut ServerContext<'_>) {
        if let Some(link) = std::mem::take(&mut self.upstream).link {
            world.close(link);
        }
    }

    pub(super) fn is_upstream(&self, link: LinkId) -> bool {
        self.upstream.link == Some(link)
    }

    pub(super) fn ack(&mut self) {
        if let (Some(link), true) = (self.upstream.link, self.upstream.is_synced) {
            self.outbox.push((link, OutgoingMessage::ToPrimary(FromReplica::Ack(self.history.offset))));
        }
    }

    /// Runs once a second: reports the replica's offset to the primary, or reconnects.
    pub(super) fn maintain_upstream(&mut self, world: &mut ServerContext<'_>) {
        if self.upstream.link.is_some() && world.mono() >= self.upstream.heard + TIMEOUT {
            self.leave(world);
        }
        self.ack();
        self.follow(world);
    }

    pub(super) fn linked(&mut self, link: LinkId, _peer: ProcessId) {
        if self.is_upstream(link) {
            let psync = FromReplica::Psync(self.history.id, self.history.offset);
            self.outbox.push((link, OutgoingMessage::ToPrimary(psync)));
        }
    }

    /// Forgets a closed link to the primary or to a replica. A replica reconnects at its next periodic check.
    pub(super) fn unlinked(&mut self, link: LinkId) {
        if self.is_upstream(link) {
            self.upstream = Upstream::default();
        }
        self.feeds.retain(|feed| feed.link != link);
    }
}

impl KvServer {
    /// Handles a message from the primary.
    pub(super) fn handle_primary_message(&mut self, world: &mut ServerContext<'_>, message: FromPrimary) {
        let Some(replication) = &mut self.replication else { return };
        replication.upstream.heard = world.mono();
        match message {
            FromPrimary::Continue(id, missed) => {
                replication.upstream.is_synced = true;
                replication.history.continue_as(id);
                self.apply(world, &missed);
            }
            FromPrimary::Full(id, offset, rows) => {
                replication.upstream.is_synced = true;
                replication.history.reset(id, offset);
                self.keys.copy_all(&rows, world.wall().as_millis());
                self.report_changes(world);
                self.ack();
            }
            FromPrimary::Stream(records) => self.apply(world, &records),
            FromPrimary::GetAck => self.ack(),
            FromPrimary::Ping => {}
        }
    }

    fn ack(&mut self) {
        if let Some(replication) = &mut self.replication {
            replication.ack();
        }
    }

    /// Applies a part of the replication stream, which has the same format as the append-only file.
    fn apply(&mut self, world: &mut ServerContext<'_>, records: &[u8]) {
        let now = world.wall().as_millis();
        for (key, row) in log::records(records) {
            self.keys.copy(&Arc::from(key), row, now);
        }
        self.report_changes(world);
        if let Some(replication) = &mut self.replication {
            replication.history.append(records);
        }
    }
}
