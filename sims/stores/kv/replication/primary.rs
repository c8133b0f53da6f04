//! The primary's side of replication: sends changes to replicas, and delays replies for `WAIT`.

use super::super::{Answer, KvServer};
use super::{FromPrimary, FromReplica, OutgoingMessage, ReplicaLink, Replication, RequiredCopies, Waiter};
use fencepost_sim::{LinkId, ReplyTo, ServerContext};

/// The base timer id for `WAIT` time-outs. Each waiting client's number is added to it.
pub(super) const WAIT_TIMER: u32 = 1_000;

impl Replication {
    /// Adds a change to the replication stream. It is sent at the end of this event loop iteration.
    pub fn record(&mut self, bytes: &[u8]) {
        self.history.append(bytes);
        self.records.extend_from_slice(bytes);
    }

    /// Length of the stream so far, in bytes.
    pub fn offset(&self) -> u64 {
        self.history.offset
    }

    /// Whether any replica is connected, as far as this server knows.
    pub fn has_replicas(&self) -> bool {
        !self.feeds.is_empty()
    }

    /// Delays a reply until enough replicas have acknowledged all writes so far.
    pub fn wait(
        &mut self,
        world: &mut ServerContext<'_>,
        to: ReplyTo,
        answer: Answer,
        copies: RequiredCopies,
    ) {
        let number = self.waiters_so_far;
        self.waiters_so_far += 1;
        let (offset, replicas) = (self.history.offset, copies.replicas);
        self.waiters.push(Waiter { number, to, answer, offset, replicas });
        let at = world.mono() + copies.timeout;
        world.timer(at, WAIT_TIMER + number);
    }

    /// Sends the replication data and messages queued during this event loop iteration.
    pub fn flush(&mut self, world: &mut ServerContext<'_>) {
        self.feed();
        for (link, written) in self.outbox.drain(..) {
            match written {
                OutgoingMessage::ToPrimary(message) => world.write(link, "replicate-ack", message),
                OutgoingMessage::ToReplica(message) => world.write(link, "replicate", message),
            }
        }
    }

    /// Queues the new changes for every replica, and requests acknowledgements if a client is waiting for
    /// them.
    fn feed(&mut self) {
        let records = std::mem::take(&mut self.records);
        if records.is_empty() {
            return;
        }
        for feed in &self.feeds {
            self.outbox.push((feed.link, OutgoingMessage::ToReplica(FromPrimary::Stream(records.clone()))));
            if self.waiters.iter().any(|waiter| waiter.offset > feed.acked) {
                self.outbox.push((feed.link, OutgoingMessage::ToReplica(FromPrimary::GetAck)));
            }
        }
    }

    fn answer_waiters(&mut self, answers: &mut Vec<(ReplyTo, Answer)>) {
        let feeds = &self.feeds;
        self.waiters.retain(|waiter| {
            let copies = feeds.iter().filter(|feed| feed.acked >= waiter.offset).count();
            if copies >= waiter.replicas {
                answers.push((waiter.to.clone(), waiter.answer.clone()));
            }
            copies < waiter.replicas
        });
    }

    pub(super) fn ping_replicas(&mut self) {
        for feed in &self.feeds {
            self.outbox.push((feed.link, OutgoingMessage::ToReplica(FromPrimary::Ping)));
        }
    }
}

impl KvServer {
    /// Handles a replica's acknowledgement or resync request.
    pub(super) fn handle_replica_message(&mut self, link: LinkId, message: FromReplica) {
        let Some(replication) = &mut self.replication else { return };
        if replication.follows.is_some() {
            return; // Only a primary has replicas here.
        }
        match message {
            FromReplica::Psync(id, offset) => {
                let history = &replication.history;
                let reply = match history.missing(id, offset) {
                    Some(missed) => FromPrimary::Continue(history.id, missed),
                    None => FromPrimary::Full(history.id, history.offset, self.keys.rows().clone()),
                };
                let acked = if matches!(reply, FromPrimary::Continue(..)) { offset } else { 0 };
                // Send pending changes only to the other replicas, because this one gets them in its resync.
                replication.feed();
                replication.feeds.retain(|feed| feed.link != link);
                replication.feeds.push(ReplicaLink { link, acked });
                replication.outbox.push((link, OutgoingMessage::ToReplica(reply)));
            }
            FromReplica::Ack(offset) => {
                for feed in replication.feeds.iter_mut().filter(|feed| feed.link == link) {
                    feed.acked = feed.acked.max(offset);
                }
                replication.answer_waiters(&mut self.answers);
            }
        }
    }

    /// Ends a `WAIT` that has timed out. The write is not undone; the reply says that too few replicas have
    /// it.
    pub(super) fn end_wait(&mut self, number: u32) {
        let Some(replication) = &mut self.replication else { return };
        if let Some(index) = replication.waiters.iter().position(|waiter| waiter.number == number) {
            let waiter = replication.waiters.swap_remove(index);
            self.answers.push((waiter.to, Answer::TooFewCopies));
        }
    }

    /// Handles a demotion: unblocks waiting clients (`UNBLOCKED`), and closes the links to replicas.
    pub(super) fn stop_being_primary(&mut self, world: &mut ServerContext<'_>) {
        let Some(replication) = &mut self.replication else { return };
        for waiter in replication.waiters.drain(..) {
            self.answers.push((waiter.to, Answer::TooFewCopies));
        }
        for feed in replication.feeds.drain(..) {
            world.close(feed.link);
        }
    }
}
