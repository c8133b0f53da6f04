//! Tests the command line on files and arguments as users really have them.

mod bad_bytes;
mod files;
mod incomplete;
mod text;

/// A scenario that takes almost no time, and in which two clients hold the lock at once.
const BROKEN: &str = "length = '1s'\nseeds = 2\nlocks = ['none']\n";
