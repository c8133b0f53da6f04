//! The two runtimes that the simulator can run on.
//!
//! *madsim* replaces the clocks and random numbers of libc for ordinary Rust, which always gets it if the build has
//! it. *Bare* means that there is nothing underneath. Code that reads neither behaves identically on both, to the
//! last bit.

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
}
