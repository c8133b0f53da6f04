//! Defects that can be switched on to make the lock break its claims.

defects! {
    /// A bug that a scenario can plant in a lock file.
    pub enum FileDefect {
        /// a holder deletes the file that it has locked, so that others lock different files of the same name
        UnlinksLockedFile = "unlinks-locked-file",
    }
}
