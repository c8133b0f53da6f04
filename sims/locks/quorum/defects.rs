//! Defects that can be switched on to make the lock break its claims.

defects! {
    /// A bug that a scenario can plant in the quorum lock.
    pub enum QuorumDefect {
        /// a server acknowledges an accepted value before it is on disk
        AcceptedNotDurable = "accepted-not-durable",
        /// a server accepts a value under an older ballot than it has promised
        StaleBallotAccepted = "stale-ballot-accepted",
        /// a proposer ignores the values in the promises that it gets
        AdoptsNothing = "adopts-nothing",
        /// a waiting client does not notice that the holder has renewed its lease
        RenewalNotNoticed = "renewal-not-noticed",
        /// only one server is asked who holds the lock, and nobody does if it cannot be reached
        OwnershipReadOneNode = "ownership-read-one-node",
        /// a server that accepts a newer ballot does not raise its promise to that ballot
        AcceptKeepsOldPromise = "accept-keeps-old-promise",
        /// ballots have no tie-breaker, so two proposers can use the same one
        BallotNotUnique = "ballot-not-unique",
        /// a proposer counts a late promise for an earlier ballot towards its current one
        StalePromiseCounted = "stale-promise-counted",
    }
}
