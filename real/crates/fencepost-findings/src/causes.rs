//! The causes of damage and the notes, each with its explanation.

fencepost_model::named! {
    /// The reason for damage. Each has its own cure.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Cause {
        /// Nothing keeps the copies apart between reading and writing.
        NoLock = "no-lock",
        /// The copies work on the same data under different locks.
        WrongKey = "wrong-key",
        /// A copy acts on what it read before it had the lock.
        ReadBeforeLock = "read-before-lock",
        /// The lock ends before the write is visible to the next holder.
        ReleaseBeforeCommit = "release-before-commit",
        /// Testing the lock and taking it are two steps, and both copies pass the test.
        LockNotAtomic = "lock-not-atomic",
        /// A copy goes on although it did not get the lock, or could not renew it.
        ResultIgnored = "result-ignored",
        /// A copy removes the lock that another copy holds, so the next attempt gets in.
        ForeignRelease = "foreign-release",
        /// The lock lets a copy in while another holds it, and no lease has ended.
        TwoHolders = "two-holders",
        /// A late renewal takes or extends a lock that its copy has lost, and tells nobody.
        SilentReacquire = "silent-reacquire",
        /// The renewals stop while the holder is still at work, and the holder does not notice.
        RenewalStopped = "renewal-stopped",
        /// The work takes longer than the lease even without a delay, and nothing renews the lease.
        LeaseTooShort = "lease-too-short",
        /// The command that should extend the lease removes the lock, or shortens the lease.
        RenewalDropsLock = "renewal-drops-lock",
        /// Each copy waits for a lock that the other holds.
        Deadlock = "deadlock",
        /// The database refuses one of two transactions that overlap, and the program does not expect that.
        UnhandledConflict = "unhandled-conflict",
        /// The lease ends while its holder is still at work, and the holder does not notice.
        LeaseRanOut = "lease-ran-out",
        /// The fault takes the lock away, and its holder does not notice.
        LockLost = "lock-lost",
        /// Something is done, the copy fails before that is recorded, and the next try does it again. No lock
        /// prevents that.
        NotIdempotent = "not-idempotent",
        /// The lock is never released, and has no lease that would end.
        StuckLock = "stuck-lock",
        /// The copies do not overlap, so no lock prevents this.
        NoOverlap = "no-overlap",
        /// Both copies take the same lock, but it does not cover all the work from the first read to the last write.
        NotCovered = "not-covered",
        /// The lock is released before the waiter listens for that, and the waiter never looks again.
        LostWakeup = "lost-wakeup",
        /// Writing the key and giving it an expiry are two steps, and the fault comes between them.
        NoExpiry = "no-expiry",
        /// No lock is taken, so the copy waits for something of its own, such as a connection of its pool.
        EndlessWait = "endless-wait",
        /// Only workers have this cause.
        LateCopy = "late-copy",
        /// Only workers have this cause.
        TwoLeaders = "two-leaders",
        /// Only workers have this cause.
        JobAborted = "job-aborted",
        /// Only workers have this cause.
        JobLost = "job-lost",
        /// The first write counts as the whole work, and the fault comes before the next. So nobody does the rest.
        HalfDone = "half-done",
        /// Only workers have this cause.
        NoLeader = "no-leader",
        /// Two requests in one process use the same variable or connection. With two processes, this order does no damage.
        SharedVariable = "shared-variable",
        /// A worker begins its job before the request that has queued it has committed its data.
        JobBeforeCommit = "job-before-commit",
        /// A read or a check fails, and the copy goes on as if it had got an answer.
        ErrorIgnored = "error-ignored",
        /// A request marks its work as taken, and fails before it is done. Nothing takes that mark back, so each retry is refused.
        StuckClaim = "stuck-claim",
    }
}

fencepost_model::named! {
    /// A finding that fails a test only if the user forbids it.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Note {
        /// the data are right and no more copies succeed, but the answers differ from those without overlap
        OtherAnswers = "other-answers",
        /// a copy removed another's lock, and the data stayed right
        RemovedLock = "removed-lock",
        /// a copy reported success, and left a write that it always makes to another copy
        DroppedWrite = "dropped-write",
        /// a client sent a write again after its reply was lost
        RepeatedWrite = "repeated-write",
        /// steps of the copies have passed each other, and nobody acted on a stale read
        MixedOrders = "mixed-orders",
        /// a copy wrote something that it writes only when it meets another, such as a log of refusals
        SideWrite = "side-write",
        /// the copy that met a fault never answered
        NoAnswer = "no-answer",
        /// after a fault, a scheduler fires nothing for one tick or more
        SkippedTick = "skipped-tick",
        /// a fault ended a copy's work between two of its writes or calls
        LeftHalfDone = "left-half-done",
        /// after a fault, a mail, a message or a call without an idempotency key may be missing, and a retry does not send it
        AtMostOnce = "at-most-once",
        /// more equal requests succeed than without overlap, but the further ones change nothing and are given no value
        ExtraSuccess = "extra-success",
    }
}
