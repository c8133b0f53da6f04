//! The keep-alive probes of TCP. Without them, a program would wait for ever for a peer that has lost power.
//!
//! A probe is data without bytes, which the caller answers with a reset if the peer has forgotten the connection.

use super::Step;
use crate::cluster::{MachineOutput, StreamId};
use fencepost_model::Instant;

impl Step<'_> {
    /// Sends the probes that are due, and returns the time of the next one.
    pub(super) fn send_probes(&mut self) -> nix::Result<Option<Instant>> {
        let now = self.life.now;
        let due: Vec<_> = self.probes().filter(|(_, at)| *at <= now).collect();
        for (stream, _) in due {
            self.life.wires.restart_silence(stream, now);
            self.life.wires.emit(MachineOutput::Data { stream, bytes: Vec::new() })?;
        }
        Ok(self.probes().map(|(_, at)| at).min())
    }

    fn probes(&self) -> impl Iterator<Item = (StreamId, Instant)> {
        let silences = self.life.wires.silences();
        silences
            .filter_map(|(stream, inode, since)| Some((stream, since + self.life.sockets.keep_alive(inode)?)))
    }
}
