//! Misbehaviour of the code of a lock under test.

use serde::{Deserialize, Serialize};

/// Misbehaviour of a lock's code, reported as a violation of `well-behaved`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Finding {
    /// The lock's code panicked, with this message.
    Panicked(String),
    /// The code called its environment more than 10^5 times at one instant, without letting time
    /// pass.
    Spun,
    /// The run exceeded its limit on simulation steps or bytes in flight. The text gives the amount.
    Flooded(String),
    /// This call had still not returned at the end of the run, after all faults were over.
    NeverReturned(String),
    /// A server of the lock's system panicked, with this message.
    ServerPanicked(String),
    /// The code blocked its thread for ten seconds of wall time, while virtual time stood still.
    /// Only an observer outside the run can detect this.
    Hung,
    /// The code ended the process that ran it. Says how: a stack overflow, an abort or an exit.
    EndedProcess(String),
}

impl Finding {
    /// Whether the run ended without a result, so that nothing else is known about it.
    pub const fn ends_the_run(&self) -> bool {
        matches!(self, Finding::Hung | Finding::EndedProcess(_))
    }
}
