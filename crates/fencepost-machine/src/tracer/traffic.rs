//! Counts the bytes that a program's socket has sent and received. The counts reveal messages in flight,
//! which must arrive before virtual time advances.

use super::sys;
use crate::host::{Socket, Traffic};
use std::os::fd::AsRawFd;

/// Offsets of `tcpi_bytes_received` and `tcpi_bytes_sent` in `struct tcp_info` (`linux/tcp.h`).
const RECEIVED: usize = 128;
const SENT: usize = 200;

pub(super) fn of(socket: Socket) -> Option<Traffic> {
    let copy = sys::copy_descriptor(socket.process, socket.descriptor).ok()?;
    if nix::sys::stat::fstat(&copy).map(|file| file.st_ino) != Ok(socket.inode) {
        return None;
    }
    let info = sys::tcp_info(copy.as_raw_fd()).ok()?;
    let number = |at: usize| Some(u64::from_ne_bytes(info.get(at..at + 8)?.try_into().ok()?));
    Some(Traffic { sent: number(SENT)?, received: number(RECEIVED)? })
}
