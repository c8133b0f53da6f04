//! Runs programs in virtual time.
//!
//! A seccomp filter stops a program at each system call that reads a clock, waits, or talks to
//! another process. Ptrace then answers the call. Nothing is loaded into the program, so this works
//! for every language and for static binaries.
//!
//! Time stands still while any thread of any program works. [`settle`](crate::host::Host::settle)
//! returns when all of them wait. Then the caller has to deliver a message or let the next deadline expire.

mod clocks;
mod descriptor;
mod filter;
mod host;
mod idle;
mod launch;
mod memory;
mod network;
mod polling;
mod processor;
mod program;
mod readings;
mod redirect;
mod send;
mod start;
mod sys;
mod thread;
mod timer;
mod traffic;
mod wait;

use crate::host::{ProgramCommand, ProgramExit, ProgramId, StartedProgram, UncontrolledAction, Woken};
use fencepost_model::{Instant, StopFlag};
use libc::{pid_t, user_regs_struct};
use nix::errno::Errno;
use program::Program;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use sys::Change;
use thread::{State, Thread};
use timer::Timers;
use wait::Wait;

/// The time for which programs may run without blocking. Both CPU time and real time must exceed it.
const BUSY_LIMIT: Duration = Duration::from_secs(20);
/// The same limit while a program with an open network does not listen yet. Large services start slowly.
const START_LIMIT: Duration = Duration::from_secs(120);

/// Programs that share a virtual clock. Only the thread that created the tracer may use it.
#[derive(Debug)]
pub struct Tracer {
    now: Instant,
    programs: Vec<Program>,
    /// The indices of the programs that have not been forgotten.
    live: BTreeSet<usize>,
    /// The machine number for the next program without an open network; `None` before the first.
    next_machine: Option<usize>,
    /// The sum of the steps of all wall clocks, in nanoseconds.
    wall_step: i64,
    socket_files: network::SocketFiles,
    stop: StopFlag,
    threads: BTreeMap<pid_t, Thread>,
    timers: Timers,
    /// New threads that stopped before the clone event that identifies their program.
    unassigned_threads: Vec<pid_t>,
    /// The thread that was last known to run. The tracer checks it before all others.
    busy: Option<pid_t>,
    processor: Option<usize>,
    _pinned: Option<processor::PinnedThread>,
    tick: timer::Tick,
    woken: Woken,
}

impl Tracer {
    /// With `processor`, pins all programs to that CPU, so that their threads run in a repeatable order. The
    /// calling thread is pinned too, until the tracer is dropped.
    pub fn new(processor: Option<usize>) -> nix::Result<Tracer> {
        Ok(Tracer {
            now: Instant::START,
            programs: Vec::new(),
            live: BTreeSet::new(),
            next_machine: None,
            wall_step: 0,
            socket_files: network::SocketFiles::default(),
            stop: StopFlag::new(),
            threads: BTreeMap::new(),
            timers: Timers::default(),
            unassigned_threads: Vec::new(),
            busy: None,
            processor,
            _pinned: processor.map(processor::PinnedThread::pin).transpose()?,
            woken: Woken::Any,
            tick: timer::Tick::start()?,
        })
    }

    /// Lets the programs run until all threads are blocked. Calls `drain_pipes` periodically.
    ///
    /// Returns false if they used more than [`BUSY_LIMIT`] of processor time without waiting. Real time
    /// alone would be unfair to programs on a busy machine.
    #[expect(clippy::disallowed_types, reason = "it bounds the real time of a run, and no run depends on it")]
    fn run_until_blocked(&mut self, drain_pipes: &mut dyn FnMut()) -> nix::Result<bool> {
        let (since, mut used_before) = (std::time::Instant::now(), None);
        let woken = match std::mem::replace(&mut self.woken, Woken::Any) {
            Woken::Only(program) if self.programs[program.0].is_server() => Woken::Servers,
            woken => woken,
        };
        for number in self.live.iter().copied() {
            let program = &mut self.programs[number];
            program.is_watched = false;
            let group = if program.is_server() { Woken::Servers } else { Woken::Only(ProgramId(number)) };
            if std::mem::take(&mut program.is_woken) || woken == Woken::Any || woken == group {
                program.watch();
            }
        }
        let mut should_check = true;
        loop {
            if self.stop.is_raised() {
                return Err(Errno::EINTR);
            }
            // Wait for the next ptrace event only if some thread is known to be running. If that thread goes
            // to sleep in an untraced call, the periodic timer signal ends the wait.
            let change = match sys::next_change(!should_check) {
                Err(Errno::ECHILD) => return Ok(true),
                change => change?,
            };
            match change {
                Some((thread, change)) => should_check = !self.handle_change(thread, change)?,
                None if !should_check => {
                    should_check = true;
                    drain_pipes();
                    self.tick.slow_down()?;
                    if since.elapsed() > BUSY_LIMIT {
                        let used = self.threads.values().map(Thread::processor_time);
                        let used = used.map(|used| used.user + used.kernel).sum::<Duration>();
                        if used.saturating_sub(*used_before.get_or_insert(used)) > self.busy_limit() {
                            return Ok(false);
                        }
                    }
                }
                None if self.all_blocked() => return self.tick.reset().map(|()| true),
                None => should_check = false,
            }
        }
    }

    fn busy_limit(&self) -> Duration {
        let mut networks =
            self.watched().filter_map(|(_, thread)| self.programs[thread.program].network.as_ref());
        if networks.any(|network| !network.has_listened()) { START_LIMIT } else { BUSY_LIMIT }
    }

    fn threads_of(&self, program: ProgramId) -> impl Iterator<Item = &Thread> {
        self.threads.values().filter(move |thread| thread.program == program.0)
    }

    fn watched(&self) -> impl Iterator<Item = (&pid_t, &Thread)> {
        self.threads.iter().filter(|(_, thread)| self.programs[thread.program].is_watched)
    }

    /// Handles a thread's change of state. Returns whether the thread is certainly running now.
    fn handle_change(&mut self, id: pid_t, change: Change) -> nix::Result<bool> {
        if let Some(thread) = self.threads.get(&id) {
            self.programs[thread.program].watch();
        }
        if let Change::Ended(status) = change {
            self.handle_exit(id, status);
            return Ok(false);
        }
        if !self.threads.contains_key(&id) {
            // This new thread stopped before its parent's clone event arrived. Leave it stopped until that
            // event is handled.
            self.unassigned_threads.push(id);
            return Ok(false);
        }
        let answered = match change {
            Change::Ended(_) => Ok(false),
            Change::CallEntered => self.handle_call(id),
            Change::CallReturned => self.handle_return(id),
            Change::Cloned => self.handle_clone(id),
            Change::Executed => self.handle_exec(id),
            Change::Trap => sys::resume(id, 0).map(|()| self.threads[&id].is_in_user_code()),
            Change::Signal(signal) => self.handle_signal(id, signal),
        };
        match answered {
            // The thread was killed while it was stopped. Its end is reported separately.
            Err(Errno::ESRCH) => Ok(false),
            answered => answered,
        }
    }

    /// Delivers a signal. A handler ends the interrupted wait, so the next wait gets its own deadline.
    fn handle_signal(&mut self, id: pid_t, signal: i32) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        if thread.interrupted.is_some() && thread.catches(signal) {
            thread.interrupted = None;
        }
        sys::resume(id, signal).map(|()| true)
    }

    /// Handles a system call that the filter has stopped before it is made.
    fn handle_call(&mut self, id: pid_t) -> nix::Result<bool> {
        let call = sys::registers(id)?;
        if self.hold_if_spinning(id, &call) || self.hold_if_yielding(id, &call) {
            Ok(false)
        } else {
            self.execute(id, call)
        }
    }

    /// Answers a system call, or lets the kernel execute it.
    fn execute(&mut self, id: pid_t, call: user_regs_struct) -> nix::Result<bool> {
        let number = call.orig_rax as i64;
        if let Some(result) = self.answer(id, &call)? {
            return sys::skip_call(id, call, result).map(|()| true);
        }
        if let Some(handled) = self.handle_open_call(id, &call) {
            return handled;
        }
        match number {
            libc::SYS_connect => return self.handle_connect(id, call),
            libc::SYS_write | libc::SYS_writev | libc::SYS_sendto | libc::SYS_sendmsg => {
                return self.handle_send(id, &call);
            }
            libc::SYS_listen => self.handle_listen(id, call.rdi as i32),
            _ => {}
        }
        self.handle_wait(id, &call)
    }

    /// The result of a call that the tracer answers itself; `None` if the kernel has to execute it.
    fn answer(&mut self, id: pid_t, call: &user_regs_struct) -> nix::Result<Option<i64>> {
        let thread = &self.threads[&id];
        let (program, process) = (thread.program, thread.process);
        Ok(Some(match call.orig_rax as i64 {
            libc::SYS_clock_gettime => {
                let Some(clock) = clocks::Clock::of(call.rdi as i32) else { return Ok(None) };
                let reading = self.read_clock(id, clock);
                memory::write_time(id, call.rsi, reading, 1)?;
                0
            }
            libc::SYS_gettimeofday => {
                let reading = self.read_clock(id, clocks::Clock::Wall);
                if call.rdi != 0 {
                    memory::write_time(id, call.rdi, reading, 1_000)?;
                }
                0
            }
            libc::SYS_time => {
                let seconds = self.read_clock(id, clocks::Clock::Wall) / 1_000_000_000;
                if call.rdi != 0 {
                    memory::write(id, call.rdi, &seconds.to_ne_bytes())?;
                }
                seconds
            }
            libc::SYS_getrandom => {
                let length = call.rsi.min(4096) as usize;
                memory::write(id, call.rdi, &self.programs[program].random_bytes(length))?;
                length as i64
            }
            // Skip syncs by fencepost's own servers, whose files are deleted after the run.
            libc::SYS_fsync | libc::SYS_fdatasync if self.programs[program].is_server() => 0,
            libc::SYS_fsync | libc::SYS_fdatasync if self.programs[program].network.is_some() => {
                let Some(path) = descriptor::regular_file(process, call.rdi as i32) else { return Ok(None) };
                self.programs[program].troubles.insert(UncontrolledAction::WroteFile(path));
                0
            }
            // Disable `io_uring`: its waits cannot be traced, and libraries that use it have a fallback.
            libc::SYS_io_uring_setup => -i64::from(libc::ENOSYS),
            libc::SYS_setsockopt => {
                let is_receive = matches!(call.rdx as i32, libc::SO_RCVTIMEO | filter::SO_RCVTIMEO_NEW);
                if is_receive && call.r10 != 0 {
                    let receive_timeout = memory::timeval(id, call.r10)?;
                    self.programs[program].set_receive_timeout(process, call.rdi as i32, receive_timeout);
                }
                0
            }
            libc::SYS_alarm | libc::SYS_setitimer | libc::SYS_timerfd_settime => {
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
    fn handle_wait(&mut self, id: pid_t, call: &user_regs_struct) -> nix::Result<bool> {
        let now = self.now;
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        let program = &self.programs[thread.program];
        let Some(mut wait) = Wait::of(id, call, &program.clocks, now)? else {
            return sys::resume(id, 0).map(|()| true);
        };
        if wait.has_socket_timeout() {
            let receive_timeout = program.receive_timeout(thread.process, call.rdi as i32);
            wait.deadline = receive_timeout.map(|receive_timeout| Instant(now.0 + receive_timeout));
        }
        if program.network.is_some() {
            wait.deadline = thread.polling.stretch(wait.deadline, now);
        }
        wait.keep_deadline(thread.interrupted.take().as_deref());
        thread.readings.record_wait(wait.deadline, now);
        thread.state = State::Waiting(Box::new(wait));
        if wait.deadline.is_some() {
            sys::set_registers(id, &wait.without_timeout())?;
        }
        self.busy = Some(id);
        sys::resume_until_return(id)?;
        Ok(false)
    }

    /// Handles the return of a system call.
    fn handle_return(&mut self, id: pid_t) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        match std::mem::replace(&mut thread.state, State::Running) {
            State::Waiting(wait) => {
                let returned = sys::registers(id)?;
                let after = wait.finish(id, returned, self.now)?;
                if let Some(network) = &self.programs[thread.program].network {
                    network.rewrite_sources(id, &wait.entered, after.rax as i64)?;
                }
                if wait.deadline.is_some() {
                    sys::set_registers(id, &after)?;
                }
                thread.interrupted = wait.is_interrupted(&after).then_some(wait);
            }
            State::Connecting(address) => {
                address.restore(id)?;
                let result = sys::registers(id)?.rax as i64;
                if result == 0 || result == -i64::from(libc::EINPROGRESS) {
                    self.programs[thread.program].connects += 1;
                }
            }
            State::Running | State::Held(..) | State::Spinning { .. } => {}
        }
        sys::resume(id, 0).map(|()| true)
    }
}
