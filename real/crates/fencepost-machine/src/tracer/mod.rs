//! Runs programs in virtual time.
//!
//! A seccomp filter stops a program at each system call that reads a clock, waits, or talks to
//! another process. Ptrace then answers the call, so this works for every language and for static
//! binaries. A stub in the process spares most clock readings and `stat` calls their stop.
//!
//! Time stands still while any thread of any program works. [`settle`](crate::host::Host::settle)
//! returns when all of them wait. Then the caller has to deliver a message or let the next deadline expire.
//!
//! `table.rs` says whether each call is emulated, passed or refused. Only `registers.rs` names registers.
//!
//! Only one event happens at a time: the earliest message or deadline.

mod clocks;
pub(crate) mod cluster;
#[cfg(target_arch = "x86_64")]
mod counter;
mod descriptor;
mod dispatch;
mod ending;
mod file_arguments;
mod file_changes;
mod file_times;
mod filter;
mod host;
mod idle;
mod inject;
mod key_search;
mod launch;
mod memory;
mod network;
mod polling;
mod processor;
mod program;
mod readings;
mod registers;
mod send;
mod socket_source;
mod socket_timeouts;
mod start;
mod stub;
mod sys;
mod table;
mod thread;
mod tick;
mod timer;
mod timer_file;
mod traffic;
mod wait;

use crate::files::Files;
use crate::host::{ProgramCommand, ProgramId, StartedProgram, Woken};
use fencepost_model::{Instant, StopFlag};
use libc::pid_t;
use nix::errno::Errno;
use program::Program;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;
use sys::Change;
use thread::{State, Thread};
use timer::Timers;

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
    /// The files for the programs that start next.
    files: Files,
    /// The files for all servers; `None` until files are set.
    server_files: Option<Files>,
    /// The files that programs wanted to change, although they may not.
    refused_files: BTreeSet<PathBuf>,
    stop: StopFlag,
    threads: BTreeMap<pid_t, Thread>,
    timers: Timers,
    file_times: file_times::FileTimes,
    /// New threads that stopped before the clone event that identifies their program.
    unassigned_threads: Vec<pid_t>,
    /// The thread that was last known to run. The tracer checks it before all others.
    busy: Option<pid_t>,
    _pinned: processor::PinnedThread,
    tick: tick::Tick,
    woken: Woken,
    /// Whether dropping the tracer waits for all children of its thread.
    reaps_all: bool,
}

impl Tracer {
    /// Pins all programs to one processor, so that their threads run in a repeatable order. The
    /// calling thread is pinned too, until the tracer is dropped.
    pub fn new() -> nix::Result<Tracer> {
        Ok(Tracer {
            now: Instant::START,
            programs: Vec::new(),
            live: BTreeSet::new(),
            next_machine: None,
            wall_step: 0,
            socket_files: network::SocketFiles::default(),
            files: Files::Real,
            server_files: None,
            refused_files: BTreeSet::new(),
            stop: StopFlag::new(),
            threads: BTreeMap::new(),
            timers: Timers::default(),
            file_times: file_times::FileTimes::new()?,
            unassigned_threads: Vec::new(),
            busy: None,
            _pinned: processor::PinnedThread::pin()?,
            woken: Woken::Any,
            reaps_all: true,
            tick: tick::Tick::start()?,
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
        let open = self.watched().map(|(_, thread)| &self.programs[thread.program]).filter(|it| it.is_open());
        let mut networks = open.filter_map(|program| program.network.as_ref());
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
        self.show_clocks(id);
        let answered = match change {
            Change::Ended(_) => Ok(false),
            Change::CallEntered => self.handle_call(id),
            Change::CallReturned => self.handle_return(id),
            Change::Cloned => self.handle_clone(id),
            Change::Executed => self.handle_exec(id),
            Change::Trap => self.handle_trap(id),
            Change::Stopped => self.handle_stop(id),
            #[cfg(target_arch = "x86_64")]
            Change::Signal(libc::SIGSEGV) if Tracer::reads_counter(id) == Ok(true) => {
                if self.hold_counter_if_spinning(id) { Ok(false) } else { self.answer_counter(id) }
            }
            Change::Signal(signal) => self.handle_signal(id, signal),
        };
        match answered {
            // The thread was killed while it was stopped. Its end is reported separately.
            Err(Errno::ESRCH) => Ok(false),
            answered => answered,
        }
    }

    /// Leaves a thread stopped until its process gets SIGCONT.
    fn handle_stop(&mut self, id: pid_t) -> nix::Result<bool> {
        self.threads.get_mut(&id).expect("a stopped thread is known to the tracer").state = State::Stopped;
        sys::listen(id).map(|()| false)
    }

    fn handle_trap(&mut self, id: pid_t) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        if matches!(thread.state, State::Stopped) {
            thread.state = State::Running;
        }
        sys::resume(id, 0).map(|()| thread.is_in_user_code())
    }

    /// Delivers a signal. A handler ends the interrupted wait, so the next wait gets its own deadline.
    fn handle_signal(&mut self, id: pid_t, signal: i32) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        if thread.interrupted.is_some() && thread.catches(signal) {
            thread.interrupted = None;
        }
        sys::resume(id, signal).map(|()| true)
    }
}
