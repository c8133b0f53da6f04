//! Defects that can be switched on to make the lock break its claims.

defects! {
    /// A bug that a scenario can plant in the DynamoDB lock client.
    pub enum DynamoDbDefect {
        /// each acquire starts watching anew, so clients that do not wait never take a dead holder's lock
        PassiveNeverTakesOver = "passive-never-takes-over",
        /// a contender counts somebody else's lease from before its read, instead of from the answer
        LookupTimeBeforeRead = "lookup-time-before-read",
    }
}
