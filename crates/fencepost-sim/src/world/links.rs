//! Streams between servers.

use super::WorldState;
use crate::network::{Content, LinkId};
use crate::packet::PacketKind;
use fencepost_model::ProcessId;
use std::any::Any;

impl WorldState {
    /// Identifies a link's end by the process and its current incarnation, because links do not survive a
    /// restart.
    fn as_link_end(&self, process: ProcessId) -> (ProcessId, u16) {
        (process, self.machines[process].incarnation)
    }

    pub fn open_link(&mut self, opener: ProcessId, acceptor: ProcessId) -> LinkId {
        let link = self.network.add_link(opener, acceptor, self.machines[opener].incarnation);
        self.control(link.0.slot(), true, PacketKind::Open);
        link
    }

    pub fn write_link(
        &mut self,
        process: ProcessId,
        link: LinkId,
        label: &'static str,
        body: Box<dyn Any>,
        bytes: u32,
    ) {
        let link = link.0.slot();
        let Some(to_server) = self.network.writing_direction(self.as_link_end(process), link) else {
            return;
        };
        let message =
            self.network.message(link, to_server, Content { label, body: Some(body), bytes, exchange: None });
        self.send(message);
    }

    pub fn close_link(&mut self, process: ProcessId, link: LinkId) {
        let link = link.0.slot();
        if let Some(to_server) = self.network.close_link(self.as_link_end(process), link) {
            self.close_socket(link, to_server);
        }
    }

    /// Closes the links of a process that died, after everything that it had sent.
    pub fn close_links_of(&mut self, process: ProcessId) {
        for index in 0..self.network.links().len() {
            let slot = self.network.links()[index];
            self.close_link(process, LinkId(self.network.connections[slot].id));
        }
    }
}
