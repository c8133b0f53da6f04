//! The retransmission timer of one direction of a connection. Plans up to format 3 have a timer for each message instead.

use fencepost_model::{Instant, Span};

/// The timer starts with the oldest message that is not acknowledged. All later messages wait for that one.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct SendTimer {
    /// The time at which the oldest unacknowledged message was first sent.
    pub started: Instant,
    /// The time of the attempt that gets through; `NEVER` while a partition blocks the messages or their
    /// acknowledgements.
    pub ends: Instant,
}

impl SendTimer {
    /// The timer after a partition has blocked a message that was first sent at `sent`, or its acknowledgement.
    /// An `earlier` timer keeps its back-off if it still runs.
    pub fn blocked(earlier: Option<SendTimer>, sent: Instant, now: Instant) -> SendTimer {
        let running = earlier.filter(|timer| timer.ends > now);
        let started = running.map_or(sent, |timer| timer.started.min(sent));
        SendTimer { started, ends: Instant::NEVER }
    }

    pub fn is_blocked(&self) -> bool {
        self.ends == Instant::NEVER
    }

    /// Whether a message that was sent at `sent` leaves before the first time-out. After that time-out, TCP only
    /// repeats what is not acknowledged.
    pub fn lets_pass(&self, sent: Instant, first_timeout: Span) -> bool {
        sent <= self.started + first_timeout
    }
}
