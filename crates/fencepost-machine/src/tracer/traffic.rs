//! Counts the bytes that a program's socket has sent and received. The counts reveal messages in flight,
//! which must arrive before virtual time advances.

use super::sys;
use crate::host::{Socket, Traffic};
use std::os::fd::AsRawFd;

/// Offsets of `tcpi_bytes_received`, `tcpi_bytes_sent` and `tcpi_bytes_retrans` in `struct tcp_info` (`linux/tcp.h`).
const RECEIVED: usize = 128;
const SENT: usize = 200;
const RESENT: usize = 208;

pub(super) fn of(socket: Socket) -> Option<Traffic> {
    let copy = sys::copy_descriptor(socket.process, socket.descriptor).ok()?;
    if nix::sys::stat::fstat(&copy).map(|file| file.st_ino) != Ok(socket.inode) {
        return None;
    }
    let info = sys::tcp_info(copy.as_raw_fd()).ok()?;
    let number = |at: usize| Some(u64::from_ne_bytes(info.get(at..at + 8)?.try_into().ok()?));
    // The kernel resends a segment whose acknowledgement is late, even on loopback, and counts it twice.
    Some(Traffic { sent: number(SENT)? - number(RESENT)?, received: number(RECEIVED)? })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};

    #[test]
    #[expect(unsafe_code, reason = "`IP_MINTTL` has no safe interface")]
    fn a_resent_segment_counts_once() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut sender = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (mut receiver, least) = (listener.accept().unwrap().0, 2i32);
        // SAFETY: the kernel reads four bytes of `least`.
        let result = unsafe {
            libc::setsockopt(
                receiver.as_raw_fd(),
                libc::IPPROTO_IP,
                libc::IP_MINTTL,
                (&raw const least).cast(),
                4,
            )
        };
        assert_eq!(result, 0);
        // The receiver drops the first copy, whose TTL is too low.
        sender.set_ttl(1).unwrap();
        sender.write_all(b"hello").unwrap();
        sender.set_ttl(64).unwrap();
        receiver.read_exact(&mut [0; 5]).unwrap();

        let inode = nix::sys::stat::fstat(&sender).unwrap().st_ino;
        let socket = Socket { process: std::process::id() as i32, descriptor: sender.as_raw_fd(), inode };
        assert_eq!(of(socket).map(|traffic| traffic.sent), Some(5));
    }
}
