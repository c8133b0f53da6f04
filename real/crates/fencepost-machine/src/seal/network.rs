//! A private network, and the one way out of it.

use nix::errno::Errno;
use nix::sched::{CloneFlags, unshare};
use std::io;
use std::net::{Ipv4Addr, TcpStream, UdpSocket};
use std::os::fd::AsRawFd;
use std::sync::mpsc::{Sender, channel};

/// A second address for loopback. Some libraries refuse to start on a machine without a private address.
const OWN_ADDRESS: Ipv4Addr = Ipv4Addr::new(172, 31, 255, 1);

type ConnectRequest = (String, Sender<io::Result<TcpStream>>);

/// Connects fencepost to servers that the user has named. By default it uses the caller's network.
#[derive(Clone, Debug, Default)]
pub struct OutsideNetwork(Option<Sender<ConnectRequest>>);

impl OutsideNetwork {
    pub fn connect(&self, address: &str) -> io::Result<TcpStream> {
        let Some(thread) = &self.0 else { return TcpStream::connect(address) };
        let (reply, connected) = channel();
        thread.send((address.to_owned(), reply)).map_err(io::Error::other)?;
        connected.recv().map_err(io::Error::other)?
    }
}

/// Moves the calling thread into a network of its own, for good. The threads and processes that it starts from
/// now on are there too. They also get their own System V shared memory and message queues.
#[expect(clippy::disallowed_methods, reason = "these threads are not part of a run")]
pub fn enter_private_network() -> io::Result<OutsideNetwork> {
    // Find out on another thread whether it works, because there is no way back.
    std::thread::spawn(create).join().expect("it only makes system calls")?;
    let (sender, requests) = channel::<ConnectRequest>();
    std::thread::spawn(move || {
        requests.iter().for_each(|(address, reply)| drop(reply.send(TcpStream::connect(address))))
    });
    create().map(|()| OutsideNetwork(Some(sender)))
}

fn create() -> io::Result<()> {
    unshare(CloneFlags::CLONE_NEWNET | CloneFlags::CLONE_NEWIPC)?;
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    let address =
        |it: Ipv4Addr| [(libc::AF_INET as u16).to_ne_bytes().as_slice(), &[0; 2], &it.octets()].concat();
    configure(&socket, libc::SIOCSIFFLAGS, "lo", &(libc::IFF_UP as u16).to_ne_bytes())?;
    configure(&socket, libc::SIOCSIFADDR, "lo:1", &address(OWN_ADDRESS))?;
    configure(&socket, libc::SIOCSIFNETMASK, "lo:1", &address(Ipv4Addr::BROADCAST))
}

/// Sets a property of a network interface.
#[expect(unsafe_code, reason = "`ioctl` has no safe interface")]
fn configure(socket: &UdpSocket, property: libc::c_ulong, interface: &str, value: &[u8]) -> io::Result<()> {
    let mut request = [0; size_of::<libc::ifreq>()];
    request[..interface.len()].copy_from_slice(interface.as_bytes());
    request[libc::IFNAMSIZ..][..value.len()].copy_from_slice(value);
    // SAFETY: the kernel reads one `ifreq`, which is a name followed by the value.
    Errno::result(unsafe { libc::ioctl(socket.as_raw_fd(), property as _, request.as_ptr()) })?;
    Ok(())
}
