//! The two runtimes that the simulator can run on.
//!
//! With *madsim*, the whole run is one task inside a madsim runtime. Libraries may read `std`
//! clocks, `getrandom` and hash seeds without our knowledge; all of these are then virtual, and the
//! clocks follow true time. *Bare* means that there is nothing underneath. Code that reads none of
//! these behaves identically on both, to the last bit.

use fencepost_model::{DrawKey, Instant};

/// The runtime that the simulator runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Runtime {
    Madsim,
    /// No runtime.
    Bare,
}

impl Runtime {
    /// The best runtime of this build: madsim if it was compiled with `--cfg madsim`.
    pub const fn best() -> Runtime {
        if cfg!(madsim) { Runtime::Madsim } else { Runtime::Bare }
    }

    /// Whether this build has the runtime.
    pub const fn is_available(self) -> bool {
        matches!(self, Runtime::Bare) || cfg!(madsim)
    }

    /// The runtime's name, as recorded with a run.
    pub const fn word(self) -> &'static str {
        match self {
            Runtime::Madsim => "madsim",
            Runtime::Bare => "bare",
        }
    }

    /// Does `work` on this runtime. Panics if the build does not have it.
    pub(crate) fn run<T>(self, key: DrawKey, work: impl FnOnce(RuntimeClock) -> T) -> T {
        match self {
            Runtime::Bare => work(RuntimeClock::bare()),
            Runtime::Madsim => on_madsim(key, work),
        }
    }
}

#[cfg(madsim)]
fn on_madsim<T>(key: DrawKey, work: impl FnOnce(RuntimeClock) -> T) -> T {
    // Create a new madsim runtime for each run, because a reused one leaks memory and never resets its clock.
    let runtime = madsim::runtime::Runtime::with_seed_and_config(key.0 ^ key.1, madsim::Config::default());
    runtime.block_on(async move {
        work(RuntimeClock { clock: Some(madsim::time::TimeHandle::current()), at: Instant::START })
    })
}

#[cfg(not(madsim))]
fn on_madsim<T>(_key: DrawKey, _work: impl FnOnce(RuntimeClock) -> T) -> T {
    panic!(
        "this build has no madsim runtime: compile with `--cfg madsim`, as .cargo/config.toml in the checkout does"
    )
}

/// Keeps the underlying runtime's clock in step with simulated time.
pub(crate) struct RuntimeClock {
    #[cfg(madsim)]
    clock: Option<madsim::time::TimeHandle>,
    #[cfg_attr(not(madsim), expect(dead_code, reason = "bare runtime has no clock to move"))]
    at: Instant,
}

impl RuntimeClock {
    pub fn bare() -> RuntimeClock {
        RuntimeClock {
            #[cfg(madsim)]
            clock: None,
            at: Instant::START,
        }
    }

    /// Advances the runtime's clock to `now`. This is slow, so it is only called before code that may read
    /// that clock.
    #[inline]
    pub fn advance_to(&mut self, now: Instant) {
        #[cfg(madsim)]
        if let Some(clock) = &self.clock
            && now > self.at
        {
            clock.advance(std::time::Duration::from_nanos(now.since(self.at).0));
            self.at = now;
        }
        #[cfg(not(madsim))]
        let _ = now;
    }
}
