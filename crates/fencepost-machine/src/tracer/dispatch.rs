//! Handles the system calls at which the filter stops a program.

use super::registers::Registers;
use super::table::{self, Class};
use super::thread::State;
use super::wait::Wait;
use super::{Tracer, clocks, memory, sys};
use crate::host::UncontrolledAction;
use fencepost_model::Instant;
use libc::pid_t;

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
        match table::class_of(call.number) {
            Class::Socket => self.handle_socket_call(id, &call),
            Class::FileChange | Class::Unlink | Class::FileLock | Class::Sync => {
                self.handle_file_change(id, &call)
            }
            _ => match self.answer(id, &call)? {
                Some(result) => call.skip_call(id, result).map(|()| true),
                None => self.pass_call(id, &call),
            },
        }
    }

    /// Lets the kernel execute an intercepted call. Unlike [`sys::resume`], this keeps the call's time-out and
    /// the times of files virtual.
    pub(super) fn pass_call(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        self.handle_wait(id, call)
    }

    /// The result of a call that the tracer answers itself; `None` if the kernel has to execute it.
    fn answer(&mut self, id: pid_t, call: &Registers) -> nix::Result<Option<i64>> {
        let thread = &self.threads[&id];
        let (program, process) = (thread.program, thread.process);
        Ok(Some(match call.number {
            libc::SYS_clock_gettime => {
                let Some(clock) = clocks::Clock::of(call.int(0)) else { return Ok(None) };
                let reading = self.read_clock(id, clock);
                memory::write_time(id, call.arguments[1], reading, 1)?;
                0
            }
            libc::SYS_gettimeofday => {
                let reading = self.read_clock(id, clocks::Clock::Wall);
                if call.arguments[0] != 0 {
                    memory::write_time(id, call.arguments[0], reading, 1_000)?;
                }
                0
            }
            #[cfg(target_arch = "x86_64")]
            libc::SYS_time => {
                let seconds = self.read_clock(id, clocks::Clock::Wall) / 1_000_000_000;
                if call.arguments[0] != 0 {
                    memory::write(id, call.arguments[0], &seconds.to_ne_bytes())?;
                }
                seconds
            }
            libc::SYS_getrandom => {
                let length = call.arguments[1].min(4096) as usize;
                memory::write(id, call.arguments[0], &self.programs[program].random_bytes(length))?;
                length as i64
            }
            libc::SYS_setsockopt if call.int(1) == libc::SOL_SOCKET => {
                let is_receive = matches!(call.int(2), libc::SO_RCVTIMEO | table::SO_RCVTIMEO_NEW);
                if is_receive && call.arguments[3] != 0 {
                    let receive_timeout = memory::timeval(id, call.arguments[3])?;
                    self.programs[program].set_receive_timeout(process, call.int(0), receive_timeout);
                }
                0
            }
            #[cfg(target_arch = "x86_64")]
            libc::SYS_alarm => {
                return self.timers.set(id, process, call, &self.programs[program].clocks, self.now);
            }
            libc::SYS_setitimer | libc::SYS_timerfd_settime => {
                return self.timers.set(id, process, call, &self.programs[program].clocks, self.now);
            }
            libc::SYS_timer_settime => {
                self.programs[program].troubles.insert(UncontrolledAction::Call("timer_settime"));
                return Ok(None);
            }
            _ => return Ok(None),
        }))
    }

    fn read_clock(&self, id: pid_t, clock: clocks::Clock) -> i64 {
        self.programs[self.threads[&id].program].clocks.read(clock, self.now)
    }

    /// Lets the kernel execute a blocking system call with its time-out removed. The tracer enforces the
    /// time-out in virtual time.
    fn handle_wait(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let now = self.now;
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        let program = &self.programs[thread.program];
        let Some(mut wait) = Wait::of(id, call, &program.clocks, now)? else {
            return sys::resume(id, 0).map(|()| true);
        };
        if wait.has_socket_timeout() {
            let receive_timeout = program.receive_timeout(thread.process, call.int(0));
            wait.deadline = receive_timeout.map(|receive_timeout| Instant(now.0 + receive_timeout));
        }
        if program.is_open() {
            wait.deadline = thread.polling.stretch(wait.deadline, now);
        }
        wait.keep_deadline(thread.interrupted.take().as_deref());
        thread.readings.record_wait(wait.deadline, now);
        thread.state = State::Waiting(Box::new(wait));
        if wait.deadline.is_some() {
            wait.without_timeout().replace_call(id)?;
        }
        self.busy = Some(id);
        sys::resume_until_return(id)?;
        Ok(false)
    }

    /// Handles the return of a system call.
    pub(super) fn handle_return(&mut self, id: pid_t) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        match std::mem::replace(&mut thread.state, State::Running) {
            State::Waiting(wait) => {
                let result = wait.finish(id, Registers::result(id)?, self.now)?;
                if let Some(network) = &self.programs[thread.program].network {
                    network.rewrite_sources(id, &wait.entered, result)?;
                }
                if wait.deadline.is_some() {
                    wait.entered.finish_call(id, result)?;
                }
                thread.interrupted = Wait::is_restarted(result).then_some(wait);
            }
            State::Running | State::Held(..) | State::Spinning { .. } => {}
        }
        sys::resume(id, 0).map(|()| true)
    }
}
