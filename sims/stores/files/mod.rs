//! A minimal file system model for lock files, either local or on an NFS server.

mod flocks;
mod port;
mod server;

pub(crate) use port::{CallResult, FileCall, FileHandle, RESEND_AFTER, resend_after};
pub use server::Mount;
pub(crate) use server::{FileServer, FileSystemRules};
