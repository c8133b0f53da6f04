//! Sessions, which make sure that a command that was sent twice is applied once.
//!
//! Source: Ongaro's dissertation, section 6.3. A client opens a session through the log and numbers
//! its commands. The state machine keeps the answers that the client may still ask for. The number
//! of sessions is limited: the one that was used longest ago is dropped, and every member drops the
//! same one.

use super::CommandId;
use super::message::Proposal;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Largest number of sessions that are kept.
const SESSIONS: usize = 1024;
/// The maximum number of cached replies for a client that never acknowledges them.
const ANSWERS: usize = 256;

/// The sessions, which are part of the replicated state.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Sessions<A> {
    open: BTreeMap<u64, Session<A>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Session<A> {
    /// Index of the last entry that used the session.
    used: u64,
    /// The client has acknowledged all commands below this sequence number, so their answers are no longer
    /// cached.
    settled: u64,
    /// Cached replies for retries, by sequence number; `None` for a cancelled command.
    answers: BTreeMap<u64, Option<A>>,
}

/// Whether to apply a command or to skip it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum CommandDecision<A> {
    /// The command is new.
    Apply,
    /// The command was applied before, with this answer.
    AlreadyApplied(A),
    /// The command was cancelled, or its client no longer waits for it.
    Cancelled,
    NoSession,
}

impl<A> Default for Sessions<A> {
    fn default() -> Sessions<A> {
        Sessions { open: BTreeMap::new() }
    }
}

impl<A: Clone> Sessions<A> {
    /// Opens a session; its number is the index of its entry.
    pub fn open(&mut self, index: u64) {
        self.open.insert(index, Session { used: index, settled: 0, answers: BTreeMap::new() });
        if self.open.len() > SESSIONS {
            let oldest = self.open.iter().min_by_key(|(_, session)| session.used).map(|(id, _)| *id);
            oldest.into_iter().for_each(|id| drop(self.open.remove(&id)));
        }
    }

    /// Decides whether to apply the command at log index `index`, or to skip it, for example as a duplicate.
    /// Also drops the cached answers that its client has acknowledged.
    pub fn decide<C>(&mut self, index: u64, proposal: &Proposal<C>) -> CommandDecision<A> {
        let Proposal::Call { name, acked, cancels, .. } = proposal else { return CommandDecision::Apply };
        let Some(session) = self.open.get_mut(&name.session) else { return CommandDecision::NoSession };
        session.used = index;
        session.settled = session.settled.max(*acked);
        while session.answers.len() > ANSWERS {
            let (forgotten, _) = session.answers.pop_first().expect("the session has cached answers");
            session.settled = session.settled.max(forgotten + 1);
        }
        let settled = session.settled;
        session.answers.retain(|sequence, _| *sequence >= settled);
        if let Some(cancels) = cancels.filter(|cancels| *cancels >= settled) {
            session.answers.entry(cancels).or_insert(None);
        }
        match session.answers.get(&name.sequence) {
            Some(Some(answer)) => CommandDecision::AlreadyApplied(answer.clone()),
            Some(None) => CommandDecision::Cancelled,
            // Its answer may have been dropped for lack of room, so nobody knows whether it was applied.
            None if name.sequence < settled && session.answers.len() >= ANSWERS => CommandDecision::NoSession,
            // A late duplicate of a command that the client has already completed or abandoned.
            None if name.sequence < settled => CommandDecision::Cancelled,
            None => CommandDecision::Apply,
        }
    }

    /// Keeps the answer to a command that was applied.
    pub fn answered(&mut self, name: CommandId, answer: A) {
        if let Some(session) = self.open.get_mut(&name.session) {
            session.answers.insert(name.sequence, Some(answer));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(sequence: u64, acked: u64, cancels: Option<u64>) -> Proposal<()> {
        Proposal::Call { name: CommandId { session: 1, sequence }, acked, cancels, command: () }
    }

    fn opened() -> Sessions<u8> {
        let mut sessions = Sessions::default();
        sessions.open(1);
        sessions
    }

    #[test]
    fn a_command_that_comes_again_is_answered_from_memory() {
        let mut sessions = opened();
        assert_eq!(sessions.decide(2, &call(1, 1, None)), CommandDecision::Apply);
        sessions.answered(CommandId { session: 1, sequence: 1 }, 7);
        assert_eq!(sessions.decide(3, &call(1, 1, None)), CommandDecision::AlreadyApplied(7));
        assert_eq!(sessions.decide(4, &call(2, 2, None)), CommandDecision::Apply);
        assert_eq!(sessions.decide(5, &call(1, 1, None)), CommandDecision::Cancelled, "acknowledged");
    }

    #[test]
    fn a_cancelled_command_is_never_applied() {
        let mut sessions = opened();
        assert_eq!(sessions.decide(2, &call(2, 1, Some(1))), CommandDecision::Apply);
        assert_eq!(sessions.decide(3, &call(1, 1, None)), CommandDecision::Cancelled);
        sessions.answered(CommandId { session: 1, sequence: 2 }, 7);
        assert_eq!(sessions.decide(4, &call(3, 1, Some(2))), CommandDecision::Apply);
        assert_eq!(
            sessions.decide(5, &call(2, 1, None)),
            CommandDecision::AlreadyApplied(7),
            "it was done before"
        );
    }

    #[test]
    fn sessions_and_answers_are_bounded() {
        let mut sessions = opened();
        for sequence in 1..1000 {
            assert_eq!(sessions.decide(sequence + 1, &call(sequence, 0, None)), CommandDecision::Apply);
            sessions.answered(CommandId { session: 1, sequence }, 0);
        }
        assert!(sessions.open[&1].answers.len() <= ANSWERS + 1);
        assert_eq!(
            sessions.decide(1001, &call(1, 0, None)),
            CommandDecision::NoSession,
            "it was not cancelled"
        );
        (2000..2000 + SESSIONS as u64).for_each(|index| sessions.open(index));
        assert_eq!(sessions.open.len(), SESSIONS);
        assert_eq!(
            sessions.decide(5000, &call(1000, 0, None)),
            CommandDecision::NoSession,
            "used longest ago"
        );
    }
}
