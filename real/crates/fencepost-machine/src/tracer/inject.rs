//! Makes a stopped thread hand one of its descriptors to the tracer, on machines that deny `pidfd_getfd`.

use super::memory;
use super::registers::Registers;
use super::sys::{self, Change};
use libc::pid_t;
use nix::errno::Errno;
use nix::sys::socket::{UnixAddr, bind, getsockname};
use std::os::fd::{AsRawFd, OwnedFd};

const PAGE: u64 = 4096;

/// A thread that is stopped before a system call, and is so again after each injected call.
struct Stopped<'a> {
    thread: pid_t,
    call: &'a Registers,
}

/// Copies a descriptor of a thread that is stopped before `call`. The thread sends it to `receiver`, a new Unix
/// datagram socket in its network.
pub(super) fn copy_descriptor(
    thread: pid_t,
    call: &Registers,
    descriptor: i32,
    receiver: OwnedFd,
) -> nix::Result<OwnedFd> {
    bind(receiver.as_raw_fd(), &UnixAddr::new_unnamed())?;
    let address: UnixAddr = getsockname(receiver.as_raw_fd())?;
    let mask = sys::swap_signal_mask(thread, !0)?;
    let sent = Stopped { thread, call }.send(descriptor, address.as_abstract().unwrap_or_default());
    sys::swap_signal_mask(thread, mask)?;
    sent.and_then(|()| sys::receive_descriptor(&receiver))
}

impl Stopped<'_> {
    fn send(&self, descriptor: i32, name: &[u8]) -> nix::Result<()> {
        // The thread's stack may be too small for the message, as in Go.
        let (access, kind) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
        let page = self.execute(libc::SYS_mmap, &[0, PAGE, access as u64, kind as u64, !0, 0])?;
        let sent = memory::write(self.thread, page, &message(page, descriptor, name)).and_then(|()| {
            let kind = libc::SOCK_DGRAM | libc::SOCK_CLOEXEC;
            let socket = self.execute(libc::SYS_socket, &[libc::AF_UNIX as u64, kind as u64, 0])?;
            let sent = self.execute(libc::SYS_sendmsg, &[socket, page, 0]);
            self.execute(libc::SYS_close, &[socket]).and(sent)
        });
        self.execute(libc::SYS_munmap, &[page, PAGE]).and(sent).map(drop)
    }

    /// Lets the thread execute another call, and returns its result.
    fn execute(&self, number: i64, arguments: &[u64]) -> nix::Result<u64> {
        let mut injected = *self.call;
        injected.number = number;
        injected.arguments[..arguments.len()].copy_from_slice(arguments);
        injected.replace_call(self.thread)?;
        self.run_until(Change::CallReturned, |_| sys::resume_until_return(self.thread))?;
        let result = Registers::result(self.thread)?;
        self.call.repeat_call(self.thread)?;
        self.run_until(Change::CallEntered, |signal| sys::resume(self.thread, signal))?;
        if (-4095..0).contains(&result) { Err(Errno::from_raw(-result as i32)) } else { Ok(result as u64) }
    }

    fn run_until(&self, wanted: Change, resume: impl Fn(i32) -> nix::Result<()>) -> nix::Result<()> {
        let mut signal = 0;
        loop {
            resume(signal)?;
            signal = match sys::next_stop(self.thread)? {
                change if change == wanted => return Ok(()),
                Change::Signal(signal) => signal,
                _ => 0,
            };
        }
    }
}

/// A `msghdr` for the address `at`, followed by the descriptor and by the abstract name of the receiver.
fn message(at: u64, descriptor: i32, name: &[u8]) -> Vec<u8> {
    const HEADER: u64 = size_of::<libc::msghdr>() as u64;
    let fields = [libc::SOL_SOCKET, libc::SCM_RIGHTS, descriptor, 0].map(i32::to_ne_bytes);
    let length = size_of::<libc::cmsghdr>() + size_of::<i32>();
    let control = [length.to_ne_bytes().as_slice(), fields.as_flattened()].concat();
    let address = [(libc::AF_UNIX as u16).to_ne_bytes().as_slice(), &[0], name].concat();
    let (control_length, address_length) = (control.len() as u64, address.len() as u64);
    let header = [at + HEADER + control_length, address_length, 0, 0, at + HEADER, control_length, 0];
    [header.map(u64::to_ne_bytes).as_flattened(), &control, &address].concat()
}
