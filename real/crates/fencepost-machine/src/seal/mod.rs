//! Seals runs off with the kernel's namespaces: a network with nothing but loopback, and private files.
//!
//! Root needs `CAP_SYS_ADMIN` for that, and other users need a user namespace.

pub(crate) mod counter_file;
mod network;
mod overlay;

pub use counter_file::show_counter_frequency;
pub use network::{OutsideNetwork, enter_private_network};
pub use overlay::{Overlay, Overlays};

use nix::sched::{CloneFlags, unshare};
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::{ForkResult, fork, getegid, geteuid};
use std::io;

/// Gives the process of an ordinary user the right to create namespaces, if the machine allows that. The user
/// stays the same, and programs do not inherit the right. This works only before the first thread is started.
#[expect(unsafe_code, reason = "`fork` and `_exit` have no safe interface")]
pub fn gain_rights() {
    let threads = std::fs::read_dir("/proc/self/task").map(Iterator::count);
    if geteuid().is_root() || !matches!(threads, Ok(1)) {
        return;
    }
    // Try it in a child first. There is no way back, and AppArmor may grant a namespace without any rights.
    // SAFETY: the process has a single thread.
    match unsafe { fork() } {
        Ok(ForkResult::Child) => {
            let works = enter_user_namespace().is_ok() && unshare(CloneFlags::CLONE_NEWNET).is_ok();
            // SAFETY: ends the child without running the parent's destructors.
            unsafe { libc::_exit(i32::from(!works)) }
        }
        Ok(ForkResult::Parent { child }) if waitpid(child, None) == Ok(WaitStatus::Exited(child, 0)) => {
            // After a failure, the other namespaces are refused too, and their callers deal with that.
            let _ = enter_user_namespace();
        }
        _ => {}
    }
}

fn enter_user_namespace() -> io::Result<()> {
    let (user, group) = (geteuid(), getegid());
    unshare(CloneFlags::CLONE_NEWUSER)?;
    std::fs::write("/proc/self/setgroups", "deny")?;
    std::fs::write("/proc/self/uid_map", format!("{user} {user} 1"))?;
    std::fs::write("/proc/self/gid_map", format!("{group} {group} 1"))
}
