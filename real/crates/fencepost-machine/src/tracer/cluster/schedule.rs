//! Runs the threads of a machine one at a time, until all of them wait.

use super::Step;
use super::calls::pass;
use super::spin::Spin;
use super::waits::{Awaited, Parked};
use crate::host::{Host, ProgramExit, ProgramId};
use crate::tracer::BUSY_LIMIT;
use crate::tracer::registers::Registers;
use crate::tracer::sys::{self, Change};
use crate::tracer::table::name_of;
use crate::tracer::thread::{Activity, Thread};
use crate::tracer::wait::Wait;
use libc::pid_t;
use nix::errno::Errno;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// Ends a step that has used too much processor time, or has too many threads.
pub(super) const TOO_BUSY: Errno = Errno::ETIME;
/// The most stops of a thread before others get their turn.
const TURN_LENGTH: u32 = 2_000;
/// The most threads of a machine, in all its processes.
const MAX_THREADS: usize = 1_000;
/// The most blocking calls of a step that end without an input. A loop of short processes makes them, and the processor
/// time of those is not counted.
const MAX_BLOCKS: u32 = 10_000;
/// The number of ticks between two checks of the processor time.
const TICKS_PER_CHECK: u32 = 256;

#[derive(Debug, Default)]
pub(super) struct Schedule {
    /// The threads that can run, in that order.
    pub ready: VecDeque<(pid_t, Turn)>,
    /// The threads that are stopped before a call that would block, in the order in which they stopped.
    pub parked: Vec<Parked>,
    /// The threads that are blocked in the kernel, in calls whose end the tracer cannot predict.
    pub in_kernel: Vec<pid_t>,
    /// The changes of threads that came before their turn.
    pub early: BTreeMap<pid_t, Change>,
    pub spins: BTreeMap<pid_t, Spin>,
    /// The number of preemptions of each thread since its last stop.
    pub preemptions: BTreeMap<pid_t, u32>,
    /// Whether a parked thread may have got a signal, or have been killed.
    pub may_have_signals: bool,
    pub has_had_signals: bool,
    pub has_signalfd: bool,
    ticks: u32,
    /// How often a thread has blocked in the kernel in this step.
    blocks: u32,
    /// The processor time of the machine at the first check of this step.
    used: Option<Duration>,
}

/// The way in which a thread goes on.
#[derive(Debug)]
pub(super) enum Turn {
    /// The thread is not known to be stopped. Its next change comes first.
    Collect,
    Resume,
    /// The call before which the thread is stopped returns this result.
    Return(Box<Registers>, i64),
    /// The call before which the thread is stopped is handled anew.
    Call(Box<Registers>),
    /// The kernel executes the wait before which the thread is stopped.
    Wait(Box<Wait>),
    /// The thread takes its signals, and then makes the call of this wait again.
    Repeat(Box<Wait>),
}

pub(super) enum Halt {
    Idle,
    Ended(ProgramExit),
    Busy,
}

impl Step<'_> {
    pub(super) fn run(&mut self) -> nix::Result<Halt> {
        (self.life.schedule.ticks, self.life.schedule.blocks, self.life.schedule.used) = (0, 0, None);
        self.disk.begin_step();
        for (thread, change) in std::mem::take(self.strays) {
            self.note_change(thread, change);
        }
        loop {
            if let Some(exit) = self.exit() {
                return Ok(Halt::Ended(exit));
            }
            if self.life.schedule.ready.is_empty() {
                self.wake()?;
            }
            if self.life.wires.is_flooded()
                || self.disk.is_flooded()
                || self.life.schedule.blocks > MAX_BLOCKS
            {
                return Ok(Halt::Busy);
            }
            match self.life.schedule.ready.pop_front() {
                Some((id, turn)) => self.take_turn(id, turn)?,
                None if self.fire_tcp_timers()? => {}
                None => break,
            }
        }
        let probe = self.next_tcp_timer();
        let parked = self.life.schedule.parked.iter().filter_map(|it| it.deadline);
        self.life.next_deadline = parked.chain(self.tracer_deadline()).chain(probe).min();
        Ok(Halt::Idle)
    }

    fn exit(&mut self) -> Option<ProgramExit> {
        let program = self.program();
        program.ended.or((!program.contains(program.root)).then_some(ProgramExit::Code(0)))
    }

    /// The next deadline of a timer, or of a thread that waits in the kernel.
    fn tracer_deadline(&self) -> Option<fencepost_model::Instant> {
        let waits =
            self.life.schedule.in_kernel.iter().filter_map(|id| self.tracer.threads.get(id)?.deadline());
        waits.chain(self.tracer.timers.next(&self.tracer.programs[self.life.program])).min()
    }

    /// Finds the threads that can go on. Deadlines come last, one at a time.
    pub(super) fn wake(&mut self) -> nix::Result<()> {
        loop {
            self.settle_kernel()?;
            if self.life.schedule.may_have_signals {
                self.life.schedule.may_have_signals = self.wake_by_signal();
            }
            // All threads with a signal go first, because only they may look at their `signalfd`.
            if !(self.life.schedule.may_have_signals && self.life.schedule.has_signalfd) {
                self.wake_by_files()?;
            }
            if !self.life.schedule.ready.is_empty() || self.wake_by_deadline() {
                return Ok(());
            }
            if self.tracer_deadline().is_none_or(|deadline| deadline > self.life.now) {
                return Ok(());
            }
            self.tracer.expire(ProgramId(self.life.program)).map_err(|_| Errno::EIO)?;
            self.life.schedule.may_have_signals = true;
        }
    }

    fn take_turn(&mut self, id: pid_t, turn: Turn) -> nix::Result<()> {
        if !self.tracer.threads.contains_key(&id) {
            return Ok(());
        }
        self.tracer.show_clocks(id);
        let mut runs = match turn {
            Turn::Collect => Ok(true),
            Turn::Resume => sys::resume(id, 0).map(|()| true),
            Turn::Return(call, result) => call.skip_call(id, result).map(|()| true),
            Turn::Call(call) => self.handle_call(id, &call),
            Turn::Wait(wait) => self.tracer.enter_wait(id, *wait).map(|()| true),
            Turn::Repeat(wait) => {
                let repeated = wait.entered.repeat_call(id);
                self.tracer.threads.entry(id).and_modify(|thread| thread.interrupted = Some(wait));
                repeated.and_then(|()| pass(id))
            }
        };
        for stops in 0.. {
            // After `ESRCH`, the thread has been killed, and its end is its next change.
            if runs != Err(Errno::ESRCH) && !runs? {
                break;
            }
            let Some(change) = self.next_change(id)? else { break };
            if stops == TURN_LENGTH {
                self.life.schedule.early.insert(id, change);
                return self.give_way(id, Turn::Collect);
            }
            runs = self.handle_change(id, change);
        }
        Ok(())
    }

    /// Lets all other threads that can run go first.
    pub(super) fn give_way(&mut self, id: pid_t, turn: Turn) -> nix::Result<()> {
        self.wake()?;
        self.life.schedule.ready.push_back((id, turn));
        Ok(())
    }

    /// Handles a change of the running thread, and returns whether it still runs.
    fn handle_change(&mut self, id: pid_t, change: Change) -> nix::Result<bool> {
        self.life.schedule.preemptions.remove(&id);
        match change {
            Change::CallEntered => self.handle_call(id, &Registers::read(id)?),
            Change::CallReturned => self.handle_return(id),
            Change::Ended(status) => {
                self.handle_exit(id, status);
                Ok(false)
            }
            Change::Cloned => self.handle_clone(id),
            Change::Executed => self.handle_exec(id),
            // Only the caller pauses a machine.
            Change::Trap | Change::Stopped => sys::resume(id, 0).map(|()| true),
            #[cfg(target_arch = "x86_64")]
            Change::Signal(libc::SIGSEGV) if crate::tracer::Tracer::reads_counter(id) == Ok(true) => {
                // After a pause, the thread executes the instruction again.
                if self.pause_if_spinning(id, None, super::spin::Effort::Readings(1)) {
                    Ok(false)
                } else {
                    self.tracer.answer_counter(id)
                }
            }
            Change::Signal(signal) => self.tracer.handle_signal(id, signal),
        }
    }

    fn handle_clone(&mut self, id: pid_t) -> nix::Result<bool> {
        let (child, call) = (self.tracer.add_child(id)?, Registers::read(id)?);
        if self.tracer.threads_of(ProgramId(self.life.program)).nth(MAX_THREADS).is_some() {
            return Err(TOO_BUSY);
        }
        self.life.schedule.ready.push_back((child, Turn::Collect));
        let name = name_of(call.number);
        if name == "vfork" || name == "clone" && call.int(0) & libc::CLONE_VFORK != 0 {
            self.park(id, None, None, Awaited::Exec(child));
            return Ok(false);
        }
        sys::resume(id, 0).map(|()| true)
    }

    fn handle_exec(&mut self, id: pid_t) -> nix::Result<bool> {
        self.end_vfork(id);
        self.tracer.handle_exec(id)
    }

    fn end_vfork(&mut self, child: pid_t) {
        self.unpark(
            usize::MAX,
            |it| matches!(it.awaited, Awaited::Exec(id) if id == child),
            |_| Turn::Resume,
        );
    }

    fn handle_exit(&mut self, id: pid_t, status: i32) {
        self.forget(id);
        self.tracer.handle_exit(id, status);
        self.end_vfork(id);
        self.life.schedule.may_have_signals = true;
        self.wake_changed_futexes();
    }

    fn forget(&mut self, id: pid_t) {
        let schedule = &mut self.life.schedule;
        schedule.ready.retain(|(other, _)| *other != id);
        schedule.parked.retain(|it| it.id != id);
        schedule.in_kernel.retain(|other| *other != id);
        schedule.early.remove(&id);
        schedule.spins.remove(&id);
    }

    /// Waits for the next change of the running thread; `None` if it has blocked in the kernel or is gone.
    fn next_change(&mut self, id: pid_t) -> nix::Result<Option<Change>> {
        if let Some(change) = self.life.schedule.early.remove(&id) {
            return Ok(Some(change));
        }
        #[cfg(target_arch = "x86_64")]
        let mut watch = super::preemption::Watch::default();
        loop {
            let change = match sys::next_change_of(id, true) {
                // The thread may be waiting until others have been collected.
                Ok(None) => self.collect_others(id, false)?,
                // It is getting another id.
                Err(Errno::ECHILD) => self.collect_others(id, true)?,
                change => change?,
            };
            self.check_limits(change.is_none())?;
            match change {
                Some((thread, change)) if thread == id => return Ok(Some(change)),
                // The running thread has executed a program, and has thereby got the id of its process.
                Some((process, _)) => {
                    self.forget(process);
                    self.life.schedule.early.insert(process, Change::Executed);
                    self.life.schedule.ready.push_front((process, Turn::Collect));
                    return Ok(None);
                }
                None if self.is_blocked(id) => {
                    self.life.schedule.in_kernel.push(id);
                    self.life.schedule.spins.remove(&id);
                    self.life.schedule.blocks += 1;
                    // A thread that ends its process kills the others.
                    self.life.schedule.may_have_signals |=
                        self.tracer.threads.get(&id).is_some_and(|it| it.activity() == Activity::Ended);
                    return Ok(None);
                }
                None => {}
            }
            #[cfg(target_arch = "x86_64")]
            if let Some(change) = self.preempt_if_stuck(id, &mut watch)?.break_value() {
                return Ok(change);
            }
        }
    }

    /// Handles the changes of other threads, until there are no more or the running thread has one, which it returns.
    fn collect_others(&mut self, id: pid_t, block: bool) -> nix::Result<Option<(pid_t, Change)>> {
        while let Some((thread, change)) = sys::next_change(block)? {
            if thread == id || change == Change::Executed && sys::related_thread(thread) == Ok(id) {
                return Ok(Some((thread, change)));
            }
            self.note_change(thread, change);
        }
        Ok(None)
    }

    /// Handles the change of a thread whose turn it is not.
    fn note_change(&mut self, id: pid_t, change: Change) {
        match change {
            _ if self.tracer.threads.get(&id).is_some_and(|it| it.program != self.life.program) => {
                self.strays.push((id, change));
            }
            Change::Ended(status) => self.handle_exit(id, status),
            _ => _ = self.life.schedule.early.insert(id, change),
        }
    }

    /// Counts a tick or a stop. Fails if the run is stopped, or if the step has used too much processor time.
    pub(super) fn check_limits(&mut self, is_tick: bool) -> nix::Result<()> {
        const STOPS_PER_TICK: u32 = 256;
        if self.tracer.stop.is_raised() {
            return Err(Errno::EINTR);
        }
        let schedule = &mut self.life.schedule;
        let before = schedule.ticks / (TICKS_PER_CHECK * STOPS_PER_TICK);
        schedule.ticks = schedule.ticks.wrapping_add(if is_tick { STOPS_PER_TICK } else { 1 });
        if schedule.ticks / (TICKS_PER_CHECK * STOPS_PER_TICK) == before {
            return Ok(());
        }
        let threads = self.tracer.threads_of(ProgramId(self.life.program)).map(Thread::processor_time);
        let own = nix::time::clock_gettime(nix::time::ClockId::CLOCK_THREAD_CPUTIME_ID)?;
        let used = threads.map(|used| used.user + used.kernel).sum::<Duration>() + own.into();
        if used.saturating_sub(*schedule.used.get_or_insert(used)) > BUSY_LIMIT {
            Err(TOO_BUSY)
        } else {
            Ok(())
        }
    }
}
