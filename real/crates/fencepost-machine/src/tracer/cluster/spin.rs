//! Lets time pass for a thread that polls without ever waiting.
//!
//! Each turn of its loop uses up a part of an allowance, and then the thread pauses. The pauses soon take more virtual
//! time than the turns between them take real time.

use fencepost_model::{Instant, Span};

/// The allowance between two pauses, in clock readings.
const ALLOWANCE: u32 = 1_024;
const POLL: u32 = 64;
/// The cost of a wait that ends at once, as for a timer that is always due.
const WAIT: u32 = 8;
/// After this long without a wait, a thread is surely in a loop, and each reading or call costs [`IN_A_LOOP`].
const SURELY_A_LOOP: Span = Span::from_secs(2);
const IN_A_LOOP: u32 = 8;
/// Pauses grow quickly from the first of these to the second, and then with a 20th of the loop's time to the third.
const PAUSES: [Span; 3] = [Span::from_micros(1), Span::from_millis(1), Span::from_millis(10)];

#[derive(Clone, Copy, Debug)]
pub(super) enum Effort {
    Readings(u32),
    /// A call that yields, or asks for an event without waiting for it.
    Poll,
    /// Any call at which the thread stops.
    Call,
}

/// The polling of a thread since its last wait that took any time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Spin {
    since: Instant,
    spent: u32,
    waiting_since: Option<Instant>,
}

impl Spin {
    pub fn new(now: Instant) -> Spin {
        Spin { since: now, spent: 0, waiting_since: None }
    }

    pub fn begin_wait(&mut self, now: Instant) {
        (self.spent, self.waiting_since) = (self.spent + WAIT, Some(now));
    }

    /// Returns the end of the thread's pause; `None` if it may go on.
    pub fn spend(&mut self, effort: Effort, now: Instant) -> Option<Instant> {
        if self.waiting_since.take().is_some_and(|began| began < now) {
            *self = Spin::new(now);
        }
        let length = now.since(self.since);
        self.spent += match (effort, length >= SURELY_A_LOOP) {
            (Effort::Poll, _) => POLL,
            (Effort::Readings(count), false) => count,
            (Effort::Readings(count), true) => count * IN_A_LOOP,
            (Effort::Call, false) => 0,
            (Effort::Call, true) => IN_A_LOOP,
        };
        (self.spent > ALLOWANCE).then(|| {
            self.spent = 0;
            now + length.min(PAUSES[1]).max(Span(length.0 / 20)).clamp(PAUSES[0], PAUSES[2])
        })
    }
}
