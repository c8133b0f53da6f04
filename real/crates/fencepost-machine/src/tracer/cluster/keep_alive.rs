//! Runs the timers of a machine's connections, and ends those whose peer does not answer.
//!
//! A kernel acknowledges even while its program is paused. So acknowledgements follow from the state of the network,
//! and are no messages. A probe is data without bytes, which the caller answers with a reset if the peer has forgotten
//! the connection.

use super::Step;
use super::calls::OpenFile;
use super::handshake::Handshake;
use super::tcp_timers::Alarm;
use crate::cluster::MachineOutput;
use fencepost_model::{Instant, Span};
use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, getsockopt, recv, sockopt};
use std::os::fd::AsRawFd;

impl Step<'_> {
    /// Fires the timers that are due. Returns whether a connection has ended.
    pub(super) fn fire_tcp_timers(&mut self) -> nix::Result<bool> {
        let (now, mut probed, mut ended) = (self.life.now, Vec::new(), Vec::new());
        for (stream, inode, peer) in self.life.wires.peers() {
            let added = self.round_trips.added.get(&peer.machine).copied().unwrap_or(Some(Span::ZERO));
            let round_trip = added.map(|added| self.round_trips.usual + added);
            peer.timers.adapt_to(self.round_trips.usual, self.round_trips.schedule);
            if std::mem::take(&mut peer.has_new_bytes) {
                peer.timers.send(now, round_trip);
            }
            match peer.timers.fire(now, self.life.sockets.timer_options(inode), round_trip) {
                Some(Alarm::GiveUp) => ended.push((stream, inode)),
                Some(Alarm::Probe) if round_trip.is_some() => probed.push(stream),
                _ => {}
            }
        }
        for stream in probed {
            self.life.wires.emit(MachineOutput::Data { stream, bytes: Vec::new() })?;
        }
        for &(stream, inode) in &ended {
            self.life.sockets.timed_out.insert(inode);
            self.end_handshake(stream, Handshake::Failed(Errno::ETIMEDOUT));
            self.life.wires.reset(stream, &self.tracer.programs[self.life.program].processes);
            self.life.wires.emit(MachineOutput::TimedOut { stream })?;
        }
        Ok(!ended.is_empty())
    }

    pub(super) fn next_tcp_timer(&mut self) -> Option<Instant> {
        let (peers, sockets) = (self.life.wires.peers(), &self.life.sockets);
        peers.filter_map(|(_, inode, peer)| peer.timers.deadline(sockets.timer_options(inode))).min()
    }

    /// Fails once after a connection has timed out. A call that `reads` first gets the bytes that have arrived.
    pub(super) fn take_time_out(&mut self, file: &OpenFile, reads: bool) -> nix::Result<()> {
        let (timed_out, inode) = (&mut self.life.sockets.timed_out, file.status.st_ino);
        let has_bytes =
            || recv(file.copy.as_raw_fd(), &mut [0], MsgFlags::MSG_PEEK | MsgFlags::MSG_DONTWAIT) == Ok(1);
        if !file.is(libc::S_IFSOCK) || !timed_out.contains(&inode) || reads && has_bytes() {
            return Ok(());
        }
        timed_out.remove(&inode);
        // This clears the reset of the Unix socket.
        getsockopt(&*file.copy, sockopt::SocketError).and(Err(Errno::ETIMEDOUT))
    }
}
