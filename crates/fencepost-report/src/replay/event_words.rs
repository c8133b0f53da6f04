//! Short names of events, for narrow lanes.

use fencepost_model::{BeliefEnd, Call, EndReason, Outcome, Refusal, Token};

pub(super) fn call_word(call: Call) -> &'static str {
    match call {
        Call::Acquire => "asks",
        Call::Extend => "extends",
        Call::Release => "releases",
        Call::Status => "asks for status",
        Call::Enter => "acquires again",
        Call::Leave => "releases once",
    }
}

pub(super) fn outcome_word(outcome: &Outcome) -> &'static str {
    match outcome {
        Outcome::Granted { .. } => "told: granted",
        Outcome::Counted { .. } | Outcome::CountedWithToken { .. } => "told: counted",
        Outcome::Extended { .. } => "told: extended",
        Outcome::Released => "told: released",
        Outcome::NotHeld => "was not held",
        Outcome::Free => "it is free",
        Outcome::Held { by_me: true } => "it is mine",
        Outcome::Held { by_me: false } => "it is not mine",
        Outcome::Refused { reason } => refusal(*reason),
        Outcome::Unknown => "answer unknown",
    }
}

fn refusal(reason: Refusal) -> &'static str {
    match reason {
        Refusal::Held => "is refused",
        Refusal::TimedOut => "timed out",
        Refusal::NoMajority => "no majority",
        Refusal::LockDelay => "lock delay",
        Refusal::Cancelled => "cancelled",
        Refusal::Unreachable => "unreachable",
    }
}

pub(super) fn belief_end(why: BeliefEnd) -> &'static str {
    match why {
        BeliefEnd::Released => "releases",
        BeliefEnd::Lost => "is told of loss",
        BeliefEnd::DeadlinePassed => "deadline passed",
        BeliefEnd::Died => "dies",
        BeliefEnd::TaskEnded => "its task ends",
    }
}

pub(super) fn end_word(reason: EndReason) -> &'static str {
    match reason {
        EndReason::Released => "released",
        EndReason::Deleted => "deleted",
        EndReason::RemovedByOther => "removed by another",
        EndReason::Overwritten => "overwritten",
        EndReason::Expired => "expired",
        EndReason::SessionEnded => "gone with session",
        EndReason::Forced => "removed by force",
        EndReason::Evicted => "evicted",
        EndReason::LostInRestart => "lost in a restart",
        EndReason::LostInFailover => "lost in a failover",
        EndReason::RolledBack => "rolled back",
        EndReason::NeverPromised => "lost before reply",
        EndReason::ReleasedElsewhere => "released elsewhere",
        EndReason::ExpiredElsewhere => "expired elsewhere",
    }
}

pub(super) fn with_token(token: Option<Token>) -> String {
    token.map(|token| format!(", token {token}")).unwrap_or_default()
}
