//! A lock that `flock` has taken, and the ways in which it ends without a call of its process.

use super::{FileSystemRules, Mount};
use crate::holder_rows::holder_row;
use fencepost_model::{Mode, Mono, Span};
use fencepost_sim::{Pid, ReplyTo, ServerContext};
use std::sync::Arc;

pub(super) struct Flock {
    /// The path and the inode of the file. Locks conflict if this is the same.
    pub key: Arc<str>,
    pub mode: Mode,
    pub handle: u64,
    pid: Pid,
    taken_by: ReplyTo,
    /// When the kernel will have closed the files of the process; `None` while it runs.
    closes: Option<Mono>,
    /// `None` unless an NFS server keeps the lock.
    lease: Option<NfsLease>,
}

struct NfsLease {
    ends: Mono,
    /// When the client's kernel sends its next renewal, and how long it then waits before a retry.
    next: Mono,
    retry_after: Span,
}

impl Flock {
    pub fn new(key: Arc<str>, mode: Mode, handle: u64, pid: Pid, taken_by: ReplyTo) -> Flock {
        Flock { key, mode, handle, pid, taken_by, closes: None, lease: None }
    }

    pub fn row(&self) -> Arc<str> {
        holder_row(&self.key, self.mode, self.handle)
    }

    /// Counts all times anew. The client's kernel is next heard of after `silence`.
    pub fn start(&mut self, world: &mut ServerContext<'_>, rules: &FileSystemRules, silence: Span) {
        self.closes = None;
        if rules.mount == Mount::Nfs {
            let now = world.mono();
            self.lease = Some(NfsLease {
                ends: now + rules.lease,
                next: now + silence,
                retry_after: rules.retransmit,
            });
            world.timer(now + silence, 0);
        }
    }

    /// Does what the kernels have to do by now. Returns whether the lock still exists.
    pub fn survives(&mut self, world: &mut ServerContext<'_>, rules: &FileSystemRules) -> bool {
        let (now, delay) = (world.mono(), world.delay_from_kernel(self.pid.host));
        let is_heard = self.lease.is_none() || delay.is_some();
        if self.closes.is_none() && is_heard && !world.is_running(self.pid) {
            self.closes = Some(now + rules.close_after);
            world.timer(now + rules.close_after, 0);
        }
        if let Some(closes) = self.closes {
            return now < closes;
        }
        let Some(lease) = self.lease.as_mut().filter(|lease| now >= lease.next) else { return true };
        if now >= lease.ends {
            return false;
        }
        if delay.is_some_and(|delay| now + delay < lease.ends) {
            world.report_kernel_renewal(&self.taken_by);
            self.start(world, rules, rules.renewal());
        } else {
            lease.next = lease.ends.min(now + lease.retry_after);
            lease.retry_after = lease.retry_after.saturating_mul(2);
            world.timer(lease.next, 0);
        }
        true
    }
}
