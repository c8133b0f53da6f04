//! Catches panics in code under test. They are reported as findings and never crash the simulator.

use crate::client::Spinning;
use crate::heartbeat;
use crate::memory::Region;
use fencepost_model::Finding;
use std::any::Any;
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Once;

thread_local! {
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
}

/// Runs code under test. Returns a panic as a finding, and prints nothing.
#[inline(always)]
pub(crate) fn catch_finding<T>(work: impl FnOnce() -> T) -> Result<T, Finding> {
    let is_nested = IS_CATCHING.replace(true);
    let heartbeat = heartbeat::of_this_thread().filter(|_| !is_nested);
    heartbeat.inspect(|it| it.beat());
    let result = catch_unwind(AssertUnwindSafe(work));
    heartbeat.inspect(|it| it.beat());
    IS_CATCHING.set(is_nested);
    result.map_err(finding_of)
}

#[cold]
fn finding_of(payload: Box<dyn Any + Send>) -> Finding {
    if payload.is::<Spinning>() {
        return Finding::Spun;
    }
    Finding::Panicked(message_of(&*payload))
}

pub(crate) fn message_of(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| payload.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "a panic without a message".to_owned())
}

/// Stops the panic hook from printing panics of code under test. Every run calls this; only the
/// first call has an effect.
pub(crate) fn quiet_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let before = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| {
            if !IS_CATCHING.get() {
                // Run the previous hook outside the run's memory region, because backtraces cache data that
                // outlives it.
                Region::outside(|| before(info));
            }
        }));
    });
}
