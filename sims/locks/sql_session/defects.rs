//! Defects that can be switched on to make the locks break their claims.

defects! {
    /// The defects of advisory locks come first, then those of `GET_LOCK`.
    pub enum SqlSessionDefect {
        /// the lock is taken for the session, although a pooler gives each transaction another session
        PoolerAdvisory = "pg-pooler-advisory",
        /// names are hashed to 32 bits, so that two locks can have the same key
        NameHashCollision = "name-hash-collision",
        /// the holder never checks whether its session still exists
        SessionLostUnnoticed = "db-session-lost-unnoticed",
        /// all locks of a process share a connection, although an old server keeps one lock for each
        ImplicitRelease = "mysql-implicit-release",
        /// work that fails ends with `ROLLBACK`, which does not release a named lock
        LockOutlivesRollback = "mysql-lock-outlives-rollback",
    }
}
