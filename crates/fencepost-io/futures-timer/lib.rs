//! Stands in for the crate `futures-timer`, whose timers need a thread of their own. These sleep with tokio, so the
//! simulator drives them. They panic outside a runtime of tokio.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::{Sleep, sleep};

/// A future that is ready after a time.
#[derive(Debug)]
pub struct Delay(Pin<Box<Sleep>>);

impl Delay {
    pub fn new(time: Duration) -> Delay {
        Delay(Box::pin(sleep(time)))
    }

    /// Starts again, with this time from now.
    pub fn reset(&mut self, time: Duration) {
        self.0.set(sleep(time));
    }
}

impl Future for Delay {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        self.0.as_mut().poll(context)
    }
}
