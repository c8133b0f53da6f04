//! Names what exceeds each assumption of a lock, and what helps.

use fencepost_model::Assumption;

/// The fault or habit that exceeds an assumption, and its cure, each in a few words.
pub(crate) const fn fault_and_cure(assumption: Assumption) -> (&'static str, &'static str) {
    use Assumption::*;
    const FENCE: &str = "a fenced lock, or a longer lease";
    match assumption {
        BoundedPause => ("a pause past the deadline", FENCE),
        BoundedDelay => ("a late message", "a fenced lock"),
        BoundedDrift => ("clock drift", "a fenced lock, or allow more drift"),
        BoundedSkew | ClientClocksAgree => ("clock skew", "a fenced lock, or let one clock decide"),
        NoWallStep => ("a clock jump", "a fenced lock, or never step a clock"),
        MonotonicCountsSuspension => ("a suspended machine", FENCE),
        OwnerObeysDeadline => ("work past the deadline", "a fenced lock, or stop in time"),
        RenewalsGetThrough => ("renewals that fail", FENCE),
        WorkWithinLease => ("work or a pause past the lease", "a fenced lock, or renewal, or a longer lease"),
        DurableNodes => ("a server's restart", "sync each write to disk"),
        SynchronousReplication => ("a failover", "a lock on consensus"),
        NoEviction => ("an evicted key", "turn eviction off"),
        NoForcedRelease => ("a forced release", "a fenced lock"),
        MajorityAlive => ("the loss of most servers", "more servers"),
        NoLossOrDuplicate => ("a write that arrives twice", "check versions at the resource"),
        ResourceChecksTokens => ("unchecked tokens", "a fenced lock"),
        OwnerCommitsBeforeRelease => ("a commit after the release", "commit first"),
        OwnerRecords => ("a job that is not recorded", "an idempotency key"),
        SessionSurvives => ("a lost connection", "write over the lock's connection"),
        UndisturbedExpiry => ("a fault while a lease runs out", "a shorter lease"),
        TimelyAnswers => ("a slow round trip", "longer time-outs"),
        ShortTimeouts => ("a wait for a silent server", "shorter time-outs"),
        SteadyFaults => ("faults in quick succession", "shorter time-outs"),
        DataIsKept => ("an emptied or restored store", "raise the tokens, and wait one lease"),
        OneLock => ("clients that do not share one lock", "stop the old clients first"),
        CleanFailures => ("a partial failure", "restart slow machines"),
    }
}
