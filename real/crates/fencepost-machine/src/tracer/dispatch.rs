//! Handles the system calls at which the filter stops a program.

use super::clocks::Clock;
use super::file_times::FileChange;
use super::registers::Registers;
use super::table::{self, Class};
use super::thread::State;
use super::wait::Wait;
use super::{Tracer, memory, sys};
use crate::host::UncontrolledAction;
use libc::pid_t;
use nix::errno::Errno;

const SECOND: i64 = 1_000_000_000;
/// The unit of `times` in nanoseconds.
const CLOCK_TICK: i64 = 10_000_000;
/// The most bytes that one `getrandom` returns, as in older kernels.
pub(super) const MAX_RANDOM_BYTES: u64 = (32 << 20) - 1;

/// The work that is left for the tracer when a call returns.
#[derive(Debug)]
pub(super) enum Sequel {
    None,
    ChangeFiles(Vec<FileChange>),
    ShowFileTimes,
    ShowUptime,
    AddTimer,
    /// The call stands in for a `setsockopt`, and has added the filter for `read`.
    ReadsIntercepted,
}

impl Tracer {
    /// Handles a system call that the filter has stopped before it is made.
    pub(super) fn handle_call(&mut self, id: pid_t) -> nix::Result<bool> {
        let call = Registers::read(id)?;
        if self.hold_if_spinning(id, &call) || self.hold_if_yielding(id, &call) {
            Ok(false)
        } else {
            self.execute(id, call)
        }
    }

    /// Answers a system call, or lets the kernel execute it.
    pub(super) fn execute(&mut self, id: pid_t, call: Registers) -> nix::Result<bool> {
        let handled = match table::class_of(call.number) {
            Class::Socket => {
                self.note_network_use(id, &call);
                self.handle_socket_call(id, &call)
            }
            Class::FileChange | Class::FileLock | Class::Sync => self.handle_file_change(id, &call),
            // The kernel would announce a new member of a multicast group on the real network.
            Class::SocketOption if joins_group(&call) => call.skip_call(id, 0).map(|()| true),
            Class::SocketOption if delays_sends(id, &call) => call.skip_call(id, 0).map(|()| true),
            Class::SocketOption if is_timeout(&call) => self.handle_socket_timeout(id, &call),
            Class::SocketOption => self.pass_call(id, &call),
            class => self.answer(id, &call, class).and_then(|answer| match answer {
                Some(result) => call.skip_call(id, result).map(|()| true),
                None => self.pass_call(id, &call),
            }),
        };
        match handled {
            // The program has passed a bad argument.
            Err(error @ (Errno::EFAULT | Errno::EINVAL | Errno::EDOM | Errno::EBADF | Errno::ENOTSOCK)) => {
                call.skip_call(id, -(error as i64)).map(|()| true)
            }
            handled => handled,
        }
    }

    /// Lets the kernel execute an intercepted call. Unlike [`sys::resume`], this keeps the call's time-out and
    /// the times of files virtual.
    pub(super) fn pass_call(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let program = &self.programs[self.threads[&id].program];
        let socket_timeout = program.socket_timeouts.of_call(id, call);
        if let Some(wait) = Wait::of(id, call, socket_timeout, &program.clocks, self.now)? {
            return self.begin_wait(id, wait);
        }
        let sequel = match table::class_of(call.number) {
            Class::FileStatus => {
                #[cfg(target_arch = "x86_64")]
                self.redirect_to_stub(id, call);
                (!self.keeps_file_times(id, call)).then_some(Sequel::ShowFileTimes)
            }
            Class::Clock if matches!(call.number, libc::SYS_times | libc::SYS_sysinfo) => {
                Some(Sequel::ShowUptime)
            }
            Class::Timer if call.number == libc::SYS_timer_create => Some(Sequel::AddTimer),
            Class::Socket | Class::FileChange | Class::FileWrite if !program.is_server() => {
                let changes = self.begin_file_changes(id, call);
                (!changes.is_empty()).then_some(Sequel::ChangeFiles(changes))
            }
            _ => None,
        };
        match sequel {
            Some(sequel) => self.pass_with_sequel(id, call, sequel),
            None => sys::resume(id, 0).map(|()| true),
        }
    }

    pub(super) fn pass_with_sequel(
        &mut self,
        id: pid_t,
        call: &Registers,
        sequel: Sequel,
    ) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        thread.state = State::Calling(Box::new((*call, sequel)));
        sys::resume_until_return(id).map(|()| true)
    }

    /// The result of a call that the tracer answers itself; `None` if the kernel has to execute it.
    fn answer(&mut self, id: pid_t, call: &Registers, class: Class) -> nix::Result<Option<i64>> {
        let thread = &self.threads[&id];
        let program = &mut self.programs[thread.program];
        match class {
            Class::Clock => self.answer_clock(id, call),
            Class::Timer => self.answer_timer(id, call),
            Class::Random => {
                let length = call.arguments[1].min(MAX_RANDOM_BYTES) as usize;
                memory::write(id, call.arguments[0], &program.random_bytes(length))?;
                Ok(Some(length as i64))
            }
            _ => Ok(None),
        }
    }

    fn answer_clock(&self, id: pid_t, call: &Registers) -> nix::Result<Option<i64>> {
        let [first, second, ..] = call.arguments;
        let write_if_set =
            |address, bytes: &[u8]| if address == 0 { Ok(()) } else { memory::write(id, address, bytes) };
        match call.number {
            libc::SYS_clock_gettime => {
                let Some(clock) = Clock::of(call.int(0)) else { return Ok(None) };
                memory::write_time(id, second, self.read_clock(id, clock), 1)?;
            }
            libc::SYS_gettimeofday => {
                write_if_set(first, &memory::time_bytes(self.read_clock(id, Clock::Wall), 1_000))?;
                // The time zone is UTC.
                write_if_set(second, &[0; 8])?;
            }
            #[cfg(target_arch = "x86_64")]
            libc::SYS_time => {
                let seconds = self.read_clock(id, Clock::Wall) / SECOND;
                return write_if_set(first, &seconds.to_ne_bytes()).map(|()| Some(seconds));
            }
            _ => return Ok(None),
        }
        Ok(Some(0))
    }

    pub(super) fn read_clock(&self, id: pid_t, clock: Clock) -> i64 {
        self.programs[self.threads[&id].program].clocks.read(clock, self.now)
    }

    /// Lets the kernel execute a blocking system call with its time-out removed. The tracer enforces the
    /// time-out in virtual time.
    fn begin_wait(&mut self, id: pid_t, mut wait: Wait) -> nix::Result<bool> {
        let now = self.now;
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        thread.polling.end_yields();
        if self.programs[thread.program].is_open() {
            wait.deadline = thread.polling.stretch(wait.deadline, now);
            wait.add_slack(now);
        }
        wait.keep_deadline(thread.interrupted.take().as_deref(), now);
        thread.readings.record_wait(wait.deadline, now);
        self.show_clocks(id);
        self.enter_wait(id, wait).map(|()| false)
    }

    /// Like [`Tracer::begin_wait`], for a wait whose deadline is final.
    pub(super) fn enter_wait(&mut self, id: pid_t, wait: Wait) -> nix::Result<()> {
        wait.remove_timeout(id)?;
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        thread.state = State::Waiting(Box::new(wait));
        self.busy = Some(id);
        sys::resume_until_return(id)
    }

    /// Handles the return of a system call.
    pub(super) fn handle_return(&mut self, id: pid_t) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        match std::mem::replace(&mut thread.state, State::Running) {
            State::Waiting(wait) => {
                let result = wait.finish(id, self.now)?;
                let program = &mut self.programs[thread.program];
                if let Some(network) = &program.network {
                    network.rewrite_sources(id, &wait.entered, result)?;
                }
                program.socket_timeouts.inherit_from_listener(id, &wait.entered, result);
                thread.interrupted = Wait::is_restarted(result).then_some(wait);
            }
            State::Calling(calling) => match self.finish_call(id, &calling.0, calling.1) {
                // Another thread has unmapped the call's result.
                Err(Errno::EFAULT) => {}
                finished => finished?,
            },
            State::Running | State::Held(..) | State::Spinning { .. } | State::Stopped => {}
        }
        sys::resume(id, 0).map(|()| true)
    }

    fn finish_call(&mut self, id: pid_t, call: &Registers, sequel: Sequel) -> nix::Result<()> {
        let (result, thread) = (Registers::result(id)?, &self.threads[&id]);
        let uptime = self.read_clock(id, Clock::Monotonic);
        match sequel {
            Sequel::ReadsIntercepted => {
                if result != 0 {
                    self.programs[thread.program].troubles.insert(UncontrolledAction::Call("SO_RCVTIMEO"));
                }
                call.finish_call(id, 0)
            }
            Sequel::None => Ok(()),
            _ if result < 0 => Ok(()),
            Sequel::ChangeFiles(changes) => {
                self.finish_file_changes(id, call, changes);
                Ok(())
            }
            Sequel::ShowFileTimes => self.show_file_times(id, call),
            Sequel::ShowUptime if call.number == libc::SYS_times => call.finish_call(id, uptime / CLOCK_TICK),
            // The uptime is the first field of `struct sysinfo`.
            Sequel::ShowUptime => memory::write(id, call.arguments[0], &(uptime / SECOND).to_ne_bytes()),
            Sequel::AddTimer => self.timers.add_posix_timer(id, thread.process, call),
        }
    }
}

fn joins_group(call: &Registers) -> bool {
    call.number == libc::SYS_setsockopt
        && matches!(
            (call.int(1), call.int(2)),
            (libc::IPPROTO_IP, libc::IP_ADD_MEMBERSHIP | libc::IP_ADD_SOURCE_MEMBERSHIP)
                | (libc::IPPROTO_IPV6, libc::IPV6_ADD_MEMBERSHIP)
                | (
                    libc::IPPROTO_IP | libc::IPPROTO_IPV6,
                    libc::MCAST_JOIN_GROUP | libc::MCAST_JOIN_SOURCE_GROUP
                )
        )
}

/// Whether the call turns on Nagle's algorithm, which would wait in real time.
fn delays_sends(thread: pid_t, call: &Registers) -> bool {
    call.number == libc::SYS_setsockopt
        && (call.int(1), call.int(2)) == (libc::IPPROTO_TCP, libc::TCP_NODELAY)
        && memory::read(thread, call.arguments[3]) == Ok([0; 4])
}

fn is_timeout(call: &Registers) -> bool {
    matches!(
        call.int(2),
        libc::SO_RCVTIMEO | libc::SO_SNDTIMEO | table::SO_RCVTIMEO_NEW | table::SO_SNDTIMEO_NEW
    )
}
