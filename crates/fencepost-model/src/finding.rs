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
    /// A call to the lock had still not returned at the end of the run, after all faults were over. Holds the
    /// call's name, such as `acquire`.
    NeverReturned(String),
    /// A server of the lock's system panicked, with this message.
    ServerPanicked(String),
    /// The code blocked its thread for ten seconds of wall time, while virtual time stood still.
    /// Only an observer outside the run can detect this.
    Hung,
    /// The lock's code terminated the process that ran it. The text says how: a stack overflow, an abort or
    /// an exit.
    EndedProcess(String),
    /// The code called a timer, task or socket of tokio, whose runtime does not exist in a run.
    CalledTokio,
    /// The code tried to start a thread, as async-std and smol do for their timers and sockets.
    StartedThread,
    /// The code called `std::thread::sleep`, in which no virtual time passes.
    SleptInRealTime,
    /// A client or server of a real system crashed, hung or printed nonsense.
    ProgramFailed(Box<ProgramFailure>),
}

/// What went wrong with a program of a real system.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProgramFailure {
    /// A sentence without a full stop, such as "node-1 ended with code 2".
    pub what: String,
    /// The last lines of the programs concerned, each after the name of its machine.
    pub last_lines: Vec<String>,
    /// The stable name of the failure, such as `client-hangs`; empty if no program is to blame.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
}

impl ProgramFailure {
    pub fn new(what: String, last_lines: Vec<String>) -> Box<ProgramFailure> {
        Box::new(ProgramFailure { what, last_lines, name: String::new() })
    }

    /// `None` if no program is to blame.
    #[doc(hidden)]
    pub fn flaw(&self) -> Option<crate::ProgramFlaw> {
        crate::ProgramFlaw::of(self.name.split_once('-')?.1)
    }
}

impl std::hash::Hash for ProgramFailure {
    /// Leaves out the name, which follows from the sentence.
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        (&self.what, &self.last_lines).hash(hasher);
    }
}

impl Finding {
    /// Whether this misbehaviour aborts the run (a hang or a process exit), so that no other verdict exists.
    pub const fn ends_the_run(&self) -> bool {
        matches!(self, Finding::Hung | Finding::EndedProcess(_))
    }
}
