//! The log of a run: everything that was observed, in the order in which it happened.

use crate::fault::InjectedFault;
use crate::output_lines::LineMeaning;
use crate::store::value::{LoggedKeyChange, StoreKey};
use fencepost_machine::host::ProgramExit;
use fencepost_model::Instant;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogEntry {
    pub at: Instant,
    pub what: Observation,
}

/// The position of a command among all commands of the run, from 0.
pub type CommandIndex = usize;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Observation {
    Sent {
        copy: usize,
        /// The number of the injection point at which the command was sent.
        place: u64,
        /// The index of the server; `None` for the user's own database.
        server: Option<usize>,
        command: CommandIndex,
        words: Vec<Vec<u8>>,
    },
    /// The store executed a command.
    Executed {
        /// The program copy that sent the command.
        copy: usize,
        command: CommandIndex,
        server: usize,
        /// The keys that the command names, with their values before and after it.
        keys: Vec<LoggedKeyChange>,
    },
    /// A key is gone because of a fault of the store.
    Vanished {
        server: usize,
        key: StoreKey,
    },
    /// A database executed a request of a program.
    Queried {
        copy: usize,
        command: CommandIndex,
        /// The statements, separated by semicolons.
        statement: String,
        changed: u64,
    },
    /// The store answered a command, and the program sees the answer now.
    Answered {
        copy: usize,
        /// The number of the injection point at which the program receives the answer.
        place: u64,
        /// The command that was answered; `None` for a message that the store sent by itself.
        command: Option<CommandIndex>,
        reply: Vec<u8>,
    },
    Printed {
        copy: usize,
        line: String,
        meaning: LineMeaning,
    },
    Ended {
        copy: usize,
        how: ProgramExit,
    },
    /// A fault was injected.
    FaultInjected {
        /// The program copy that reached the injection point.
        copy: usize,
        /// The number of the injection point within that program copy.
        place: u64,
        fault: InjectedFault,
        /// The message that the program was about to send or receive when the fault was injected.
        next_action: NextAction,
    },
    /// The effect of a fault ended.
    FaultEnded {
        copy: usize,
        fault: InjectedFault,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NextAction {
    Send(Vec<Vec<u8>>),
    /// Receive the reply to this command, or an unsolicited message if `None`.
    Receive(Option<CommandIndex>),
}

impl LogEntry {
    /// If this entry is a printed line about entering the critical section, the index of the program copy
    /// that printed it.
    pub fn entering_copy(&self) -> Option<usize> {
        match self.what {
            Observation::Printed { copy, meaning: LineMeaning::Inside, .. } => Some(copy),
            _ => None,
        }
    }

    /// Makes all times in the entry relative to `start`.
    pub(crate) fn rebase_times(&mut self, start: Instant) {
        self.at.0 = self.at.0.saturating_sub(start.0);
        let Observation::Executed { keys, .. } = &mut self.what else { return };
        for value in keys.iter_mut().flat_map(|change| [&mut change.before, &mut change.after]).flatten() {
            value.expires = value.expires.map(|at| Instant(at.0.saturating_sub(start.0)));
        }
    }
}
