//! Slows down threads that poll with `sched_yield` or with very short sleeps.
//!
//! A loop around `sched_yield` would keep virtual time from passing. Sleeps of 20 µs would make one idle
//! second cost 50,000 events. So the pauses of such a thread grow with the time for which it has polled.
//! Sleeps grow only in programs with an open network.
//!
//! Sleeps of at most 50 µs in a row reach 1 ms within four turns.

use super::Tracer;
use super::registers::Registers;
use super::thread::{Activity, State};
use fencepost_model::{Instant, Span};
use libc::pid_t;

/// A thread polls if all its waits are shorter than this.
const SHORT_WAIT: Span = Span::from_millis(1);
/// No kernel keeps a sleep this short. In a row, such sleeps grow quickly to [`SHORT_WAIT`], because Go's runtime makes
/// dozens of them for each timer.
const TIMER_SLACK: Span = Span::from_micros(50);
/// A pause is at least `1 / GROWTH` of the time for which the thread has polled, up to [`MAX_PAUSE`].
const GROWTH: u64 = 20;
const MAX_PAUSE: Span = Span::from_millis(20);
/// The number of calls of `sched_yield` in a row that take no time.
const FREE_YIELDS: u32 = 200;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Polling {
    /// When the thread began to poll.
    since: Instant,
    /// When its latest short pause ends; `None` if it does not poll.
    until: Option<Instant>,
    yields: u32,
}

impl Polling {
    /// Records that the thread waits, which ends a row of yields.
    pub fn end_yields(&mut self) {
        self.yields = 0;
    }

    /// Records a wait, and returns its deadline, which is later if the thread has polled for a while.
    pub fn stretch(&mut self, deadline: Option<Instant>, now: Instant) -> Option<Instant> {
        match deadline {
            Some(deadline) if deadline <= now => Some(deadline),
            Some(deadline) if deadline <= now + TIMER_SLACK => {
                let polled =
                    self.until.filter(|until| now <= *until).map_or(Span::ZERO, |_| now.since(self.since));
                Some(self.pause(now, deadline.max(now + polled.saturating_mul(3).min(SHORT_WAIT))))
            }
            Some(deadline) if deadline < now + SHORT_WAIT => Some(self.pause(now, deadline)),
            _ => {
                self.until = None;
                deadline
            }
        }
    }

    /// Returns the end of a pause that lasts at least until `earliest`.
    fn pause(&mut self, now: Instant, earliest: Instant) -> Instant {
        if self.until.is_none_or(|until| until + SHORT_WAIT < now) {
            self.since = now;
        }
        *self.until.insert(earliest.max(now + Span(now.since(self.since).0 / GROWTH).min(MAX_PAUSE)))
    }
}

impl Tracer {
    /// Whether this call is a `sched_yield` in a loop that only time can end. If so, the thread is held.
    pub(super) fn hold_if_yielding(&mut self, id: pid_t, call: &Registers) -> bool {
        if call.number != libc::SYS_sched_yield {
            return false;
        }
        // The loop may be waiting for a thread that is still at work.
        let is_idle = self.threads[&id].polling.yields >= FREE_YIELDS
            && self
                .watched()
                .all(|(_, it)| it.polling.yields >= FREE_YIELDS || it.activity() != Activity::Running);
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        thread.polling.yields = thread.polling.yields.saturating_add(1);
        if is_idle {
            let until = thread.polling.pause(self.now, self.now + Span::from_micros(10));
            thread.state = State::Spinning { since: self.now, until };
        }
        is_idle
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn very_short_sleeps_grow_only_while_they_follow_each_other() {
        let lengths = |gap: Span| {
            let (mut polling, mut now) = (Polling::default(), Instant::START);
            [(); 5].map(|()| {
                let end = polling.stretch(Some(now + Span::from_micros(20)), now).unwrap();
                end.since(std::mem::replace(&mut now, end + gap)).0 / 1000
            })
        };
        assert_eq!(lengths(Span::ZERO), [20, 60, 240, 960, 1000]);
        assert_eq!(lengths(Span::from_millis(5)), [20; 5]);
    }
}
