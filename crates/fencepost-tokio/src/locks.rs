//! The handle through which a program asks for locks.

use crate::runtime::Clock;
use crate::service::{Acquire, Request};
use crate::{AcquireError, LockGuard};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};

/// The client of a lock service, from a [`LockSetup`](crate::LockSetup). Clones share its connections, and any
/// task may use them.
#[derive(Clone)]
pub struct Locks {
    pub(crate) requests: mpsc::UnboundedSender<Request>,
    pub(crate) clock: Clock,
}

impl Locks {
    /// Asks for the lock `name` until it is granted or `wait` has passed. With a `wait` of zero, it asks once.
    ///
    /// The future may be dropped at any time. A grant that comes too late is released.
    pub async fn acquire(
        &self,
        name: impl Into<Arc<str>>,
        wait: Duration,
    ) -> Result<LockGuard, AcquireError> {
        let (reply, answer) = oneshot::channel();
        let wait_until = self.clock.after(wait);
        self.send(Request::Acquire(Acquire { name: name.into(), wait_until, locks: self.clone(), reply }));
        answer.await.unwrap_or(Err(AcquireError::Stopped))
    }

    /// Waits until the servers have answered all releases, so that the program can end without leaving a key.
    /// Returns `false` if `wait` passes first, or if the lock has stopped.
    ///
    /// It also waits for the open guards and running acquires of all clones, and for the lock's background tasks.
    /// The task that undoes an unanswered acquire runs for a whole lease.
    pub async fn wait_for_releases(&self, wait: Duration) -> bool {
        let (reply, answer) = oneshot::channel();
        self.send(Request::WaitForReleases { until: self.clock.after(wait), reply });
        answer.await.unwrap_or(false)
    }

    /// If the lock's task has ended, the request is dropped, and the caller sees that its reply never comes.
    pub(crate) fn send(&self, request: Request) {
        self.requests.send(request).ok();
    }
}

impl std::fmt::Debug for Locks {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Locks").finish_non_exhaustive()
    }
}
