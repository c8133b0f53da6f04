//! Sets up the interfaces and routes in a machine's network namespace.
//!
//! They only answer a program's questions. `eth0` is a bridge without ports, and all traffic goes through the tracer.

use crate::tracer::socket_source::SocketSource;
use nix::errno::Errno;
use nix::sys::socket::{AddressFamily, SockType};
use std::net::Ipv4Addr;
use std::os::fd::OwnedFd;

/// The router and name server of all machines.
pub(super) const ROUTER: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 254);
const HEADER: usize = size_of::<libc::nlmsghdr>();
/// The indices of `lo` and `eth0`. Some kernels give the next few to tunnels.
const LOOPBACK: u32 = 1;
const ETHERNET: u32 = 20;

pub(super) fn configure(source: &SocketSource, own: Ipv4Addr) -> nix::Result<()> {
    let kernel = source.socket(AddressFamily::Netlink, SockType::Raw)?;
    let link_up = |index| [0, index, libc::IFF_UP as u32, libc::IFF_UP as u32].map(u32::to_ne_bytes).concat();
    request(&kernel, libc::RTM_NEWLINK, &[link_up(LOOPBACK)])?;
    let bridge = [
        link_up(ETHERNET),
        attribute(libc::IFLA_IFNAME, b"eth0\0"),
        attribute(libc::IFLA_ADDRESS, &[&[2, 0][..], &own.octets()].concat()),
        attribute(libc::IFLA_LINKINFO, &attribute(libc::IFLA_INFO_KIND, b"bridge\0")),
    ];
    let index = match request(&kernel, libc::RTM_NEWLINK, &bridge) {
        // The kernel has no bridges.
        Err(Errno::EOPNOTSUPP) => LOOPBACK,
        created => created.map(|()| ETHERNET)?,
    };
    let (inet, everywhere) = (libc::AF_INET as u8, libc::RT_SCOPE_UNIVERSE);
    let address = [
        [[inet, 24, 0, everywhere], index.to_ne_bytes()].concat(),
        attribute(libc::IFA_LOCAL, &own.octets()),
        attribute(libc::IFA_BROADCAST, &(own.to_bits() | 0xff).to_be_bytes()),
    ];
    request(&kernel, libc::RTM_NEWADDR, &address)?;
    let route = [
        [[inet, 0, 0, 0], [libc::RT_TABLE_MAIN, libc::RTPROT_BOOT, everywhere, libc::RTN_UNICAST], [0; 4]]
            .concat(),
        attribute(libc::RTA_GATEWAY, &ROUTER.octets()),
    ];
    request(&kernel, libc::RTM_NEWROUTE, &route)
}

/// Sends a structure with its attributes, as rtnetlink(7) describes. The kernel answers before the call returns.
fn request(kernel: &OwnedFd, kind: u16, parts: &[Vec<u8>]) -> nix::Result<()> {
    let (body, flags) = (parts.concat(), (libc::NLM_F_REQUEST | libc::NLM_F_ACK | libc::NLM_F_CREATE) as u16);
    let length = ((HEADER + body.len()) as u32).to_ne_bytes();
    nix::unistd::write(
        kernel,
        &[&length[..], &kind.to_ne_bytes(), &flags.to_ne_bytes(), &[0; 8], &body].concat(),
    )?;
    let mut answer = [0; HEADER + 4];
    nix::unistd::read(kernel, &mut answer)?;
    match i32::from_ne_bytes(*answer.last_chunk().expect("the error follows the header")) {
        0 => Ok(()),
        error => Err(Errno::from_raw(-error)),
    }
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut bytes = [&(4 + value.len() as u16).to_ne_bytes(), &kind.to_ne_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}
