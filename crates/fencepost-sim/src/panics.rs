//! Catches panics in code under test. They are reported as findings and never crash the simulator.

use crate::heartbeat;
use crate::memory::Region;
use fencepost_model::Finding;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::sync::Once;

/// The panic payload that stops a spinning task.
pub(crate) struct Spinning;

/// The code that a thread is running.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Running {
    Simulator,
    CodeUnderTest,
    /// Code under test that has called `std::thread::sleep`.
    #[cfg_attr(
        not(all(madsim, target_os = "linux")),
        expect(dead_code, reason = "this build cannot detect that")
    )]
    AfterRealSleep,
    /// Code under test that has tried to start a thread, which madsim refuses.
    AfterThreadStart,
    /// Code under test that has panicked, as `PANIC` describes. A runtime such as tokio may panic again for that.
    AfterPanic,
}

thread_local! {
    static RUNNING: Cell<Running> = const { Cell::new(Running::Simulator) };
    /// The place and the message of the first panic in the last call of code under test that had one.
    static PANIC: RefCell<String> = const { RefCell::new(String::new()) };
    /// Whether another simulator has panicked, because code under test called it.
    pub(crate) static HAS_CALLED_OTHER_SIMULATOR: Cell<bool> = const { Cell::new(false) };
}

/// Parts of the messages with which tokio panics outside its runtime.
const WITHOUT_TOKIO: [&str; 2] =
    ["must be called from the context of a Tokio", "`spawn_local` called from outside"];

/// The beginnings of the folders of other simulators. turmoil finds its world through `scoped-tls`.
const OTHER_SIMULATORS: [&str; 3] = ["madsim-", "turmoil-", "scoped-tls-"];

/// Runs code under test. Returns a panic or a call that bypasses the simulator as a finding, and prints nothing.
#[inline(always)]
pub(crate) fn catch_finding<T>(work: impl FnOnce() -> T) -> Result<T, Finding> {
    let outer = RUNNING.replace(Running::CodeUnderTest);
    let heartbeat = heartbeat::of_this_thread().filter(|_| outer == Running::Simulator);
    heartbeat.inspect(|it| it.beat());
    let result = catch_unwind(AssertUnwindSafe(work));
    heartbeat.inspect(|it| it.beat());
    match RUNNING.replace(outer) {
        Running::AfterRealSleep => Err(Finding::SleptInRealTime),
        Running::AfterThreadStart => Err(Finding::StartedThread),
        running => result.map_err(|payload| finding_of(&*payload, running == Running::AfterPanic)),
    }
}

#[cfg(target_os = "linux")]
pub(crate) fn is_under_test() -> bool {
    RUNNING.get() != Running::Simulator
}

/// Makes a sleep the finding of the code under test. Returns `false` if this thread runs no such code.
#[cfg(all(madsim, target_os = "linux"))]
pub(crate) fn report_real_sleep() -> bool {
    if is_under_test() {
        RUNNING.set(Running::AfterRealSleep);
    }
    is_under_test()
}

#[cold]
fn finding_of(payload: &(dyn Any + Send), was_seen_by_hook: bool) -> Finding {
    if payload.is::<Spinning>() {
        return Finding::Spun;
    }
    let message = if was_seen_by_hook { PANIC.with_borrow(String::clone) } else { message_of(payload) };
    if WITHOUT_TOKIO.iter().any(|part| message.contains(part)) {
        return Finding::CalledTokio;
    }
    Finding::Panicked(message)
}

/// Whether the panic comes from the code in `std` that starts a thread. Its message is only a failed assertion.
fn is_from_thread_start(panic: &PanicHookInfo<'_>) -> bool {
    let file = panic.location().map_or("", |location| location.file());
    file.split_once("library/std/src/sys/")
        .is_some_and(|(_, module)| module.starts_with("thread/") || module.ends_with("/thread.rs"))
}

/// The file, line and message of a panic. The file of a library begins at its folder, which is the same everywhere.
fn describe(panic: &PanicHookInfo<'_>) -> String {
    let message = message_of(panic.payload());
    let Some(place) = panic.location() else { return message };
    let in_registry = place.file().split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    format!("{}:{}: {message}", in_registry.map_or(place.file(), |(_, file)| file), place.line())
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
            if RUNNING.get() == Running::Simulator {
                // Run the previous hook outside the run's memory region, because backtraces cache data that
                // outlives it.
                Region::outside(|| before(info));
            } else if is_from_thread_start(info) {
                RUNNING.set(Running::AfterThreadStart);
            } else if RUNNING.get() == Running::CodeUnderTest {
                RUNNING.set(Running::AfterPanic);
                Region::outside(|| PANIC.set(describe(info)));
                if PANIC.with_borrow(|text| OTHER_SIMULATORS.iter().any(|folder| text.starts_with(folder))) {
                    HAS_CALLED_OTHER_SIMULATOR.set(true);
                }
            }
        }));
    });
}
