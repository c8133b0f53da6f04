//! Waiting for a lock that somebody else holds: by polling, or for the message that a release
//! publishes.

use super::lock::{Denied, RedisProof};
use super::{RedisDefect, RedisLock, WaitBy, commands};
use crate::stores::kv::{Answer, KeyValue, PubSub, SubscriptionConnection, SubscriptionRequest};
use fencepost_lock::{AcquireRequest, Acquired, Either, Env, Reply, race};
use fencepost_model::{Mono, Refusal, Span};
use std::pin::Pin;

/// Extra wait for a key to expire, because Redis keeps it through its last millisecond.
const AFTER_EXPIRY: Span = Span::from_millis(1);

/// The pending request for the next message of a subscription.
type NextMessage = Pin<Box<dyn Future<Output = Reply<Answer>>>>;

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Waits before the next attempt, at most until the caller's time is up. The pause is random, so that
    /// contenders do not retry in lockstep.
    #[inline(always)]
    fn pause(&self, ask: &AcquireRequest) -> impl Future<Output = ()> {
        let next = self.env.mono() + self.env.random_span(self.settings.retry_min, self.settings.retry_max);
        self.env.sleep_until_retry(next.min(ask.wait_until))
    }
}

impl<E: Env, P: PubSub> RedisLock<E, P> {
    /// Tries to acquire the lock until it is granted or the caller's time is up, and once more at that moment. With
    /// `detached`, the attempts run in a separate task, which keeps running if the caller is cancelled.
    pub(super) async fn take(&self, ask: AcquireRequest, detached: bool) -> Acquired<RedisProof<E>> {
        // Box the futures of the two rare branches to keep this function's future small. It is moved on every
        // acquire.
        if detached {
            #[cfg(feature = "simulator")]
            return Box::pin(self.poll_detached(ask)).await;
        }
        if self.settings.wait_by == WaitBy::Notice {
            return Box::pin(self.await_notices(&ask)).await;
        }
        let mut refusal = Some(Refusal::Held);
        let reused = self.reused_value(&ask.name);
        loop {
            refusal = match self.try_acquire(&ask.name, reused.as_deref()).await {
                Ok(grant) => return Acquired::Granted(grant),
                Err(denied) => denied.after(refusal),
            };
            if let Some(reused) = &reused {
                Box::pin(reused.release(&ask)).await;
            }
            if self.env.mono() >= ask.wait_until {
                return refusal.map_or(Acquired::Unknown, Acquired::Refused);
            }
            self.pause(&ask).await;
        }
    }

    /// Subscribes to releases of the lock, tries again, and then waits for a message or until the
    /// existing key expires. A message that is published while there is no subscription is lost.
    /// That is why every new subscription is followed by an attempt.
    ///
    /// Source: `RedissonLock.lock` and `tryLock` of Redisson.
    async fn await_notices(&self, ask: &AcquireRequest) -> Acquired<RedisProof<E>> {
        let connection = self.store.subscription_connection();
        let mut message: Option<NextMessage> = None;
        let mut refusal = Some(Refusal::Held);
        let reused = self.reused_value(&ask.name);
        loop {
            let denied = match self.try_acquire(&ask.name, reused.as_deref()).await {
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
                    #[cfg(feature = "simulator")]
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
        let channel = commands::channel_of(&ask.name);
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
