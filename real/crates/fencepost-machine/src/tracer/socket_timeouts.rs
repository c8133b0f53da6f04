//! Keeps the time-outs of sockets (`SO_RCVTIMEO`, `SO_SNDTIMEO`) away from the kernel, which would count them
//! in real time.
//!
//! `read` is intercepted only after a process has set a receive time-out.

use super::dispatch::Sequel;
use super::registers::Registers;
use super::table::{SO_RCVTIMEO_NEW, name_of};
use super::{Tracer, filter, memory};
use libc::pid_t;
use nix::errno::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::{FileTypeExt, MetadataExt};

const RECEIVE: usize = 0;
const SEND: usize = 1;
const TIMEVAL_BYTES: i32 = 16;
/// The bytes below the stack pointer that a function may use without moving it.
const RED_ZONE: u64 = 128;

#[derive(Debug, Default)]
pub(super) struct SocketTimeouts {
    /// The time-outs for receiving and sending, by the socket's inode. They are in nanoseconds; 0 is none.
    sockets: BTreeMap<u64, [i64; 2]>,
    /// The processes whose `read` calls are intercepted. Others are spared the cost.
    reading: BTreeSet<pid_t>,
}

/// The inode of the socket behind a descriptor.
pub(super) fn socket(thread: pid_t, descriptor: i32) -> nix::Result<u64> {
    let file = std::fs::metadata(format!("/proc/{thread}/fd/{descriptor}")).map_err(|_| Errno::EBADF)?;
    if file.file_type().is_socket() { Ok(file.ino()) } else { Err(Errno::ENOTSOCK) }
}

impl SocketTimeouts {
    /// The time-out that a socket gives to this call, in nanoseconds; `None` if there is none.
    pub fn of_call(&self, thread: pid_t, call: &Registers) -> Option<i64> {
        if self.sockets.is_empty() {
            return None;
        }
        let of = |argument, direction: usize| {
            let timeouts = self.sockets.get(&socket(thread, call.int(argument)).ok()?)?;
            Some(timeouts[direction]).filter(|nanos| *nanos > 0)
        };
        match name_of(call.number) {
            "read" | "readv" | "preadv2" | "recvfrom" | "recvmsg" | "recvmmsg" => of(0, RECEIVE),
            "accept" | "accept4" => of(0, RECEIVE),
            "write" | "writev" | "pwritev2" | "sendto" | "sendmsg" | "sendmmsg" => of(0, SEND),
            "sendfile" | "connect" => of(0, SEND),
            "splice" => of(0, RECEIVE).or_else(|| of(2, SEND)),
            _ => None,
        }
    }

    /// Gives the socket that `accept` has returned the time-outs of its listener.
    pub fn inherit_from_listener(&mut self, thread: pid_t, call: &Registers, result: i64) {
        if !self.sockets.is_empty()
            && matches!(call.number, libc::SYS_accept | libc::SYS_accept4)
            && let (Ok(listener), Ok(accepted)) = (socket(thread, call.int(0)), socket(thread, result as i32))
            && let Some(timeouts) = self.sockets.get(&listener).copied()
        {
            self.sockets.insert(accepted, timeouts);
        }
    }

    pub fn add_child(&mut self, parent: pid_t, child: pid_t) {
        if self.reading.contains(&parent) {
            self.reading.insert(child);
        }
    }

    pub fn remove_process(&mut self, process: pid_t) {
        self.reading.remove(&process);
    }

    fn get(&self, thread: pid_t, call: &Registers, direction: usize) -> nix::Result<()> {
        let timeouts = self.sockets.get(&socket(thread, call.int(0))?).copied().unwrap_or_default();
        let room = i32::from_ne_bytes(memory::read(thread, call.arguments[4])?).min(TIMEVAL_BYTES);
        let length = usize::try_from(room).map_err(|_| Errno::EINVAL)?;
        memory::write(thread, call.arguments[3], &memory::time_bytes(timeouts[direction], 1_000)[..length])?;
        memory::write(thread, call.arguments[4], &room.to_ne_bytes())
    }

    /// Returns the new time-out.
    fn set(&mut self, thread: pid_t, call: &Registers, direction: usize) -> nix::Result<i64> {
        let socket = socket(thread, call.int(0))?;
        if call.int(4) < TIMEVAL_BYTES {
            return Err(Errno::EINVAL);
        }
        let nanos = match memory::timeval(thread, call.arguments[3]) {
            // With a negative time-out, calls return at once.
            Err(Errno::EINVAL) if memory::word(thread, call.arguments[3] + 8)? < 1_000_000 => 1,
            Err(Errno::EINVAL) => return Err(Errno::EDOM),
            nanos => nanos?,
        };
        self.sockets.entry(socket).or_default()[direction] = nanos;
        Ok(nanos)
    }
}

impl Tracer {
    /// Answers `getsockopt` or `setsockopt` for a time-out.
    pub(super) fn handle_socket_timeout(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        if call.int(1) != libc::SOL_SOCKET {
            return self.pass_call(id, call);
        }
        let thread = &self.threads[&id];
        let timeouts = &mut self.programs[thread.program].socket_timeouts;
        let direction =
            if matches!(call.int(2), libc::SO_RCVTIMEO | SO_RCVTIMEO_NEW) { RECEIVE } else { SEND };
        if call.number == libc::SYS_getsockopt {
            timeouts.get(id, call, direction)?;
        } else if timeouts.set(id, call, direction)? > 0
            && direction == RECEIVE
            && timeouts.reading.insert(thread.process)
        {
            return self.intercept_reads(id, call);
        }
        call.skip_call(id, 0).map(|()| true)
    }

    /// Replaces the thread's call with one that adds a filter for `read` to all threads of its process.
    fn intercept_reads(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let filter = filter::reads();
        // A `struct sock_fprog` of 16 bytes precedes the instructions.
        let address = (call.stack_pointer() - RED_ZONE - 16 - 8 * filter.len() as u64) & !15;
        let mut bytes = [filter.len() as u64, address + 16].map(u64::to_ne_bytes).concat();
        for it in filter {
            bytes.extend([&it.code.to_ne_bytes()[..], &[it.jt, it.jf], &it.k.to_ne_bytes()].concat());
        }
        memory::write(id, address, &bytes)?;
        let mut seccomp = *call;
        seccomp.number = libc::SYS_seccomp;
        let arguments = [libc::SECCOMP_SET_MODE_FILTER.into(), libc::SECCOMP_FILTER_FLAG_TSYNC, address];
        seccomp.arguments[..3].copy_from_slice(&arguments);
        seccomp.replace_call(id)?;
        self.pass_with_sequel(id, call, Sequel::ReadsIntercepted)
    }
}
