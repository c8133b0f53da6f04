//! Processes, and the input that is queued for them while they are stopped.

use super::TimerQueue;
use crate::packet::Message;
use fencepost_model::{Instant, ProcessRole};

pub(crate) struct Process {
    pub role: ProcessRole,
    pub incarnation: u16,
    pub alive: bool,
    /// Whether the server code in this process panicked. The process is then never restarted, because its
    /// state is unknown.
    pub has_panicked: bool,
    pub starts_at_wake: bool,
    /// Whether its server syncs its disk before it starts again.
    pub syncs_at_start: bool,
    /// The number of active pauses and suspensions. The process only runs when this is 0.
    pub stopped: u32,
    /// The input that arrived while the process was paused or suspended.
    pub waiting: WaitingInput,
    pub timers: TimerQueue,
    /// The number of random values drawn outside any lock operation since the process last started.
    draws: u32,
    pub wakeups: u32,
    /// Counts how often the process's tasks are polled at one virtual instant, to detect busy loops.
    pub polls: InstantCounter,
}

/// The way in which a process died.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DeathCause {
    /// The process was killed. Its writes are in the operating system's memory or on disk.
    Killed,
    /// The machine lost power. Little or nothing is left of the writes that were not synced.
    PowerLost,
}

/// Input that waits until its process resumes.
#[derive(Default, Hash)]
pub(crate) struct WaitingInput {
    pub messages: Vec<Message>,
    /// Queued datagrams, by their slots in the network.
    pub datagrams: Vec<u32>,
    /// Completed disk syncs, by the ids that the server gave them.
    pub synced: Vec<u32>,
    /// Tasks that became ready.
    pub tasks: Vec<u32>,
}

impl WaitingInput {
    fn clear(&mut self) {
        let WaitingInput { messages, datagrams, synced, tasks } = self;
        messages.clear();
        [datagrams, synced, tasks].into_iter().for_each(Vec::clear);
    }
}

/// Counts how often something happens at one instant.
#[derive(Clone, Copy, Default)]
pub(crate) struct InstantCounter {
    instant: Instant,
    times: u32,
}

impl InstantCounter {
    /// Returns the number of occurrences at this instant, this one included.
    #[inline]
    pub fn count(&mut self, now: Instant) -> u32 {
        self.times = if self.instant == now { self.times + 1 } else { 1 };
        self.instant = now;
        self.times
    }
}

impl Process {
    pub fn new(role: ProcessRole) -> Process {
        Process {
            role,
            incarnation: 0,
            alive: false,
            has_panicked: false,
            starts_at_wake: false,
            syncs_at_start: false,
            stopped: 0,
            waiting: WaitingInput::default(),
            timers: TimerQueue::default(),
            draws: 0,
            wakeups: 0,
            polls: InstantCounter::default(),
        }
    }

    /// Prepares the process for the next run, which sets its role. Keeps the memory of its lists.
    pub fn clear(&mut self) {
        let Process {
            role: _,
            incarnation,
            alive,
            has_panicked,
            starts_at_wake,
            syncs_at_start,
            stopped,
            waiting,
            timers,
            draws,
            wakeups,
            polls,
        } = self;
        waiting.clear();
        timers.reset();
        (
            *incarnation,
            *alive,
            *has_panicked,
            *starts_at_wake,
            *syncs_at_start,
            *stopped,
            *draws,
            *wakeups,
            *polls,
        ) = Default::default();
    }

    #[inline]
    pub fn running(&self) -> bool {
        self.alive && self.stopped == 0
    }

    /// Whether the process is alive but does not run.
    #[inline]
    pub fn is_stopped(&self) -> bool {
        self.alive && self.stopped > 0
    }

    /// Handles a wake-up, and returns whether the process's timers should fire. They do not if the wake-up is
    /// stale or the process is not running.
    #[inline]
    pub fn accepts_wake_up(&mut self, epoch: u32) -> bool {
        let counts = self.timers.epoch == epoch;
        if counts {
            self.timers.wake_up_fired();
        }
        counts && self.running()
    }

    /// Counts a random draw that the process makes outside any lock operation. Returns the process's
    /// incarnation and the draw's sequence number, which together identify the draw.
    #[inline]
    pub fn next_draw(&mut self) -> (u16, u32) {
        self.draws += 1;
        (self.incarnation, self.draws)
    }

    pub fn die(&mut self) {
        self.alive = false;
        self.waiting.clear();
        self.timers.clear();
        self.draws = 0;
    }
}
