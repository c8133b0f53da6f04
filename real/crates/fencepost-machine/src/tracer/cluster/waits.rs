//! Keeps a thread stopped before a call that would block, and decides when the call ends.

use super::Step;
use super::disk::SyncRequest;
use super::forks::Handle;
use super::schedule::Turn;
use super::spin::{Effort, Spin};
use crate::cluster::StreamId;
use crate::tracer::registers::Registers;
use crate::tracer::table::{FUTEX_OPERATION, name_of};
use crate::tracer::thread::signal_sets;
use crate::tracer::wait::Wait;
use crate::tracer::{memory, sys};
use fencepost_model::Instant;
use libc::pid_t;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::os::fd::AsFd;

/// The most descriptors of a `poll` or `select` that the tracer watches itself.
const MAX_WATCHED: usize = 64;

#[derive(Debug)]
pub(super) struct Parked {
    pub id: pid_t,
    /// `None` if no signal interrupts the thread.
    wait: Option<Box<Wait>>,
    pub deadline: Option<Instant>,
    pub awaited: Awaited,
}

#[derive(Debug)]
pub(super) enum Awaited {
    Time,
    Futex(Futex),
    /// Any of these events, on copies of the thread's descriptors.
    Files(Vec<(Handle, PollFlags)>),
    /// The answer to a `connect`.
    Handshake(StreamId),
    Sync(Box<Registers>, SyncRequest),
    /// The child of a `vfork` executes a program or ends.
    Exec(pid_t),
    /// The next turn of a thread that was preempted.
    #[cfg(target_arch = "x86_64")]
    Processor,
    /// The end of a pause in a busy loop. Holds the call; `None` for a reading of the time-stamp counter.
    Pause(Option<Box<Registers>>),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Futex {
    process: pid_t,
    address: u64,
    value: u32,
    bits: u32,
    is_shared: bool,
}

impl Parked {
    pub fn follow_wall_clock(&mut self, jump: i64) {
        if let Some(wait) = &mut self.wait {
            wait.follow_wall_clock(jump);
            self.deadline = wait.deadline;
        }
    }

    pub fn wait(self) -> Box<Wait> {
        self.wait.expect("only a thread in a wait is woken in this way")
    }
}

impl Step<'_> {
    pub(super) fn park(
        &mut self,
        id: pid_t,
        wait: Option<Wait>,
        deadline: Option<Instant>,
        awaited: Awaited,
    ) {
        self.life.schedule.parked.push(Parked { id, wait: wait.map(Box::new), deadline, awaited });
    }

    /// Makes the first `limit` of the chosen threads ready, and returns their number.
    pub(super) fn unpark(
        &mut self,
        limit: usize,
        mut is_chosen: impl FnMut(&Parked) -> bool,
        mut turn: impl FnMut(Parked) -> Turn,
    ) -> usize {
        let schedule = &mut self.life.schedule;
        let before = schedule.ready.len();
        let chosen = schedule.parked.extract_if(.., |it| is_chosen(it)).take(limit);
        schedule.ready.extend(chosen.map(|it| (it.id, turn(it))));
        schedule.ready.len() - before
    }

    /// Parks the thread if it has polled too often. Returns whether it is parked.
    pub(super) fn pause_if_spinning(&mut self, id: pid_t, call: Option<&Registers>, effort: Effort) -> bool {
        let spin = self.life.schedule.spins.entry(id).or_insert(Spin::new(self.life.now));
        let Some(until) = spin.spend(effort, self.life.now) else { return false };
        self.park(id, None, Some(until), Awaited::Pause(call.copied().map(Box::new)));
        true
    }

    /// Ends a call that only lets other threads run.
    pub(super) fn yield_with(&mut self, id: pid_t, call: &Registers, result: i64) -> nix::Result<bool> {
        if !self.pause_if_spinning(id, Some(call), Effort::Poll) {
            self.give_way(id, Turn::Return(Box::new(*call), result))?;
        }
        Ok(false)
    }

    /// Handles a call that may block. Returns whether the thread runs.
    pub(super) fn handle_wait(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let program = &self.tracer.programs[self.life.program];
        let Some(wait) = Wait::of(id, call, None, &program.clocks, self.life.now)? else {
            return match self.pause_if_spinning(id, Some(call), Effort::Poll) {
                true => Ok(false),
                false => sys::resume(id, 0).map(|()| true),
            };
        };
        let awaited = match name_of(call.number) {
            "nanosleep" | "clock_nanosleep" => Some(Awaited::Time),
            "futex"
                if matches!(call.int(1) & FUTEX_OPERATION, libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET) =>
            {
                let futex = self.futex(id, call);
                if u32::from_ne_bytes(memory::read(id, futex.address)?) != futex.value {
                    return Err(Errno::EAGAIN);
                }
                Some(Awaited::Futex(futex))
            }
            _ => self.watched_files(id, call).map(Awaited::Files),
        };
        self.begin_wait(id, wait, awaited)
    }

    /// Parks the thread unless its call can end at once. Without `awaited`, the kernel executes the wait.
    pub(super) fn begin_wait(
        &mut self,
        id: pid_t,
        mut wait: Wait,
        awaited: Option<Awaited>,
    ) -> nix::Result<bool> {
        let now = self.life.now;
        let thread = self.tracer.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        wait.deadline = thread.polling.stretch(wait.deadline, now);
        wait.keep_deadline(thread.interrupted.take().as_deref(), now);
        // A `signalfd` is ready only for its own process. A look by the tracer would take its event out of an epoll set.
        let has_signal =
            || self.life.schedule.has_signalfd && signal_sets(id, ["SigPnd:", "ShdPnd:"]) != [0, 0];
        let awaited = awaited.filter(|it| !(matches!(it, Awaited::Files(_)) && has_signal()));
        if matches!(&awaited, Some(Awaited::Files(files)) if ready(files.iter())?.contains(&true)) {
            drop(awaited);
            return self.execute_ready(id, wait);
        }
        let Some(awaited) = awaited else { return self.tracer.enter_wait(id, wait).map(|()| true) };
        if wait.deadline.is_some_and(|deadline| deadline <= now) {
            return self.yield_with(id, &wait.entered, wait.time_out(id, now));
        }
        // The call may unblock a signal that is pending.
        self.life.schedule.may_have_signals |= wait.has_signal_mask() && self.life.schedule.has_had_signals;
        self.life.schedule.spins.entry(id).and_modify(|spin| spin.begin_wait(now));
        self.park(id, Some(wait), wait.deadline, awaited);
        Ok(false)
    }

    /// Lets the kernel execute a wait for descriptors that are ready.
    fn execute_ready(&mut self, id: pid_t, wait: Wait) -> nix::Result<bool> {
        match name_of(wait.entered.number) {
            "epoll_wait" | "epoll_pwait" | "epoll_pwait2" | "poll" => sys::resume(id, 0),
            "select" | "pselect6" | "ppoll" => self.tracer.enter_wait(id, wait),
            _ => return self.execute_receive(id, &wait.entered),
        }
        .map(|()| true)
    }

    /// Copies of the descriptors for which a call waits; `None` if the kernel has to watch them.
    fn watched_files(&mut self, id: pid_t, call: &Registers) -> Option<Vec<(Handle, PollFlags)>> {
        let wanted: Vec<(i32, PollFlags)> = match name_of(call.number) {
            "epoll_wait" | "epoll_pwait" | "epoll_pwait2" => vec![(call.int(0), PollFlags::POLLIN)],
            "poll" | "ppoll" => {
                let entries = poll_entries(id, call)?;
                let entries = entries.as_chunks::<8>().0.iter().map(|it| i64::from_ne_bytes(*it));
                let entries = entries.map(|it| (it as i32, PollFlags::from_bits_retain((it >> 32) as i16)));
                entries.filter(|(descriptor, _)| *descriptor >= 0).collect()
            }
            "select" | "pselect6" => {
                let count = usize::try_from(call.int(0)).ok().filter(|it| *it <= libc::FD_SETSIZE)?;
                let events = [PollFlags::POLLIN, PollFlags::POLLOUT, PollFlags::POLLPRI];
                let mut wanted = Vec::new();
                for (set, event) in call.arguments[1..4].iter().zip(events).filter(|(set, _)| **set != 0) {
                    let mut bits = vec![0; count.div_ceil(8)];
                    memory::read_into(id, *set, &mut bits).ok()?;
                    let members = (0..count).filter(|it| bits[it / 8] >> (it % 8) & 1 == 1);
                    wanted.extend(members.map(|it| (it as i32, event)));
                }
                wanted
            }
            _ => return None,
        };
        let wanted = Some(wanted).filter(|it| it.len() <= MAX_WATCHED)?;
        wanted.into_iter().map(|(number, events)| Some((self.copy(id, call, number).ok()?, events))).collect()
    }

    fn futex(&self, id: pid_t, call: &Registers) -> Futex {
        let has_bits =
            matches!(call.int(1) & FUTEX_OPERATION, libc::FUTEX_WAIT_BITSET | libc::FUTEX_WAKE_BITSET);
        Futex {
            process: self.tracer.threads[&id].process,
            address: call.arguments[0],
            value: call.int(2) as u32,
            bits: if has_bits { call.int(5) as u32 } else { !0 },
            is_shared: call.int(1) & libc::FUTEX_PRIVATE_FLAG == 0,
        }
    }

    /// Handles all operations of `futex`. Where it is hard to tell whom a call wakes, it wakes more, which is allowed.
    pub(super) fn handle_futex(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let futex = self.futex(id, call);
        let (limit, second) = match call.int(1) & FUTEX_OPERATION {
            libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => (futex.value.max(1) as usize, futex.address),
            libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE | libc::FUTEX_WAKE_OP => {
                (usize::MAX, call.arguments[4])
            }
            _ => return self.handle_wait(id, call),
        };
        let woken = self.wake_futexes(limit, |it| {
            it.process == futex.process
                && [futex.address, second].contains(&it.address)
                && it.bits & futex.bits != 0
        });
        if futex.is_shared {
            self.wake_futexes(usize::MAX, |it| it.is_shared && it.process != futex.process);
        }
        if woken == limit { call.skip_call(id, woken as i64) } else { sys::resume(id, 0) }.map(|()| true)
    }

    fn wake_futexes(&mut self, limit: usize, is_chosen: impl Fn(&Futex) -> bool) -> usize {
        let is_chosen = |it: &Parked| matches!(&it.awaited, Awaited::Futex(futex) if is_chosen(futex));
        self.unpark(limit, is_chosen, |it| Turn::Return(Box::new(it.wait().entered), 0))
    }

    /// Wakes the threads that the kernel would have woken at the end of a thread, as in `pthread_join`.
    pub(super) fn wake_changed_futexes(&mut self) {
        let has_changed = |it: &Parked| match it.awaited {
            Awaited::Futex(Futex { address, value, is_shared: true, .. }) => {
                memory::read(it.id, address).is_ok_and(|now| u32::from_ne_bytes(now) != value)
            }
            _ => false,
        };
        self.unpark(usize::MAX, has_changed, |it| Turn::Return(Box::new(it.wait().entered), 0));
    }

    pub(super) fn wake_by_files(&mut self) -> nix::Result<()> {
        fn files(parked: &Parked) -> &[(Handle, PollFlags)] {
            if let Awaited::Files(files) = &parked.awaited { files } else { &[] }
        }
        let mut ready = ready(self.life.schedule.parked.iter().flat_map(files))?.into_iter();
        let is_ready = |it: &Parked| ready.by_ref().take(files(it).len()).filter(|it| *it).count() > 0;
        let mut waits = Vec::new();
        self.unpark(usize::MAX, is_ready, |it| {
            let (id, wait) = (it.id, it.wait());
            let turn = Turn::Call(Box::new(wait.entered));
            waits.push((id, wait));
            turn
        });
        // Another thread may take the event first. The wait then goes on with its former deadline.
        for (id, wait) in waits {
            self.tracer.threads.entry(id).and_modify(|thread| thread.interrupted = Some(wait));
        }
        Ok(())
    }

    /// Makes the pauses of busy loops due, so that they see an input at once.
    pub(super) fn end_pauses(&mut self) {
        let paused =
            self.life.schedule.parked.iter_mut().filter(|it| matches!(it.awaited, Awaited::Pause(_)));
        paused.for_each(|it| it.deadline = Some(self.life.now));
    }

    /// Wakes the thread whose deadline is the earliest, if it is due. Returns whether there is one.
    pub(super) fn wake_by_deadline(&mut self) -> bool {
        let now = self.life.now;
        let first =
            self.life.schedule.parked.iter().filter_map(|it| it.deadline).min().filter(|it| *it <= now);
        let turn = |parked: Parked| match parked.awaited {
            #[cfg(target_arch = "x86_64")]
            Awaited::Processor => Turn::Resume,
            Awaited::Pause(call) => call.map_or(Turn::Resume, Turn::Call),
            _ => {
                let (id, wait) = (parked.id, parked.wait());
                Turn::Return(Box::new(wait.entered), wait.time_out(id, now))
            }
        };
        first.is_some() && self.unpark(1, |it| it.deadline == first, turn) == 1
    }

    /// Wakes the threads that have been killed, and the first that has a signal. Returns whether it has woken any.
    pub(super) fn wake_by_signal(&mut self) -> bool {
        self.life.schedule.has_had_signals = true;
        let killed = self.unpark(usize::MAX, |it| !sys::is_stopped(it.id), |_| Turn::Collect);
        let has_signal = |it: &Parked| {
            let Some(wait) = &it.wait else { return false };
            let [own, shared, blocked] = signal_sets(it.id, ["SigPnd:", "ShdPnd:", "SigBlk:"]);
            // A blocked signal may end a wait for descriptors, through its signal mask or a `signalfd`.
            let is_exposed = wait.has_signal_mask() || matches!(it.awaited, Awaited::Files(_));
            (own | shared) & if is_exposed { !0 } else { !blocked } != 0
        };
        let turn = |it: Parked| match it.awaited {
            Awaited::Handshake(_) => Turn::Repeat(it.wait()),
            _ => Turn::Wait(it.wait()),
        };
        killed + self.unpark(1, has_signal, turn) > 0
    }
}

/// The array of `struct pollfd` of a call; `None` if it is too long or cannot be read.
fn poll_entries(id: pid_t, call: &Registers) -> Option<Vec<u8>> {
    let mut entries = vec![0; 8 * Some(call.int(1) as u32 as usize).filter(|it| *it <= MAX_WATCHED)?];
    memory::read_into(id, call.arguments[0], &mut entries).ok().map(|()| entries)
}

/// Whether each descriptor has one of its events.
pub(super) fn ready<'a>(files: impl Iterator<Item = &'a (Handle, PollFlags)>) -> nix::Result<Vec<bool>> {
    let mut entries: Vec<_> = files.map(|(file, events)| PollFd::new(file.as_fd(), *events)).collect();
    while !entries.is_empty() {
        match poll(&mut entries, PollTimeout::ZERO) {
            Err(Errno::EINTR) => {}
            result => return result.map(|_| entries.iter().map(|it| it.any() != Some(false)).collect()),
        }
    }
    Ok(Vec::new())
}
