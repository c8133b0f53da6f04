//! Names what exceeds each assumption of a lock, what sets the margin for that, and what helps.

use fencepost_model::Assumption;

/// The fault or habit that exceeds an assumption, and its cure, each in a few words.
pub(crate) const fn fault_and_cure(assumption: Assumption) -> (&'static str, &'static str) {
    use Assumption::*;
    const FENCE: &str = "fencing, or a longer lease";
    match assumption {
        BoundedPause => ("a pause past the deadline", FENCE),
        BoundedDelay => ("a late message", FENCE),
        BoundedDrift => ("clock drift", "fencing, or allow more drift"),
        BoundedSkew | ClientClocksAgree => ("clock skew", "fencing, or let one clock decide"),
        NoWallStep => ("a clock jump", "fencing, or never step a clock"),
        MonotonicCountsSuspension => ("a suspended machine", FENCE),
        OwnerObeysDeadline => ("work past the deadline", "fencing, or stop at the deadline"),
        RenewalsGetThrough => ("renewals that fail", FENCE),
        WorkWithinLease => ("work or a pause past the lease", "fencing, renewal, or a longer lease"),
        DurableNodes => ("a server's restart", "sync each write, or stay down for a lease"),
        SynchronousReplication => ("a failover", "a lock on consensus, such as raft"),
        NoEviction => ("an evicted key", "turn eviction off"),
        NoForcedRelease => ("a forced release", "fencing"),
        MajorityAlive => ("the loss of most servers", "more servers"),
        NoLossOrDuplicate => ("a write that arrives twice", "check versions at the resource"),
        ResourceChecksTokens => ("unchecked tokens", "fencing"),
        OwnerCommitsBeforeRelease => ("a commit after the release", "commit first"),
        OwnerRecords => ("a job that is not recorded", "an idempotency key"),
        SessionSurvives => ("a lost connection", "write over the lock's connection"),
        UndisturbedExpiry => ("a fault while a lease runs out", "a shorter lease"),
        TimelyAnswers => ("a slow round trip", "longer time-outs"),
        ShortTimeouts => ("a wait for a silent server", "shorter time-outs"),
        SteadyFaults => ("faults in quick succession", "shorter time-outs"),
        CleanFailures => ("a partial failure", "restart slow machines"),
    }
}

/// Says what sets a margin at which this assumption is exceeded, and what widens it.
pub(crate) fn margin_cause(assumption: Assumption, renews: bool) -> String {
    use Assumption::*;
    let (rest, widen) = match renews {
        true => ("the lease minus the time between renewals", "a longer lease or more frequent renewal"),
        false => ("the lease minus the work", "a longer lease, shorter work or renewal"),
    };
    match assumption {
        BoundedPause | MonotonicCountsSuspension | OwnerObeysDeadline | RenewalsGetThrough | WorkWithinLease => {
            format!("{rest}. Widen it with {widen}")
        }
        BoundedDelay => format!("{rest}, less the wait until TCP resends a late write. Widen it with {widen}"),
        NoWallStep | BoundedSkew | ClientClocksAgree => {
            format!("{rest}, because a wall clock ends the lease, and its errors add up. Slew clocks, or take a longer lease")
        }
        DurableNodes => "a restarted server has forgotten its locks and tokens. Sync each write to disk".to_owned(),
        SynchronousReplication => {
            "the time until a replica takes over, which may lack the lock. Only a lock on consensus avoids that".to_owned()
        }
        other => {
            let (fault, cure) = fault_and_cure(other);
            format!("{fault}. The cure: {cure}")
        }
    }
}
