//! Finds the processes that belong to a program, and those that own a connection or a port.

#[cfg(target_os = "linux")]
mod proc_files;
#[cfg(any(test, not(target_os = "linux")))]
#[cfg_attr(target_os = "linux", allow(dead_code, reason = "tested here, used elsewhere"))]
mod tools;

#[cfg(target_os = "linux")]
pub(super) use proc_files::{clients, listener, members, name};
#[cfg(not(target_os = "linux"))]
pub(super) use tools::{clients, listener, members, name};

/// All processes of a program inherit this environment variable. It identifies those that have left the
/// program's process group. Except on Linux, a process that leaves both its group and its parent is not
/// found.
pub(super) const MARKER_VARIABLE: &str = "FENCEPOST_PROGRAM";

/// The value of [`MARKER_VARIABLE`] for a program started by this process. No value is a prefix of another.
pub(super) fn marker(number: usize) -> String {
    format!("{}.{number}.", std::process::id())
}
