//! The settings of a lock file.

use super::FileDefect;
use crate::data_sheet::declare::{LEASE, TIMEOUT};
use crate::data_sheet::unused::Unused;
use crate::stores::files::{FileSystemRules, Mount};
use fencepost_model::{Settings, Span, TcpSchedule, UnusedValue};

words! {
    /// How a process takes the lock.
    pub enum FileMethod {
        /// it calls `flock`; the kernel releases the lock when the process dies
        Flock = "flock",
        /// it creates the file with `O_EXCL`; a dead holder's file stays until somebody deletes it by hand
        Exclusive = "exclusive",
        /// it creates the file with `O_EXCL`; others delete it if the process named in it does not exist
        Pid = "pid",
    }
}

settings! {
    /// The settings of a lock file that a scenario file can change.
    pub struct FileSettings with FileDefect {
        /// how a process takes the lock
        method: FileMethod = FileMethod::Flock;
        /// where the file is
        mount: Mount = Mount::Local;
        /// for `flock` on NFS: the server's lease time, and its grace period after a restart
        ttl: Span = Span::from_secs(90), LEASE;
        /// time from the death of a process until the kernel has closed its files
        close_after: Span = Span::from_millis(1), TIMEOUT;
        /// shortest pause between two attempts to get the lock
        retry_min: Span = Span::from_millis(20), TIMEOUT;
        /// longest pause between two attempts to get the lock
        retry_max: Span = Span::from_millis(60), TIMEOUT;
    }
}

impl FileSettings {
    /// Whether the lock ends if the holder's machine is silent for too long.
    pub fn has_lease(&self) -> bool {
        (self.method, self.mount) == (FileMethod::Flock, Mount::Nfs)
    }

    /// Whether two machines get the lock even if nothing goes wrong.
    pub fn ignores_other_machines(&self) -> bool {
        match self.method {
            FileMethod::Flock => self.mount == Mount::NfsWithoutLocks,
            FileMethod::Exclusive => false,
            FileMethod::Pid => self.mount != Mount::Local,
        }
    }

    pub(super) fn file_system(&self, tcp: TcpSchedule) -> FileSystemRules {
        FileSystemRules { mount: self.mount, lease: self.ttl, close_after: self.close_after, tcp }
    }

    /// The shortest and the longest pause between two attempts.
    pub fn poll(&self) -> (Span, Span) {
        (self.retry_min, self.retry_max.max(self.retry_min))
    }
}

/// The settings that the lock ignores or replaces.
pub(super) fn unused(settings: &Settings) -> Vec<UnusedValue> {
    let file = FileSettings::of(settings);
    Unused::of(settings)
        .idle(!file.has_lease(), &["ttl"], "only `flock` on NFS has a lease")
        .idle(
            file.method == FileMethod::Exclusive,
            &["close-after"],
            "closing the file does not release the lock",
        )
        .list()
}
