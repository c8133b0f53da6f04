//! Counts the bytes that a program's socket has sent and received. The counts reveal messages in flight,
//! which must arrive before virtual time advances.

use super::sys;
use crate::host::{Socket, Traffic};
use std::os::fd::{AsRawFd, OwnedFd};

/// Offsets of `tcpi_bytes_received`, `tcpi_bytes_sent` and `tcpi_bytes_retrans` in `struct tcp_info` (`linux/tcp.h`).
const RECEIVED: usize = 128;
const SENT: usize = 200;
const RESENT: usize = 208;

/// A copy of the program's descriptor; `None` if the program has closed it.
fn copy_of(socket: Socket) -> Option<OwnedFd> {
    let copy = sys::copy_descriptor(socket.process, socket.descriptor).ok()?;
    (nix::sys::stat::fstat(&copy).ok()?.st_ino == socket.inode).then_some(copy)
}

/// The kernel delays an acknowledgement by 40 ms of real time, above all if the program does not read. Returns the
/// number of unread bytes.
pub(super) fn acknowledge(socket: Socket) -> Option<usize> {
    sys::acknowledge(&copy_of(socket)?).ok()
}

pub(super) fn of(socket: Socket) -> Option<Traffic> {
    let copy = copy_of(socket)?;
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

    #[test]
    fn a_delayed_acknowledgement_is_sent_on_request() {
        /// The offset of `tcpi_unacked`.
        const UNACKNOWLEDGED: usize = 24;
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut sender = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let mut receiver = listener.accept().unwrap().0;
        // After quick replies, the kernel expects that the next one will carry the acknowledgement.
        for _ in 0..30 {
            sender.write_all(b"?").and_then(|()| receiver.read_exact(&mut [0])).unwrap();
            receiver.write_all(b"!").and_then(|()| sender.read_exact(&mut [0])).unwrap();
        }
        sender.write_all(b"hello").and_then(|()| receiver.peek(&mut [0])).unwrap();

        let inode = nix::sys::stat::fstat(&receiver).unwrap().st_ino;
        let socket = Socket { process: std::process::id() as i32, descriptor: receiver.as_raw_fd(), inode };
        assert_eq!(acknowledge(socket), Some(5));
        assert_eq!(sys::tcp_info(sender.as_raw_fd()).unwrap()[UNACKNOWLEDGED..][..4], [0; 4]);
    }
}
