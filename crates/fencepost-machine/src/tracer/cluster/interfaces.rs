//! Shows a machine its own network interfaces, by rewriting the lists that it gets through netlink.
//!
//! Servers tell their clients the addresses in these lists. Those of the real machine lead nowhere.

use super::{Step, address_of};
use crate::tracer::memory;
use crate::tracer::registers::Registers;
use crate::tracer::table::name_of;
use libc::pid_t;
use std::net::Ipv4Addr;

/// The size of `struct nlmsghdr`.
const HEADER: usize = 16;
/// The index of `lo`, which begins each list of the kernel.
const LOOPBACK: u32 = 1;

impl Step<'_> {
    /// Rewrites the bytes that a call has received from a netlink socket.
    pub(super) fn rewrite_interfaces(&self, id: pid_t, call: &Registers, length: u64) -> nix::Result<()> {
        let first_of = |vector| Ok((memory::word(id, vector)?, memory::word(id, vector + 8)?));
        let (buffer, room) = match name_of(call.number) {
            "read" | "recvfrom" => (call.arguments[1], call.arguments[2]),
            "recvmsg" => memory::word(id, call.arguments[1] + 16).and_then(first_of)?,
            _ => return Ok(()),
        };
        // The program only asks for the size.
        if length > room {
            return Ok(());
        }
        let mut real = vec![0; length as usize];
        memory::read_into(id, buffer, &mut real)?;
        let Some(shown) = rewrite(&real, address_of(self.machine)) else { return Ok(()) };
        let shown = &shown[..shown.len().min(room as usize)];
        memory::write(id, buffer, shown)?;
        call.finish_call(id, shown.len() as i64)
    }
}

/// Replaces the links and addresses in a part of a list; `None` if the messages are malformed.
fn rewrite(mut real: &[u8], own: Ipv4Addr) -> Option<Vec<u8>> {
    let (mut shown, mut has_listed) = (Vec::new(), false);
    let first = *real.first_chunk::<HEADER>()?;
    while let Some(header) = real.first_chunk::<HEADER>() {
        let length = u32::from_ne_bytes(*header.first_chunk()?) as usize;
        let (whole, rest) = real.split_at_checked(length.max(HEADER).next_multiple_of(4).min(real.len()))?;
        real = rest;
        let [kind, flags] = [4, 6].map(|at| u16::from_ne_bytes([header[at], header[at + 1]]));
        if !matches!(kind, libc::RTM_NEWLINK | libc::RTM_NEWADDR) || flags & libc::NLM_F_MULTI as u16 == 0 {
            shown.extend(whole);
            continue;
        }
        // Both kinds have the family first, and the index in their second word.
        let body = whole.get(HEADER..HEADER + 8)?;
        let is_loopback = body[4..] == LOOPBACK.to_ne_bytes() && i32::from(body[0]) != libc::AF_INET6;
        if is_loopback && !std::mem::replace(&mut has_listed, true) {
            for (index, name, address) in [(LOOPBACK, "lo\0", Ipv4Addr::LOCALHOST), (2, "eth0\0", own)] {
                let body =
                    if kind == libc::RTM_NEWLINK { link(index, name) } else { entry(index, name, address) };
                shown.extend(message(header, kind, &body));
            }
        }
    }
    // Programs take an empty message for an error.
    Some(if shown.is_empty() { message(&first, libc::NLMSG_NOOP as u16, &[]) } else { shown })
}

/// A message with the flags, the sequence number and the receiver of `header`.
fn message(header: &[u8; HEADER], kind: u16, body: &[u8]) -> Vec<u8> {
    [&((HEADER + body.len()) as u32).to_ne_bytes()[..], &kind.to_ne_bytes(), &header[6..], body].concat()
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut bytes = [&(4 + value.len() as u16).to_ne_bytes(), &kind.to_ne_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

/// A `struct ifinfomsg` with its attributes.
fn link(index: u32, name: &str) -> Vec<u8> {
    let (hardware, flag) = match index {
        LOOPBACK => (libc::ARPHRD_LOOPBACK, libc::IFF_LOOPBACK),
        _ => (libc::ARPHRD_ETHER, libc::IFF_BROADCAST),
    };
    let flags = (libc::IFF_UP | libc::IFF_RUNNING | flag) as u32;
    let fields = [index, flags, 0].map(u32::to_ne_bytes);
    let attributes =
        [attribute(libc::IFLA_IFNAME, name.as_bytes()), attribute(libc::IFLA_MTU, &1500_u32.to_ne_bytes())];
    [&[0, 0], &hardware.to_ne_bytes(), fields.as_flattened(), &attributes.concat()].concat()
}

/// A `struct ifaddrmsg` with its attributes.
fn entry(index: u32, name: &str, address: Ipv4Addr) -> Vec<u8> {
    let (prefix, scope) =
        if index == LOOPBACK { (8, libc::RT_SCOPE_HOST) } else { (24, libc::RT_SCOPE_UNIVERSE) };
    let addresses =
        [libc::IFA_ADDRESS, libc::IFA_LOCAL].map(|kind| attribute(kind, &address.octets())).concat();
    let label = attribute(libc::IFA_LABEL, name.as_bytes());
    [&[libc::AF_INET as u8, prefix, 0, scope][..], &index.to_ne_bytes(), &addresses, &label].concat()
}
