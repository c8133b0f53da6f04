//! A setting of the locks on Redis, which the formulas for leases need too.

words! {
    /// The client's reaction when a renewal and all its retries get no answer.
    pub enum FailedRenewal {
        /// the next renewal follows as planned, and a timer tells the owner when the lease has ended
        Next = "next",
        /// renewal stops for good, and the owner is not told, as in libraries whose thread ends at an error
        Stop = "stop",
        /// it is repeated at once; the owner is told only if it still fails after the end of the lease
        Repeat = "repeat",
    }
}
