//! The model of a disk, for services on tokio and for real programs.
//!
//! The caller keeps the files, in memory or in a real folder. It records each change in [`FileChanges`] or
//! [`NameChanges`], with a number that grows. A sync covers the changes up to a number, and a [`PowerCut`] undoes a
//! drawn part of the rest.
//!
//! The model relies on three things that POSIX does not promise. A rename is atomic, a sector is overwritten
//! atomically, and bytes that never reached the disk read as zeros.

mod content;
mod damage;
mod file;
mod names;
mod power_cut;
#[cfg(test)]
mod tests;

pub use content::Content;
pub use damage::{WIPED, corrupt, describe_failure, failed_write, sync_fails};
pub use file::{FileChanges, FileLoss};
pub use names::{NameChange, NameChanges};
pub use power_cut::PowerCut;
