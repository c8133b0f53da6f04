//! The system calls on a lock file, and the port through which a lock makes them.

use crate::stores::Purpose;
use fencepost_lock::{Env, Reply};
use fencepost_model::{Mode, Plan, ProcessId, Span};
use fencepost_sim::{Pid, SimEnv};
use std::cell::Cell;
use std::sync::Arc;

/// The time after which a call without an answer is sent again, on a fast network.
pub(crate) const RESEND_AFTER: Span = Span::from_secs(1);

/// The same for the network of a plan. A kernel does not give up on answers that take their usual time, which is two
/// round trips on a new connection.
pub(crate) fn resend_after(plan: &Plan) -> Span {
    let slowest_answer = plan.network.latency.max().saturating_mul(4);
    RESEND_AFTER.max(slowest_answer.saturating_mul(2))
}

#[derive(Clone, Copy)]
pub(crate) enum FileCall {
    /// `open` with `O_CREAT`.
    Open,
    /// `flock` with `LOCK_NB` and `LOCK_EX` or `LOCK_SH`, on the file that was opened.
    Flock(Mode),
    /// `close`. The result says whether it released a lock.
    Close,
    /// `open` with `O_CREAT | O_EXCL`, followed by a `write` of the caller's PID.
    CreateExclusive,
    /// Reads the PID stored in the file.
    Read,
    /// `kill(pid, 0)`: checks whether the process exists on the caller's machine.
    Signal(Pid),
    Unlink,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallResult {
    /// The system call succeeded.
    Done,
    /// The system call returned an error, or `close` found no lock to release.
    Failed,
    /// The result of reading a lock file: its creator's PID, and whether the caller's own handle created it.
    Creator { pid: Pid, is_caller: bool },
}

#[derive(Clone)]
pub(super) struct FileRequest {
    pub pid: Pid,
    pub path: Arc<str>,
    pub handle: u64,
    /// The call's sequence number on its file handle, so that each call takes effect once and in order.
    pub sequence: u64,
    pub call: FileCall,
}

/// One thread's handle for system calls on a path. It has at most one open file descriptor.
pub(crate) struct FileHandle {
    env: SimEnv,
    server: ProcessId,
    path: Arc<str>,
    resend_after: Span,
    number: u64,
    calls: Cell<u64>,
}

impl FileHandle {
    pub fn new(env: &SimEnv, server: ProcessId, path: Arc<str>, resend_after: Span) -> FileHandle {
        FileHandle { env: env.clone(), server, path, resend_after, number: env.random(), calls: Cell::new(0) }
    }

    /// Makes a system call. It blocks until it has an answer, as on a hard mount.
    pub async fn call(&self, purpose: Purpose, call: FileCall) -> CallResult {
        let (env, sequence) = (&self.env, self.calls.get() + 1);
        self.calls.set(sequence);
        loop {
            let request =
                FileRequest { pid: env.pid(), path: self.path.clone(), handle: self.number, sequence, call };
            match env.request(self.server, purpose.label(), request, env.mono() + self.resend_after).await {
                Reply::Done(result) => return result,
                Reply::Refused | Reply::Unknown => env.sleep(Span::from_millis(100)).await,
            }
        }
    }

    pub async fn succeeds(&self, purpose: Purpose, call: FileCall) -> bool {
        self.call(purpose, call).await == CallResult::Done
    }
}
