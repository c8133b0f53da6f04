//! Shows other threads whether code under test is making progress.
//!
//! If a poll never returns, the thread that waits for it cannot stop it, and virtual time stands
//! still. So each thread can have a heartbeat, which a thread with a real clock checks.

use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};

thread_local! {
    static CURRENT: Cell<Option<&'static Heartbeat>> = const { Cell::new(None) };
}

/// The heartbeat of one thread. It beats whenever code under test begins to run and whenever it
/// returns.
#[derive(Debug, Default)]
pub struct Heartbeat(AtomicU64);

impl Heartbeat {
    /// An id for the current call into code under test; `None` if no such code is running. If two readings
    /// return the same id, the call did not return in between.
    pub fn current_call(&self) -> Option<u64> {
        let beats = self.0.load(Ordering::Relaxed);
        (beats % 2 == 1).then_some(beats)
    }

    /// Makes this the heartbeat of the current thread.
    pub fn attach_to_this_thread(&'static self) {
        CURRENT.set(Some(self));
    }

    /// Reports that code under test begins to run, or returns.
    #[inline]
    pub(crate) fn beat(&self) {
        // A separate load and store is safe, because no other thread writes the counter.
        self.0.store(self.0.load(Ordering::Relaxed) + 1, Ordering::Relaxed);
    }
}

#[inline]
pub(crate) fn of_this_thread() -> Option<&'static Heartbeat> {
    CURRENT.get()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::panics::catch_finding;

    #[test]
    fn a_call_is_visible_while_it_runs_and_includes_nested_calls() {
        static HEARTBEAT: Heartbeat = Heartbeat(AtomicU64::new(0));
        HEARTBEAT.attach_to_this_thread();
        assert_eq!(HEARTBEAT.current_call(), None);
        let inside = catch_finding(|| {
            let call = HEARTBEAT.current_call();
            catch_finding(|| assert_eq!(HEARTBEAT.current_call(), call)).expect("the call is unchanged");
            assert_eq!(HEARTBEAT.current_call(), call);
            call
        });
        let first = inside.expect("nothing panicked");
        assert!(first.is_some());
        assert_eq!(HEARTBEAT.current_call(), None);
        assert!(catch_finding(|| panic!("a panic also ends a call")).is_err());
        assert_eq!(HEARTBEAT.current_call(), None);
        assert_ne!(catch_finding(|| HEARTBEAT.current_call()).expect("nothing panicked"), first);
    }
}
