//! The code that planted bugs run in place of the lock's own. A build without the simulator does not have it.

use super::defective::{Leftovers, altered};
use super::retry::RetryOutcome;
use super::{RedisDefect, RedisLock, RedisProof};
use crate::stores::Purpose;
use crate::stores::kv::{Answer, Command, Entry, KeyValue, PubSub, Script};
use fencepost_lock::{AcquireRequest, Acquired, Env, Reply, channel, timeout};
use fencepost_model::{Mono, StoreValue};
use std::rc::Rc;

impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Sends one try of a command, like `send`.
    pub(super) async fn send_with_defects(&self, purpose: Purpose, command: Command) -> Reply<Answer> {
        let is_extension = matches!(command, Command::Eval(Script::ExpireIfEqual { .. }));
        let command = altered(command, &self.settings);
        let reply = match &self.leftovers {
            Some(leftovers) if self.settings.has(RedisDefect::LateReplyMisread) => {
                self.send_on_reused_connection(leftovers, purpose, command).await
            }
            _ => self.send(purpose, command).await,
        };
        if is_extension && self.settings.has(RedisDefect::ExtendFalseSuccess) {
            return reply.map(|_| Answer::Integer(1));
        }
        reply
    }

    /// Sends the several commands that a bug has in place of one atomic command. None of them is retried.
    pub(super) async fn send_split(&self, purpose: Purpose, entry: &Entry) -> RetryOutcome {
        let reply = match purpose {
            Purpose::Release => self.get_then_delete(entry).await,
            _ if self.settings.has(RedisDefect::SetnxThenExpire) => self.set_then_expire(entry).await,
            _ => self.set_by_wall_clock(entry).await,
        };
        // Only an extension needs `sent_at`, and no bug splits that.
        RetryOutcome { reply, sent_at: Mono(0), last_unanswered: None }
    }
}

/// Implements the defect `late-reply-misread`.
impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Sends a command, and returns the oldest unread reply. A reply that comes after the time-out stays unread.
    async fn send_on_reused_connection(
        &self,
        leftovers: &Rc<Leftovers>,
        purpose: Purpose,
        command: Command,
    ) -> Reply<Answer> {
        let until = self.env.mono() + self.settings.command_timeout;
        let request = self.store.run(purpose, command, until + self.settings.ttl);
        let ((arrivals, mut arrival), unread) = (channel(), leftovers.clone());
        self.env.spawn(async move {
            let reply = request.await;
            arrivals.send(reply.map(|answer| unread.replies.borrow_mut().push_back(answer)));
        });
        let arrived = timeout(&self.env, until, arrival.receive()).await.flatten().unwrap_or(Reply::Unknown);
        arrived.map(|()| leftovers.replies.borrow_mut().pop_front().expect("a reply has arrived"))
    }
}

/// Implements the defect `setnx-then-expire`.
impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Creates the key without an expiry, and sets the expiry with a second command. A client that dies in
    /// between leaves the key forever.
    async fn set_then_expire(&self, entry: &Entry) -> Reply<Answer> {
        let set = self.send(Purpose::Acquire, entry.acquire(&self.settings)).await;
        if matches!(set, Reply::Done(Answer::Ok | Answer::Integer(_))) {
            let (key, lives) = (entry.key.clone(), self.settings.ttl);
            self.send(Purpose::Acquire, Command::Expire { key, lives }).await;
        }
        set
    }
}

/// Implements the defect `get-then-del-release`.
impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Checks that the key has our value, and deletes it with a second command. By then it may
    /// belong to somebody else.
    async fn get_then_delete(&self, entry: &Entry) -> Reply<Answer> {
        let key = entry.key.clone();
        match self.send(Purpose::Release, Command::Get { key: key.clone() }).await {
            Reply::Done(Answer::Value(value)) if value == entry.value => {
                self.send(Purpose::Release, Command::Delete { key }).await
            }
            Reply::Done(_) => Reply::Done(Answer::Integer(0)),
            unanswered => unanswered,
        }
    }
}

/// Implements the defect `watchdog-outlives-unlock`.
impl<E: Env, P: PubSub> RedisLock<E, P> {
    /// Runs the acquire in a separate task, as libraries with callbacks do. If the caller stops waiting, the
    /// task may still get the lock and start a renewal that nobody cancels.
    pub(super) async fn acquire_detached(&self, ask: AcquireRequest) -> Acquired<RedisProof<E>> {
        let (answers, mut answer) = channel();
        let lock = self.clone();
        self.env.spawn(async move { answers.send(lock.wait_like_a_library(&ask).await) });
        answer.receive().await.unwrap_or(Acquired::Unknown)
    }
}

/// Implements the defect `wall-clock-expiry`.
impl<E: Env, P: KeyValue> RedisLock<E, P> {
    /// Returns the end of a new lease by this client's wall clock, to be stored as the key's value.
    pub(super) fn end_by_wall_clock(&self) -> StoreValue {
        StoreValue::Integer(self.env.wall().0 + self.settings.ttl.0 as i64)
    }

    /// Sets the key if it does not exist, or if its lease is over by this client's wall clock.
    async fn set_by_wall_clock(&self, entry: &Entry) -> Reply<Answer> {
        let set = self.send(Purpose::Acquire, entry.acquire(&self.settings)).await;
        if set != Reply::Done(Answer::Nil) {
            return set;
        }
        let (key, value) = (entry.key.clone(), entry.value);
        match self.send(Purpose::Status, Command::Get { key: key.clone() }).await {
            Reply::Done(Answer::Value(old @ StoreValue::Integer(end))) if end < self.env.wall().0 => {
                let counter = entry.counter(&self.settings);
                let take_over = Command::Eval(Script::ReplaceIfEqual { key, old, value, counter });
                self.send(Purpose::Acquire, take_over).await
            }
            _ => Reply::Done(Answer::Nil),
        }
    }
}

/// Implements `identity-by-thread-id`: each command names a random thread of the process as the owner. A
/// thread that finds its own name in the key enters the lock again.
pub(super) fn as_current_thread(env: impl Env) -> Rc<dyn Fn(Command) -> Command> {
    const THREADS: u64 = 2;
    let process = env.random();
    Rc::new(move |command| {
        let value = StoreValue::Opaque(process ^ (env.random() % THREADS));
        Command::Eval(match command {
            Command::SetIfAbsent { key, lives, .. } => {
                Script::SetIfAbsentOrEqual { key, value, lives, counter: None }
            }
            Command::Eval(Script::DeleteIfEqual { key, .. }) => Script::DeleteIfEqual { key, value },
            Command::Eval(Script::ExpireIfEqual { key, lives, .. }) => {
                Script::ExpireIfEqual { key, value, lives }
            }
            other => return other,
        })
    })
}
