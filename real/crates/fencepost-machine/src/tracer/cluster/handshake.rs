//! Keeps a `connect` to another machine in progress until that machine has answered.
//!
//! The Unix socket behind it is connected at once. It is not writable meanwhile, because the tracer fills its
//! buffer and reads the filler only after the answer.

use super::Step;
use super::calls::OpenFile;
use super::schedule::Turn;
use super::waits::{Awaited, Parked};
use crate::cluster::StreamId;
use crate::tracer::registers::Registers;
use crate::tracer::wait::Wait;
use libc::pid_t;
use nix::errno::Errno;
use nix::fcntl::OFlag;
use nix::sys::socket::{MsgFlags, getsockopt, send, sockopt};
use std::os::fd::{AsRawFd, OwnedFd};

/// The state of a `connect` whose result the program has not got from `connect` yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Handshake {
    Pending(StreamId),
    Accepted,
    Failed(Errno),
}

/// Makes a connected Unix socket unwritable, and returns the number of bytes that this took.
pub(super) fn fill(socket: &OwnedFd) -> nix::Result<usize> {
    // It is writable while at most a quarter of its buffer is in use.
    let filler = vec![0; getsockopt(socket, sockopt::SndBuf)? / 4 + 1];
    send(socket.as_raw_fd(), &filler, MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL)
}

impl Step<'_> {
    /// Ends a `connect` on a socket that has begun its handshake, or parks the thread. Returns whether it runs.
    pub(super) fn await_handshake(
        &mut self,
        id: pid_t,
        call: &Registers,
        file: OpenFile,
        is_first_call: bool,
    ) -> nix::Result<bool> {
        let never_blocks = file.flags()?.contains(OFlag::O_NONBLOCK);
        // Linux says this even on loopback, where it knows the result at once.
        if never_blocks && is_first_call {
            return Err(Errno::EINPROGRESS);
        }
        let tcp = self.life.sockets.get(file.status.st_ino);
        let stream = match tcp.handshake {
            Some(Handshake::Pending(stream)) => stream,
            Some(Handshake::Failed(error)) => {
                tcp.allow_another_connect(&file.copy);
                return Err(error);
            }
            Some(Handshake::Accepted) | None => {
                tcp.handshake = None;
                drop(file);
                return call.skip_call(id, 0).map(|()| true);
            }
        };
        if never_blocks {
            return Err(Errno::EALREADY);
        }
        let timeout = self.program().socket_timeouts.of_call(id, call);
        let wait = Wait::for_descriptor(call, timeout, self.life.now);
        self.begin_wait(id, wait, Some(Awaited::Handshake(stream)))
    }

    /// Records the first answer on a stream that the program has dialled. Later answers change nothing.
    pub(super) fn end_handshake(&mut self, stream: StreamId, result: Handshake) {
        let Some(inode) = self.life.sockets.dialling.remove(&stream) else { return };
        self.life.sockets.get(inode).handshake = Some(result);
        match result {
            Handshake::Failed(_) => self.life.wires.remove(stream),
            _ => self.life.wires.establish(stream),
        }
        let is_waiting = |it: &Parked| matches!(it.awaited, Awaited::Handshake(own) if own == stream);
        self.unpark(usize::MAX, is_waiting, |it| Turn::Call(Box::new(it.wait().entered)));
    }
}
