//! The lock on one Redis: a key with a random value and an expiry.
//!
//! - **Acquire.** Send `SET key value NX PX ttl`, with a fresh random value. If the key exists, somebody else holds
//!   the lock: pause for a random time and try again, until the caller's time is up.
//! - **Deadline.** The owner may rely on the lock for `ttl`, less an allowance for clock drift and a reserve. That
//!   time counts from before the command was sent. A grant that arrives after its deadline counts as a time-out.
//! - **Token.** There is none by default. With `fencing`, the script that sets the key also increments a counter.
//! - **Extend.** A script runs `if GET key == value then PEXPIRE key ttl`, and the deadline counts anew from when
//!   it was sent. With `renew`, a background task does this at a fixed interval.
//! - **Release.** A script runs `if GET key == value then DEL key`, so it cannot delete the next holder's key.
//! - **No answer.** A failed attempt may still have set the key, so that release is repeated in the background.
//!
//! Source: the Redis pages on `SET` and on distributed locks. The habits of client libraries are in `library.rs`,
//! and planted bugs in `defective.rs`.

use super::clean_up::Unsettled;
use super::defective::{self, Leftovers};
use super::library::ReusedValue;
use super::retry::RetryOutcome;
use super::waiting::{Denied, channel_of};
use super::watchdog::Watchdog;
use super::{Keys, RedisSettings, WaitBy};
use crate::stores::Purpose;
use crate::stores::kv::{Answer, Command, Entry, KeyValue, PubSub, Script, Silence};
use fencepost_lock::{
    AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, ReentryResult, Released, Reply, Status,
};
use fencepost_model::{Mono, Refusal, Token};
use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

impl<E: Env, P: PubSub> Lock for RedisLock<E, P> {
    type Proof = RedisProof<E>;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<RedisProof<E>> {
        if self.settings.acquires_like_a_library() {
            // The box keeps this function's future small. It is moved on every acquire.
            return Box::pin(self.acquire_like_a_library(ask)).await;
        }
        let mut refusal = Some(Refusal::Held);
        loop {
            refusal = match self.try_acquire(&ask.name, None).await {
                Ok(grant) => return Acquired::Granted(grant),
                Err(denied) => denied.after(refusal),
            };
            if self.env.mono() >= ask.wait_until {
                return refusal.map_or(Acquired::Unknown, Acquired::Refused);
            }
            self.pause(&ask).await;
        }
    }

    async fn extend(&self, proof: &RedisProof<E>) -> Extended {
        if !self.settings.expires_at_server() {
            return Extended::Unreachable;
        }
        self.extend_lease(&proof.held).await
    }

    async fn release(&self, proof: &RedisProof<E>) -> Released {
        proof.watchdog.iter().for_each(Watchdog::stop);
        let clean_up = Unsettled::of_release(self, proof);
        let (entry, holds) = (&proof.held.entry, proof.held.holds.get());
        // This is `Entry::release` below, unless the lock is re-entrant or imitates a library's plain `DEL`.
        let delete_if_ours = |_| entry.give_back(holds, &self.settings);
        let retries = self.settings.command_retries;
        let RetryOutcome { reply, last_unanswered, .. } =
            self.send_with_retry(Purpose::Release, entry, retries, delete_if_ours, || ()).await;
        let answer = match reply {
            Reply::Done(answer) => answer,
            Reply::Refused => return Released::Unreachable,
            Reply::Unknown => return Released::Unknown,
        };
        // The clean-up goes on if a copy of the acquire may still arrive, and set the key again.
        if proof.last_unanswered.is_none() {
            clean_up.settled();
        }
        match answer {
            Answer::Integer(1) => Released::Released,
            // A re-entrant lock answers with the number of holds that are left.
            Answer::Integer(_) if self.settings.reentrant => Released::Released,
            // The key is gone, but it is unknown whether our earlier, unanswered request deleted it.
            _ if last_unanswered.is_some() => Released::Unknown,
            _ => Released::NotHeld,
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

    async fn enter(&self, proof: &RedisProof<E>) -> ReentryResult {
        self.count(&proof.held, 1).await
    }

    async fn leave(&self, proof: &RedisProof<E>) -> ReentryResult {
        self.count(&proof.held, -1).await
    }
}

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Makes one attempt. Its value is fresh, unless a library passes `reused`: the clean-up of a failed attempt
    /// must not delete the key that the next one sets. Leaving without `settled` starts that clean-up.
    pub(super) async fn try_acquire(
        &self,
        key: &Arc<str>,
        reused: Option<&ReusedValue<'_, E, P>>,
    ) -> Result<Grant<RedisProof<E>>, Denied> {
        // A server that has long been silent has to answer a read first, so that clean-ups do not pile up.
        if self.silence.is_long(self.settings.ttl)
            && Silence::goes_on(&self.store, key, self.env.mono() + self.settings.command_timeout).await
        {
            return Err(Refusal::Unreachable.into());
        }
        let value = reused.map_or_else(|| self.fresh_value(), ReusedValue::value);
        let entry = Entry { key: key.clone(), value };
        let sent_at = self.env.mono();
        let mut clean_up = Unsettled::of_acquire(self, &entry, sent_at, reused.map(ReusedValue::unsettled));
        let set_if_absent = |may_be_set| match may_be_set {
            false => entry.acquire(&self.settings),
            true => entry.acquire_retry(&self.settings),
        };
        let retries = self.settings.acquire_retries();
        let RetryOutcome { reply, last_unanswered, .. } = self
            .send_with_retry(Purpose::Acquire, &entry, retries, set_if_absent, || clean_up.sent_again())
            .await;
        self.silence.note(self.settings.clean_up && matches!(reply, Reply::Unknown));
        match reply {
            Reply::Done(answer @ (Answer::Ok | Answer::Integer(_))) => {
                let until = self.lease_start(sent_at) + self.settings.validity();
                if self.settings.refuses_late_grants() && self.env.mono() >= until {
                    return Err(Refusal::TimedOut.into());
                }
                let of_earlier_attempts = clean_up.granted();
                Ok(self.grant(entry, &answer, until, last_unanswered.or(of_earlier_attempts)))
            }
            // The key exists, but an unanswered copy of our command may still set it later.
            Reply::Done(Answer::Nil | Answer::TimeToLive(_)) if last_unanswered.is_some() => {
                Err(Refusal::TimedOut.into())
            }
            Reply::Done(Answer::Nil) => {
                clean_up.settled();
                Err(Refusal::Held.into())
            }
            Reply::Done(Answer::TimeToLive(remaining_ttl)) => {
                clean_up.settled();
                Err(Denied { refusal: Some(Refusal::Held), remaining_ttl })
            }
            // The key is set, but too few replicas have it.
            Reply::Done(Answer::TooFewCopies) => Err(Refusal::TimedOut.into()),
            Reply::Refused => {
                clean_up.settled();
                Err(Refusal::Unreachable.into())
            }
            Reply::Unknown if !self.settings.undoes_unanswered_acquires() => {
                clean_up.settled();
                Err(Refusal::TimedOut.into())
            }
            Reply::Unknown | Reply::Done(_) => Err(Denied { refusal: None, remaining_ttl: None }),
        }
    }

    /// Builds the grant of a successful attempt, and starts its renewal.
    fn grant(
        &self,
        entry: Entry,
        answer: &Answer,
        until: Mono,
        last_unanswered: Option<Mono>,
    ) -> Grant<RedisProof<E>> {
        let held = Rc::new(TenureState { entry, until: Cell::new(until), holds: Cell::new(1) });
        let lease = Lease::until(self.deadline(until));
        let watchdog = self.renews(&held.entry).then(|| Watchdog::start(self, &held, &lease));
        let token = match answer {
            Answer::Integer(count) if self.settings.fencing => Some(Token(*count as u64)),
            _ => None,
        };
        Grant::new(RedisProof { held, last_unanswered, watchdog }, lease, token)
    }

    /// Extends the lease to a full `ttl` from now.
    pub(super) async fn extend_lease(&self, held: &TenureState) -> Extended {
        let entry = &held.entry;
        if self.lacks_script() && !Box::pin(self.load_script(entry)).await {
            return Extended::Unreachable;
        }
        let expire_if_ours = |_| entry.extend(&self.settings);
        let retries = self.settings.command_retries;
        let RetryOutcome { reply, sent_at, .. } =
            self.send_with_retry(Purpose::Extend, entry, retries, expire_if_ours, || ()).await;
        match reply {
            Reply::Done(Answer::Integer(1) | Answer::Ok) => {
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

    /// The deadline that the owner is told; `None` if the key does not expire, or the library does not tell.
    fn deadline(&self, until: Mono) -> Option<Mono> {
        (self.settings.expiry && self.settings.deadline).then_some(until)
    }
}

/// The three commands. The Lua text of each script is in `stores/kv/script_texts.rs`.
impl Entry {
    /// `SET key value NX PX ttl`. With `fencing`, a script does the same, and increments the counter of tokens.
    #[inline(always)]
    pub(super) fn acquire(&self, settings: &RedisSettings) -> Command {
        if settings.asks_for_remaining_ttl() {
            return self.acquire_retry(settings);
        }
        let (key, value) = (self.key.clone(), self.value);
        let lives = settings.sets_expiry().then(|| settings.sent_ttl());
        match self.counter(settings) {
            None => Command::SetIfAbsent { key, value, lives },
            Some(counter) => Command::Eval(Script::SetIfAbsentAndCount { key, value, lives, counter }),
        }
    }

    /// `if GET key == value then PEXPIRE key ttl`.
    fn extend(&self, settings: &RedisSettings) -> Command {
        let (key, value) = (self.key.clone(), self.value);
        Command::Eval(Script::ExpireIfEqual { key, value, lives: settings.sent_ttl() })
    }

    /// `if GET key == value then DEL key`. If waiters listen for releases, the script also publishes a message.
    pub(super) fn release(&self, settings: &RedisSettings) -> Command {
        let (key, value) = (self.key.clone(), self.value);
        Command::Eval(match settings.wait_by {
            WaitBy::Polling => Script::DeleteIfEqual { key, value },
            WaitBy::Notice => Script::DeleteIfEqualAndPublish { key, value, channel: channel_of(&self.key) },
        })
    }

    /// The key of the counter for fencing tokens; `None` if there are no tokens.
    #[inline]
    pub(super) fn counter(&self, settings: &RedisSettings) -> Option<Arc<str>> {
        settings.fencing.then(|| Keys::SHIPPED.counter_of(&self.key))
    }
}

/// The lock on one Redis: `SET key value NX PX ttl` takes it, and scripts that compare the random value extend and
/// release it. Its settings can imitate client libraries.
#[derive(Clone)]
pub struct RedisLock<E, P> {
    pub(super) env: E,
    pub(super) store: P,
    pub(super) settings: Rc<RedisSettings>,
    /// A hook that rewrites each command before it is sent. Semaphores, read-write locks and some defects use
    /// it to replace the mutex's commands.
    pub(super) rewrite: Option<Rc<dyn Fn(Command) -> Command>>,
    /// `None` unless a defect needs this state.
    pub(super) leftovers: Option<Rc<Leftovers>>,
    silence: Rc<Silence>,
    /// Whether the `spare-connections` have been opened.
    pub(super) has_spares: Rc<Cell<bool>>,
    /// Whether the script for renewals has been loaded, with `loads-script`.
    pub(super) has_script: Rc<Cell<bool>>,
}

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    pub fn new(env: E, store: P, settings: RedisSettings) -> RedisLock<E, P> {
        RedisLock {
            rewrite: defective::rewrite(&env, &settings),
            leftovers: Leftovers::of(&settings),
            env,
            store,
            settings: Rc::new(settings),
            silence: Rc::default(),
            has_spares: Rc::default(),
            has_script: Rc::default(),
        }
    }
}

/// The data that a client needs to extend and release a tenure.
pub struct RedisProof<E: Env> {
    pub(super) held: Rc<TenureState>,
    /// When the last unanswered acquire request was sent. It may still reach the store. `None` if all
    /// requests were answered.
    pub(super) last_unanswered: Option<Mono>,
    watchdog: Option<Watchdog<E>>,
}

/// State of a tenure that the lock shares with its background tasks.
pub(super) struct TenureState {
    pub entry: Entry,
    /// End of the lease as far as this client knows, even if the owner is told no deadline.
    pub until: Cell<Mono>,
    /// The re-entrant hold count; close to `IN_DOUBT` if the real count is unknown.
    pub holds: Cell<u32>,
}
