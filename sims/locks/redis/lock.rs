//! Acquire, extend and release of the lock on one Redis.

use super::commands;
#[cfg(feature = "simulator")]
use super::defective::Leftovers;
use super::retry::RetryOutcome;
use super::watchdog::Watchdog;
use super::{RedisDefect, RedisSettings};
use crate::stores::Purpose;
use crate::stores::kv::{Answer, CleanUp, Command, Entry, KeyValue, Pace, PubSub, Silence};
use fencepost_lock::{
    AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, ReentryResult, Released, Reply, Status,
};
use fencepost_model::{Mono, Refusal, Span, StoreValue};
use std::cell::Cell;
use std::future::Future;
use std::rc::Rc;
use std::sync::Arc;

/// The lock on one server: a key with a fresh random value and an expiry.
///
/// Source: the page of the `SET` command, and the Redis page on distributed locks for a single
/// instance. The deadline counts from before the command was sent, so that a slow answer shortens
/// it, and allows for clocks that run at different rates. Background renewal can imitate the
/// watchdogs of client libraries.
#[derive(Clone)]
pub struct RedisLock<E, P> {
    pub(super) env: E,
    pub(super) store: P,
    pub(super) settings: Rc<RedisSettings>,
    /// A hook that rewrites each command before it is sent. Semaphores, read-write locks and some defects use
    /// it to replace the mutex's commands.
    #[cfg(feature = "simulator")]
    pub(super) rewrite: Option<Rc<dyn Fn(Command) -> Command>>,
    /// `None` unless a defect needs this state.
    #[cfg(feature = "simulator")]
    pub(super) leftovers: Option<Rc<Leftovers>>,
    pub(super) silence: Rc<Silence>,
    /// Whether the `spare-connections` have been opened.
    pub(super) has_spares: Rc<Cell<bool>>,
    /// Whether the script for renewals has been loaded, with `loads-script`.
    has_script: Rc<Cell<bool>>,
}

/// The data that a client needs to extend and release a tenure.
pub struct RedisProof<E: Env> {
    pub(super) held: Rc<TenureState>,
    /// When the last unanswered acquire request was sent. It may still reach the store. `None` if all
    /// requests were answered.
    last_unanswered: Option<Mono>,
    watchdog: Option<Watchdog<E>>,
}

/// The reason why an attempt was not granted.
#[derive(Clone, Copy)]
pub(super) struct Denied {
    /// `None` if the store did not answer.
    pub refusal: Option<Refusal>,
    /// Remaining lifetime of the existing key, if the store reported it.
    pub remaining_ttl: Option<Span>,
}

impl From<Refusal> for Denied {
    fn from(refusal: Refusal) -> Denied {
        Denied { refusal: Some(refusal), remaining_ttl: None }
    }
}

impl Denied {
    /// Returns the refusal to report for this attempt; `before` is that of the previous attempts. A time-out
    /// takes precedence over `Held`, because the attempt that timed out may have set the key itself.
    pub fn after(self, before: Option<Refusal>) -> Option<Refusal> {
        match (self.refusal, before) {
            // The existing key may be left over from an earlier attempt of ours.
            (Some(Refusal::Held), None | Some(Refusal::TimedOut)) => Some(Refusal::TimedOut),
            (Some(Refusal::Unreachable), None | Some(Refusal::TimedOut)) => before,
            (refusal, _) => refusal,
        }
    }
}

/// State of a tenure that the lock shares with its background tasks.
pub(super) struct TenureState {
    pub entry: Entry,
    /// End of the lease as far as this client knows, even if the owner is told no deadline.
    pub until: Cell<Mono>,
    /// The re-entrant hold count; close to `IN_DOUBT` if the real count is unknown.
    pub holds: Cell<u32>,
}

/// A guard for an acquire in flight. If dropped before the outcome is known, it deletes the lock's key in the
/// background. It is cheaper than a [`CleanUp`], which it creates only in that rare case.
struct Unsettled<'a, E: Env, P: KeyValue> {
    lock: &'a RedisLock<E, P>,
    entry: &'a Entry,
    /// When the acquire command was last sent. Until it is answered, it may still set the lock's key.
    sent_at: Mono,
    /// The port's count of commands before the acquire; `None` if the key is known to be set.
    sent_before: Option<u64>,
    /// Takes over the clean-up, if further attempts will write the same value.
    reused: Option<&'a ReusedValue<'a, E, P>>,
}

/// The value that all attempts of an acquire share with `reuse-value`. Their background clean-up waits until this
/// is dropped.
pub(super) struct ReusedValue<'a, E: Env, P: KeyValue> {
    lock: &'a RedisLock<E, P>,
    entry: Entry,
    /// When the last failed attempt that may have set the key was sent.
    unsettled: Cell<Option<Mono>>,
}

impl<E: Env, P: KeyValue> ReusedValue<'_, E, P> {
    /// Releases a failed attempt once, unless the caller's time is up. After a time-out, the release may still arrive.
    pub async fn release(&self, ask: &AcquireRequest) {
        if self.lock.env.mono() < ask.wait_until {
            self.lock.send(Purpose::Release, self.entry.release(&self.lock.settings)).await;
        }
    }
}

impl<E: Env, P: KeyValue> Drop for ReusedValue<'_, E, P> {
    fn drop(&mut self) {
        if let Some(sent_at) = self.unsettled.get() {
            drop(Unsettled { lock: self.lock, entry: &self.entry, sent_at, sent_before: None, reused: None });
        }
    }
}

impl<E: Env, P: KeyValue> Unsettled<'_, E, P> {
    fn settled(self) {
        std::mem::forget(self);
    }
}

impl<E: Env, P: KeyValue> Drop for Unsettled<'_, E, P> {
    #[cold]
    fn drop(&mut self) {
        if let Some(reused) = self.reused {
            return reused.unsettled.set(Some(self.sent_at));
        }
        let RedisLock { env, store, settings, .. } = self.lock;
        let timeout = settings.command_timeout;
        // Scale the retry interval with the lease, so that a day-long lease is not retried twice a second.
        let slowest = timeout.max(Span(settings.ttl.0 / 1_000));
        let pace = Pace { timeout, slowest, lease: settings.ttl };
        let clean_up = CleanUp::of(env, store, self.entry.release(settings), self.sent_at, pace);
        let clean_up = clean_up.only_if_sent(self.sent_before);
        drop(if commands::sets_expiry(settings) { clean_up } else { clean_up.without_expiry() });
    }
}

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    pub fn new(env: E, store: P, settings: RedisSettings) -> RedisLock<E, P> {
        RedisLock {
            #[cfg(feature = "simulator")]
            rewrite: settings
                .has(RedisDefect::IdentityByThreadId)
                .then(|| super::defective::as_current_thread(env.clone())),
            #[cfg(feature = "simulator")]
            leftovers: (settings.has(RedisDefect::LateReplyMisread)
                || settings.has(RedisDefect::StaleWatchdogEntry))
            .then(Rc::default),
            env,
            store,
            settings: Rc::new(settings),
            silence: Rc::default(),
            has_spares: Rc::default(),
            has_script: Rc::default(),
        }
    }

    /// Sends a command once and waits for its answer for up to `command_timeout`.
    #[inline(always)]
    pub(super) fn send(&self, purpose: Purpose, command: Command) -> impl Future<Output = Reply<Answer>> {
        let until = self.env.mono() + self.settings.command_timeout;
        #[cfg(feature = "simulator")]
        let command = match &self.rewrite {
            Some(rewrite) => rewrite(command),
            None => command,
        };
        self.store.run(purpose, command, until)
    }

    /// Returns a unique value for the lock's key, unless an enabled defect overrides it.
    #[inline(always)]
    fn fresh_value(&self) -> StoreValue {
        if self.settings.has(RedisDefect::ConstantOwnerToken) {
            return StoreValue::Opaque(1);
        }
        #[cfg(feature = "simulator")]
        if self.settings.has(RedisDefect::WallClockExpiry) {
            return self.end_by_wall_clock();
        }
        StoreValue::Opaque(self.env.holder_id())
    }

    /// Draws the value for all attempts of an acquire; `None` if each has its own.
    pub(super) fn reused_value(&self, key: &Arc<str>) -> Option<Box<ReusedValue<'_, E, P>>> {
        self.settings.reuse_value.then(|| {
            let entry = Entry { key: key.clone(), value: self.fresh_value() };
            Box::new(ReusedValue { lock: self, entry, unsettled: Cell::new(None) })
        })
    }

    fn deadline(&self, until: Mono) -> Option<Mono> {
        (self.settings.expiry && self.settings.deadline).then_some(until)
    }

    /// Makes one attempt, with a fresh random value: the clean-up of a failed attempt must not delete the key
    /// that the next one sets. Returns an error if somebody else has the lock, the store cannot be reached,
    /// or the answer came too late or not at all. `reused` replaces the fresh value.
    pub(super) async fn try_acquire(
        &self,
        key: &Arc<str>,
        reused: Option<&ReusedValue<'_, E, P>>,
    ) -> Result<Grant<RedisProof<E>>, Denied> {
        if self.silence.is_long(self.settings.ttl)
            && Silence::goes_on(&self.store, key, self.env.mono() + self.settings.command_timeout).await
        {
            return Err(Refusal::Unreachable.into());
        }
        let value = reused.map_or_else(|| self.fresh_value(), |reused| reused.entry.value);
        let entry = Entry { key: key.clone(), value };
        let sent_at = self.env.mono();
        let mut clean_up =
            Unsettled { lock: self, entry: &entry, sent_at, sent_before: self.store.commands_sent(), reused };
        let (reply, last_unanswered) = 'sent: {
            #[cfg(feature = "simulator")]
            if self.settings.has(RedisDefect::SetnxThenExpire) {
                break 'sent (Box::pin(self.set_then_expire(&entry)).await, None);
            } else if self.settings.has(RedisDefect::WallClockExpiry) {
                break 'sent (Box::pin(self.set_by_wall_clock(&entry)).await, None);
            }
            let command = |again| match again {
                false => entry.acquire(&self.settings),
                true => entry.acquire_retry(&self.settings),
            };
            let (retries, sent_again) =
                (self.settings.acquire_retries(), || clean_up.sent_at = self.env.mono());
            let outcome = self.send_with_retry(Purpose::Acquire, retries, command, sent_again).await;
            (outcome.reply, outcome.last_unanswered)
        };
        self.silence.note(self.settings.clean_up && matches!(reply, Reply::Unknown));
        match reply {
            Reply::Done(Answer::Nil | Answer::TimeToLive(_)) if last_unanswered.is_some() => {
                Err(Refusal::TimedOut.into())
            }
            Reply::Done(Answer::Nil) => {
                clean_up.settled();
                Err(Refusal::Held.into())
            }
            Reply::Done(Answer::TimeToLive(rest)) => {
                clean_up.settled();
                Err(Denied { refusal: Some(Refusal::Held), remaining_ttl: rest })
            }
            // Too few replicas have the key, so treat the acquire as failed. The clean-up deletes the key.
            Reply::Done(Answer::TooFewCopies) => Err(Refusal::TimedOut.into()),
            Reply::Done(answer @ (Answer::Ok | Answer::Integer(_))) => {
                let counts_from =
                    if self.settings.has(RedisDefect::TtlFromResponse) { self.env.mono() } else { sent_at };
                let until = counts_from + self.settings.validity();
                let passes_on = self.settings.late_grant || self.settings.has(RedisDefect::ExpiredOnArrival);
                if self.settings.expiry && !passes_on && self.env.mono() >= until {
                    // The answer took as long as the lease, so the grant is already worthless.
                    return Err(Refusal::TimedOut.into());
                }
                clean_up.settled();
                let earlier = reused.and_then(|reused| reused.unsettled.take());
                Ok(self.grant(entry, &answer, until, last_unanswered.or(earlier)))
            }
            Reply::Refused => {
                clean_up.settled();
                Err(Refusal::Unreachable.into())
            }
            Reply::Unknown
                if !self.settings.clean_up || self.settings.has(RedisDefect::AmbiguousAcquireAbandoned) =>
            {
                clean_up.settled();
                Err(Refusal::TimedOut.into())
            }
            Reply::Unknown | Reply::Done(_) => Err(Denied { refusal: None, remaining_ttl: None }),
        }
    }

    fn grant(
        &self,
        entry: Entry,
        answer: &Answer,
        until: Mono,
        last_unanswered: Option<Mono>,
    ) -> Grant<RedisProof<E>> {
        let held = Rc::new(TenureState { entry, until: Cell::new(until), holds: Cell::new(1) });
        let lease = Lease::until(self.deadline(until));
        let renews = self.settings.expiry && self.settings.renew.is_some();
        #[cfg(feature = "simulator")]
        let renews = renews && !self.has_stale_watchdog(&held.entry);
        let watchdog = renews.then(|| Watchdog::start(self, &held, &lease));
        let token = commands::token(answer, &self.settings);
        Grant::new(RedisProof { held, last_unanswered, watchdog }, lease, token)
    }

    /// Extends the lease to a full `ttl` from now.
    pub(super) async fn extend_lease(&self, held: &TenureState) -> Extended {
        if self.settings.loads_script && self.settings.renew.is_some() && !self.has_script.get() {
            for _ in 0..self.settings.script_requests() {
                // A read stands in for each of these requests, which change no key either.
                let load = |_| Command::Get { key: held.entry.key.clone() };
                let loaded =
                    self.send_with_retry(Purpose::Extend, self.settings.command_retries, load, || ());
                if !matches!(Box::pin(loaded).await.reply, Reply::Done(_)) {
                    return Extended::Unreachable;
                }
            }
            self.has_script.set(true);
        }
        let command = |_| held.entry.extend(&self.settings);
        let RetryOutcome { reply, sent_at, .. } =
            self.send_with_retry(Purpose::Extend, self.settings.command_retries, command, || ()).await;
        match reply {
            Reply::Done(answer) if commands::was_extended(&answer, &self.settings) => {
                let until = sent_at + self.settings.validity();
                held.until.set(until);
                Extended::Until(self.deadline(until))
            }
            // The primary extended the key, but it may expire earlier on a promoted replica.
            Reply::Done(Answer::TooFewCopies) => Extended::Unknown,
            Reply::Done(_) => Extended::NotHeld,
            Reply::Refused => Extended::Unreachable,
            Reply::Unknown => Extended::Unknown,
        }
    }
}

impl<E: Env, P: PubSub> Lock for RedisLock<E, P> {
    type Proof = RedisProof<E>;

    fn acquire(&self, ask: AcquireRequest) -> impl Future<Output = Acquired<RedisProof<E>>> {
        self.take(ask, self.settings.has(RedisDefect::WatchdogOutlivesUnlock))
    }

    async fn extend(&self, proof: &RedisProof<E>) -> Extended {
        if !self.settings.expiry || self.settings.has(RedisDefect::WallClockExpiry) {
            return Extended::Unreachable; // The key has no expiry to extend.
        }
        self.extend_lease(&proof.held).await
    }

    async fn enter(&self, proof: &RedisProof<E>) -> ReentryResult {
        self.count(&proof.held, 1).await
    }

    async fn leave(&self, proof: &RedisProof<E>) -> ReentryResult {
        self.count(&proof.held, -1).await
    }

    async fn release(&self, proof: &RedisProof<E>) -> Released {
        proof.watchdog.iter().for_each(Watchdog::stop);
        let entry = &proof.held.entry;
        let sent_at = proof.last_unanswered.unwrap_or(self.env.mono());
        let clean_up = Unsettled { lock: self, entry, sent_at, sent_before: None, reused: None };
        let (reply, last_unanswered) = 'sent: {
            #[cfg(feature = "simulator")]
            if self.settings.has(RedisDefect::GetThenDelRelease) {
                break 'sent (Box::pin(self.get_then_delete(entry)).await, None);
            }
            let (holds, retries) = (proof.held.holds.get(), self.settings.command_retries);
            let command = |_| entry.give_back(holds, &self.settings);
            let outcome = self.send_with_retry(Purpose::Release, retries, command, || ()).await;
            (outcome.reply, outcome.last_unanswered)
        };
        match reply {
            Reply::Done(answer) => {
                if proof.last_unanswered.is_none() {
                    clean_up.settled();
                }
                match commands::was_released(&answer, &self.settings) {
                    true => Released::Released,
                    // The key is gone, but it is unknown whether our earlier, unanswered request deleted it.
                    false if last_unanswered.is_some() => Released::Unknown,
                    false => Released::NotHeld,
                }
            }
            Reply::Refused => Released::Unreachable,
            Reply::Unknown => Released::Unknown,
        }
    }

    async fn status(&self, name: Arc<str>, proof: Option<&RedisProof<E>>) -> Status {
        match self.send(Purpose::Status, Command::Get { key: name }).await {
            Reply::Done(Answer::Value(value)) => {
                Status::Held { by_me: proof.is_some_and(|proof| proof.held.entry.value == value) }
            }
            Reply::Done(_) => Status::Free,
            Reply::Refused | Reply::Unknown => Status::Unknown,
        }
    }
}
