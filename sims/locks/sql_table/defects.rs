//! Defects that can be switched on to make the lock with an expiry break its claims.

defects! {
    /// A bug that a scenario can plant in the SQL lease lock.
    pub enum SqlTableDefect {
        /// a transaction reads that the lock is free, and then updates the row without a condition
        SelectThenUpdate = "sql-select-then-update",
        /// a renewal writes the row whoever owns it
        RenewAsUpsert = "sql-renew-as-upsert",
        /// a release frees the row whoever owns it
        ReleaseNoOwnerCheck = "sql-release-no-owner-check",
        /// each client writes and compares the expiry by its own clock, although the clocks may differ
        WallClockExpiry = "sql-wall-clock-expiry",
        /// an acquire without an answer counts as failed, although it may have been committed
        AmbiguousAcquireAbandoned = "sql-ambiguous-acquire-abandoned",
    }
}
