//! Defects that can be switched on to make the lock break its claims.

defects! {
    /// A bug that a scenario can plant in Kubernetes' leader election.
    pub enum KubernetesDefect {
        /// a candidate compares the time of the last renewal, written by the holder's clock, with its own
        /// clock
        ComparesWallClocks = "compares-wall-clocks",
        /// a leader that cannot renew its lease goes on working
        LeaderNeverTold = "leader-never-told",
    }
}
