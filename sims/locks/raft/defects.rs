//! Defects that can be switched on to make the lock break its claims.

defects! {
    /// A bug that a scenario can plant in the lock on a replicated log.
    pub enum RaftDefect {
        /// a server sends its vote before the vote is on its disk
        VoteNotDurable = "vote-not-durable",
        /// a leader answers from its memory without checking that it still leads
        LeaderLeaseStaleRead = "leader-lease-stale-read",
        /// an acquire that is retried counts twice
        ReentryDoubleCount = "reentry-double-count",
        /// a replaced leader ends leases that its successor has extended
        DeposedLeaderRevokes = "deposed-leader-revokes",
        /// a release only wakes the first waiter, so a newcomer can get the lock before it
        NewcomerBarges = "newcomer-barges",
        /// a waiter is dropped as dead after `waiter-timeout` although it is alive, and is not told
        DropsLiveWaiter = "fair-queue-drops-live-waiter",
        /// a follower adopts the commit index of a heartbeat, although its entries may not be the leader's
        CommitsUnmatchedEntries = "commits-unmatched-entries",
        /// a candidate counts a vote from an earlier term
        StaleVoteCounted = "stale-vote-counted",
        /// a new leader answers reads before it has applied the entries of its predecessor
        NewLeaderReadsEarly = "new-leader-reads-early",
        /// a release that has timed out is not retried, so the lock stays taken until its lease ends
        ReleaseNotRetried = "release-not-retried",
        /// a leader removes members without waiting for a majority, so a leader that is cut off can shrink its cluster
        RemovalNotCommitted = "removal-not-committed",
        /// a server that restarts takes the members from its configuration file, and forgets later changes
        MembersFromConfig = "members-from-config",
        /// a new member that loses touch with the leader before it has caught up founds a cluster of its own
        JoinerFoundsCluster = "joiner-founds-cluster",
        /// a server that starts again acknowledges entries that its killed process had written, but not synced
        NoSyncAtStart = "no-sync-at-start",
    }
}
