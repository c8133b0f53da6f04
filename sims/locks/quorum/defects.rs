//! Defects that can be switched on to make the lock break its claims.

defects! {
    /// A bug that a scenario can plant in the Paxos lock.
    pub enum PaxosDefect {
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
    }
}
