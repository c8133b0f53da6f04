//! Defects that can be switched on to make the lock break its claims.

defects! {
    /// The README names the code that implements each defect.
    pub enum FileDefect {
        /// a holder deletes the file that it has locked, so that others lock different files of the same name
        UnlinksLockedFile = "unlinks-locked-file",
    }
}
