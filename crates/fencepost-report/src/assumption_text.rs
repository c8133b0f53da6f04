//! Says in a sentence which of a lock's assumptions did not hold, and by how much.

use crate::formatting::{distinct, in_words};
use fencepost_check::{STOPPED_RENEWAL, UNCHECKED_RELEASE};
use fencepost_model::{Assumption, Exceeded, Quantity, Span};

/// Describes how the lock's assumptions were exceeded, without a full stop. Each fact is mentioned once.
pub(crate) fn exceeded(all: &[Exceeded]) -> String {
    distinct(all.iter().map(describe)).join(", and ")
}

fn describe(exceeded: &Exceeded) -> String {
    let Exceeded { assumption, measured, limit, by } = exceeded;
    let size = measured_text(*measured, *limit);
    match assumption {
        Assumption::BoundedPause if is_zero(*limit) => {
            format!("{by} was still paused {size} past its deadline")
        }
        Assumption::BoundedPause => format!("{by} was paused for too long ({size})"),
        Assumption::BoundedDelay => format!("a message from {by} was too late ({size})"),
        Assumption::BoundedDrift => format!("the clocks of {by} run at different rates ({size})"),
        Assumption::BoundedSkew => format!("the clocks of {by} disagree ({size})"),
        Assumption::NoWallStep => format!("a wall clock jumped, at least that of {by}"),
        Assumption::MonotonicCountsSuspension => {
            format!("{by} was suspended, and its clock did not count that time ({size})")
        }
        Assumption::OwnerObeysDeadline => format!("{by} ignored its deadline"),
        Assumption::RenewalsGetThrough if by.starts_with(STOPPED_RENEWAL) => {
            format!(
                "{by} stopped at its first error, and did not resume when the store could be reached again"
            )
        }
        Assumption::RenewalsGetThrough => format!("{by} did not reach the store for too long ({size})"),
        Assumption::WorkWithinLease => format!("{by} worked for longer than its lease ({size})"),
        Assumption::DurableNodes => format!("{by} lost data in a restart"),
        Assumption::SynchronousReplication => {
            format!("after a failover, the new primary lacked writes of {by}")
        }
        Assumption::SessionSurvives => format!("the holder's session at {by} ended"),
        Assumption::ClientClocksAgree => format!("the clock of {by} was wrong ({size})"),
        Assumption::DataIsKept => format!("{by} was emptied, or restored from a backup"),
        Assumption::OneLock => format!("{by} was set up so that the clients did not share one lock"),
        Assumption::NoEviction => format!("{by} evicted the lock"),
        Assumption::NoForcedRelease if by == UNCHECKED_RELEASE => {
            format!("{by} deleted the key of another holder")
        }
        Assumption::NoForcedRelease => format!("the lock was removed from {by} by force"),
        Assumption::UndisturbedExpiry => {
            format!("faults occurred {size} while the lease should have run out")
        }
        Assumption::TimelyAnswers if by == "nobody" => {
            format!("the round trips of a request exceed a time-out ({size})")
        }
        Assumption::TimelyAnswers if by == "`retry-max`" => {
            format!("{by} is too short to keep the requests of the contenders apart ({size})")
        }
        Assumption::TimelyAnswers => format!("the round trips of a request exceed {by} ({size})"),
        Assumption::ShortTimeouts if by == "nobody" => {
            format!("the lock's time-outs allow a wait of {measured}")
        }
        Assumption::ShortTimeouts => {
            format!("with {by}, the wait for silent servers leaves no time to use the lock ({size})")
        }
        Assumption::SteadyFaults => "new faults came before the lock had recovered".to_owned(),
        Assumption::CleanFailures => {
            format!("{by} was slow or partly cut off, but the servers still heard from it")
        }
        Assumption::MajorityAlive => "most servers were down or cut off".to_owned(),
        Assumption::NoLossOrDuplicate => format!("a message from {by} was applied twice"),
        Assumption::ResourceChecksTokens => "the resource does not check tokens".to_owned(),
        Assumption::OwnerCommitsBeforeRelease => format!("{by} released the lock before it committed"),
        Assumption::OwnerRecords => format!("{by} did not record what the provider had done"),
    }
}

fn is_zero(limit: Quantity) -> bool {
    matches!(limit, Quantity::Span(Span::ZERO) | Quantity::Ppm(0) | Quantity::Times(0))
}

/// Formats the measured value. If there is a limit, both are printed unrounded, because they may be close.
fn measured_text(measured: Quantity, limit: Quantity) -> String {
    match measured {
        _ if !is_zero(limit) => format!("{measured}, limit {limit}"),
        Quantity::Span(span) => in_words(span),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pause(measured: u64, limit: u64) -> Exceeded {
        Exceeded {
            assumption: Assumption::BoundedPause,
            measured: Quantity::Span(Span::from_millis(measured)),
            limit: Quantity::Span(Span::from_millis(limit)),
            by: "c5".to_owned(),
        }
    }

    #[test]
    fn an_exceeded_assumption_is_told_as_what_happened() {
        assert_eq!(exceeded(&[pause(2_093, 0)]), "c5 was still paused 2.1 s past its deadline");
        assert_eq!(exceeded(&[pause(2_093, 2_050)]), "c5 was paused for too long (2.093s, limit 2.050s)");
    }

    /// An exceeded assumption is mentioned once, even if several alternatives of a claim depend on it.
    #[test]
    fn the_same_fact_is_told_once() {
        let deadline = Exceeded {
            assumption: Assumption::OwnerObeysDeadline,
            measured: Quantity::Times(1),
            limit: Quantity::Times(0),
            by: "c5.1".to_owned(),
        };
        assert_eq!(
            exceeded(&[pause(2_093, 0), pause(2_093, 0), deadline]),
            "c5 was still paused 2.1 s past its deadline, and c5.1 ignored its deadline"
        );
    }
}
