//! Defects that can be switched on to make the lock break its claims.

defects! {
    /// A bug that a scenario can plant in Consul's lock.
    pub enum ConsulDefect {
        /// all owners in a process share a session, and take the lock of another one for their own
        IdentityPerSession = "identity-per-session",
    }
}
