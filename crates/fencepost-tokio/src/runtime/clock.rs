//! Converts between the monotonic clock of tokio and that of a lock.

use fencepost_model::{Mono, Span};
use std::time::Duration;
use tokio::time::Instant;

/// A monotonic clock that begins at zero.
#[derive(Clone, Copy)]
pub(crate) struct Clock(Instant);

impl Clock {
    pub fn start() -> Clock {
        Clock(Instant::now())
    }

    pub fn now(self) -> Mono {
        Mono(self.0.elapsed().as_nanos() as u64)
    }

    /// The reading after `wait`, which is capped so that sums of times cannot overflow.
    pub fn after(self, wait: Duration) -> Mono {
        self.now() + Span(wait.as_nanos().min(u128::from(Span::LONGEST.0)) as u64)
    }

    pub fn instant(self, at: Mono) -> Instant {
        self.0 + Duration::from_nanos(at.0)
    }
}
