//! Names what exceeds each assumption of a lock, what sets the margin for that, and what helps.

use fencepost_model::Assumption;
use fencepost_sweep::store::{StoredJob, StoredMargin};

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
        WorkWithinLease => ("work or a pause past the lease", "a fenced lock, renewal, or a longer lease"),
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
        CleanFailures => ("a partial failure", "restart slow machines"),
    }
}

/// Says what sets a margin, and what widens it. It recommends a longer time only if a run has shown that this helps.
pub(crate) fn margin_cause(margin: &StoredMargin, job: StoredJob) -> String {
    use Assumption::*;
    let is_widened_by = |key: &str| margin.widened_by.iter().any(|it| it == key);
    let is_any_size = margin.safe.is_none() && margin.fault.is_some();
    let (rest, widen) = match job.renewal {
        Some(interval) if interval <= job.work => {
            ("the lease minus the time between renewals", "a longer lease or more frequent renewal")
        }
        None if !job.may_renew => ("the lease minus the work", "a longer lease, shorter work or renewal"),
        _ => ("what is left of the lease", "a longer lease"),
    };
    match margin.exceeded.first().copied() {
Some(DurableNodes) if is_any_size && job.servers > 1 => "a restarted server or its replica lacks the lock. Take a lock on consensus".to_owned(),
Some(DurableNodes) => "a restarted server has forgotten its locks and tokens. Sync each write to disk".to_owned(),
        Some(SynchronousReplication) => "the time until a replica takes over that lacks the lock. Take a lock on consensus".to_owned(),
        Some(NoWallStep | BoundedSkew | ClientClocksAgree) if is_widened_by("ttl") => {
            format!("{rest}, by a wall clock whose errors add up. Take a longer lease, or never step clocks")
        }
        _ if is_widened_by("ttl") && is_any_size => "even a short fault can cost a holder its lease. Take a lease that outlasts the work by far, or fence".to_owned(),
_ if is_widened_by("ttl") => format!("{rest}. Widen it with {widen}"),
        _ if is_widened_by("resource-timeout") => {
            "the time-out of a write, not the lease: the holder gives up, and TCP still delivers it. Raise `--write-timeout`, or fence".to_owned()
        }
        Some(other) if other.is_about_timing() => format!("{}, also with a longer lease. Fence the writes", fault_and_cure(other).0),
        Some(other) => {
            let (fault, cure) = fault_and_cure(other);
            format!("{fault}. The cure: {cure}")
        }
        None => "neither the lease nor a stated assumption. Its story shows the cause".to_owned(),
    }
}
