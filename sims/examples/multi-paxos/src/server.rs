//! The state that all roles of a server share, and the messages that wait for its disk.

use crate::bug::Bug;
use crate::protocol::Message;
use crate::replica::Replica;
use crate::storage::Storage;
use crate::transport::Link;
use fencepost_io::{report_ack, report_vote};
use std::collections::BTreeMap;
use std::io;

/// The number of applied slots between snapshots. It is small, so that short runs take snapshots too.
const SNAPSHOT_EVERY: u64 = 32;

pub struct Server {
    pub index: usize,
    pub storage: Storage,
    pub replica: Replica,
    /// The number in the id of the next request that this server proposes.
    pub next_request: u64,
    pub bug: Option<Bug>,
    pub peers: BTreeMap<usize, Link>,
    /// Messages that wait for the next sync.
    pub outbox: Vec<(Link, Message)>,
}

impl Server {
    pub fn reply(&mut self, link: &Link, message: Message) {
        self.outbox.push((link.clone(), message));
    }

    pub fn send(&mut self, peer: usize, message: Message) {
        self.outbox.extend(self.peers.get(&peer).map(|link| (link.clone(), message)));
    }

    pub fn broadcast(&mut self, message: &Message) {
        self.outbox.extend(self.peers.values().map(|link| (link.clone(), message.clone())));
    }

    pub async fn flush(&mut self) -> io::Result<()> {
        if self.replica.applied >= self.storage.snapshot.slot + SNAPSHOT_EVERY {
            self.storage.compact(self.replica.snapshot());
        }
        self.storage.sync().await?;
        for (link, message) in self.outbox.drain(..) {
            match &message {
                Message::Promise { ballot, .. } => report_vote(*ballot, None),
                Message::Accepted { ballot, slots, .. } => {
                    slots.clone().for_each(|it| report_ack(*ballot, it))
                }
                _ => {}
            }
            let _ = link.send(message);
        }
        Ok(())
    }
}
