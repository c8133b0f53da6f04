//! Acquire and release of a lock file.

use super::settings::FileMethod;
use super::{FileDefect, FileSettings};
use crate::shared::polling::{UndoOnDrop, pause_before_retry};
use crate::stores::Purpose::{Acquire, Release};
use crate::stores::files::{CallResult, FileCall, FileHandle};
use fencepost_lock::{AcquireRequest, Acquired, Extended, Grant, Lease, Lock, Released};
use fencepost_model::{Mode, ProcessId, Refusal, Span};
use fencepost_sim::SimEnv;
use std::rc::Rc;

/// A lock implemented with file system calls. A process can be paused or killed between any two calls.
pub(super) struct FileLock {
    pub env: SimEnv,
    pub server: ProcessId,
    pub settings: FileSettings,
    pub resend_after: Span,
}

async fn try_lock(file: &FileHandle, method: FileMethod, mode: Mode) -> bool {
    if method == FileMethod::Flock {
        file.call(Acquire, FileCall::Open).await;
        let is_locked = file.succeeds(Acquire, FileCall::Flock(mode)).await;
        if !is_locked {
            file.call(Acquire, FileCall::Close).await;
        }
        return is_locked;
    }
    file.succeeds(Acquire, FileCall::CreateExclusive).await
        || method == FileMethod::Pid
            && delete_if_stale(file).await
            && file.succeeds(Acquire, FileCall::CreateExclusive).await
}

/// Deletes the PID file if its process is dead, and returns whether it did. This is racy: `unlink` may delete
/// a newer file than the one that was read.
async fn delete_if_stale(file: &FileHandle) -> bool {
    let CallResult::Creator { pid, .. } = file.call(Acquire, FileCall::Read).await else { return false };
    !file.succeeds(Acquire, FileCall::Signal(pid)).await && file.succeeds(Acquire, FileCall::Unlink).await
}

/// Releases the lock if a cancelled call left it held.
async fn clean_up(file: Rc<FileHandle>, method: FileMethod) {
    if method == FileMethod::Flock {
        file.call(Release, FileCall::Close).await;
    } else if let CallResult::Creator { is_caller: true, .. } = file.call(Release, FileCall::Read).await {
        file.call(Release, FileCall::Unlink).await;
    }
}

impl FileLock {
    fn undo(&self, file: &Rc<FileHandle>) -> UndoOnDrop {
        UndoOnDrop::spawning(&self.env, clean_up(file.clone(), self.settings.method))
    }
}

impl Lock for FileLock {
    type Proof = Rc<FileHandle>;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Rc<FileHandle>> {
        let file = Rc::new(FileHandle::new(&self.env, self.server, ask.name, self.resend_after));
        let undo = self.undo(&file);
        let acquired = loop {
            if try_lock(&file, self.settings.method, ask.mode).await {
                break Acquired::Granted(Grant::new(file, Lease::until(None), None));
            }
            if !pause_before_retry(&self.env, self.settings.poll(), ask.wait_until).await {
                break Acquired::Refused(Refusal::TimedOut);
            }
        };
        undo.settled();
        acquired
    }

    async fn extend(&self, _file: &Rc<FileHandle>) -> Extended {
        Extended::Unreachable
    }

    async fn release(&self, file: &Rc<FileHandle>) -> Released {
        let (undo, is_flock) = (self.undo(file), self.settings.method == FileMethod::Flock);
        if is_flock && self.settings.has(FileDefect::UnlinksLockedFile) {
            file.call(Release, FileCall::Unlink).await;
        }
        let was_held =
            file.succeeds(Release, if is_flock { FileCall::Close } else { FileCall::Unlink }).await;
        undo.settled();
        if was_held { Released::Released } else { Released::NotHeld }
    }
}
