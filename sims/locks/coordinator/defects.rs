//! Defects that can be switched on to make the lock break its claims.

defects! {
    /// A bug that a scenario can plant in the lock on a coordinator.
    pub enum CoordinatorDefect {
        /// a client reads that the lock is free, and then writes without a condition
        ReadThenWrite = "read-then-write",
        /// the random value of the item serves as the fencing token, although it has no order
        FenceNotOrdered = "fence-not-ordered",
    }
}
