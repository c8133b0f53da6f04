//! Handles the system calls of a machine's running thread. Each handler returns whether the thread still runs.

use super::constants;
use super::forks::Handle;
use super::process_files;
use super::spin::Effort;
use super::waits::{Awaited, ready};
use super::{Step, machine_at};
use crate::cluster::MachineOutput;
use crate::tracer::clocks::Clock;
use crate::tracer::descriptor::Descriptor;
use crate::tracer::dispatch::{MAX_RANDOM_BYTES, Sequel};
use crate::tracer::network::Datagram;
use crate::tracer::registers::Registers;
use crate::tracer::table::{Class, class_of, name_of};
use crate::tracer::thread::State;
use crate::tracer::wait::Wait;
use crate::tracer::{memory, sys};
use libc::pid_t;
use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::PollFlags;
use nix::sys::stat::{FileStat, fstat};

/// `/dev/random` and `/dev/urandom`.
const RANDOM_DEVICES: [libc::dev_t; 2] = [libc::makedev(1, 8), libc::makedev(1, 9)];

/// A copy of a thread's descriptor.
pub(super) struct OpenFile {
    pub copy: Handle,
    pub status: FileStat,
}

impl OpenFile {
    pub fn is(&self, kind: libc::mode_t) -> bool {
        self.status.st_mode & libc::S_IFMT == kind
    }

    pub fn flags(&self) -> nix::Result<OFlag> {
        fcntl(&*self.copy, FcntlArg::F_GETFL).map(OFlag::from_bits_retain)
    }
}

impl Step<'_> {
    pub(super) fn handle_call(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        match self.dispatch(id, call) {
            Err(error @ (Errno::ESRCH | Errno::EINTR)) => Err(error),
            Err(error) => call.skip_call(id, -(error as i64)).map(|()| true),
            runs => runs,
        }
    }

    fn dispatch(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        match name_of(call.number) {
            _ if self.pause_if_spinning(id, Some(call), Effort::Call) => Ok(false),
            "wait4"
                if call.int(2) & libc::WNOHANG != 0
                    && self.pause_if_spinning(id, Some(call), Effort::Poll) =>
            {
                Ok(false)
            }
            "signalfd" | "signalfd4" => {
                self.life.schedule.has_signalfd = true;
                pass(id)
            }
            "futex" => self.handle_futex(id, call),
            "sched_yield" => self.yield_with(id, call, 0),
            "read" | "readv" | "preadv2" | "recvfrom" | "recvmsg" | "recvmmsg" | "accept" | "accept4" => {
                self.handle_receive(id, call)
            }
            "write" | "writev" | "pwrite64" | "pwritev" | "pwritev2" | "sendto" | "sendmsg" | "sendmmsg"
            | "sendfile" => self.handle_write(id, call, call.int(0)),
            "splice" | "copy_file_range" => self.handle_write(id, call, call.int(2)),
            "socket" => self.create_socket(id, call),
            "bind" | "connect" | "listen" | "getsockname" | "getpeername" | "getsockopt" | "setsockopt" => {
                self.handle_socket_call(id, call)
            }
            "fsync" | "fdatasync" => {
                let file = self.open(id, call, call.int(0))?;
                if !file.is(libc::S_IFREG) && !file.is(libc::S_IFDIR) {
                    return Err(Errno::EINVAL);
                }
                self.begin_sync(id, call, self.disk.request(Some(&file.status), self.disk.path_of(&file)))
            }
            // It makes nothing durable.
            "sync_file_range" => call.skip_call(id, 0).map(|()| true),
            "mmap" if call.int(2) & libc::PROT_WRITE != 0 && call.int(3) & libc::MAP_ANONYMOUS == 0 => {
                let file = self.open(id, call, call.int(4))?;
                self.disk.record_mapping(&file.status);
                drop(file);
                pass(id)
            }
            "msync" => {
                match mapped_file(id, call.arguments[0]).filter(|_| call.int(2) & libc::MS_SYNC != 0) {
                    Some(file) => self.begin_sync(id, call, self.disk.request(Some(&file), None)),
                    None => pass(id),
                }
            }
            "sync" | "syncfs" => self.begin_sync(id, call, self.disk.request(None, None)),
            "kill" | "tkill" | "tgkill" | "rt_sigqueueinfo" | "rt_tgsigqueueinfo" | "pidfd_send_signal" => {
                self.life.schedule.may_have_signals = true;
                self.pass_until_return(id, call)
            }
            // The processor time that a program has used differs from run to run, so it is always zero.
            "getrusage" => memory::write(id, call.arguments[1], &[0; size_of::<libc::rusage>()])
                .and_then(|()| call.skip_call(id, 0).map(|()| true)),
            "sysinfo" => {
                let uptime = self.tracer.read_clock(id, Clock::Monotonic) / 1_000_000_000;
                memory::write(id, call.arguments[0], &constants::sysinfo(uptime))?;
                call.skip_call(id, 0).map(|()| true)
            }
            "clock_gettime" if Clock::of(call.int(0)).is_none() => {
                memory::write_time(id, call.arguments[1], 0, 1)
                    .and_then(|()| call.skip_call(id, 0).map(|()| true))
            }
            _ => match class_of(call.number) {
                Class::Wait => self.handle_wait(id, call),
                Class::Clock
                    if self.pause_if_spinning(
                        id,
                        Some(call),
                        Effort::Readings(self.tracer.batch_of(id, call).count),
                    ) =>
                {
                    Ok(false)
                }
                Class::Clock | Class::Timer | Class::Random => self.delegate(id, call),
                Class::FileChange | Class::FileWrite => {
                    self.disk.begin_call(id, call);
                    self.pass_until_return(id, call)
                }
                _ => self.pass_until_return(id, call),
            },
        }
    }

    /// Handles a call as for any other traced program.
    pub(super) fn delegate(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        self.tracer.execute(id, *call).map(|_| true)
    }

    /// Lets the kernel execute a call. If it blocks there, the thread stops before it runs its own code again.
    pub(super) fn pass_until_return(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        self.tracer.pass_with_sequel(id, call, Sequel::None)
    }

    pub(super) fn handle_return(&mut self, id: pid_t) -> nix::Result<bool> {
        let call = match &self.tracer.threads[&id].state {
            State::Calling(calling) => Some(calling.0),
            State::Waiting(wait) => Some(wait.entered),
            _ => None,
        };
        if let Some(call) = call {
            match self.finish_call(id, &call, Registers::result(id)?) {
                // The call has named a bad address.
                Err(Errno::EFAULT) => {}
                finished => finished?,
            }
        }
        self.tracer.handle_return(id)
    }

    fn finish_call(&mut self, id: pid_t, call: &Registers, result: i64) -> nix::Result<()> {
        self.disk.finish_call(id, call, result);
        match name_of(call.number) {
            "socket" => self.finish_socket(id, call, result),
            _ if result < 0 => Ok(()),
            "accept" | "accept4" => self.finish_accept(id, call, result as i32),
            "recvfrom" | "recvmsg" | "recvmmsg" => {
                self.program().network.as_ref().map_or(Ok(()), |it| it.rewrite_sources(id, call, result))
            }
            "statfs" | "fstatfs" => constants::replace_disk_space(id, call.arguments[1]),
            _ => Ok(()),
        }
    }

    pub(super) fn copy(&mut self, id: pid_t, call: &Registers, number: i32) -> nix::Result<Handle> {
        let descriptor = Descriptor { thread: id, process: self.tracer.threads[&id].process, number };
        self.program().processes.copy_descriptor(descriptor, call).map(Handle::from)
    }

    pub(super) fn open(&mut self, id: pid_t, call: &Registers, number: i32) -> nix::Result<OpenFile> {
        let copy = self.copy(id, call, number)?;
        Ok(OpenFile { status: fstat(&*copy)?, copy })
    }

    fn handle_receive(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let (file, name) = (self.open(id, call, call.int(0))?, name_of(call.number));
        let replaced = match name {
            "read" if file.is(libc::S_IFCHR) && RANDOM_DEVICES.contains(&file.status.st_rdev) => {
                Some(self.program().random_bytes(call.arguments[2].min(MAX_RANDOM_BYTES) as usize))
            }
            "read" if file.is(libc::S_IFREG) => process_files::read(&file, call.arguments[2] as usize),
            _ => None,
        };
        if let Some(bytes) = replaced {
            memory::write(id, call.arguments[1], &bytes)?;
            return call.skip_call(id, bytes.len() as i64).map(|()| true);
        }
        if file.is(libc::S_IFREG) {
            return pass(id);
        }
        self.take_time_out(&file, true)?;
        let flags = match name {
            "recvfrom" | "recvmmsg" => call.int(3),
            "recvmsg" => call.int(2),
            _ => 0,
        };
        if flags & libc::MSG_DONTWAIT != 0 || file.flags()?.contains(OFlag::O_NONBLOCK) {
            let is_in_vain = ready([(file.copy, PollFlags::POLLIN)].iter())? == [false];
            if is_in_vain && self.pause_if_spinning(id, Some(call), Effort::Poll) {
                return Ok(false);
            }
            return self.execute_receive(id, call);
        }
        let timeout = self.program().socket_timeouts.of_call(id, call);
        let wait = Wait::for_descriptor(call, timeout, self.life.now);
        self.begin_wait(id, wait, Some(Awaited::Files(vec![(file.copy, PollFlags::POLLIN)])))
    }

    /// Lets the kernel execute a call that receives, and that does not block.
    pub(super) fn execute_receive(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        match name_of(call.number) {
            "read" | "readv" | "preadv2" => pass(id),
            "recvfrom" if call.arguments[4] == 0 && call.int(3) & libc::MSG_WAITALL == 0 => pass(id),
            _ => self.pass_until_return(id, call),
        }
    }

    fn handle_write(&mut self, id: pid_t, call: &Registers, descriptor: i32) -> nix::Result<bool> {
        let file = self.open(id, call, descriptor)?;
        self.take_time_out(&file, false)?;
        let flags = file.flags()?;
        if file.is(libc::S_IFREG) {
            return self.write_file(id, call, &file, flags);
        }
        if file.is(libc::S_IFSOCK) && !self.life.sockets.is_tcp(&file) {
            drop(file);
            let runs = self.delegate(id, call);
            return self.emit_datagrams().and(runs);
        }
        drop(file);
        if flags.contains(OFlag::O_NONBLOCK) {
            return pass(id);
        }
        match self.program().socket_timeouts.of_call(id, call) {
            Some(_) => self.tracer.pass_call(id, call).map(|_| true),
            None => self.pass_until_return(id, call),
        }
    }

    fn emit_datagrams(&mut self) -> nix::Result<()> {
        let sent = self.program().network.as_mut().map(|it| std::mem::take(&mut it.outgoing));
        sent.into_iter().flatten().try_for_each(|Datagram { from_port, to, bytes }| {
            let (to, port) = (machine_at(*to.ip()), to.port());
            self.life.wires.emit(MachineOutput::Datagram { to, from_port, port, bytes })
        })
    }
}

pub(super) fn pass(id: pid_t) -> nix::Result<bool> {
    sys::resume(id, 0).map(|()| true)
}

/// The file that a thread has mapped at this address; `None` if there is none, or if it has been deleted.
fn mapped_file(id: pid_t, address: u64) -> Option<FileStat> {
    let maps = std::fs::read(format!("/proc/{id}/maps")).ok()?;
    String::from_utf8_lossy(&maps).lines().find_map(|line| {
        let (start, end) = line.split(' ').next()?.split_once('-')?;
        let range = u64::from_str_radix(start, 16).ok()?..u64::from_str_radix(end, 16).ok()?;
        let path = line.split_once('/').filter(|_| range.contains(&address))?.1;
        nix::sys::stat::stat(format!("/proc/{id}/root/{path}").as_str()).ok()
    })
}
