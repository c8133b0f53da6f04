//! Streams between servers.

use super::{Notification, WorldState};
use crate::network::{ConnectionId, Kind, LinkId, Message};
use fencepost_model::ProcessId;
use std::any::Any;

impl WorldState {
    /// Identifies a link's end by the process and its current incarnation, because links do not survive a
    /// restart.
    fn as_link_end(&self, process: ProcessId) -> (ProcessId, u16) {
        (process, self.machines[process].incarnation)
    }

    pub fn open_link(&mut self, opener: ProcessId, acceptor: ProcessId) -> LinkId {
        let slot = self.network.add_link(opener, acceptor, self.machines[opener].incarnation);
        self.control(slot, true, Kind::Open);
        LinkId(self.network.connections.id_of(slot))
    }

    pub fn write_link(
        &mut self,
        process: ProcessId,
        link: LinkId,
        label: &'static str,
        body: Box<dyn Any>,
        bytes: u32,
    ) {
        let LinkId(ConnectionId { slot: link, .. }) = link;
        let Some(to_server) = self.network.writing_direction(self.as_link_end(process), link) else {
            return;
        };
        let slot = self.network.put(Message::data(link, to_server, label, Some(body), bytes));
        self.send(slot);
    }

    pub fn close_link(&mut self, process: ProcessId, link: LinkId) {
        let LinkId(ConnectionId { slot: link, .. }) = link;
        if let Some(to_server) = self.network.close_link(self.as_link_end(process), link) {
            self.control(link, to_server, Kind::Close);
        }
    }

    /// Breaks a link after retransmitting a message for too long. The sender is notified after any messages
    /// that have already arrived.
    pub(super) fn link_gave_up(&mut self, slot: u32) {
        let (sender, _) = self.network.ends(slot);
        if let Some(notice) = self.network.give_up_link(slot, self.machines[sender].incarnation) {
            self.notifications.push_back(Notification::Local(sender, notice));
        }
    }

    /// Closes the links of a process that died, after everything that it had sent.
    pub fn close_links_of(&mut self, process: ProcessId) {
        for index in 0..self.network.links().len() {
            let slot = self.network.links()[index];
            self.close_link(process, LinkId(self.network.connections.id_of(slot)));
        }
    }
}
