//! The timers of a lock, on one timer of tokio.
//!
//! Each command has a time-out, which hardly ever fires. Starting and dropping one here does not touch tokio's
//! timer, unless it is due before all earlier ones.

use super::{Clock, TokioEnv};
use fencepost_model::Mono;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

#[derive(Default)]
pub(super) struct Timers {
    /// The sleepers by their deadline and their number.
    waiting: RefCell<BTreeMap<(Mono, u64), Waker>>,
    started: Cell<u64>,
}

pub(super) struct Sleep {
    env: TokioEnv,
    key: (Mono, u64),
    was_polled: bool,
}

impl Sleep {
    pub fn new(env: TokioEnv, at: Mono) -> Sleep {
        let started = &env.0.timers.started;
        let key = (at, started.replace(started.get() + 1));
        Sleep { env, key, was_polled: false }
    }
}

impl Future for Sleep {
    type Output = ();

    /// Even a sleep whose time has passed waits for the alarm, so that a loop of them cannot block other tasks.
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let is_first = !std::mem::replace(&mut self.was_polled, true);
        let mut waiting = self.env.0.timers.waiting.borrow_mut();
        if is_first {
            waiting.insert(self.key, context.waker().clone());
            return Poll::Pending;
        }
        let Some(waker) = waiting.get_mut(&self.key) else { return Poll::Ready(()) };
        waker.clone_from(context.waker());
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if self.was_polled {
            self.env.0.timers.waiting.borrow_mut().remove(&self.key);
        }
    }
}

/// The timer of tokio that wakes the sleepers.
pub(super) struct Alarm {
    clock: Clock,
    timer: Pin<Box<tokio::time::Sleep>>,
    /// `None` if the timer has fired.
    set_for: Option<Mono>,
}

impl Alarm {
    pub fn new(clock: Clock) -> Alarm {
        Alarm { clock, timer: Box::pin(tokio::time::sleep_until(clock.instant(Mono(0)))), set_for: None }
    }

    /// Wakes the sleepers that are due, and makes sure that `context` is woken for the next one.
    pub fn poll(&mut self, timers: &Timers, context: &mut Context<'_>) {
        let mut waiting = timers.waiting.borrow_mut();
        while let Some((&(next, _), _)) = waiting.first_key_value() {
            if self.set_for.is_none_or(|set_for| next < set_for) {
                self.timer.as_mut().reset(self.clock.instant(next));
                self.set_for = Some(next);
            }
            if self.timer.as_mut().poll(context).is_pending() {
                return;
            }
            self.set_for = None;
            let now = self.clock.now();
            while let Some(due) = waiting.first_entry().filter(|it| it.key().0 <= now) {
                due.remove().wake();
            }
        }
    }
}
