//! Counts the bytes that a program's socket has sent and received. The counts reveal messages in flight,
//! which must arrive before virtual time advances.

use super::sys;
use crate::host::{Socket, Traffic};
use std::net::TcpStream;
use std::os::fd::{AsRawFd, OwnedFd};

/// Offsets of `tcpi_bytes_received`, `tcpi_bytes_sent` and `tcpi_bytes_retrans` in `struct tcp_info` (`linux/tcp.h`).
const RECEIVED: usize = 128;
const SENT: usize = 200;
const RESENT: usize = 208;
/// The offset of `tcpi_notsent_bytes`.
const UNSENT: usize = 144;
/// Reading this much makes the kernel tell the sender at once that there is room. For less, it may wait for a timer.
const FULL_BYTES: usize = 64 * 1024;

/// A copy of the program's descriptor; `None` if the program has closed it.
fn copy_of(socket: Socket) -> Option<OwnedFd> {
    let copy = sys::copy_descriptor(socket.process, socket.descriptor).ok()?;
    (nix::sys::stat::fstat(&copy).ok()?.st_ino == socket.inode).then_some(copy)
}

pub(super) fn of(socket: Socket) -> Option<Traffic> {
    counted_by(&copy_of(socket)?)
}

/// Whether all that `sender` has sent has arrived at the socket, and so much is unread that the rest waits for room.
pub(super) fn is_full(socket: Socket, sender: &TcpStream) -> Option<bool> {
    let (copy, sent) = (copy_of(socket)?, counted_by(sender)?.sent);
    let has_unsent = sys::tcp_info(sender.as_raw_fd()).ok()?[UNSENT..][..4] != [0; 4];
    Some(has_unsent && counted_by(&copy)?.received >= sent && sys::unread_bytes(&copy).ok()? >= FULL_BYTES)
}

fn counted_by(socket: &impl AsRawFd) -> Option<Traffic> {
    let info = sys::tcp_info(socket.as_raw_fd()).ok()?;
    let number = |at: usize| Some(u64::from_ne_bytes(info.get(at..at + 8)?.try_into().ok()?));
    // The kernel resends a segment whose acknowledgement is late, even on loopback, and counts it twice.
    Some(Traffic { sent: number(SENT)? - number(RESENT)?, received: number(RECEIVED)? })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Read, Write};
    use std::net::TcpListener;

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
    fn a_socket_is_full_only_while_the_sender_has_to_wait() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut sender = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let mut receiver = listener.accept().unwrap().0;
        let inode = nix::sys::stat::fstat(&receiver).unwrap().st_ino;
        let socket = Socket { process: std::process::id() as i32, descriptor: receiver.as_raw_fd(), inode };
        sender.write_all(b"hello").and_then(|()| sender.set_nonblocking(true)).unwrap();
        assert_eq!(is_full(socket, &sender), Some(false));

        let written: usize = std::iter::from_fn(|| sender.write(&[0; 4096]).ok()).sum();
        let mut tries = 0..100_000;
        while is_full(socket, &sender) != Some(true) {
            tries.next().expect("the socket fills up");
            crate::host::short_sleep();
        }
        receiver.read_exact(&mut vec![0; written]).unwrap();
        assert_eq!(is_full(socket, &sender), Some(false));
    }
}
