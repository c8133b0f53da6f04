//! A held `flock` lock, and how it ends when its process dies or its NFS lease expires.

use super::{FileSystemRules, Mount};
use crate::stores::holder_keys::holder_row;
use fencepost_model::{Mode, Mono, Span};
use fencepost_sim::{Pid, ReplyTo, ServerContext};
use std::sync::Arc;

pub(super) struct Flock {
    /// The file's path and inode. Only locks with the same key can conflict.
    pub key: Arc<str>,
    pub mode: Mode,
    pub handle: u64,
    pid: Pid,
    taken_by: ReplyTo,
    /// When the kernel closes the dead holder's files; `None` while the holder is alive.
    closes: Option<Mono>,
    /// The lock's NFS lease; `None` unless an NFS server manages the lock.
    lease: Option<NfsLease>,
}

struct NfsLease {
    ends: Mono,
    /// When the client's kernel next tries to renew the NFS lease.
    next: Mono,
    /// The time from the first attempt of that renewal to `next`.
    waited: Span,
}

impl Flock {
    pub fn new(key: Arc<str>, mode: Mode, handle: u64, pid: Pid, taken_by: ReplyTo) -> Flock {
        Flock { key, mode, handle, pid, taken_by, closes: None, lease: None }
    }

    pub fn row(&self) -> Arc<str> {
        holder_row(&self.key, self.mode, self.handle)
    }

    /// Starts or restarts the timers of a held `flock`. On NFS, this begins a new lease; `silence` is the
    /// time until the client first renews it.
    pub fn start(&mut self, world: &mut ServerContext<'_>, rules: &FileSystemRules, silence: Span) {
        self.closes = None;
        if rules.mount == Mount::Nfs {
            let now = world.mono();
            self.lease = Some(NfsLease { ends: now + rules.lease, next: now + silence, waited: Span::ZERO });
            world.timer(now + silence, 0);
        }
    }

    /// Processes the holder's death and any NFS renewal or expiry that is due. Returns whether the lock is
    /// still held.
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
            let pause = rules.tcp.pause_after(lease.waited);
            lease.next = lease.ends.min(now + pause);
            lease.waited += pause;
            world.timer(lease.next, 0);
        }
        true
    }
}
