//! Gives the tracer sockets in the network of a machine. Without root, a process with threads cannot enter that
//! network, so the machine's first process creates them.

#![allow(unsafe_code, reason = "a forked process may only make system calls")]

use super::sys;
use nix::errno::Errno;
use nix::sys::socket::{AddressFamily, SockType};
use std::io::{Read, Write};
use std::os::fd::{OwnedFd, RawFd};
use std::os::unix::net::UnixStream;

/// The tracer's ends of two channels: one for requests and their results, and one for descriptors.
#[derive(Debug)]
pub(super) struct SocketSource {
    pub requests: UnixStream,
    pub descriptors: OwnedFd,
}

impl SocketSource {
    /// Returns a socket that does not block. The first process has closed its copy by then.
    pub fn socket(&self, family: AddressFamily, kind: SockType) -> nix::Result<OwnedFd> {
        let (mut requests, mut error) = (&self.requests, [0]);
        let asked = requests.write_all(&[family as u8, kind as u8]);
        asked.and_then(|()| requests.read_exact(&mut error)).map_err(|_| Errno::EPIPE)?;
        match error {
            [0] => sys::receive_descriptor(&self.descriptors),
            [error] => Err(Errno::from_raw(error.into())),
        }
    }
}

/// Answers requests until the tracer is gone. It allocates no memory.
pub(super) fn serve(requests: RawFd, descriptors: RawFd) {
    #[repr(C)]
    struct Rights(libc::cmsghdr, RawFd);
    let mut request = [0_u8; 2];
    // SAFETY: zeros are valid for both structures, and all pointers outlive the calls.
    unsafe {
        while libc::read(requests, request.as_mut_ptr().cast(), 2) == 2 {
            let kind = i32::from(request[1]) | libc::SOCK_NONBLOCK;
            let mut rights = Rights(std::mem::zeroed(), libc::socket(request[0].into(), kind, 0));
            (rights.0.cmsg_level, rights.0.cmsg_type) = (libc::SOL_SOCKET, libc::SCM_RIGHTS);
            rights.0.cmsg_len = libc::CMSG_LEN(size_of::<RawFd>() as u32) as _;
            let mut message: libc::msghdr = std::mem::zeroed();
            (message.msg_control, message.msg_controllen) =
                ((&raw mut rights).cast(), size_of::<Rights>() as _);
            let is_sent = rights.1 >= 0 && libc::sendmsg(descriptors, &raw const message, 0) >= 0;
            let error = if is_sent { 0 } else { Errno::last_raw() as u8 };
            libc::close(rights.1);
            libc::write(requests, (&raw const error).cast(), 1);
        }
    }
}
