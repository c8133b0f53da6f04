//! Per-process timers, in their machine's monotonic time. A timer only enters the simulator's event queue if
//! its process has no earlier wake-up there. So a time-out that never fires costs almost nothing.

use crate::exchange::{Exchange, Wait};
use fencepost_model::Mono;
use std::collections::VecDeque;
use std::rc::Rc;

/// The action of a timer when it fires: end a sleep, time out a request, or notify a server.
pub(crate) enum TimerAction {
    Sleep(Rc<Wait>),
    TimeOut(Rc<Exchange>),
    Server(u32),
}

impl TimerAction {
    #[inline]
    fn is_needed(&self) -> bool {
        match self {
            TimerAction::Sleep(wait) => wait.is_open(),
            TimerAction::TimeOut(exchange) => exchange.wait.is_open(),
            TimerAction::Server(_) => true,
        }
    }
}

/// The timers of a process, by deadline. A cancelled timer is removed lazily, once it is at either end of the
/// queue.
#[derive(Default)]
pub(crate) struct TimerQueue {
    /// The earliest timer. Most processes have no other, so it is kept outside the list.
    first: Option<(Mono, TimerAction)>,
    /// The later timers, sorted by deadline. Equal deadlines keep the order in which they were set.
    rest: VecDeque<(Mono, TimerAction)>,
    /// The times of this process's wake-ups in the simulator's event queue, latest first.
    wake_ups: Vec<Mono>,
    /// Incremented to invalidate this process's wake-ups in the simulator's event queue.
    pub epoch: u32,
}

impl TimerQueue {
    #[inline(always)]
    pub fn push(&mut self, at: Mono, action: TimerAction) {
        if self.next().is_none() {
            self.first = Some((at, action));
        } else {
            self.insert(at, action);
        }
    }

    #[inline(never)]
    fn insert(&mut self, at: Mono, action: TimerAction) {
        if let Some(later) = self.first.take_if(|(first, _)| *first > at) {
            self.first = Some((at, action));
            return self.rest.push_front(later);
        }
        while self.rest.back().is_some_and(|(_, last)| !last.is_needed()) {
            self.rest.pop_back();
        }
        self.rest.insert(self.rest.partition_point(|(other, _)| *other <= at), (at, action));
    }

    #[inline(always)]
    fn pop(&mut self) -> Option<TimerAction> {
        let (_, action) = self.first.take()?;
        if !self.rest.is_empty() {
            self.advance();
        }
        Some(action)
    }

    #[inline(never)]
    fn advance(&mut self) {
        self.first = self.rest.pop_front();
    }

    #[inline]
    pub fn is_empty(&self) -> bool {
        self.first.is_none()
    }

    /// The clock reading at which the earliest timer that is still needed is due.
    #[inline(always)]
    pub fn next(&mut self) -> Option<Mono> {
        loop {
            let (at, action) = self.first.as_ref()?;
            if action.is_needed() {
                return Some(*at);
            }
            self.pop();
        }
    }

    /// Like [`next`](Self::next), without the timers of other tasks.
    pub fn next_of_task(&self, task: u32) -> Option<Mono> {
        let wakes_task = |action: &TimerAction| match action {
            TimerAction::Sleep(wait) => wait.may_wake(task),
            TimerAction::TimeOut(exchange) => exchange.wait.may_wake(task),
            TimerAction::Server(_) => true,
        };
        let mut in_order = self.first.iter().chain(&self.rest);
        in_order.find(|(_, action)| wakes_task(action)).map(|(at, _)| *at)
    }

    /// Removes the earliest timer if it is due at this reading.
    #[inline(always)]
    pub fn pop_due(&mut self, reading: Mono) -> Option<TimerAction> {
        if self.next()? > reading { None } else { self.pop() }
    }

    /// Whether a timer due at `at` needs a wake-up in the simulator's event queue, because no earlier one is
    /// scheduled.
    pub fn needs_wake_up(&self, at: Mono) -> bool {
        self.wake_ups.last().is_none_or(|earliest| at < *earliest)
    }

    /// Records that a wake-up was scheduled for `at`, earlier than all others of this process.
    pub fn wake_up_scheduled(&mut self, at: Mono) {
        self.wake_ups.push(at);
    }

    /// Records that this process's earliest wake-up has left the simulator's event queue.
    pub fn wake_up_fired(&mut self) {
        self.wake_ups.pop();
    }

    /// Returns the timer queue to its initial state, so that the next run can reuse it.
    pub fn reset(&mut self) {
        self.clear();
        self.epoch = 0;
    }

    /// Removes all timers and invalidates their scheduled wake-ups.
    pub fn clear(&mut self) {
        self.first = None;
        self.rest.clear();
        self.disarm();
    }

    /// Invalidates the scheduled wake-ups, but keeps the timers.
    pub fn disarm(&mut self) {
        self.wake_ups.clear();
        self.epoch += 1;
    }
}
