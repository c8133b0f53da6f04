//! Waiting for a lock that somebody else holds: by polling, or for the message that a release
//! publishes.

use super::{RedisDefect, RedisLock, RedisProof};
use crate::stores::kv::{Answer, KeyValue, PubSub, SubscriptionConnection, SubscriptionRequest};
use fencepost_lock::{AcquireRequest, Acquired, Either, Env, Reply, race};
use fencepost_model::{Mono, Refusal, Span};
use std::pin::Pin;
use std::sync::Arc;

/// Extra wait for a key to expire, because Redis keeps it through its last millisecond.
const AFTER_EXPIRY: Span = Span::from_millis(1);

/// The pending request for the next message of a subscription.
type NextMessage = Pin<Box<dyn Future<Output = Reply<Answer>>>>;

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

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Waits before the next attempt, at most until the caller's time is up. The pause is random, so that
    /// contenders do not retry in lockstep.
    #[inline(always)]
    pub(super) fn pause(&self, ask: &AcquireRequest) -> impl Future<Output = ()> {
        let next = self.env.mono() + self.env.random_span(self.settings.retry_min, self.settings.retry_max);
        self.env.sleep_until_retry(next.min(ask.wait_until))
    }
}

impl<E: Env, P: PubSub> RedisLock<E, P> {
    /// Subscribes to releases of the lock, tries again, and then waits for a message or until the
    /// existing key expires. A message that is published while there is no subscription is lost.
    /// That is why every new subscription is followed by an attempt.
    ///
    /// Source: `RedissonLock.lock` and `tryLock` of Redisson.
    pub(super) async fn await_notices(&self, ask: &AcquireRequest) -> Acquired<RedisProof<E>> {
        let connection = self.store.subscription_connection();
        let mut message: Option<NextMessage> = None;
        let mut refusal = Some(Refusal::Held);
        let reused = self.reused_value(&ask.name);
        loop {
            let denied = match self.try_acquire(&ask.name, reused.as_ref()).await {
                Ok(grant) => return Acquired::Granted(grant),
                Err(denied) => denied,
            };
            refusal = denied.after(refusal);
            if let Some(reused) = &reused {
                reused.release(ask).await;
            }
            if self.env.mono() >= ask.wait_until {
                return refusal.map_or(Acquired::Unknown, Acquired::Refused);
            }
            match &mut message {
                None => {
                    message = self.subscribe(ask, &connection).await;
                    if self.settings.has(RedisDefect::LostWakeup)
                        && let Some(next) = &mut message
                    {
                        next.as_mut().await;
                        *next = next_message(&connection, ask);
                    }
                    if message.is_none() {
                        self.pause(ask).await;
                    }
                }
                Some(_) if denied.refusal != Some(Refusal::Held) => self.pause(ask).await,
                Some(next) => {
                    let heard = self.wait_for_message(ask, denied, next).await;
                    match heard {
                        Some(Reply::Done(Answer::Ok)) => message = Some(next_message(&connection, ask)),
                        // The connection broke. Messages are lost until there is a new
                        // subscription.
                        Some(_) => message = None,
                        None => {}
                    }
                }
            }
        }
    }

    /// Subscribes to releases and asks for the first message. Returns `None` if the subscription
    /// failed.
    async fn subscribe(&self, ask: &AcquireRequest, connection: &P::Subscription) -> Option<NextMessage> {
        let until = ask.wait_until.min(self.env.mono() + self.settings.command_timeout);
        let channel = channel_of(&ask.name);
        let subscribed = connection.ask(SubscriptionRequest::Subscribe { channel }, until).await;
        (subscribed == Reply::Done(Answer::Ok)).then(|| next_message(connection, ask))
    }

    /// Waits for a message. Returns `None` if the key expires or the caller's time is up before one
    /// comes.
    async fn wait_for_message(
        &self,
        ask: &AcquireRequest,
        denied: Denied,
        next: &mut NextMessage,
    ) -> Option<Reply<Answer>> {
        let over = denied.remaining_ttl.map(|rest| self.env.mono() + rest + AFTER_EXPIRY);
        let until: Mono = over.map_or(ask.wait_until, |over| over.min(ask.wait_until));
        match race(next, self.env.sleep_until(until)).await {
            Either::First(heard) => Some(heard),
            Either::Second(()) => None,
        }
    }
}

fn next_message<L: SubscriptionConnection>(connection: &L, ask: &AcquireRequest) -> NextMessage {
    Box::pin(connection.ask(SubscriptionRequest::Next, ask.wait_until))
}

/// The channel on which the lock's releases are published.
pub(super) fn channel_of(lock: &str) -> Arc<str> {
    format!("released:{lock}").into()
}
