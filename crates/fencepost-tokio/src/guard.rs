//! The handle of a granted lock, which any task and thread may use.

use crate::runtime::Clock;
use crate::service::Request;
use crate::{LockLost, Locks};
use fencepost_lock::{LeaseChange, Released};
use fencepost_model::{Mono, Token};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::{Notify, oneshot};

/// A granted lock. Dropping it releases the lock in the background.
#[must_use = "dropping the guard releases the lock"]
pub struct LockGuard {
    locks: Locks,
    /// The place of the proof in the lock's task; `None` once the release was sent.
    place: Option<usize>,
    lease: Arc<SharedLease>,
    token: Option<Token>,
}

impl LockGuard {
    pub(crate) fn new(
        locks: Locks,
        place: usize,
        lease: Arc<SharedLease>,
        token: Option<Token>,
    ) -> LockGuard {
        LockGuard { locks, place: Some(place), lease, token }
    }

    /// The fencing token; `None` if the lock issues none.
    pub fn token(&self) -> Option<u64> {
        self.token.map(|token| token.0)
    }

    /// Checks that the holder may still rely on the lock, without asking a server. Returns the rest of the
    /// lease, or `None` if the lock has no deadline. An error is final.
    pub fn check(&self) -> Result<Option<Duration>, LockLost> {
        let deadline = self.lease.deadline()?;
        Ok(deadline.map(|deadline| Duration::from_nanos(deadline.since(self.lease.clock.now()).0)))
    }

    /// Waits until [`LockGuard::check`] fails. The future does not borrow the guard.
    ///
    /// It also completes, with [`LockLost::Released`], when the guard is released or dropped.
    pub fn lost(&self) -> impl Future<Output = LockLost> + Send + use<> {
        let lease = self.lease.clone();
        async move {
            loop {
                let changed = lease.changed.notified();
                match lease.deadline() {
                    Err(why) => return why,
                    Ok(None) => changed.await,
                    Ok(Some(at)) => drop(tokio::time::timeout_at(lease.clock.instant(at), changed).await),
                }
            }
        }
    }

    /// Asks for another full lease. Returns `false` if that was not confirmed; then the old deadline holds.
    pub async fn extend(&self) -> Result<bool, LockLost> {
        self.check()?;
        let (reply, answer) = oneshot::channel();
        let place = self.place.expect("a release consumes the guard");
        self.locks.send(Request::Extend { place, reply });
        let is_extended = answer.await.map_err(|_| LockLost::Stopped)?;
        self.check().map(|_| is_extended)
    }

    /// Releases the lock, and waits for the servers' answer. Without an answer, the release is repeated in the
    /// background.
    pub async fn release(mut self) -> Released {
        let (reply, answer) = oneshot::channel();
        self.send_release(Some(reply));
        answer.await.unwrap_or(Released::Unknown)
    }

    fn send_release(&mut self, reply: Option<oneshot::Sender<Released>>) {
        if let Some(place) = self.place.take() {
            self.lease.end(LockLost::Released);
            self.locks.send(Request::Release { place, reply });
        }
    }
}

impl Drop for LockGuard {
    fn drop(&mut self) {
        self.send_release(None);
    }
}

impl std::fmt::Debug for LockGuard {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("LockGuard").field("token", &self.token()).field("lease", &self.check()).finish()
    }
}

/// A copy of a lock's `Lease` that other threads can read.
pub(crate) struct SharedLease {
    clock: Clock,
    state: Mutex<LeaseState>,
    changed: Notify,
}

/// The deadline, if there is one, or the reason why the lease is over.
type LeaseState = Result<Option<Mono>, LockLost>;

impl SharedLease {
    pub fn new(clock: Clock, deadline: Option<Mono>) -> SharedLease {
        SharedLease { clock, state: Mutex::new(Ok(deadline)), changed: Notify::new() }
    }

    /// The clock is read under the mutex, so that no renewal revives a lease that somebody has seen expired.
    fn current(&self) -> MutexGuard<'_, LeaseState> {
        let mut state = self.state.lock().expect("nothing panics while the lease is locked");
        if matches!(*state, Ok(Some(deadline)) if self.clock.now() >= deadline) {
            *state = Err(LockLost::DeadlinePassed);
        }
        state
    }

    pub fn deadline(&self) -> LeaseState {
        *self.current()
    }

    pub fn apply(&self, change: LeaseChange) {
        match change {
            LeaseChange::Renewed(deadline) => self.set(Ok(deadline)),
            LeaseChange::Lost => self.end(LockLost::Notified),
        }
    }

    pub fn end(&self, why: LockLost) {
        self.set(Err(why));
    }

    fn set(&self, next: LeaseState) {
        let mut state = self.current();
        *state = state.and(next);
        drop(state);
        self.changed.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_renewal_after_the_deadline_does_not_revive_the_lease() {
        let (clock, far) = (Clock::start(), Some(Mono(u64::MAX)));
        for (deadline, expected) in [(0, Err(LockLost::DeadlinePassed)), (u64::MAX - 1, Ok(far))] {
            let lease = SharedLease::new(clock, Some(Mono(deadline)));
            lease.apply(LeaseChange::Renewed(far));
            assert_eq!(lease.deadline(), expected);
        }
    }
}
