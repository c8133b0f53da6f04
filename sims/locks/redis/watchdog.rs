//! Background renewal of a lease while the owner's guard is open.

use super::lock::TenureState;
use super::{FailedRenewal, RedisDefect, RedisLock};
use crate::stores::kv::{Entry, KeyValue};
use fencepost_lock::{Env, Extended, Lease, TaskHandle, race};
use fencepost_model::{Mono, Span};
use std::rc::Rc;

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Whether a new tenure gets a watchdog.
    pub(super) fn renews(&self, entry: &Entry) -> bool {
        self.settings.expiry && self.settings.renew.is_some() && !self.has_stale_watchdog(entry)
    }
}

/// The task that renews one tenure. It stops when the tenure is released and when the guard is
/// dropped.
pub(super) struct Watchdog<E: Env> {
    task: E::Task,
    /// Whether dropping the watchdog cancels its renewal task. Only a planted defect turns this off.
    stops_on_drop: bool,
}

impl<E: Env> Watchdog<E> {
    pub fn start<P: KeyValue>(lock: &RedisLock<E, P>, held: &Rc<TenureState>, lease: &Lease) -> Watchdog<E> {
        lock.open_spares(&held.entry);
        let ends = lock.settings.max_hold.map(|limit| lock.env.mono() + limit);
        let renewal = Renewal { lock: lock.clone(), ends, held: held.clone(), lease: lease.clone() };
        let tied = !lock.settings.has(RedisDefect::WatchdogOutlivesUnlock);
        Watchdog { task: lock.env.spawn(renewal.run()), stops_on_drop: tied }
    }

    pub fn stop(&self) {
        self.task.cancel();
    }
}

impl<E: Env> Drop for Watchdog<E> {
    fn drop(&mut self) {
        if self.stops_on_drop {
            self.stop();
        }
    }
}

struct Renewal<E, P> {
    lock: RedisLock<E, P>,
    held: Rc<TenureState>,
    lease: Lease,
    /// When renewal stops because of the `max-hold` setting; `None` if there is no limit.
    ends: Option<Mono>,
}

/// The result of one renewal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RenewalResult {
    Renewed,
    /// The store did not answer. The next renewal may succeed.
    Failed,
    Gone,
}

impl<E: Env, P: KeyValue> Renewal<E, P> {
    async fn run(self) {
        let stops = self.lock.settings.failed_renewal == FailedRenewal::Stop;
        if stops || self.lock.settings.has(RedisDefect::WatchdogDiesSilently) {
            while self.renew_once().await == RenewalResult::Renewed {}
            return;
        }
        if self.lock.settings.failed_renewal == FailedRenewal::Repeat {
            self.repeat().await;
            if self.lock.settings.loss_notice {
                self.lease.lose();
            }
            return;
        }
        if !self.lock.settings.loss_notice {
            loop {
                self.renew_once().await;
            }
        }
        let found_gone = async { while self.renew_once().await != RenewalResult::Gone {} };
        race(self.wait_for_expiry(), found_gone).await;
        self.lease.lose();
    }

    /// Retries a failed renewal, and returns only if it still fails after the lease has expired.
    /// There is no timer, so the owner keeps working while a renewal waits for its reply.
    async fn repeat(&self) {
        let settings = &self.lock.settings;
        let ends_at = || self.held.until.get();
        loop {
            self.lock.env.sleep(settings.renew.unwrap_or_default()).await;
            if self.is_over() {
                self.wait_for_expiry().await;
            }
            loop {
                let began = self.lock.env.mono();
                if began >= ends_at() {
                    return;
                }
                match self.lock.extend_lease(&self.held).await {
                    Extended::Until(deadline) => {
                        self.lease.renew(deadline);
                        break;
                    }
                    // Imitate node-redlock, which retries even a renewal that was answered with "not held".
                    // Report the loss only after the pauses that those retries would take.
                    Extended::NotHeld => {
                        let pauses = (1..=settings.command_retries).map(|retry| settings.pause_before(retry));
                        self.lock.env.sleep(pauses.fold(Span::ZERO, |sum, pause| sum + pause)).await;
                        return;
                    }
                    // A refused connection fails at once, so the retries need a pace.
                    Extended::Unreachable | Extended::Unknown => {
                        self.lock.env.sleep_until(ends_at().min(began + settings.retry_min)).await;
                    }
                }
            }
        }
    }

    /// Waits for one renewal interval, then asks the store for another full lease.
    async fn renew_once(&self) -> RenewalResult {
        self.lock.env.sleep(self.lock.settings.renew.unwrap_or_default()).await;
        if self.is_over() {
            self.wait_for_expiry().await;
            return RenewalResult::Gone;
        }
        let before = self.held.until.get();
        match self.lock.extend_lease(&self.held).await {
            // The owner has already stopped relying on the lock at its deadline, so a late success counts as
            // a loss.
            Extended::Until(Some(_)) if self.lock.env.mono() >= before => RenewalResult::Gone,
            Extended::Until(deadline) => {
                self.lease.renew(deadline);
                RenewalResult::Renewed
            }
            Extended::NotHeld => RenewalResult::Gone,
            Extended::Unreachable | Extended::Unknown => {
                self.lock.note_failed_renewal(&self.held.entry);
                RenewalResult::Failed
            }
        }
    }

    fn is_over(&self) -> bool {
        self.ends.is_some_and(|ends| self.lock.env.mono() >= ends)
    }

    /// Waits until the lease runs out without a renewal.
    async fn wait_for_expiry(&self) {
        while self.lock.env.mono() < self.held.until.get() {
            self.lock.env.sleep_until(self.held.until.get()).await;
        }
    }
}
